package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleKnet reports links that knet has taken down although probes pass: either only Corosync's own packets are lost,
// or knet is wrong. Without another link the ring soon loses the peer.
func ruleKnet(f *facts) []Finding {
	if !f.daemon.fresh {
		return nil
	}

	var all []Finding
	for _, peer := range f.peers {
		answers := peer.verdict == reachable && peer.hidden.IsZero()
		shouldBeLinked := answers && peer.member != No && peer.running
		outdated := f.daemon.linksAt.Before(peer.recovered()) || f.daemon.linksAt.Before(peer.state.joinedAt)
		if !shouldBeLinked || outdated {
			continue
		}

		// A link that was down before a node joined may take its time to come up.
		awaited := func(downSince time.Time) bool {
			return f.within(peer.state.joinedAt, policy.LinkStaysDown) && !downSince.After(peer.state.joinedAt)
		}

		if peer.knet == KnetDisconnected {
			if !awaited(peer.knetSince) {
				all = append(all, unlinkedPeerFinding(f, peer))
			}
			continue
		}

		for _, path := range peer.paths {
			staysDown := path.knet == KnetDisconnected && f.ago(path.state.knetSince) >= 3*time.Second
			justBack := awaited(path.state.knetSince) || f.within(path.state.recovered, policy.LinkStaysDown)
			if staysDown && path.heard && !path.out && !justBack {
				all = append(all, unusedLinkFinding(f, peer, path))
			}
		}
	}
	return all
}

// unusedLinkFinding describes one of several links that knet does not use.
func unusedLinkFinding(f *facts, peer *peer, path *path) Finding {
	title := format.Textf("knet has link %d to %s down, but probes pass", path.obs.Link, peer.node.Name)

	return Finding{
		Code:     CodeKnetDown,
		Severity: Warning,
		Subject:  subject(peer, path),
		Since:    path.state.knetSince,
		Title:    title,
		Details:  []format.Text{format.TextOf("another link works")},
		Path:     f.edge(path),
		Cause:    incident.Knet,
		Evidence: format.Values{"down_for": f.ago(path.state.knetSince)},
	}
}

// unlinkedPeerFinding describes a peer to which knet uses no link.
func unlinkedPeerFinding(f *facts, peer *peer) Finding {
	gone := f.ago(peer.knetSince)

	severity := finding.Grade(gone >= f.timers.FatalOutage())
	if peer.member == Yes && knetCritical(f, peer.knetSince, gone) {
		severity = Critical
	}

	return Finding{
		Code:     CodeKnetDown,
		Severity: severity,
		Subject:  peer.node.Name,
		Since:    peer.knetSince,
		Title: format.Textf("knet has had no link to %s for %s, but probes pass: Corosync's packets to it are not sent",
			peer.node.Name, gone),
		Path:     f.allLinksTo(peer),
		Cause:    incident.Knet,
		Gap:      gone,
		Evidence: format.Values{"down_for": gone, "share_of_token": f.tokenShare(gone), "member": peer.member},
	}
}
