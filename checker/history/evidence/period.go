package evidence

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// Loss and queues take seconds or minutes to show, and as long to be missed. The record has their first and their last packet.

const (
	// Packets that are lost or late at less than a sixth of the fault's rate are strays, and no part of it.
	strayBelow = 1.0 / 6

	// The beginning of a fault is sought for this long after its incident has opened.
	soughtFor = 10 * time.Minute
)

// Measure returns the times of a loss or a queue that is open, given its pairs. It returns false for any other fault.
func (s Source) Measure(i *checker.Incident, pairs []Pair) (incident.Measurement, bool) {
	switch {
	case !i.Ended.IsZero():
	case incident.HasQueue(i):
		return s.measureQueue(i, pairs)
	case incident.HasLoss(i):
		return s.measureLoss(i, pairs)
	}

	return incident.Measurement{}, false
}

// MayBeTold reports whether a fault that is only noted is a new loss or queue. Its first message needs the beginning from Measure.
func MayBeTold(now time.Time, i *checker.Incident) bool {
	return !i.Resting() && now.Sub(i.Opened) < soughtFor && (incident.HasLoss(i) || incident.HasQueue(i))
}

// earliestSlot returns the first slot in which a fault may have begun. That is after the previous fault of its place.
func (s Source) earliestSlot(i *checker.Incident) int {
	if s.Report.At.Sub(i.Opened) >= soughtFor {
		return s.slotOf(i.Since)
	}

	if end := incident.EndOfPrevious(i, s.Report.Past, s.Report.Lasting); end.After(s.Begins()) {
		return s.slotOf(end)
	}
	return s.slotOf(s.Begins())
}

// reach returns the index of the furthest bad packet that belongs to a fault, or -1. Their slots lead away from its edge. Up to
// that one they outnumber the strays, which are given per slot, or it ends a cluster that outnumbers them by so many.
func reach(bad []int, edge int, strays float64, cluster int) int {
	furthest := -1

	var sinceEdge, inCluster float64
	for k, slot := range bad {
		explained := strays * float64(max(slot-edge, edge-slot))
		edge = slot

		sinceEdge += 1 - explained
		inCluster = 1 + max(inCluster-explained, 0)
		if sinceEdge > 0 || inCluster >= float64(cluster) {
			furthest, sinceEdge, inCluster = k, 0, 0
		}
	}

	return furthest
}
