package describe

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// This file chooses the incident that explains why nodes are missing.

// A relevance says how much an incident has to do with the present cut.
type relevance int

// The relevances, the least first.
const (
	mended     relevance = iota // its fault is repaired
	notPaged                    // its messages wait for working hours, so it cannot tell the result
	insideSide                  // its fault has not kept this side from forming
	acrossCut                   // it lies between the sides
	costlyLoss                  // it has cost members or quorum, but lets some packets pass
	costlyCut                   // it has cost them, and they cannot return by chance
)

func relevanceOf(f *facts.Facts, i *checker.Incident) relevance {
	happened := f.Split.Happened
	costly := happened && (len(i.Lost) > 0 || i.NoQuorum)

	switch {
	case repaired(f, i), Revived(f, i), facts.LossEnded(f, i):
		return mended
	case happened && i.Severity < checker.Critical:
		return notPaged
	case f.Split.Transitive && !i.Cause.IsLocal() && spansPlace(f, i) && !cutOfSwitch(i):
		return insideSide
	case costly && i.Cause.IsLossOrDelay() && !i.Silent:
		return costlyLoss
	case costly:
		return costlyCut
	}

	return acrossCut
}

// cutOfSwitch reports whether an incident is a cut whose place has nodes of both sides, as behind a switch.
func cutOfSwitch(i *checker.Incident) bool { return i.Cause == incident.Cut && i.Place.Inside }

// DividingIncident returns the incident that tells about the present cut, or nil. Of several, it is the newest one that
// has cost members or quorum, so that one cut has one result.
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

// Revived reports whether an incident is about a Corosync that runs again. Its symptoms and its costs outlast the stop.
func Revived(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && !slices.ContainsFunc(i.Place.Side, func(node uint32) bool { return !facts.CorosyncRuns(f, node) })
}

// DepartureIncident returns the incident that has cost this ring members or its quorum, if no cut divides the cluster: see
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

// explainsDepartureBetter prefers a stopped Corosync, and then the older incident. The result and the headline must choose the
// same one, from lists in different orders.
func explainsDepartureBetter(i, other *checker.Incident) bool {
	if ofDaemon := i.Cause == incident.Corosync; ofDaemon != (other.Cause == incident.Corosync) {
		return ofDaemon
	}

	return cmp.Or(i.Opened.Compare(other.Opened), cmp.Compare(i.Key, other.Key)) < 0
}

// lostBeforeRestart reports whether an incident is about a Corosync that has been down since before the local one restarted.
// The new daemon has not lost that member.
func lostBeforeRestart(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause == incident.Corosync && facts.FaultLasts(f, i) && !Revived(f, i) && f.Daemon.Restarted.After(i.Since)
}

// costsMemberQuorum reports whether an incident without a place is that of another member, which has lost its quorum.
func costsMemberQuorum(f *facts.Facts, i *checker.Incident) bool {
	return len(i.Place.Side) == 0 && facts.FaultLasts(f, i) && len(facts.PeersWith(f, facts.MemberWithoutQuorum)) > 0
}

// keepsOut reports whether a critical cut lies between this node and one that it has not seen since it started.
func keepsOut(f *facts.Facts, i *checker.Incident) bool {
	behind := func(p *facts.Peer) bool { return facts.NeverSeen(f, p) && i.Place.Separates(p.Node.ID, f.Local.ID) }

	return i.Cause == incident.Cut && i.Severity == checker.Critical && facts.FaultLasts(f, i) && slices.ContainsFunc(f.Peers, behind)
}
