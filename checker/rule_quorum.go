package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleQuorum reports lost quorum, and that the loss of one more node would cost it.
func ruleQuorum(f *facts) []Finding {
	d, q := &f.daemon, &f.daemon.quorum
	hasProvider := f.voting.Provider != "" || q.Provider != ""

	switch {
	case !q.Known, !hasProvider:
		return nil
	case !q.Quorate:
		return noQuorumFindings(f)
	case d.spareKnown && d.spare.Nodes == 0 && d.votesAgree() && len(f.nodes) > 1:
		return []Finding{noSpareFinding(f)}
	}
	return nil
}

func describeVotes(q *corosync.QuorumStatus) format.Text {
	return format.Textf("%d of %d votes, %d needed", q.Total, q.Expected, q.Quorum)
}

func noQuorumFindings(f *facts) []Finding {
	q := &f.daemon.quorum

	severity := Critical
	if !f.daemon.noQuorum { // It has just started, and is still looking for the others.
		severity = Warning
	}

	all := []Finding{{
		Code:     CodeNotQuorate,
		Severity: severity,
		Subject:  f.local.Name,
		Title:    format.Textf("%s has no quorum: %s", f.local.Name, describeVotes(q)),
		Evidence: format.Values{"votes": q.Total, "expected": q.Expected, "needed": q.Quorum},
	}}

	if f.daemon.waitingForAll() {
		verb := format.Plural(q.Total, "is", "are")
		all = append(all, Finding{
			Code:     CodeWaitForAll,
			Severity: Warning,
			Subject:  "quorum",
			Title:    format.Textf("votequorum waits for all %d votes", q.Expected),
			Details:  []format.Text{format.Textf("%d %s present", q.Total, verb)},
		})
	}
	return all
}

func noSpareFinding(f *facts) Finding {
	missing := slices.ContainsFunc(f.peers, func(p *peer) bool { return p.member == No })
	found := Finding{
		Code:     CodeNoSpareVotes,
		Severity: finding.Grade(missing),
		Subject:  "quorum",
		Title:    format.Textf("no further node may be lost: %s", describeVotes(&f.daemon.quorum)),
		Evidence: format.Values{"spare_votes": f.daemon.spare.Votes},
	}

	if !missing {
		addDetail(&found, "the configuration allows no more")
	}
	return found
}

// adviceLostNode is the advice about a missing node that may be running, perhaps with the majority.
const adviceLostNode = "find out whether it is off or cut off; it may still run guests"

// ruleMembers reports configured nodes that are not in the membership.
func ruleMembers(f *facts) []Finding {
	var all []Finding
	for _, peer := range f.peers {
		if peer.member == No {
			all = append(all, missingMemberFinding(f, peer))
		}
	}
	return all
}

func missingMemberFinding(f *facts, peer *peer) Finding {
	name := peer.node.Name
	found := Finding{
		Code:     CodeMemberMissing,
		Severity: Warning,
		Subject:  name,
		Since:    peer.state.leftAt,
		Title:    format.Textf("%s is not in the membership", name),
		Path:     own(peer.node.ID),
		Evidence: format.Values{"agent": peer.agentState(), "votes": peer.node.Votes},
	}

	switch peer.state.Left {
	case leftByLoss:
		found.Title = format.Textf("%s was lost from the membership", name)
		found.Path = f.allLinksTo(peer) // The fault may be on this side.
		found.Advice = adviceLostNode
	case leftCleanly:
		found.Title = format.Textf("%s left the membership cleanly", name)
	case notLeft:
		found.Severity = finding.Grade(f.ago(f.daemon.runningAt) >= formTime)
		if !f.daemon.quorum.Quorate {
			found.Advice = adviceLostNode
		}
	}

	if peer.lostEarlier {
		found.Cause = incident.Cut
		found.Path = f.allLinksTo(peer)
		found.Gap = f.ago(peer.knetSince)
	}
	return found
}

// agentState returns the state of the peer's agent.
func (p *peer) agentState() Agent {
	switch {
	case p.verdict == stoppedAgent, p.verdict == departed && p.leaving():
		return AgentStopped
	case p.verdict == silentAgent:
		return AgentSilent
	case p.heard:
		return AgentHeard
	}
	return AgentUnknown
}
