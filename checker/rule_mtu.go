package checker

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

// ruleMTU reports paths on which full-size packets are lost and small ones pass.
func ruleMTU(f *facts) []Finding {
	var all []Finding
	for peer, path := range f.peerPaths {
		if path.state.hole && path.excused == notExcused {
			all = append(all, holeFinding(f, peer, path))
		}
	}
	return all
}

func holeFinding(f *facts, peer *peer, path *path) Finding {
	full := &path.obs.Summary.Full
	found := Finding{
		Code:     CodeMTU,
		Severity: Warning,
		Subject:  subject(peer, path),
		Title:    format.Textf("%s link %d: ", peer.node.Name, path.obs.Link),
		Path:     f.edge(path),
		Cause:    incident.MTU,
		Evidence: format.Values{"bytes": full.Size, "sent": full.Sent, "received": full.Received},
	}

	if path.obs.Largest.Both == 0 {
		found.Title.Addf("packets of %d bytes are lost, small ones pass: some hop has a smaller MTU and does not report it",
			full.Size)
	} else {
		addLargest(&found, f, path)
	}
	return found
}

// addLargest adds what the search for the largest packet has found.
func addLargest(found *Finding, f *facts, path *path) {
	obs := path.obs
	found.Title.Addf("%s", obs.Largest.Text(obs.Remote))

	if obs.MTU > 0 && obs.Hop.IsValid() { // Anybody can forge that, so it decides nothing.
		addDetail(found, "%s reports an MTU of %d", obs.Hop, obs.MTU)
	}
	if obs.Routing.Now.Bytes > 0 {
		addReason(found, path.lastHop(&f.instant))
	}

	if obs.Largest.Sharp() {
		passes := obs.Largest.Packet(obs.Remote)
		found.Advice = MTUAdvice(passes, obs.Interface)
		found.Evidence["passes"] = passes

		switch set := f.in.Cluster.KnetMTU; {
		case set > passes:
			addDetail(found, "totem.knet_mtu (%d) is too large for that", set)
		case set > 0:
			addDetail(found, "totem.knet_mtu (%d) is within that limit", set)
		}
	}

	if obs.Interface > 0 {
		found.Evidence["interface"] = obs.Interface
	}

	knet := linkFinder{links: f.in.Status.Links}
	if link := knet.find(obs.Node, obs.Link); link != nil && link.MTU > 0 {
		found.Evidence["knet"] = link.MTU
	}
}

// MTUAdvice returns what it usually means that a path carries IP packets of up to mtu bytes, and what to do. ifaceMTU
// is the MTU of the interface, or 0 if it is unknown.
func MTUAdvice(mtu, ifaceMTU int) string {
	fix := fmt.Sprintf("set the MTU of this link's interfaces to %d on all nodes, "+
		"until the path carries more; while every node is a member, totem.knet_mtu (Corosync 3.1.7 and later) does that too", mtu)

	if usual := size.Meaning(mtu, ifaceMTU); usual != "" {
		return usual + "; " + fix
	}
	return fix
}
