package rules

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ruleMTU reports paths on which full-size packets are lost and small ones pass.
func ruleMTU(f *facts.Facts) []checker.Finding {
	var all []checker.Finding
	for peer, path := range f.PeerPaths {
		if path.State.Hole && path.Excused == facts.NotExcused {
			all = append(all, holeFinding(f, peer, path))
		}
	}
	return all
}

func holeFinding(f *facts.Facts, peer *facts.Peer, path *facts.Path) checker.Finding {
	full := &path.Obs.Summary.Full
	found := checker.Finding{
		Code:     checker.CodeMTU,
		Severity: checker.Warning,
		Subject:  subject(peer, path),
		Title:    format.Textf("%s link %d: ", peer.Node.Name, path.Obs.Link),
		Path:     f.Edge(path),
		Cause:    incident.MTU,
		Evidence: format.Values{"bytes": full.Size, "sent": full.Sent, "received": full.Received},
	}

	if path.Obs.Largest.Both == 0 {
		found.Title.Addf("packets of %d bytes are lost, but small ones pass: a hop has a smaller MTU and does not report it",
			full.Size)
	} else {
		addLargest(&found, f, path)
	}
	return found
}

// addLargest adds what the search for the largest packet has found.
func addLargest(found *checker.Finding, f *facts.Facts, path *facts.Path) {
	obs := path.Obs
	found.Title.Addf("%s", obs.Largest.Text(obs.Remote))

	if obs.MTU > 0 && obs.Hop.IsValid() {
		// An ICMP message can be forged, so it is only shown as a detail and does not affect the advice.
		addDetail(found, "%s reports an MTU of %d", obs.Hop, obs.MTU)
	}
	if obs.Routing.Now.Bytes > 0 {
		addReason(found, path.LastHop(&f.Instant))
	}

	if obs.Largest.Sharp() {
		passes := obs.Largest.Packet(obs.Remote)
		found.Advice = checker.MTUAdvice(passes, obs.Interface)
		found.Evidence["passes"] = passes

		switch set := f.In.Cluster.KnetMTU; {
		case set > passes:
			addDetail(found, "totem.knet_mtu (%d) is too large for that", set)
		case set > 0:
			addDetail(found, "totem.knet_mtu (%d) is within that limit", set)
		}
	}

	if obs.Interface > 0 {
		found.Evidence["interface"] = obs.Interface
	}

	knet := facts.LinkFinder{Links: f.In.Status.Links}
	if link := knet.Find(obs.Node, obs.Link); link != nil && link.MTU > 0 {
		found.Evidence["knet"] = link.MTU
	}
}
