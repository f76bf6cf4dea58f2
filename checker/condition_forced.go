package checker

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// forcedQuorum reports whether this node has quorum only because somebody has lowered the expected votes. Where
// votequorum lowers them by itself, the agent must have seen the ring without quorum.
func forcedQuorum(f *facts) bool {
	d, config := &f.daemon, &f.voting
	if !d.quorate() || d.members == nil || !d.votesAgree() {
		return false
	}
	if (config.LastManStanding || config.AllowDownscale) && !d.shortfall.waived {
		return false
	}
	if d.quorum.Expected >= config.Expected() || quorateAsConfigured(f, d.members, deviceVotes(d.quorum.Votes)) {
		return false
	}

	// While a node joins the cluster, corosync.conf has it before the daemon does.
	running := f.in.Status.Runtime.Values
	_, hasFirst := running["nodelist.node.0.nodeid"]
	_, hasLast := running[fmt.Sprintf("nodelist.node.%d.nodeid", len(f.nodes)-1)]

	return hasLast || !hasFirst
}

// quorateAsConfigured reports whether some nodes have quorum with the expected votes of corosync.conf.
func quorateAsConfigured(f *facts, nodes []uint32, device bool) bool {
	return f.voting.Outcome(votequorum.History{}, nodes, device).Quorate
}

// nonMembers returns the configured nodes that are not in this node's ring.
func nonMembers(f *facts) []NodeRef {
	return peersWith(f, func(_ *facts, p *peer) bool { return p.member != Yes })
}

// forcedClauses says who was forced to have quorum, and what the danger is.
func forcedClauses(f *facts) []units.Text {
	here, others := groupOf(f, f.refs(f.daemon.members)), groupOf(f, nonMembers(f))

	return []units.Text{
		units.Textf("%s %s forced to have quorum", here, here.verb("was", "were")),
		units.Textf("guests may run twice unless %s %s off", others, others.verb("is", "are")),
	}
}

// forcedInstruction keeps the two sides from running the same guests. If the other nodes have enough votes, HA may have
// started the guests there already, so it is this side that should give way.
func forcedInstruction(f *facts) incident.Instruction {
	others := nonMembers(f)

	in := incident.Instruction{Action: incident.ActionKeepOff, Target: groupOf(f, others).target()}
	if quorateAsConfigured(f, idsOf(others), true) {
		in.Target.Across = f.refs(f.daemon.members)
	}

	return in
}

// forcedConditions reports a forced quorum, unless the incident of a cut does.
func forcedConditions(f *facts, open []Incident) []condition {
	if !forcedQuorum(f) || dividingIncident(f, open) != nil {
		return nil
	}

	// While the nodes return one by one, the incident of the cut has told it already.
	if slices.ContainsFunc(open, func(i Incident) bool { return i.Result.ForcedFor > 0 && lasts(f, &i) }) {
		return nil
	}

	clauses := forcedClauses(f)
	c := condition{
		Condition:   incident.KindForcedQuorum.Condition(Critical, f.now),
		instruction: forcedInstruction(f),
	}
	c.account.fault = incident.Fault{Where: nodesTarget(f.refs(f.daemon.members)...), Text: clauses[0]}
	c.account.add(incident.EffectAtStake, clauses[1])

	return []condition{c}
}
