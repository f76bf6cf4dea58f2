package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Figure has the numbers that the text of an incident and all views show. The measurements change with each packet, faster than
// anybody can read. A Figure is therefore kept for FigureStays, unless the fault changes.
type Figure struct {
	// At is when it was taken.
	At time.Time `json:"at"`

	// Wait is how much longer than usual a round trip takes. For jitter it is the longest wait since the Figure before.
	Wait format.Seconds `json:"wait,omitempty"`

	// Loss is the packet loss in the present period. It is zero while the paths are healthy.
	Loss          period.Count  `json:"loss,omitzero"`
	Interruptions Interruptions `json:"spells,omitzero"`

	// longest is the longest wait since At.
	longest format.Seconds
}

// FigureStays is how long a Figure is shown.
const FigureStays = 10 * time.Second

// A fault has changed if one of its numbers differs by this factor.
const figureChangesBy = 1.5

// Next returns the Figure to show, given the present measurements. jitters says that the latency varies widely, so that the longest
// recent wait is shown instead of the last.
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

// changesTo reports whether the measurements have changed enough to replace the Figure early. A rise in latency does so at once, but
// a fall has to wait for FigureStays.
func (f Figure) changesTo(present Figure) bool {
	grows := func(from, to format.Seconds) bool { return float64(to) > figureChangesBy*float64(from) }
	was, is := f.Interruptions, present.Interruptions

	return grows(f.Wait, present.Wait) || !f.Shows(present.Loss) ||
		(was.Count == 0) != (is.Count == 0) || grows(was.LongestGap, is.LongestGap) || grows(was.LongestDelay, is.LongestDelay)
}

// Shows reports whether the Figure is close enough to a measured packet loss. Each node keeps its own Figure. With this
// tolerance, the numbers of two nodes differ by less than a quarter. A narrower one follows the noise of a young estimate.
func (f Figure) Shows(loss period.Count) bool {
	const within = 1.115

	shown, present := f.Loss.Ratio(), loss.Ratio()

	return max(shown, present) <= within*min(shown, present)
}
