package track

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// This file records the result of a network partition, which is a part of the impact of an outage: which nodes had no quorum,
// and for how long.

// longestStep is the longest time between two Steps that counts as observed.
const longestStep = 5 * time.Second

// storeResults adds this Step to the result of the outage that the present network partition or the missing nodes belong to.
func storeResults(f *facts.Facts, open incident.Open, entry *checker.Incident, passed time.Duration) {
	entryOf := func(i *checker.Incident) *checker.Incident {
		if i.Alarm.Raised() {
			return i
		}
		return cmp.Or(open.WithKey(i.PartOf), entry)
	}

	if passed < 0 || passed > longestStep {
		// The agent did not run, or the clock was set. Such a time is not observed, and Incident.Unmeasured records it instead.
		passed = 0
	}

	counting, dividing := entry, describe.DividingIncident(f, open)
	if dividing != nil {
		counting = entryOf(dividing)
		updateResult(f, counting, open, passed)
		noteRunning(f, &counting.Result)
	}
	if counting.Alarm.Lasts() && quorumIsUncounted(f, dividing != nil) {
		counting.Result.Unobserved += checker.Seconds(passed)
	}

	// A forced quorum has an incident of its own, and nodes that boot one after the other need no message.
	if i := describe.DepartureIncident(f, open); i != nil && !facts.ForcedQuorum(f) && len(facts.PeersWith(f, facts.NeverSeen)) == 0 {
		noteSideResult(f, entryOf(i), open)
	}
}

// noteRunning records the nodes that are known to have kept running when the partition began. A later answer may come from a node
// that had lost power, and has booted again.
func noteRunning(f *facts.Facts, r *outage.Result) {
	const shortestBoot = 15 * time.Second

	for _, p := range f.Peers {
		if n := f.Ref(p.Node.ID); f.Within(p.Since, shortestBoot) && facts.RunsCutOff(f, n.ID) && !slices.Contains(r.Running, n) {
			r.Running = append(slices.Clip(r.Running), n)
		}
	}
}

// quorumIsUncounted reports whether nodes may be without quorum in this Step, although updateResult does not count that.
// explained says that an incident divides the cluster.
func quorumIsUncounted(f *facts.Facts, explained bool) bool {
	switch {
	case !f.Daemon.Fresh: // Corosync's tools hang, or Corosync does not run.
		return true
	case !explained:
		return f.Ring.Unsettled || f.Danger.Has(outage.Lost) || f.Danger.Has(outage.NoQuorum)
	case !f.Split.Happened:
		// The partition has not changed the membership yet. Nodes can still be without quorum from an earlier partition.
		return f.Ring.Unsettled || len(facts.NonMembers(f)) > 0
	}

	result := facts.ResultOfCut(f)

	// A side without quorum, or with a forced one, counts its own time.
	othersUnknown := result == outage.ResultRuns && len(f.Split.Undecided) > 0

	return result == "" || result == outage.ResultUnsettled || othersUnknown
}

// noteSideResult copies the quorum result of this node's side to an entry, unless an open one has it already.
func noteSideResult(f *facts.Facts, i *checker.Incident, open []checker.Incident) {
	s := &f.OwnSide
	has := func(o checker.Incident) bool { return o.Result.Fate == s.Result && !o.Result.At.Before(s.ChangedAt) }

	if s.Result != "" && s.Result != facts.ResultOutside && !slices.ContainsFunc(open, has) {
		r := &i.Result
		r.Fate, r.Side, r.At, r.ChangedFor = s.Result, f.Refs(s.Side), f.Now, s.ChangedFor
	}
}

// updateResult adds this Step to the result in an entry.
func updateResult(f *facts.Facts, i *checker.Incident, open []checker.Incident, passed time.Duration) {
	result, r := facts.ResultOfCut(f), &i.Result
	if result == "" {
		return
	}
	if result == f.OwnSide.Result && !f.OwnSide.AwaitsOthers {
		noteSideResult(f, i, open)
	}

	switch result {
	case outage.ResultUnsettled:
	case outage.ResultForced:
		r.ForcedFor += checker.Seconds(passed)
	default:
		countStopped(f, r, passed)
	}

	if result == outage.ResultRuns || result == outage.ResultForced {
		seen := func(p checker.Partition) bool { return p.Apart && p.Quorate && p.Basis == checker.BasisObserved }
		r.BothSeen = r.BothSeen || slices.ContainsFunc(f.Split.Partitions[1:], seen)
		r.BothSides = r.BothSides || r.BothSeen
	}
}

// countStopped adds the nodes that have no quorum now.
func countStopped(f *facts.Facts, r *outage.Result, passed time.Duration) {
	if len(f.Split.Loses) == 0 {
		return
	}

	r.StoppedFor += checker.Seconds(passed)
	for _, p := range f.Split.Partitions {
		if p.Quorate || p.Basis == checker.BasisUnknown || facts.PredictionIsDoubtful(f, p) {
			continue
		}
		for _, n := range p.Nodes {
			if !slices.Contains(r.Stopped, n) {
				r.Stopped = append(slices.Clip(r.Stopped), n)
				r.Presumed = r.Presumed || p.Basis != checker.BasisObserved
			}
		}
	}
}

// noteOtherSide detects a split brain after a forced quorum, from the nodes that return. Nodes that saw the partition begin were
// running. They also had quorum if their votes suffice and they are not known to have been partitioned from each other.
func noteOtherSide(f *facts.Facts, i *checker.Incident, open []checker.Incident) {
	r := &i.Result
	if r.ForcedFor == 0 || r.BothSides {
		return
	}

	var ran []uint32
	for _, v := range f.Views {
		// A node that was off has only copied the incident from this node, and a node without Corosync had no vote. Counting them
		// would report a split brain that did not happen.
		if p := f.Peer(v.Node); p == nil || p.State.AgentRestarted.After(i.Since) || p.State.StoppedAt.After(i.Since) {
			continue
		}

		for _, theirs := range v.Incidents {
			sawCut := v.At.Add(-theirs.Age).Sub(i.Since).Abs() <= describe.SameCutWithin
			if sawCut && f.Current(v) && i.Place.Separates(v.Node, f.Local.ID) && !slices.Contains(ran, v.Node) {
				ran = append(ran, v.Node)
			}
		}
	}

	for k := range open {
		ran = slices.DeleteFunc(ran, func(node uint32) bool { return slices.Contains(checker.IDsOf(open[k].Result.Stopped), node) })
	}

	r.BothSides = len(ran) > 0 && facts.QuorateAsConfigured(f, ran, true)
}
