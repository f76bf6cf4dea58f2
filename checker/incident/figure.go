package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Figure has the numbers that the words of an incident and all views show. The measurements change with each packet, faster than
// anybody reads. So a Figure stays for FigureStays, unless the fault changes.
type Figure struct {
	// At is when it was taken.
	At time.Time `json:"at"`

	// Wait is how much longer than usual a round trip takes. For jitter it is the longest wait since the Figure before.
	Wait format.Seconds `json:"wait,omitempty"`

	// Loss is that of the present period. It is zero while the paths are sound.
	Loss          period.Count  `json:"loss,omitzero"`
	Interruptions Interruptions `json:"spells,omitzero"`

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

	return grows(f.Wait, present.Wait) || !f.Shows(present.Loss) ||
		(was.Count == 0) != (is.Count == 0) || grows(was.LongestGap, is.LongestGap) || grows(was.LongestDelay, is.LongestDelay)
}

// Shows reports whether the Figure may stand for a loss. Each node holds its own, and two of them must not be far apart.
func (f Figure) Shows(loss period.Count) bool {
	const within = 1.08

	shown, present := f.Loss.Ratio(), loss.Ratio()

	return max(shown, present) <= within*min(shown, present)
}
