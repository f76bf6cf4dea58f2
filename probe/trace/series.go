package trace

import (
	"iter"
	"math"
	"time"
)

// Series is the record of one path: samples of consecutive slots. The zero value is an empty Series that begins at slot
// 0. Delays have a resolution of one microsecond and a maximum of 17 minutes.
type Series struct {
	first int   // slot of the first sample kept
	next  int   // slot after the newest
	base  int   // slot from which runs are counted
	runs  []run // ascending, without holes; runs are never modified, so a copy of the Series can be read concurrently
}

// State is the fate of a packet.
type State uint8

// States of a Sample.
const (
	Unknown State = iota // no agent, a stalled host, or a bulletin that never arrived
	Arrived
	Lost
)

// Sample is the fate of the packet sent in one slot.
type Sample struct {
	State State
	Delay time.Duration // estimated one-way delay (half of the round trip, plus the additional time of this packet); valid if Arrived
}

// run is a sequence of equal samples, up to the next run. It is small because an impaired cluster has hundreds of
// thousands.
type run struct {
	from uint32 // slot, relative to base
	what packed
}

// packed is a Sample: 2 bits of state, 30 of delay in microseconds.
type packed uint32

const (
	delayBits = 30
	maxDelay  = 1<<delayBits - 1
)

func pack(v Sample) packed {
	if v.State != Arrived {
		return packed(v.State&3) << delayBits
	}
	us := max(v.Delay, 0).Round(time.Microsecond) / time.Microsecond
	return packed(Arrived)<<delayBits | packed(min(us, maxDelay))
}

func (p packed) sample() Sample {
	return Sample{State(p >> delayBits), time.Duration(p&maxDelay) * time.Microsecond}
}

// First returns the first slot kept.
func (s *Series) First() int { return s.first }

// Next returns the slot after the newest one.
func (s *Series) Next() int { return s.next }

// Runs returns the number of runs of equal samples, which determines the size of the series.
func (s *Series) Runs() int { return len(s.runs) }

// Append adds n equal samples.
func (s *Series) Append(n int, v Sample) {
	if n <= 0 {
		return
	}
	if s.next-s.base > math.MaxUint32-1 {
		s.rebase()
	}
	p := pack(v)
	if len(s.runs) == 0 || s.runs[len(s.runs)-1].what != p {
		s.runs = append(s.runs, run{uint32(s.next - s.base), p})
	}
	s.next += n
}

// rebase moves the origin to a later slot. A series of more than 2^32 slots loses its first half.
func (s *Series) rebase() {
	s.Forget(s.next - math.MaxUint32/2)
	by := s.first - s.base
	runs := make([]run, len(s.runs))
	for i, r := range s.runs {
		runs[i] = run{uint32(max(int(r.from)-by, 0)), r.what}
	}
	s.runs, s.base = runs, s.first
}

// AppendTo appends v up to slot next (exclusive). It does nothing if the series already reaches it.
func (s *Series) AppendTo(next int, v Sample) { s.Append(next-s.next, v) }

// At returns the sample of a slot, and Unknown outside the slots kept.
func (s *Series) At(slot int) Sample {
	v, _ := s.Run(slot)
	return v
}

// Run returns the sample of a slot and the end (exclusive) of the run of equal samples.
func (s *Series) Run(slot int) (v Sample, until int) { return s.RunNear(slot, nil) }

// Place is where a Series has found a slot. It is only a hint, so any value is valid for any Series.
type Place struct{ after int }

// RunNear is Run for a slot that is probably close to the last one. It searches from that place, which may be nil, and updates it.
func (s *Series) RunNear(slot int, last *Place) (v Sample, until int) {
	switch {
	case slot < s.first:
		return Sample{}, s.first
	case slot >= s.next:
		return Sample{}, slot + 1
	}
	i := s.afterNear(slot, last)
	if until = s.next; i < len(s.runs) {
		until = s.base + int(s.runs[i].from)
	}
	return s.runs[i-1].what.sample(), until
}

// Stretch is a sequence of equal samples: those of slot From to just before slot Until.
type Stretch struct {
	Sample
	From, Until int
}

// Len returns the number of slots.
func (s Stretch) Len() int { return s.Until - s.From }

