package incident

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Figure has the numbers that the words of an incident and all views show. The measurements change with each packet, faster than
// anybody reads. So a Figure stays for FigureStays, unless the fault changes.
type Figure struct {
	// At is when it was taken.
	At time.Time `json:"at"`

	// Wait is how much longer than usual a round trip takes. For jitter it is the longest wait since the Figure before.
	Wait format.Seconds `json:"wait,omitempty"`

	Loss          Count         `json:"loss,omitzero"`
	Interruptions Interruptions `json:"spells,omitzero"`

	// Preliminary says that Loss is the count of the probes, from before a loss analysis had one.
	Preliminary bool `json:"-"`

	// longest is the longest wait since At.
	longest format.Seconds
}

// FigureStays is how long a Figure is shown.
const FigureStays = 10 * time.Second

// A fault has changed if one of its numbers differs by this factor.
const figureChangesBy = 1.5

// Next returns the Figure to show, given the present measurements. jitters says that their wait is only one of many.
func (f Figure) Next(present Figure, jitters bool) Figure {
	f.longest = max(f.longest, present.Wait)

	if jitters {
		present.Wait = f.longest
		if present.Wait == 0 { // No packet has been late enough to be measured.
			present.Wait = f.Wait
		}
	}

	if age := present.At.Sub(f.At); age >= 0 && age < FigureStays && !f.changesTo(present) {
		return f
	}
	return present
}

// changesTo reports whether the present measurements are those of another fault. A wait that falls has to prove that.
func (f Figure) changesTo(present Figure) bool {
	grows := func(from, to format.Seconds) bool { return float64(to) > figureChangesBy*float64(from) }
	was, is := f.Interruptions, present.Interruptions

	return grows(f.Wait, present.Wait) || f.Loss.differsFrom(present.Loss) ||
		(was.Count == 0) != (is.Count == 0) || grows(was.LongestGap, is.LongestGap) || grows(was.LongestDelay, is.LongestDelay)
}

// differsFrom reports whether two counts are clearly those of different losses.
func (c Count) differsFrom(o Count) bool {
	if c.Lost == 0 || o.Lost == 0 {
		return c.Lost != o.Lost
	}

	low, high := min(c.Ratio(), o.Ratio()), max(c.Ratio(), o.Ratio())

	return high > figureChangesBy*low && !c.Fits(o.Ratio(), o.Sent)
}

// Fits reports whether chance explains that another count of the same loss has found a share of some packets lost.
func (c Count) Fits(share float64, packets uint64) bool {
	const deviations = 3

	own, other := float64(max(c.Sent, 1)), float64(max(packets, 1))
	pooled := (float64(c.Lost) + share*other) / (own + other)

	return math.Abs(c.Ratio()-share) <= deviations*math.Sqrt(pooled*(1/own+1/other))
}
