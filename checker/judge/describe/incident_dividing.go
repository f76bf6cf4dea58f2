package describe

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// This file chooses the incident that explains why nodes are missing.

// A relevance ranks how well an incident explains the present network partition.
type relevance int

// The relevances, the least first.
const (
	alreadyRepaired relevance = iota // the fault has been repaired
	notCritical                      // its notifications are delayed, so it cannot report the result in time
	insideSide                       // the fault lies within this side, which has formed a ring anyway
	acrossCut                        // the fault lies between the sides
	costlyLoss                       // members or quorum were lost, but some packets still pass
	costlyCut                        // members or quorum were lost, and no packets pass
)

func relevanceOf(f *facts.Facts, i *checker.Incident) relevance {
	happened := f.Split.Happened
	costly := happened && (len(i.Lost) > 0 || i.NoQuorum)

	switch {
	case Repaired(f, i), Revived(f, i), facts.LossEnded(f, i):
		return alreadyRepaired
	case happened && i.Severity < checker.Critical:
		return notCritical
	case f.Split.Transitive && !i.Cause.IsLocal() && spansPlace(f, i) && !cutOfSwitch(i):
		return insideSide
	case costly && i.Cause.IsLossOrDelay() && !i.Silent:
		return costlyLoss
	case costly:
		return costlyCut
	}

	return acrossCut
}

// cutOfSwitch reports whether an incident is a loss of connectivity that affects nodes on both sides of the partition, as a failed
// switch does.
func cutOfSwitch(i *checker.Incident) bool { return i.Cause == incident.Cut && i.Place.Inside }

// DividingIncident returns the incident that reports the present network partition, or nil. Among several, it chooses the most
// relevant and then the newest, so that only one incident records the result of a partition.
func DividingIncident(f *facts.Facts, open []checker.Incident) (found *checker.Incident) {
	for k := range open {
		i := &open[k]
		if i.Traits().Condition || !facts.FaultLasts(f, i) || !Divides(f, i) {
			continue
		}
		if found == nil || explainsCutBetter(f, i, found) {
			found = i
		}
	}

	return found
}

func explainsCutBetter(f *facts.Facts, i, other *checker.Incident) bool {
	byRelevance := cmp.Compare(relevanceOf(f, i), relevanceOf(f, other))

	return cmp.Or(byRelevance, i.Began().Compare(other.Began()), cmp.Compare(other.Key, i.Key)) > 0
}

// Revived reports whether an incident is about a Corosync that is running again. The symptoms and the impact of the stop last for a
// while longer.
func Revived(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && !slices.ContainsFunc(i.Place.Side, func(node uint32) bool { return !facts.CorosyncRuns(f, node) })
}

// DepartureIncident returns the incident that has made this ring lose members or quorum without a network partition: see
// facts.Danger.CorosyncGone. It may be nil.
func DepartureIncident(f *facts.Facts, open incident.Open) *checker.Incident {
	if !f.Danger.CorosyncGone {
		return nil
	}

	var found *checker.Incident
	for k := range open {
		i := &open[k]
		threatens := countsDown(open, i) && !f.Daemon.Quorate()
		recorded := len(i.Lost) > 0 || i.NoQuorum || lostBeforeRestart(f, i)
		costly := recorded || threatens || keepsOut(f, i) || costsMemberQuorum(f, i)
		if !i.Traits().Condition && costly && (found == nil || explainsDepartureBetter(i, found)) {
			found = i
		}
	}

	return found
}

// explainsDepartureBetter prefers a stopped Corosync, and then the older incident. The order must be total, because the result and the
// headline choose from differently sorted lists and must agree.
func explainsDepartureBetter(i, other *checker.Incident) bool {
	if ofDaemon := i.Cause == incident.Corosync; ofDaemon != (other.Cause == incident.Corosync) {
		return ofDaemon
	}

	return cmp.Or(i.Opened.Compare(other.Opened), cmp.Compare(i.Key, other.Key)) < 0
}

// lostBeforeRestart reports whether an incident is about a Corosync that has been down since before the local Corosync restarted. The
// new local daemon never had that member, so the incident records no loss of it.
func lostBeforeRestart(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && facts.FaultLasts(f, i) && !Revived(f, i) && f.Daemon.Restarted.After(i.Since)
}

// costsMemberQuorum reports whether an incident without a location is about another member that has lost its quorum.
func costsMemberQuorum(f *facts.Facts, i *checker.Incident) bool {
	return len(i.Place.Side) == 0 && facts.FaultLasts(f, i) && len(facts.PeersWith(f, facts.MemberWithoutQuorum)) > 0
}

// keepsOut reports whether a critical loss of connectivity separates this node from a node that it has not seen since it started.
func keepsOut(f *facts.Facts, i *checker.Incident) bool {
	behind := func(p *facts.Peer) bool { return facts.NeverSeen(f, p) && i.Place.Separates(p.Node.ID, f.Local.ID) }

	return i.Cause == incident.Cut && i.Severity == checker.Critical && facts.FaultLasts(f, i) && slices.ContainsFunc(f.Peers, behind)
}
