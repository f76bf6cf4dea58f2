package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file words the two ends of a fault that come before the end of its incident: the all-clear, and the removal of its place.

// ringSettled reports whether all members of this ring have quorum, and none is about to leave it.
func ringSettled(f *facts.Facts) bool {
	splitComing := f.Split != nil && !f.Split.Happened
	quorate := f.Daemon.Quorate() && !facts.ForcedQuorum(f) && len(facts.PeersWith(f, facts.MemberWithoutQuorum)) == 0

	return quorate && !f.Ring.Forming && !splitComing
}

// allClear says that the danger of an incident is over, and who has quorum. It is empty if it is not.
func allClear(f *facts.Facts, i *checker.Incident) []format.Text {
	a := &i.Alarm

	// A larger fault may have taken over its paths, and keep its nodes away.
	away := func(node uint32) bool { return absent(f, node) && !f.Departed(node) }
	if a.Clear.IsZero() || i.Verdict.ActiveLevel == policy.Urgent && i.Cause.IsLossOrDelay() || !ringSettled(f) || slices.ContainsFunc(i.Place.Side, away) {
		return nil
	}

	// A member that has yet to synchronize with this ring has no quorum either.
	lacksQuorum := func(p *facts.Peer) bool {
		return p.Member == checker.Yes && f.Current(p.View) && p.View.Corosync && !p.View.Quorate
	}
	if slices.ContainsFunc(f.Peers, lacksQuorum) {
		return nil
	}

	missing := facts.GroupOf(f, facts.NonMembers(f))
	countedDown := slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return !r.Since.Before(a.Since()) })

	var over format.Text
	switch {
	case len(missing.Nodes) > 0:
		over = format.Textf("this fault has ended, but %s %s still missing", missing, missing.Verb("is", "are"))
	case a.Divided:
		over = format.TextOf("the cluster is whole again")
	case countedDown:
		over = format.TextOf("no watchdog counts down any more")
	default:
		over = format.TextOf("the cluster did not split")
	}

	return []format.Text{over, quorumClause(f)}
}

// quorumClause says that the members of a settled ring have quorum.
func quorumClause(f *facts.Facts) format.Text {
	members, missing := facts.GroupOf(f, f.Refs(f.Daemon.Members)), facts.GroupOf(f, facts.NonMembers(f))

	return format.Textf("%s %s quorum", facts.GroupNameAfter(members, f, missing), members.Verb("has", "have"))
}

// removedAccount describes an incident whose place has left corosync.conf. It keeps the last words for the fault, which
// still have the names.
func removedAccount(f *facts.Facts, i *checker.Incident) account {
	a := account{Fault: i.Fault, reason: i.Reason}
	a.Fault.Text = a.Fault.Past

	where := i.Fault.Where
	gone := slices.DeleteFunc(slices.Concat(where.Nodes, where.Across), func(n checker.NodeRef) bool { return f.Node(n.ID) != nil })

	if len(gone) > 0 {
		a.add(incident.EffectOther, format.Textf("%s removed from the cluster", facts.NamesWithVerb(gone, "was", "were")))
	} else if i.Place.Link != incident.AllLinks {
		a.add(incident.EffectOther, format.Textf("link %d was removed from the cluster", i.Place.Link))
	}

	return a
}
