package rules

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleKnet reports links that knet has taken down although probes pass: either only Corosync's own packets are lost,
// or knet is wrong. Without another link the ring soon loses the peer.
func ruleKnet(f *facts.Facts) []checker.Finding {
	if !f.Daemon.Fresh {
		return nil
	}

	var all []checker.Finding
	for _, peer := range f.Peers {
		answers := peer.Reachability == facts.Reachable && peer.Hidden.IsZero()
		shouldBeLinked := answers && peer.Member != checker.No && peer.Running
		// The link states were read before the peer recovered or joined, so they may still show the links as down.
		outdated := f.Daemon.LinksAt.Before(peer.Recovered()) || f.Daemon.LinksAt.Before(peer.State.JoinedAt)
		if !shouldBeLinked || outdated {
			continue
		}

		// A link that was down before the peer joined needs some time to come up. Reporting it would alert at every boot.
		awaited := func(downSince time.Time) bool {
			return f.Within(peer.State.JoinedAt, policy.LinkStaysDown) && !downSince.After(peer.State.JoinedAt)
		}

		if peer.Knet == checker.KnetDisconnected {
			if !awaited(peer.KnetSince) {
				all = append(all, unlinkedPeerFinding(f, peer))
			}
			continue
		}

		for _, path := range peer.Paths {
			staysDown := path.Knet == checker.KnetDisconnected && f.Ago(path.State.KnetSince) >= 3*time.Second
			justBack := awaited(path.State.KnetSince) || f.Within(path.State.Recovered, policy.LinkStaysDown)
			if staysDown && path.Heard && !path.Out && !justBack {
				all = append(all, unusedLinkFinding(f, peer, path))
			}
		}
	}
	return all
}

// unusedLinkFinding describes one of several links that knet does not use.
func unusedLinkFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	title := format.Textf("knet reports link %d to %s as down, but probes pass", path.Obs.Link, peer.Node.Name)

	return checker.Finding{
		Code:     checker.CodeKnetDown,
		Severity: checker.Warning,
		Subject:  subject(peer, path),
		Since:    path.State.KnetSince,
		Title:    title,
		Details:  []format.Text{format.TextOf("another link works")},
		Path:     f.Edge(path),
		Cause:    incident.Knet,
		Evidence: format.Values{"down_for": f.Ago(path.State.KnetSince)},
	}
}

// unlinkedPeerFinding describes a peer to which knet uses no link.
func unlinkedPeerFinding(f *facts.Facts, peer *facts.Peer) checker.Finding {
	gone := f.Ago(peer.KnetSince)

	severity := finding.Grade(gone >= f.Timers.FatalDowntime())
	if peer.Member == checker.Yes && facts.KnetCritical(f, peer.KnetSince, gone) {
		severity = checker.Critical
	}

	return checker.Finding{
		Code:     checker.CodeKnetDown,
		Severity: severity,
		Subject:  peer.Node.Name,
		Since:    peer.KnetSince,
		Title: format.Textf("knet has had no link to %s for %s, but probes pass: Corosync's packets to it are not sent",
			peer.Node.Name, gone),
		Path:     f.AllLinksTo(peer),
		Cause:    incident.Knet,
		Gap:      gone,
		Evidence: format.Values{"down_for": gone, "share_of_token": f.TokenShare(gone), "member": peer.Member},
	}
}
