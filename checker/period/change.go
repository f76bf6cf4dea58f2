package period

import (
	"math"
	"time"
)

// This file finds the moments at which the loss or the round trips of a period have changed.

const (
	// The loss has changed if it differs by lossChangesBy, and if that explains the counts better by leastEvidence, which is the
	// logarithm of a likelihood ratio.
	lossChangesBy = 1.3
	leastEvidence = 11

	// Round trips have changed if their level has differed by the logarithm of 1.5, in each of some pieces in a row.
	levelChangesBy = 0.405
	pieces         = 3
	piece          = 2 * time.Second
)

// borders yields the slots at which a change may lie, from the end of a time back to its first slot. They get rarer with their age.
func (k *track) borders(first int) func(func(int) bool) {
	return func(yield func(int) bool) {
		width := k.clock.slots(step)
		for age := 2 * width; k.next-age > first; age += max(1, age/width/5) * width {
			if !yield(k.next - age) {
				return
			}
		}
		yield(first)
	}
}

// endChangedLoss ends the present periods of some paths if their loss has changed. It seeks the change in the time that all of
// them have. So a path that has missed the change of the others follows them.
func endChangedLoss(group []*track, c clumps) {
	first := 0
	for _, k := range group {
		first = max(first, k.blocks[0].from)
	}

	var whole tally
	walks := make([]walk, 0, 8)
	for _, k := range group {
		walks = append(walks, walk{blocks: k.blocks})
		whole.add(&k.earlier, 1)
		whole.add(&k.sum, 1)
	}

	at, most, falls := 0, leastEvidence*c.size(), false
	for border := range group[0].borders(first) {
		var after tally
		for n := range walks {
			after.add(new(walks[n].after(border)), 1)
		}
		before := whole
		before.add(&after, -1)

		// One burst on all paths does not count as a rise.
		rises := after.rate() > lossChangesBy*before.rate() && after.events() >= FewLost*float64(len(group))
		if !rises && before.rate() <= lossChangesBy*after.rate() {
			continue
		}
		if e := evidence(&before, &after, most); e > most {
			at, most, falls = border, e, !rises
		}
	}

	for _, k := range group {
		switch {
		case falls:
			k.end(k.lastLossBefore(at), false)
		case at > 0:
			k.end(at, false)
		}
	}
}

// evidence returns the logarithm of the likelihood ratio between two rates and one. It returns 0 if that is surely below least.
func evidence(before, after *tally, least float64) float64 {
	m, n := before.arrived(), after.arrived()
	if m < 1 || n < 1 {
		return 0
	}

	rate := (before.events() + after.events()) / (m + n)
	if excess := after.events() - rate*n; excess*excess*(1/m+1/n) <= least*rate { // Pearson's statistic is an upper bound.
		return 0
	}

	term := func(events, expected float64) float64 { return max(events, 0) * math.Log(max(events, 1e-9)/expected) }

	return term(before.events(), rate*m) + term(after.events(), rate*n)
}

// lastLossBefore moves a slot back to the beginning of its block, if that has no event.
func (k *track) lastLossBefore(slot int) int {
	for _, b := range k.blocks {
		if b.until > slot && b.events() == 0 {
			return min(slot, b.from)
		} else if b.until > slot {
			break
		}
	}

	return slot
}

// clumps estimates how many events come together, from the differences between one step and the next. They are that much
// less evidence. A burst on a shared line is an event on each of its paths.
type clumps struct {
	last            int
	squares, events float64
}

func (c *clumps) add(events int) {
	const fading = 0.99

	if events+c.last > 0 {
		c.squares = fading*c.squares + float64((events-c.last)*(events-c.last))
		c.events = fading*c.events + float64(events)
	}
	c.last = events
}

func (c clumps) size() float64 { return max(1, c.squares/max(2*c.events, 1)) }

// endChangedDelay ends the present period if its round trips have changed.
func (k *track) endChangedDelay() {
	if len(k.blocks) < 2 || !k.levelHasChanged() {
		return
	}

	at, most := 0, 0.0
	w := walk{blocks: k.blocks}
	for border := range k.borders(k.blocks[0].from) {
		after, before := w.after(border), k.sum
		before.add(&after, -1)
		differ := after.level() - before.level()
		if explained := differ * differ * after.timed * before.timed; before.timed >= 1 && explained > most {
			at, most = border, explained
		}
	}

	if at > 0 {
		k.end(at, true)
	}
}

// levelHasChanged reports whether each of the newest pieces is clearly slower than the time before them, or each faster.
func (k *track) levelHasChanged() bool {
	var levels [pieces]float64
	var later tally
	w := walk{blocks: k.blocks}
	for n := range levels {
		sum := w.after(k.next - (n+1)*max(k.clock.slots(piece), 2))
		own := sum
		if own.add(&later, -1); own.timed < 1 {
			return false
		}
		levels[n], later = own.level(), sum
	}

	before := k.sum
	if before.add(&later, -1); before.timed < 1 {
		return false
	}

	return min(levels[0], levels[1], levels[2])-before.level() >= levelChangesBy || before.level()-max(levels[0], levels[1], levels[2]) >= levelChangesBy
}
