package period

import (
	"math"
	"slices"
)

// A block is the tally of the slots from one to just before another.
type block struct {
	from, until int
	tally
}

// blocks follow each other. The older ones are the longer ones.
type blocks []block

// With maxBlocks, a change is found to about a tenth of the time that it took to show.
const maxBlocks = 32

// with adds the newest block.
func (all blocks) with(b block) blocks {
	const sameLevel = 0.05

	all = append(all, b)
	last := len(all) - 1
	switch before := &all[max(last-1, 0)]; {
	case last > 0 && before.events()+b.events() == 0 && math.Abs(before.level()-b.level()) < sameLevel:
		return all.joined(last)
	case last >= maxBlocks:
		share := func(n int) float64 { return float64(all[n].until-all[n-1].from) / float64(b.until-all[n-1].from) }
		least, smallest := 1, share(1)
		for n := 2; n < last; n++ {
			if s := share(n); s < smallest {
				least, smallest = n, s
			}
		}

		return all.joined(least)
	}

	return all
}

// joined adds a block to the one before it.
func (all blocks) joined(n int) blocks {
	all[n-1].add(&all[n].tally, 1)
	all[n-1].until = all[n].until

	return slices.Delete(all, n, n+1)
}

// A walk goes back through some blocks, and adds up what lies behind it.
type walk struct {
	blocks blocks // These have yet to be added in whole.
	whole  tally
}

// after returns the tally from a slot on. Each call must name an earlier one.
func (w *walk) after(slot int) tally {
	for n := len(w.blocks) - 1; n >= 0; n-- {
		b := &w.blocks[n]
		if b.from < slot {
			sum := w.whole
			sum.add(&b.tally, max(0, float64(b.until-slot)/float64(b.until-b.from)))

			return sum
		}
		w.whole.add(&b.tally, 1)
		w.blocks = w.blocks[:n]
	}

	return w.whole
}
