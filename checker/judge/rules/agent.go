package rules

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// ruleAgent reports peers whose agent does not answer although the node is up. Their paths count as unknown, because a stopped agent
// must not be reported as a network failure.
func ruleAgent(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for _, peer := range f.Peers {
		switch peer.Reachability {
		case facts.StoppedAgent:
			all = append(all, stoppedAgentFinding(peer))
		case facts.SilentAgent:
			all = append(all, silentAgentFinding(f, peer))
		case facts.NeverHeard:
			all = append(all, neverHeardFindings(f, peer)...)
		case facts.Reachable:
			all = append(all, silentLinkFindings(f, peer)...)
		}
	}
	return all
}

// agentFinding returns what all findings about the agent of a peer have in common.
func agentFinding(peer *facts.Peer, title format.Text) checker.Finding {
	return checker.Finding{
		Code:     checker.CodeAgentSilent,
		Severity: checker.Info,
		Subject:  peer.Node.Name,
		Since:    peer.Since,
		Title:    title,
		Evidence: format.Values{"knet": peer.Knet, "member": peer.Member},
	}
}

func stoppedAgentFinding(peer *facts.Peer) checker.Finding {
	title := format.Textf("the agent on %s was stopped, and has been silent for %s", peer.Node.Name, peer.Gap)
	found := agentFinding(peer, title)
	found.Code = checker.CodeAgentStopped

	return found
}

func silentAgentFinding(f *facts.Facts, peer *facts.Peer) checker.Finding {
	found := agentFinding(peer, format.Textf("%s has not answered probes for %s", peer.Node.Name, peer.Gap))
	found.Evidence["silent_for"] = peer.Gap

	if !peer.Refused() {
		found.Title.Addf(", but its node is up: knet is connected")
		return found
	}

	found.Title.Addf(", but its host reports that only the agent has stopped (port closed)")
	// An ICMP "port unreachable" can be forged to hide a failure, so it is a warning unless knet confirms that the node is up.
	found.Severity = finding.Grade(peer.Knet != checker.KnetConnected)
	if peer.Knet != checker.KnetConnected && f.Clustered {
		addDetail(&found, "knet cannot confirm it")
	}
	return found
}

// neverHeardFindings reports a peer that has been probed for HelloTime without an answer.
func neverHeardFindings(f *facts.Facts, peer *facts.Peer) []checker.Finding {
	var probedSince time.Time
	for _, path := range peer.Paths {
		if path.Obs.Err == "" {
			probedSince = instants.Later(probedSince, path.Obs.Since)
		}
	}
	if f.Ago(probedSince) < facts.HelloTime {
		return nil
	}

	found := agentFinding(peer, format.Textf("no agent has ever answered on %s: its paths are unknown", peer.Node.Name))
	found.Since = probedSince
	if !f.Clustered {
		found.Severity = checker.Warning
		found.Title = format.Textf("%s has never answered", peer.Node.Name)
		found.Advice = "run 'quorumwatch mesh' or 'quorumwatch reflect' there with the same key, " +
			"and allow UDP port " + checker.ProbePort + " in both directions"
	}
	return []checker.Finding{found}
}

// silentLinkFindings reports single links on which probes are lost although knet's heartbeats pass.
func silentLinkFindings(f *facts.Facts, peer *facts.Peer) []checker.Finding {
	var all []checker.Finding
	for _, path := range peer.Paths {
		name, link := peer.Node.Name, path.Obs.Link

		switch {
		case path.Obs.Err != "":
		case path.Excused != facts.NotExcused:
			all = append(all, checker.Finding{
				Code:     checker.CodeAgentSilent,
				Severity: checker.Info,
				Subject:  subject(peer, path),
				Since:    path.Since,
				Title:    format.Textf("probes to %s on link %d are not answered, but knet's pings are", name, link),
				Evidence: format.Values{"knet": path.Knet, "silent_for": path.Gap},
			})
		case !path.Heard && path.Knet == checker.KnetConnected && f.Ago(path.Obs.Since) >= facts.HelloTime:
			all = append(all, checker.Finding{
				Code:     checker.CodeAgentSilent,
				Severity: checker.Info,
				Subject:  subject(peer, path),
				Since:    path.Obs.Since,
				Title:    format.Textf("probes to %s on link %d were never answered, but knet's pings are", name, link),
				Evidence: format.Values{"knet": path.Knet},
			})
		}
	}
	return all
}
