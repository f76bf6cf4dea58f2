package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file words the two ends of a fault that come before the end of its incident: the all-clear, and the removal of its place.

// ringSettled reports whether all members of this ring have quorum, and none is about to leave it.
func ringSettled(f *facts) bool {
	splitComing := f.split != nil && !f.split.Happened
	quorate := f.daemon.quorate() && !forcedQuorum(f) && len(peersWith(f, memberWithoutQuorum)) == 0

	return quorate && !f.ring.forming && !splitComing
}

// allClear says that the danger of an incident is over, and who has quorum. It is empty if it is not.
func allClear(f *facts, i *Incident) []format.Text {
	a := &i.Alarm

	// A larger fault may have taken over its paths, and keep its nodes away.
	away := func(node uint32) bool { return absent(f, node) && !f.departed(node) }
	if a.Clear.IsZero() || i.Verdict.Stands == policy.Urgent && i.Cause.Random() || !ringSettled(f) || slices.ContainsFunc(i.Place.Side, away) {
		return nil
	}

	members, missing := groupOf(f, f.refs(f.daemon.members)), groupOf(f, nonMembers(f))
	countedDown := slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return !r.Since.Before(a.Since()) })

	var over format.Text
	switch {
	case len(missing.Nodes) > 0:
		over = format.Textf("this fault has ended, but %s %s still missing", missing, missing.verb("is", "are"))
	case a.Divided:
		over = format.TextOf("the cluster is whole again")
	case countedDown:
		over = format.TextOf("no watchdog counts down any more")
	default:
		over = format.TextOf("the cluster did not split")
	}

	return []format.Text{over, format.Textf("%s %s quorum", members.after(f, missing), members.verb("has", "have"))}
}

// removedAccount describes an incident whose place has left corosync.conf. It keeps the last words for the fault, which
// still have the names.
func removedAccount(f *facts, i *Incident) account {
	a := account{fault: i.Fault, reason: i.Reason}
	a.fault.Text = a.fault.Past

	where := i.Fault.Where
	gone := slices.DeleteFunc(slices.Concat(where.Nodes, where.Across), func(n NodeRef) bool { return f.node(n.ID) != nil })

	if len(gone) > 0 {
		a.add(incident.EffectOther, format.Textf("%s removed from the cluster", namesAnd(gone, "was", "were")))
	} else if i.Place.Link != incident.AllLinks {
		a.add(incident.EffectOther, format.Textf("link %d was removed from the cluster", i.Place.Link))
	}

	return a
}