// Between returns the stretches of equal samples from slot first to just before slot end.
func (s *Series) Between(first, end int) iter.Seq[Stretch] {
	return func(yield func(Stretch) bool) {
		next := s.after(max(first, s.first)) // the run after the present one
		for slot := first; slot < end; {
			v := Stretch{From: slot, Until: end}
			if slot < s.first {
				v.Until = min(end, s.first)
			} else if slot < s.next {
				v.Sample, v.Until = s.runs[next-1].what.sample(), min(end, s.next)
				if next < len(s.runs) {
					v.Until = min(end, s.base+int(s.runs[next].from))
				}
				next++
			}
			if !yield(v) {
				return
			}
			slot = v.Until
		}
	}
}

// Count returns the number of known and of lost samples from slot first to just before slot end.
func (s *Series) Count(first, end int) (known, lost int) {
	for v := range s.Between(first, end) {
		if v.State != Unknown {
			known += v.Len()
		}
		if v.State == Lost {
			lost += v.Len()
		}
	}
	return known, lost
}

// Where returns the parts of some stretches whose samples have this state.
func (s *Series) Where(state State, within []Stretch) (out []Stretch) {
	for _, w := range within {
		for v := range s.Between(w.From, w.Until) {
			if v.State == state {
				out = append(out, v)
			}
		}
	}
	return out
}

// With returns the series with other samples in some stretches, which must be in the order of From.
func (s *Series) With(others []Stretch) *Series {
	if len(others) == 0 {
		return s
	}
	out := &Series{}
	out.Append(s.first, Sample{})
	for slot := s.first; slot < s.next; {
		v, until := s.Run(slot)
		for len(others) > 0 && others[0].Until <= slot {
			others = others[1:]
		}
		if len(others) > 0 && others[0].From <= slot {
			v, until = others[0].Sample, min(others[0].Until, s.next)
		} else if len(others) > 0 {
			until = min(until, others[0].From)
		}
		out.AppendTo(until, v)
		slot = until
	}
	out.Forget(s.first)
	return out
}

// afterNear is after for a slot that is kept. It walks a few runs from a place before it searches.
func (s *Series) afterNear(slot int, last *Place) int {
	const mostSteps = 16

	if last == nil {
		return s.after(slot)
	}

	i := min(max(last.after, 1), len(s.runs))
	for range mostSteps {
		switch {
		case s.base+int(s.runs[i-1].from) > slot:
			i--
		case i < len(s.runs) && s.base+int(s.runs[i].from) <= slot:
			i++
		default:
			last.after = i
			return i
		}
	}
	last.after = s.after(slot)
	return last.after
}

// after returns the index of the first run after that of a slot.
func (s *Series) after(slot int) int {
	runs, at := s.runs, slot-s.base
	low, high := 0, len(runs) // The result is between these, inclusive.

	// A path with many runs mostly loses packets at an even rate. The mean length of its runs then leads to the right one in
	// a few guesses, each of which begins at the last.
	if high > 64 {
		const guesses = 6
		perSlot, i := float64(high)/float64(s.next-s.base-int(runs[0].from)), 0
		for range guesses {
			ahead := at - int(runs[i].from)
			if ahead < 0 {
				high = i
			} else {
				low = i + 1
			}
			if low == high {
				return low
			}
			i = min(max(i+int(float64(ahead)*perSlot), low), high-1)
		}
	}

	for low < high {
		if i := (low + high) / 2; int(runs[i].from) > at {
			high = i
		} else {
			low = i + 1
		}
	}
	return low
}

// Forget drops the samples before a slot.
func (s *Series) Forget(before int) {
	before = min(before, s.next)
	if before <= s.first {
		return
	}
	if i := s.after(before) - 1; i > 0 {
		s.runs = s.runs[i:]
	}
	s.first = before
}

// cut returns a copy of the slots between from and to. Slot from becomes slot 0.
func (s *Series) cut(from, to int) *Series {
	if from == 0 && s.first == 0 && 0 < to && to <= s.next { // The beginning of a series shares its runs.
		n := s.after(to - 1)
		return &Series{next: to, runs: s.runs[:n:n]}
	}

	out := &Series{runs: make([]run, 0, max(0, s.after(to)-s.after(from))+3)}
	for v := range s.Between(from, to) {
		out.Append(v.Len(), v.Sample)
	}
	return out
}
