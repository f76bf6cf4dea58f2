package checker

import (
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleCut reports every peer that is unreachable on all links.
func ruleCut(f *facts) []Finding {
	var all []Finding
	for _, c := range f.cuts {
		for _, peer := range c.peers {
			all = append(all, cutFinding(f, peer))
		}
	}
	return all
}

func cutFinding(f *facts, peer *peer) Finding {
	direction := peer.direction()
	found := Finding{
		Code:     CodePeerCut,
		Severity: peer.severity,
		Subject:  peer.node.Name,
		Since:    peer.since,
		Title:    format.Textf("%s has been unreachable on all links for %s", peer.node.Name, peer.gap),
		Path:     f.allLinksTo(peer),
		Cause:    incident.Cut,
		Gap:      peer.gap,
		Evidence: format.Values{
			"gap":            peer.gap,
			"share_of_token": f.tokenShare(peer.gap),
			"direction":      direction,
			"confirmed_by":   peer.basis,
		},
	}

	if !f.clustered && len(peer.paths) == 1 { // The host does not have addresses of both families.
		found.Path.Link = peer.paths[0].obs.Link
	}
	if peer.mayBeAgent {
		found.Cause = incident.Unknown
	}

	switch {
	case peer.verdict == muted:
		found.Cause = incident.Knet
		found.Title = format.Textf("the paths to %s work again, but knet does not use them yet", peer.node.Name)
	case direction == DirectionForward:
		addDetail(&found, "its packets still arrive")
	case direction == DirectionBackward:
		addDetail(&found, "it still receives packets from this node")
	}

	if peer.basis == "" && f.in.Probing.Flooded {
		addDetail(&found, "only probes show it, and their port is flooded")
	}
	if others := seenByOthers(f, peer); others != "" {
		found.Evidence["other_nodes"] = others
	}
	return found
}

// seenByOthers lists the other nodes that still reach the lost peer, and those that cannot reach it either. That shows
// whether the node or the path from here has failed.
func seenByOthers(f *facts, peer *peer) string {
	var reach, lost []string
	for _, v := range f.views {
		if v.Node == peer.node.ID || v.At.Before(peer.since) || !f.current(v) {
			continue
		}

		switch t := v.toward(peer.node.ID); {
		case t.carries:
			reach = append(reach, f.nodeName(v.Node))
		case t.lost:
			lost = append(lost, f.nodeName(v.Node))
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
