package lines

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file finds the packets of a record that belong to interruptions.

// A hit is what an interruption did to one path for some slots. Its Delay is that beyond the usual one.
type hit struct {
	trace.Stretch
	path trace.Path
}

func (h hit) compare(o hit) int { return cmp.Or(cmp.Compare(h.From, o.From), h.path.Compare(o.path)) }

// hitsIn returns the late packets, and the gaps that the loss does not explain, sorted by time.
func hitsIn(t *trace.Trace, c model.Cluster, loss steadyLoss, from, until int) (hits []hit) {
	const rareRun = 1e-8
	shortest := gapRun
	if loss.known() {
		shortest = max(gapRun, int(math.Ceil(math.Log(rareRun)/math.Log(min(loss.ratio()*loss.height(), 0.9)))))
	}

	short := func(h hit) bool { return h.State == trace.Lost && h.Len() < shortest }
	all := lateOrLost(t, c, loss.usual, from, until)

	lost := make([]int, max(0, until-from))
	for h := range all {
		for slot := h.From; short(h) && slot < h.Until; slot++ {
			lost[slot-from]++
		}
	}

	inBurst := bursts(lost, loss.perSlot*loss.height())
	for h := range all {
		if !short(h) || inBurst[h.From-from] {
			hits = append(hits, h)
		}
	}

	slices.SortFunc(hits, hit.compare)
	return hits
}

// lateOrLost yields the late packets and the gaps of all paths between two slots.
func lateOrLost(t *trace.Trace, c model.Cluster, usual map[trace.Path]time.Duration, from, until int) iter.Seq[hit] {
	longest := longestDropout(t, c)

	return func(yield func(hit) bool) {
		for path, series := range t.Paths {
			if c.PathNumber(path) < 0 {
				continue
			}

			eventUntil := 0 // Late packets before this slot are the end of a cut, or of a frozen host.

			for v := range series.Between(from, until) {
				v.Delay = max(0, v.Delay-usual[path])
				late := v.State == trace.Arrived && v.Delay >= c.Timeouts.Token/lateShare

				lost := isLoss(series, v, longest)
				stalled := v.State == trace.Lost && series.At(v.Until).Delay >= trace.NearlyLost

				var found []hit
				switch {
				case stalled && (!lost || mayBeFrozen(t, c, hit{v, path})):
					eventUntil = v.Until + t.SlotOf(2*series.At(v.Until).Delay) // The delay may be half of a round trip.
				case stalled:
					for _, late := range trace.HeldUp(v, series.At(v.Until).Delay-usual[path], t.Slot) {
						found = append(found, hit{late, path})
					}
				case late && v.From >= eventUntil, lost:
					found = []hit{{v, path}}
				}

				for _, h := range found {
					if !yield(h) {
						return
					}
				}
			}
		}
	}
}

// mayBeFrozen reports whether a hit is long, and its receiver is not known to have sent probes right after it. A frozen host
// takes its packets late, too, but sends none.
func mayBeFrozen(t *trace.Trace, c model.Cluster, h hit) bool {
	back := t.Paths[wayBack(h.path)]
	sends := back != nil && back.At(h.Until+t.SlotOf(trace.NearlyLost/2)).State != trace.Unknown

	return !sends && h.Len() > t.SlotOf(onset.LongestInterruption(c.Timeouts.Token))
}

// bursts says for each slot whether it lies in a run of slots that have lost more packets than chance explains. A burst
// that takes one probe of each path takes all of knet's pings, too, and so costs far more tokens than as many single
// packets do. perSlot is the number of packets that the steady loss takes in a slot, on all paths together.
func bursts(lost []int, perSlot float64) []bool {
	inBurst := make([]bool, len(lost))
	for from := 0; from < len(lost); {
		until, packets := from, 0
		for ; until < len(lost) && lost[until] > 0; until++ {
			packets += lost[until]
		}

		burst := packets >= gapRun && beyondChance(packets, until-from, perSlot)
		for slot := from; slot < until; slot++ {
			inBurst[slot] = burst
		}
		from = until + 1
	}
	return inBurst
}

// beyondChance reports whether some slots have lost more packets than a steady loss takes in them once in a day.
func beyondChance(packets, slots int, perSlot float64) bool {
	const rare = 1e-7

	expected, chance := perSlot*float64(slots+2), 1.0
	for n := range packets {
		chance *= expected / float64(n+1)
	}
	return chance < rare
}

// amidPeak reports whether the loss just before or after an interruption explains it. The mean loss of a line is too low for its peaks.
func (x *interruption) amidPeak(t *trace.Trace) bool {
	const around, leastSlots = 2 * time.Second, 3

	packets := 0
	for _, h := range x.hits {
		if h.State != trace.Lost || h.Len() > 2*gapRun {
			return false
		}
		packets += h.Len()
	}

	width := t.SlotOf(around)
	lossy := max(lossySlots(t, x.from-width, x.from), lossySlots(t, x.until, x.until+width))

	return lossy >= leastSlots && !beyondChance(packets, x.until-x.from, float64(lossy)/float64(width))
}

// lossySlots returns in how many slots a short run of lost packets has begun, on any path.
func lossySlots(t *trace.Trace, from, until int) int {
	slots := map[int]bool{}
	for _, series := range t.Paths {
		for v := range series.Between(from, until) {
			if isLoss(series, v, gapRun-1) {
				slots[v.From] = true
			}
		}
	}
	return len(slots)
}
