package alerts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// doubtFor is the longest wait for the cause of an incident. An agent needs two queries to tell that its Corosync hangs.
const doubtFor = 5 * time.Second

// inDoubt reports whether a new incident that has cost no member will have a better message within seconds.
func inDoubt(now time.Time, i *checker.Incident, s Input) bool {
	if len(i.Lost) > 0 || i.NoQuorum || now.Sub(i.Opened) >= doubtFor {
		return false
	}
	if i.Cause == incident.Knet {
		return mayHang(now, s) || losesProbes(i, s.Report)
	}

	// This node may have only one of the lossy paths, and then needs longer for a count.
	light := i.Loss > 0 && i.Loss <= onset.MostLoss && !i.Silent
	if light && lacksCount(i) {
		return true
	}

	return aheadOfSearch(now, i) && (awaitsCure(now, i) || lacksCount(i))
}

// aheadOfSearch reports whether loss that a setting may cure has become critical before the search for that had a chance:
// at once, or by a token that was among its first lost packets.
func aheadOfSearch(now time.Time, i *checker.Incident) bool {
	const searchTakes = 2 * time.Second

	curable := !i.Silent && i.Probes.Lost > 0 && !onset.SurelyTooMuch(i.Probes.Lost, i.Probes.Sent)

	return curable && (i.TokenLosses > 0 || now.Sub(i.Opened) < searchTakes)
}

// losesProbes reports whether a path of an incident has just lost probes. Loss that hits a ping of knet begins like a filter.
func losesProbes(i *checker.Incident, r *checker.Report) bool {
	return slices.ContainsFunc(r.Mesh, func(p checker.MeshRow) bool {
		return p.LossRatio > 0 && i.Place.Concerns(incident.PathOf(p.From.ID, p.To.ID, p.Link))
	})
}

// mayHang reports whether what looks like a filter on Corosync's packets may be a Corosync that hangs. Both leave the
// probes alone. But a filter takes the link down at both ends, whereas a hung daemon tells its agent nothing.
func mayHang(now time.Time, s Input) bool {
	return slices.ContainsFunc(s.Report.Paths, func(ours checker.Path) bool {
		theirs, known := pathAtPeer(now, s, &ours)

		return known && theirs.KnetDown != (ours.Knet == checker.KnetDisconnected)
	})
}

// pathAtPeer returns a path of this node as the agent at its other end sees it, if that is known.
func pathAtPeer(now time.Time, s Input, ours *checker.Path) (mesh.Path, bool) {
	for k := range s.Peers {
		p := &s.Peers[k]
		if p.Node != ours.Peer.ID || now.Sub(p.At) >= mesh.CurrentFor {
			continue
		}

		for _, theirs := range p.Paths {
			if theirs.Node == s.Report.Node.ID && theirs.Link == ours.Link {
				return theirs, true
			}
		}
	}

	return mesh.Path{}, false
}
