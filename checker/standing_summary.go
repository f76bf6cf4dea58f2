package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file words who runs and who does not, for the headline of every view and the subject of every message.

// sidesClauses says who has lost whom in a cut, and what becomes of this side. Its incident may be nil.
func sidesClauses(f *facts, i *Incident) []format.Text {
	var clauses []format.Text
	if sideDecided(f) {
		clauses = settledClauses(f)
	} else {
		clauses = warningClauses(f)
	}

	first := clauses[0]
	switch {
	case i != nil && i.Queue.Full():
		first = blameQueue(f, i, first)
	case liesInLostNode(f, i): // That says more than "down or cut off".
		first = i.Fault.Text
	}

	return append([]format.Text{first}, clauses[1:]...)
}

// liesInLostNode reports whether this side keeps quorum, and knows that the fault lies in a node that it has lost.
func liesInLostNode(f *facts, i *Incident) bool {
	if i == nil || !f.split.Partitions[0].Quorate {
		return false
	}

	return i.Cause.Own() && !revived(f, i) && !i.Place.Has(f.local.ID)
}

// farPartitions returns the partitions that are not in this node's ring, or will leave it.
func farPartitions(o *Outcome) []Partition {
	return slices.DeleteFunc(slices.Clone(o.Partitions[1:]), func(p Partition) bool { return o.Happened && !p.Apart })
}

// nodesOf returns the nodes of the partitions that meet a condition.
func nodesOf(partitions []Partition, condition func(Partition) bool) (nodes []NodeRef) {
	for _, p := range partitions {
		if condition(p) {
			nodes = append(nodes, p.Nodes...)
		}
	}

	return nodes
}

func anyPartition(Partition) bool { return true }
func isQuorate(p Partition) bool  { return p.Quorate }
func isObserved(p Partition) bool { return p.Basis == BasisObserved }

// warningClauses says who has lost whom, and what will become of this side.
func warningClauses(f *facts) []format.Text {
	o := f.split
	own := o.Partitions[0]
	here, far := groupOf(f, own.Nodes), groupOf(f, nodesOf(o.Partitions[1:], anyPartition))

	contact := format.Textf("%s lost contact with %s", here, far.after(f, here))
	if len(far.Nodes) == 1 && len(here.Nodes) > 1 || own.Quorate && !here.single() && len(far.Nodes) < len(here.Nodes) {
		contact = format.Textf("%s %s %s", far, far.verb("is", "are"), absence(f, far))
	}

	when := ""
	if left := o.MembershipIn.Duration(); left >= time.Second && !hasDeadline(f, own.Nodes) {
		when = " in " + format.Whole(left)
	}

	will := "will" + probably(!own.Certain)
	switch {
	case own.Basis == BasisUnknown:
		return []format.Text{contact, format.Textf("the QDevice decides%s who keeps quorum", when)}
	case own.Quorate:
		return []format.Text{contact, format.Textf("%s %s keep quorum", here.after(f, far), will)}
	case len(o.Keeps)+len(o.Undecided) == 0:
		return []format.Text{contact, format.Textf("both sides will probably lose quorum%s", when)}
	}

	return []format.Text{contact, format.Textf("%s %s lose quorum%s", here, will, when)}
}

// settledClauses says what has become of this side, and what is known of the others.
func settledClauses(f *facts) []format.Text {
	o := f.split
	here, far := groupOf(f, o.Partitions[0].Nodes), farPartitions(o)

	var clauses []format.Text
	if o.Partitions[0].Quorate {
		clauses = []format.Text{lostSideClause(f, far), runsClause(f, here, groupOf(f, nodesOf(far, anyPartition)))}
	} else {
		clauses = []format.Text{stoppedClause(f, here), otherSideClause(f, here, far)}
	}

	// The quorum device votes for each node by itself, so it can leave out a member of this ring.
	for _, p := range o.Partitions[1:] {
		if !p.Apart {
			clauses = append(clauses, format.Textf("%s %s", listed(p.Nodes), o.Verb(p)))
		}
	}

	return slices.DeleteFunc(clauses, format.Text.IsZero)
}

// runsClause says that this side has quorum, after a clause that names the nodes that it has lost. If none does, lost is empty.
func runsClause(f *facts, here, lost group) format.Text {
	if here.counted() && len(lost.Nodes) == 0 {
		return format.Textf("the %s on this side keep running", here)
	}

	return format.Textf("%s %s running", here.after(f, lost), here.verb("keeps", "keep"))
}

