package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file says which nodes have quorum and which do not, for the headline of every view and the subject of every notification.

// sidesClauses says which nodes have lost contact in a network partition, and what happens to this side. The incident may be nil.
func sidesClauses(f *facts.Facts, i *checker.Incident) []format.Text {
	var clauses []format.Text
	if f.Split.Decided() {
		clauses = settledClauses(f)
	} else {
		clauses = warningClauses(f)
	}

	first := clauses[0]
	switch {
	case i != nil && i.Queue.Full():
		first = describe.BlameQueue(f, i, first)
	case liesInLostNode(f, i):
		// The fault of the node is known, which says more than "down or cut off".
		first = i.Fault.Text
	}

	clauses[0] = first
	if fences := facts.FencesOf(f, nodesOf(farPartitions(f.Split), anyPartition)); fences != nil && f.Split.Decided() && f.Split.Partitions[0].Quorate {
		// The other side has been fenced. Say that, instead of calling those nodes unreachable.
		fenced := describe.FenceClauses(f, fences)
		clauses = slices.Concat(fenced[:1], clauses[1:], fenced[1:])
	}
	switch own := f.Split.Partitions[0]; {
	case own.Quorate:
		return withPossibleFence(f, own.Nodes, clauses)
	case own.Basis == checker.BasisPredicted: // The consequence comes before its cause.
		clauses[0], clauses[1] = clauses[1], clauses[0]
	}

	return clauses
}

// withPossibleFence adds a warning if the nodes of a ring with quorum depend on a link that is too unreliable for HA. "Has quorum"
// alone would read as safe.
func withPossibleFence(f *facts.Facts, ring []checker.NodeRef, clauses []format.Text) []format.Text {
	var ids []uint32
	var armed []string
	for _, n := range ring {
		if ids = append(ids, n.ID); slices.Contains(f.Writes.Armed, n.Name) {
			armed = append(armed, n.Name)
		}
	}

	inRing := func(p incident.Path) bool { return slices.Contains(ids, p.A) && slices.Contains(ids, p.B) }
	if len(armed) == 0 || !slices.ContainsFunc(f.Writes.Endangering(), inRing) {
		return clauses
	}

	return append(clauses, format.Textf("%s nevertheless: their link is too unreliable for HA", whatif.MayBeFenced(armed, len(f.Nodes))))
}

// liesInLostNode reports whether this side keeps quorum, and knows that the fault lies in a node that it has lost.
func liesInLostNode(f *facts.Facts, i *checker.Incident) bool {
	if i == nil || !f.Split.Partitions[0].Quorate {
		return false
	}

	return i.Cause.IsLocal() && !describe.Revived(f, i) && !i.Place.Has(f.Local.ID)
}

// farPartitions returns the partitions that are not in this node's ring, or will leave it.
func farPartitions(o *checker.Outcome) []checker.Partition {
	return slices.DeleteFunc(slices.Clone(o.Partitions[1:]), func(p checker.Partition) bool { return o.Happened && !p.Apart })
}

// nodesOf returns the nodes of the partitions that meet a condition.
func nodesOf(partitions []checker.Partition, condition func(checker.Partition) bool) (nodes []checker.NodeRef) {
	for _, p := range partitions {
		if condition(p) {
			nodes = append(nodes, p.Nodes...)
		}
	}

	return nodes
}

func anyPartition(checker.Partition) bool    { return true }
func isQuorate(p checker.Partition) bool     { return p.Quorate }
func deviceDecides(p checker.Partition) bool { return p.WithDevice > 0 }
func isObserved(p checker.Partition) bool    { return p.Basis == checker.BasisObserved }

// warningClauses says which nodes have lost contact, and predicts the quorum of this side before Corosync has decided.
func warningClauses(f *facts.Facts) []format.Text {
	o := f.Split
	own := o.Partitions[0]
	here, far := facts.GroupOf(f, own.Nodes), facts.GroupOf(f, nodesOf(o.Partitions[1:], anyPartition))

	contact := format.Textf("%s lost contact with %s%s", here, facts.SubjectAfter(far, f, here).Name, describe.WhichRuns(f, far))
	if (len(far.Nodes) == 1 && len(here.Nodes) > 1) || (own.Quorate && !here.Single() && len(far.Nodes) < len(here.Nodes)) {
		// The other side is the smaller one, so make it the subject of the sentence.
		contact = describe.Absence(f, far)
	}

	fate := checker.Statement{Who: here.Subject(), Verb: checker.LosesQuorum, Hedge: checker.ProbablyIf(!own.Certain), Coming: true}
	if o.MembershipIn.Duration() >= time.Second && !hasDeadline(f, own.Nodes) {
		fate.In = &checker.Until{Earliest: o.MembershipIn, Likely: o.MembershipIn, Latest: o.MembershipIn}
	}

	switch {
	case own.Basis == checker.BasisUnknown:
		return []format.Text{contact, format.TextOf("the QDevice will decide which side keeps quorum")}
	case !own.Quorate && f.Danger.Has(outage.NoQuorum):
		// An earlier partition has already cost this side its quorum, so there is nothing to predict.
		return []format.Text{contact, stoppedClause(f, here)}
	case own.Quorate:
		fate.Who, fate.Verb, fate.In = facts.SubjectAfter(here, f, far), checker.KeepsQuorum, nil
	case len(o.Keeps)+len(o.Undecided) == 0 && len(o.Partitions) > 2 && facts.HearsOtherSides(f):
		// Each agent knows what the others see, so all of them describe the whole cluster in the same words.
		fate.Who, fate.Hedge = everyOne(f, o.Loses), checker.Probably
		contact = format.TextOf("they are still running, but have lost contact with each other")
		if len(o.Partitions) < len(o.Loses) {
			contact = format.Textf("they are still running, but have split into %d groups", len(o.Partitions))
		}
	case len(o.Keeps)+len(o.Undecided) == 0:
		fate.Who, fate.Hedge = checker.Subject{Name: "both sides", Plural: true}, checker.Probably
	}

	return []format.Text{contact, fate.Text()}
}

