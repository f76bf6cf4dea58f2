package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file determines which incidents explain a network partition, present or imminent.

// Division is a network partition, as one node sees it.
type Division struct {
	Local uint32

	// Sides has the nodes that reach each other, those around Local first.
	Sides [][]uint32

	// DeadPairs are members without a working link between them, whom other members reach.
	DeadPairs [][2]uint32

	// Happened says that the membership has changed, and Transitive that no node reaches two sides.
	Happened, Transitive bool
}

// Divides reports whether an incident lies between this node and another side, or between members that cannot agree on a
// ring. The Division may be nil.
func (i *Incident) Divides(now time.Time, d *Division) bool {
	if d == nil || i.inactive || i.IsBystander(now, d) {
		return false
	}

	across := func(node uint32) bool { return i.Place.Separates(node, d.Local) || slices.Contains(i.Lost, node) }
	far := slices.ContainsFunc(d.Sides[1:], func(side []uint32) bool { return slices.ContainsFunc(side, across) })

	return far || slices.ContainsFunc(d.DeadPairs, func(p [2]uint32) bool { return i.Place.Separates(p[0], p[1]) })
}

// IsBystander reports whether the incident is packet loss or latency that merely coincides with a partition, and must not be blamed for
// it. The incident has cost no member, and either its persistent fault is no worse than usual, or the partition runs elsewhere. The
// Division may be nil.
func (i *Incident) IsBystander(now time.Time, d *Division) bool {
	return len(i.Lost) == 0 && !i.NoQuorum && (i.Usual(now) || i.joinsSide(d))
}

// joinsSide reports whether both ends of a degraded link are on the same side of the partition, which shows that the link still
// works.
func (i *Incident) joinsSide(d *Division) bool {
	slow := i.Cause.IsLossOrDelay() || i.Verdict.Kind == policy.Gap
	if d == nil || !d.Transitive || !slow || i.Place.Inside {
		return false
	}

	return slices.ContainsFunc(d.Sides, func(side []uint32) bool {
		return slices.ContainsFunc(side, func(node uint32) bool { return i.Place.Separates(node, side[0]) })
	})
}

// findDangers marks the incidents that are about to break the ring, although most of their paths work. The token has to pass every
// member.
func (s *State) findDangers(e *Evidence) {
	for k := range s.Open {
		switch i := &s.Open[k]; {
		case e.Now.Sub(i.LastEvidence) >= badFor:
		case i.blocksToken(e):
			i.warnOfSplit(e.Now, "the token must pass between two nodes that cannot reach each other")
		case i.Cause == Corosync && slices.ContainsFunc(e.Stopped, i.Place.Has):
			i.warnOfSplit(e.Now, "the token must pass a member whose Corosync does not run")
		}
	}
}

// blocksToken reports whether the incident separates two members, so that the ring cannot go on.
func (i *Incident) blocksToken(e *Evidence) bool {
	d := e.Division
	if d == nil || d.Happened || d.Transitive || i.Usual(e.Now) {
		return false
	}

	return slices.ContainsFunc(d.DeadPairs, func(p [2]uint32) bool { return i.Place.Separates(p[0], p[1]) && e.Pair(p[0], p[1]) == PairLost })
}

// warnOfSplit records that a partition is imminent, and adds the reason to the timeline once.
func (i *Incident) warnOfSplit(now time.Time, why string) {
	i.endanger(now)

	if !slices.ContainsFunc(i.Timeline, func(x Event) bool { return x.What == why }) {
		i.note(now, EventDanger, why)
	}
}

// Among returns those of the given paths on which the incident loses or delays packets, but lets some pass.
func (i *Incident) Among(paths []Path) (own []Path) {
	if len(paths) == 0 || i.Cause.IsLocal() || i.Silent || i.Traits().Condition {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(paths), func(p Path) bool { return !i.Place.Concerns(p) })
}

// Slow reports whether the fault lets packets pass, but loses or delays them.
func (i *Incident) Slow() bool { return i.Cause.IsLossOrDelay() || i.Verdict.CostlyGaps }