// outageClauses says what has become of this ring since Corosync has stopped on other nodes.
func outageClauses(f *facts, i *Incident) []format.Text {
	parts := observedHere(f, division{here: f.daemon.members})
	here, gone := groupOf(f, parts[0].Nodes), groupOf(f, nonMembers(f))

	fault := format.Textf("Corosync is not running on %s", gone)
	if corosyncHangs(f, gone.Nodes) {
		fault = format.Textf("Corosync does not answer on %s", gone)
	}
	if slices.ContainsFunc(f.peers, func(p *peer) bool { return neverSeen(f, p) }) {
		fault = format.Textf("%s %s down or cut off", gone, gone.verb("is", "are"))
	}

	clauses := []format.Text{stoppedClause(f, here), fault}
	if f.daemon.quorate() {
		clauses = []format.Text{fault, runsClause(f, here, gone)}
		if ownCountdown(f, i) != nil {
			clauses = []format.Text{i.Fault.Text, runsClause(f, here, group{})}
		}
	}

	for _, p := range parts[1:] {
		clauses = append(clauses, format.Textf("%s %s", listed(p.Nodes), (&Outcome{Happened: true}).Verb(p)))
	}

	return clauses
}

// lostSideClause says what a side with quorum knows of the others.
func lostSideClause(f *facts, far []Partition) format.Text {
	lost := groupOf(f, nodesOf(far, anyPartition))
	rivals := groupOf(f, nodesOf(far, isQuorate))
	heard := len(nodesOf(far, isObserved)) == len(lost.Nodes)

	switch {
	case len(far) == 0:
		return format.Text{}
	case len(rivals.Nodes) > 0 && heard:
		return format.Textf("split brain: %s %s quorum, too", rivals, rivals.verb("has", "have"))
	case len(rivals.Nodes) > 0:
		return format.Textf("%s %s down, or cut off with a quorum of %s own", rivals, rivals.verb("is", "are"), rivals.verb("its", "their"))
	}

	return format.Textf("%s %s %s", lost, lost.verb("is", "are"), absence(f, lost))
}

// stoppedClause says that this side has no quorum, and when its armed nodes reset.
func stoppedClause(f *facts, here group) format.Text {
	has := here.verb("has", "have")
	armed, in := countingAmong(f, here.Nodes)

	fenced := "will be fenced within about a minute"
	switch {
	case hasDeadline(f, here.Nodes):
		fenced = "will soon be fenced"
	case in == nil:
	case in.imminent():
		fenced = "will be fenced any moment"
	default:
		fenced = "will be fenced in " + in.String()
	}

	who := here.String()
	if here.counted() {
		who = "the " + who + " on this side"
	}

	switch len(armed) {
	case 0:
		return format.Textf("%s %s no quorum", who, has)
	case len(here.Nodes):
		return format.Textf("%s %s no quorum and %s", who, has, fenced)
	}

	return format.Textf("%s %s no quorum, and %s %s", who, has, listed(armed), fenced)
}

// hasDeadline reports whether the instruction has a deadline for one of these nodes. The headline then has no other time.
func hasDeadline(f *facts, nodes []NodeRef) bool {
	return f.ha != nil && slices.ContainsFunc(f.ha.Nodes, func(n HANode) bool {
		named := slices.ContainsFunc(nodes, func(r NodeRef) bool { return r.Name == n.Name })
		return named && n.Counting == Yes && n.repairable()
	})
}

// otherSideClause says what a side without quorum knows of the others.
func otherSideClause(f *facts, here group, far []Partition) format.Text {
	running := groupOf(f, nodesOf(far, isQuorate))
	undecided := groupOf(f, nodesOf(far, func(p Partition) bool { return p.Basis == BasisUnknown }))
	others := groupOf(f, nodesOf(far, anyPartition))
	hedge := probably(len(nodesOf(far, isObserved)) < len(others.Nodes))

	switch {
	case len(far) == 0:
		return format.Text{}
	case len(running.Nodes) > 0:
		return format.Textf("%s%s %s running", running.after(f, here), hedge, running.verb("keeps", "keep"))
	case len(undecided.Nodes) > 0:
		return format.Textf("%s may keep running", undecided.after(f, here))
	}

	return format.Textf("%s%s %s no quorum either", others.after(f, here), hedge, others.verb("has", "have"))
}