// settledClauses says what has become of this side, and what is known of the others.
func settledClauses(f *facts.Facts) []format.Text {
	o := f.Split
	here, far := facts.GroupOf(f, o.Partitions[0].Nodes), farPartitions(o)

	var clauses []format.Text
	switch {
	case o.Partitions[0].Quorate:
		clauses = []format.Text{lostSideClause(f, far), runsClause(f, here, facts.GroupOf(f, nodesOf(far, anyPartition)))}
	case len(o.Loses) == len(f.Nodes) && len(nodesOf(o.Partitions, isObserved)) == len(f.Nodes):
		return noQuorumClauses(f)
	default:
		clauses = []format.Text{stoppedClause(f, here), otherSideClause(f, here, far)}
	}

	// The quorum device votes for each node by itself, so it can leave out a member of this ring.
	for _, p := range o.Partitions[1:] {
		if !p.Apart {
			clauses = append(clauses, o.Quorum(p).Text())
		}
	}

	return slices.DeleteFunc(clauses, format.Text.IsZero)
}

// noQuorumClauses says that every node has reported the loss of its quorum, and when the armed ones will be fenced.
func noQuorumClauses(f *facts.Facts) []format.Text {
	clauses, all := []format.Text{format.TextOf("no node has quorum")}, facts.AllNodes(f)
	if armed, in := facts.CountdownsAmong(f, all); len(armed) > 0 {
		clauses = append(clauses, checker.Fence(everyOne(f, armed), in, hasDeadline(f, all)).Text())
	}

	return clauses
}

// everyOne names some nodes, or counts them if they are the whole cluster.
func everyOne(f *facts.Facts, nodes []checker.NodeRef) checker.Subject {
	if len(nodes) < len(f.Nodes) || len(nodes) < 3 {
		return checker.SubjectOf(nodes)
	}

	return checker.Subject{Name: fmt.Sprintf("all %d nodes", len(nodes)), Plural: true}
}

// runsClause says that this side has quorum, after a clause that names the nodes that it has lost. If none does, lost is empty.
func runsClause(f *facts.Facts, here, lost checker.NodeGroup) format.Text {
	who := facts.SubjectAfter(here, f, lost)
	if len(lost.Nodes) == 0 {
		who = thisSide(here)
	}

	return checker.Statement{Who: who, Verb: checker.KeepsRunning}.Text()
}

// thisSide names the nodes of this side where no others have been named.
func thisSide(here checker.NodeGroup) checker.Subject {
	who := here.Subject()
	if here.Counted() {
		who.Name = "the " + who.Name + " on this side"
	}

	return who
}

// departureClauses says what has become of this ring since Corosync has stopped on other nodes.
func departureClauses(f *facts.Facts, i *checker.Incident, open incident.Open) []format.Text {
	parts := facts.LocalPartitions(f, facts.Division{Here: f.Daemon.Members})
	here, gone := facts.GroupOf(f, parts[0].Nodes), facts.GroupOf(f, facts.NonMembers(f))

	fault := format.Textf("Corosync is not running on %s", gone)
	if facts.CorosyncHangs(f, gone.Nodes) {
		fault = format.Textf("Corosync does not answer on %s", gone)
	}
	if slices.ContainsFunc(f.Peers, func(p *facts.Peer) bool { return facts.NeverSeen(f, p) }) {
		fault = describe.Silence(f, gone)
	}

	clauses := []format.Text{stoppedClause(f, here), fault}
	if f.Daemon.Quorate() {
		clauses = []format.Text{fault, runsClause(f, here, gone)}
		if describe.OwnCountdown(f, i, open) != nil {
			clauses = []format.Text{i.Fault.Text, runsClause(f, here, checker.NodeGroup{})}
		}
		clauses = withPossibleFence(f, parts[0].Nodes, clauses)
	}

	for _, p := range parts[1:] {
		clauses = append(clauses, (&checker.Outcome{Happened: true}).Quorum(p).Text())
	}

	return clauses
}

