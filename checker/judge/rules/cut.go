package rules

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleCut reports every peer that is unreachable on all links.
func ruleCut(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for _, c := range f.Cuts {
		for _, peer := range c.Peers {
			all = append(all, cutFinding(f, peer))
		}
	}
	return all
}

func cutFinding(f *facts.Facts, peer *facts.Peer) checker.Finding {
	direction := peer.Direction()
	found := checker.Finding{
		Code:     checker.CodePeerCut,
		Severity: peer.Severity,
		Subject:  peer.Node.Name,
		Since:    peer.Since,
		Title:    format.Textf("%s has been unreachable on all links for %s", peer.Node.Name, peer.Gap),
		Path:     f.AllLinksTo(peer),
		Cause:    incident.Cut,
		Gap:      peer.Gap,
		Evidence: format.Values{
			"gap":            peer.Gap,
			"share_of_token": f.TokenShare(peer.Gap),
			"direction":      direction,
			"confirmed_by":   peer.Basis,
		},
	}

	if !f.Clustered && len(peer.Paths) == 1 {
		// Without Corosync, the links are IPv4 and IPv6. This host has only one of them, so the fault must not name both.
		found.Path.Link = peer.Paths[0].Obs.Link
	}
	if peer.MayBeAgent {
		// Only the peer's agent may have stopped. Without a Cause, the finding opens no incident about the network.
		found.Cause = incident.Unknown
	}

	switch {
	case peer.Reachability == facts.Muted:
		found.Cause = incident.Knet
		found.Title = format.Textf("the paths to %s work again, but knet does not use them yet", peer.Node.Name)
	case direction == checker.DirectionForward:
		addDetail(&found, "its packets still arrive")
	case direction == checker.DirectionBackward:
		addDetail(&found, "it still receives packets from this node")
	}

	if peer.Basis == "" && f.In.Probing.Flooded {
		addDetail(&found, "only the probes show this, and the probe port is flooded")
	}
	if others := seenByOthers(f, peer); others != "" {
		found.Evidence["other_nodes"] = others
	}
	return found
}

// seenByOthers lists the other nodes that still reach the lost peer, and those that cannot reach it either. That shows
// whether the node or the path from here has failed.
func seenByOthers(f *facts.Facts, peer *facts.Peer) string {
	var reach, lost []string
	for _, v := range f.Views {
		if v.Node == peer.Node.ID || v.At.Before(peer.Since) || !f.Current(v) {
			continue
		}

		switch t := facts.PathsToward(v, peer.Node.ID); {
		case t.Carries:
			reach = append(reach, f.NodeName(v.Node))
		case t.Lost:
			lost = append(lost, f.NodeName(v.Node))
		}
	}

	var parts []string
	if len(reach) > 0 {
		parts = append(parts, strings.Join(reach, " ")+format.Plural(len(reach), " reaches it", " reach it"))
	}
	if len(lost) > 0 {
		parts = append(parts, strings.Join(lost, " ")+" cannot reach it either")
	}
	return strings.Join(parts, "; ")
}
