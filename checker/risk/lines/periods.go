package lines

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file takes from the periods of the paths when their loss has changed.

// changeBy is the factor by which two losses differ that do not do the same to the ring.
const changeBy = 1.5

func (c counter) course(path trace.Path) *period.Course {
	return c.periods.Course(period.PathOf(path.From, path.To, path.Link))
}

func (c counter) slotOf(at time.Time) int { return c.record.SlotOf(at.Sub(c.record.Start)) }

// steadySince returns the slot since which a path has had its loss. That goes on through a full queue if the path has the same
// loss on both sides of it: a backup must not seem to end the loss of its line.
func (c counter) steadySince(path trace.Path) (since int) {
	var later period.Count
	afterQueue := false
	for p := range c.course(path).Losses {
		switch {
		case p.Condition.Is(period.Lossy) && c.queuedIn(path, &p):
			afterQueue = true

			// The path has been sound since the queue. What it lost in the queue says nothing about the present.
			if later.Sent > 0 && later.Lost < leastLost {
				continue
			}
		case !afterQueue && isLull(later, p.Loss()):
			later = later.Plus(p.Loss())
		case later.Sent > 0 && (!afterQueue || later.Differs(p.Loss())):
			return since
		case later.Sent > 0 && later.Plus(p.Loss()).Lost < leastLost: // It was sound before the queue, too.
			return since
		default:
			later, afterQueue = later.Plus(p.Loss()), false
		}
		since = c.slotOf(p.From)
	}

	return since
}

// isLull reports whether a young period may only be a few lucky seconds of the packet loss before it. The loss would otherwise
// have no figure until the new period has counted enough packets. A repaired path loses nothing, and so is never a lull.
func isLull(young, before period.Count) bool {
	const within = 30 * time.Second

	return young.Lost > 0 && young.Over.Duration() < within && young.Ratio() < before.Ratio() && !young.Differs(before)
}

// queuedIn reports whether a path had a full queue for most of a period.
func (c counter) queuedIn(path trace.Path, p *period.Period) bool {
	const samples = 25 // Heavy jitter looks like a full queue at some moments, so fewer would give a majority by chance.

	queued := 0
	for k := range time.Duration(samples) {
		if c.queued(path, c.slotOf(p.From.Add(p.Length()*(2*k+1)/(2*samples)))) {
			queued++
		}
	}

	return 2*queued > samples
}

// phasesOf divides some blocks of a width by the periods of a path. They begin with the record.
func (c counter) phasesOf(path trace.Path, blocks []tally, width int) (phases []phase) {
	first, _ := c.record.Span()
	until := len(blocks)
	for p := range c.course(path).Losses {
		if from := (c.slotOf(p.From) - first + width/2) / width; from > 0 && from < until {
			phases, until = append(phases, phaseOf(blocks, from, until)), from
		}
	}
	phases = append(phases, phaseOf(blocks, 0, until))
	slices.Reverse(phases)

	return phases
}