// lostSideClause says what a side with quorum knows of the others.
func lostSideClause(f *facts.Facts, far []checker.Partition) format.Text {
	lost := facts.GroupOf(f, nodesOf(far, anyPartition))
	rivals := facts.GroupOf(f, nodesOf(far, isQuorate))
	heard := len(nodesOf(far, isObserved)) == len(lost.Nodes)

	switch {
	case len(far) == 0:
		return format.Text{}
	case len(rivals.Nodes) > 0 && heard:
		return format.Textf("split brain: %s, too", checker.Statement{Who: rivals.Subject(), Verb: checker.KeepsQuorum})
	case describe.AllRun(f, rivals.Nodes):
		return format.Textf("%s, probably with a quorum of %s own", describe.Silence(f, rivals), rivals.Verb("its", "their"))
	case len(rivals.Nodes) > 0:
		return format.Textf("%s %s down, or cut off with a quorum of %s own", rivals, rivals.Verb("is", "are"), rivals.Verb("its", "their"))
	}

	if seen, rest := seenWithoutQuorum(f, far); len(seen.Nodes) > 0 {
		return withSilent(f, format.Textf("%s and %s no quorum", describe.Silence(f, seen), seen.Verb("has", "have")), rest)
	}

	return describe.Absence(f, lost)
}

// stoppedClause says that this side has no quorum, and when its armed nodes reset.
func stoppedClause(f *facts.Facts, here checker.NodeGroup) format.Text {
	stopped := checker.Statement{Who: thisSide(here), Verb: checker.LosesQuorum}

	armed, in := facts.CountdownsAmong(f, here.Nodes)
	fence := checker.Fence(checker.SubjectOf(armed), in, hasDeadline(f, here.Nodes))

	switch len(armed) {
	case 0:
		return stopped.Text()
	case len(here.Nodes):
		fence.Who = stopped.Who
	}

	return stopped.And(fence)
}

// hasDeadline reports whether the recommended action has a deadline for one of these nodes. The headline then omits its own time, so
// that the reader does not get two.
func hasDeadline(f *facts.Facts, nodes []checker.NodeRef) bool {
	return f.HA != nil && slices.ContainsFunc(f.HA.Nodes, func(n checker.HANode) bool {
		named := slices.ContainsFunc(nodes, func(r checker.NodeRef) bool { return r.Name == n.Name })
		return named && n.Counting == checker.Yes && n.Repairable()
	})
}

// otherSideClause says what a side without quorum knows of the others.
func otherSideClause(f *facts.Facts, here checker.NodeGroup, far []checker.Partition) format.Text {
	running := facts.GroupOf(f, nodesOf(far, isQuorate))
	undecided := facts.GroupOf(f, nodesOf(far, func(p checker.Partition) bool { return p.Basis == checker.BasisUnknown }))
	others := facts.GroupOf(f, nodesOf(far, anyPartition))
	hedge := checker.ProbablyIf(len(nodesOf(far, isObserved)) < len(others.Nodes))

	switch fences := facts.FencesOf(f, others.Nodes); {
	case len(far) == 0:
		return format.Text{}
	case len(running.Nodes)+len(undecided.Nodes) > 0 && fences != nil: // Their votes would suffice, but they have gone down.
		return describe.FenceClauses(f, fences)[0]
	case len(running.Nodes) > 0:
		return checker.Statement{Who: facts.SubjectAfter(running, f, here), Verb: checker.KeepsRunning, Hedge: hedge}.Text()
	case len(undecided.Nodes) > 0 && !slices.ContainsFunc(far, deviceDecides):
		return format.TextOf("if a switch has failed, no node has quorum")
	case len(undecided.Nodes) > 0:
		return checker.Statement{Who: facts.SubjectAfter(undecided, f, here), Verb: checker.KeepsRunning, Hedge: checker.Possibly}.Text()
	}

	if seen, rest := seenWithoutQuorum(f, far); len(seen.Nodes) > 0 && len(rest.Nodes) > 0 {
		return withSilent(f, format.Textf("%s either", checker.Statement{Who: seen.Subject(), Verb: checker.LosesQuorum}), rest)
	}

	return format.Textf("%s either", checker.Statement{Who: facts.SubjectAfter(others, f, here), Verb: checker.LosesQuorum, Hedge: hedge})
}

// seenWithoutQuorum returns the far nodes that have said over the management network that they have no quorum, and the other ones.
func seenWithoutQuorum(f *facts.Facts, far []checker.Partition) (seen, rest checker.NodeGroup) {
	isSeen := func(p checker.Partition) bool { return isObserved(p) && !p.Quorate && describe.AllRun(f, p.Nodes) }

	return facts.GroupOf(f, nodesOf(far, isSeen)), facts.GroupOf(f, nodesOf(far, func(p checker.Partition) bool { return !isSeen(p) }))
}

// withSilent adds to a clause what is known of further unreachable nodes, if there are any.
func withSilent(f *facts.Facts, clause format.Text, silent checker.NodeGroup) format.Text {
	if len(silent.Nodes) == 0 {
		return clause
	}

	return format.Textf("%s, and %s", clause, describe.Absence(f, silent))
}
