package rules

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleQuorum reports that this node has no quorum, or that the loss of one more node would end it.
func ruleQuorum(f *facts.Facts) []checker.Finding {
	d, q := &f.Daemon, &f.Daemon.Quorum
	hasProvider := f.Voting.Provider != "" || q.Provider != ""

	switch {
	case !q.Known, !hasProvider:
		return nil
	case !q.Quorate:
		return noQuorumFindings(f)
	case d.SpareKnown && d.Spare.Nodes == 0 && d.VotesAgree() && len(f.Nodes) > 1:
		return []checker.Finding{noSpareFinding(f)}
	}
	return nil
}

func describeVotes(q *corosync.QuorumStatus) format.Text {
	return format.Textf("%d of %d votes, %d needed", q.Total, q.Expected, q.Quorum)
}

func noQuorumFindings(f *facts.Facts) []checker.Finding {
	q := &f.Daemon.Quorum

	severity := checker.Critical
	if !f.Daemon.NoQuorum {
		// Corosync has just started, and is still looking for the other nodes. A critical finding would page at every boot.
		severity = checker.Warning
	}

	all := []checker.Finding{{
		Code:     checker.CodeNotQuorate,
		Severity: severity,
		Subject:  f.Local.Name,
		Title:    format.Textf("%s has no quorum: %s", f.Local.Name, describeVotes(q)),
		Evidence: format.Values{"votes": q.Total, "expected": q.Expected, "needed": q.Quorum},
	}}

	if f.Daemon.WaitingForAll() {
		verb := format.Plural(q.Total, "is", "are")
		all = append(all, checker.Finding{
			Code:     checker.CodeWaitForAll,
			Severity: checker.Warning,
			Subject:  "quorum",
			Title:    format.Textf("votequorum is waiting for all %d votes", q.Expected),
			Details:  []format.Text{format.Textf("%d %s present", q.Total, verb)},
		})
	}
	return all
}

func noSpareFinding(f *facts.Facts) checker.Finding {
	missing := slices.ContainsFunc(f.Peers, func(p *facts.Peer) bool { return p.Member == checker.No })
	found := checker.Finding{
		Code:     checker.CodeNoSpareVotes,
		Severity: finding.Grade(missing),
		Subject:  "quorum",
		Title:    format.Textf("the cluster cannot tolerate the loss of another node: %s", describeVotes(&f.Daemon.Quorum)),
		Evidence: format.Values{"spare_votes": f.Daemon.Spare.Votes},
	}

	if !missing {
		addDetail(&found, "this follows from the configuration")
	}
	return found
}

// AdviceLostNode is the advice about a missing node that may be running, perhaps with the majority.
const AdviceLostNode = "find out whether it is off or cut off; it may still run guests"

// ruleMembers reports configured nodes that are not in the membership.
func ruleMembers(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for _, peer := range f.Peers {
		if peer.Member == checker.No {
			all = append(all, missingMemberFinding(f, peer))
		}
	}
	return all
}

func missingMemberFinding(f *facts.Facts, peer *facts.Peer) checker.Finding {
	name := peer.Node.Name
	found := checker.Finding{
		Code:     checker.CodeMemberMissing,
		Severity: checker.Warning,
		Subject:  name,
		Since:    peer.State.LeftAt,
		Title:    format.Textf("%s is not in the membership", name),
		Path:     PathOfNode(peer.Node.ID),
		Evidence: format.Values{"agent": AgentState(peer), "votes": peer.Node.Votes},
	}

	switch peer.State.Left {
	case facts.LeftByLoss:
		found.Title = format.Textf("%s was lost from the membership", name)
		// The fault may be on this side, so the finding refers to the paths instead of the node.
		found.Path = f.AllLinksTo(peer)
		found.Advice = AdviceLostNode
	case facts.LeftCleanly:
		found.Title = format.Textf("%s left the membership cleanly", name)
	case facts.NotLeft:
		found.Severity = finding.Grade(f.Ago(f.Daemon.RunningAt) >= facts.QuorumAfterStart)
		if !f.Daemon.Quorum.Quorate {
			found.Advice = AdviceLostNode
		}
	}

	if peer.LostEarlier {
		found.Cause = incident.Cut
		found.Path = f.AllLinksTo(peer)
		found.Gap = f.Ago(peer.KnetSince)
	}
	return found
}

// AgentState returns the state of the peer's agent.
func AgentState(p *facts.Peer) checker.Agent {
	switch {
	case p.Reachability == facts.StoppedAgent, p.Reachability == facts.Departed && p.Leaving():
		return checker.AgentStopped
	case p.Reachability == facts.SilentAgent:
		return checker.AgentSilent
	case p.Heard:
		return checker.AgentHeard
	}
	return checker.AgentUnknown
}
