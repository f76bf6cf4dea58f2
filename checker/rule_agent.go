package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// helloTime is how long a path is probed before it is reported that no answer ever came.
const helloTime = 10 * time.Second

// ruleAgent reports peers whose agent does not answer although the node is up. Their state is unknown, not cut.
func ruleAgent(f *facts) []Finding {
	var all []Finding
	for _, peer := range f.peers {
		switch peer.verdict {
		case stoppedAgent:
			all = append(all, stoppedAgentFinding(peer))
		case silentAgent:
			all = append(all, silentAgentFinding(f, peer))
		case neverHeard:
			all = append(all, neverHeardFindings(f, peer)...)
		case reachable:
			all = append(all, silentLinkFindings(f, peer)...)
		}
	}
	return all
}

// agentFinding returns what all findings about the agent of a peer have in common.
func agentFinding(peer *peer, title format.Text) Finding {
	return Finding{
		Code:     CodeAgentSilent,
		Severity: Info,
		Subject:  peer.node.Name,
		Since:    peer.since,
		Title:    title,
		Evidence: format.Values{"knet": peer.knet, "member": peer.member},
	}
}

func stoppedAgentFinding(peer *peer) Finding {
	title := format.Textf("the agent on %s was stopped, and has been silent for %s", peer.node.Name, peer.gap)
	found := agentFinding(peer, title)
	found.Code = CodeAgentStopped

	return found
}

func silentAgentFinding(f *facts, peer *peer) Finding {
	found := agentFinding(peer, format.Textf("%s has not answered probes for %s", peer.node.Name, peer.gap))
	found.Evidence["silent_for"] = peer.gap

	if !peer.refused() {
		found.Title.Addf(", but its node is up: knet is connected")
		return found
	}

	found.Title.Addf(", but its host reports that only the agent is gone (port closed)")
	found.Severity = finding.Grade(peer.knet != KnetConnected)
	if peer.knet != KnetConnected && f.clustered {
		addDetail(&found, "knet cannot confirm it")
	}
	return found
}

// neverHeardFindings reports a peer that has been probed for helloTime without an answer.
func neverHeardFindings(f *facts, peer *peer) []Finding {
	var probedSince time.Time
	for _, path := range peer.paths {
		if path.obs.Err == "" {
			probedSince = instants.Later(probedSince, path.obs.Since)
		}
	}
	if f.ago(probedSince) < helloTime {
		return nil
	}

	found := agentFinding(peer, format.Textf("no agent has ever answered on %s: its paths are unknown", peer.node.Name))
	found.Since = probedSince
	if !f.clustered {
		found.Severity = Warning
		found.Title = format.Textf("%s has never answered", peer.node.Name)
		found.Advice = "run 'quorumwatch mesh' or 'quorumwatch reflect' there with the same key, " +
			"and let UDP port " + probePort + " pass in both directions"
	}
	return []Finding{found}
}

// silentLinkFindings reports single links on which probes are lost although knet's heartbeats pass.
func silentLinkFindings(f *facts, peer *peer) []Finding {
	var all []Finding
	for _, path := range peer.paths {
		name, link := peer.node.Name, path.obs.Link

		switch {
		case path.obs.Err != "":
		case path.excused != notExcused:
			all = append(all, Finding{
				Code:     CodeAgentSilent,
				Severity: Info,
				Subject:  subject(peer, path),
				Since:    path.since,
				Title:    format.Textf("probes to %s on link %d are not answered, but knet's are", name, link),
				Evidence: format.Values{"knet": path.knet, "silent_for": path.gap},
			})
		case !path.heard && path.knet == KnetConnected && f.ago(path.obs.Since) >= helloTime:
			all = append(all, Finding{
				Code:     CodeAgentSilent,
				Severity: Info,
				Subject:  subject(peer, path),
				Since:    path.obs.Since,
				Title:    format.Textf("probes to %s on link %d were never answered, but knet's are", name, link),
				Evidence: format.Values{"knet": path.knet},
			})
		}
	}
	return all
}
