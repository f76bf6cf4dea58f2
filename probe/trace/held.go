package trace

import "time"

// NearlyLost is the delay of a packet that has arrived just before it would have counted as lost, which is after a second. If such
// a packet follows a run of lost ones, these were only held up for longer, and have arrived together with it.
const NearlyLost = 850 * time.Millisecond

// HeldUp returns a run of lost packets as late ones. next is the delay of the packet after the run.
func HeldUp(run Stretch, next, slot time.Duration) (late []Stretch) {
	for at := run.From; at < run.Until; at++ {
		late = append(late, Stretch{From: at, Until: at + 1, State: Arrived, Delay: next + time.Duration(run.Until-at)*slot})
	}
	return late
}

// WithHeldPackets returns a copy in which the packets that were only held up have their delays, instead of counting as lost. Runs
// above a length stay lost, because a host also releases its queue when a network partition ends.
func (t *Trace) WithHeldPackets(longest time.Duration) *Trace {
	out := t.Snapshot()
	for path, s := range out.Paths {
		var late []Stretch
		var before Stretch
		for after := range s.Between(s.First(), s.Next()) {
			v, next := before, after.Delay
			if before = after; v.State != Lost || t.At(v.Len()) > longest || next < NearlyLost {
				continue
			}

			// Packets that are released together have ever shorter delays. In a queue that stays full the delay remains, and the
			// packets before it were really dropped.
			later := s.At(v.Until + t.SlotOf(NearlyLost))
			released := later.State == Arrived && later.Delay < next/2

			if released && s.At(v.From-1).State == Arrived {
				late = append(late, HeldUp(v, next, t.Slot)...)
			}
		}
		out.Paths[path] = s.With(late)
	}
	return out
}
