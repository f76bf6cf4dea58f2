package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file decides whether a prediction about quorum may go without "probably".

// divisionCertain reports whether the coming partition is beyond doubt: the cut is confirmed, it is not a moment of heavy packet
// loss, and the nodes of this side stay connected.
func divisionCertain(f *Facts, d Division) bool {
	if d.tangled || d.mixed || d.rejoins || f.Ring.Unsettled {
		return false
	}

	for _, s := range d.Far {
		doubtful := func(node uint32) bool {
			return f.Peer(node).mayReturn() || (!s.apart && !lossConfirmed(f, d.Here, node))
		}
		if slices.ContainsFunc(s.Nodes, doubtful) {
			return false
		}
	}

	return holdsTogether(f, d.Here)
}

// lossConfirmed reports whether something besides the probes confirms that a node is unreachable, and every other node of this side
// has reported the same since.
func lossConfirmed(f *Facts, here []uint32, node uint32) bool {
	lost := f.Peer(node)
	disagrees := func(near uint32) bool {
		p := f.Peer(near)
		return p != nil && (p.View == nil || !p.View.At.After(lost.Since) || !misses(p.View, node))
	}

	return lost.Reachability == CutOff && !slices.ContainsFunc(here, disagrees)
}

// mayReturn reports whether an unreachable peer may be back at any moment without a repair: it answers, or a path to it has packet
// loss, or has carried an answer during the downtime.
func (p *Peer) mayReturn() bool {
	return (p.Heard && !p.Out) || slices.ContainsFunc(p.Paths, func(path *Path) bool {
		summary := &path.Obs.Summary
		silentAgain := summary.Downtime.Since.Sub(path.Since) > backIntervals*path.Interval
		answered := silentAgain || !path.State.backAt.IsZero()

		return (path.Out && answered) || path.Loss.Matters()
	})
}

// holdsTogether reports whether each of these nodes has a link to each other one that is known to work well.
func holdsTogether(f *Facts, nodes []uint32) bool {
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to && !hasHealthyLink(f, from, to) {
				return false
			}
		}
	}

	return true
}

// hasHealthyLink reports whether a node says that one of its links to another node is healthy.
func hasHealthyLink(f *Facts, from, to uint32) bool {
	if from == f.Local.ID {
		return slices.ContainsFunc(f.Peer(to).Paths, func(p *Path) bool { return p.healthy(f) })
	}

	v := f.Peer(from).View

	return f.Current(v) && slices.ContainsFunc(v.Paths, func(p mesh.Path) bool {
		return p.Node == to && reportedReading(f, v, &p).healthy(p.State == mesh.Degraded, p.LossRatio)
	})
}

func (p *Path) healthy(f *Facts) bool {
	var lost float64
	if lately := SummaryWindow(&p.Obs.Summary, 10*time.Second); lately != nil {
		lost = LossRatio(lately.Counters)
	}

	return ownReading(f, p).healthy(p.Status == checker.PathDegraded, lost)
}

// healthy reports whether a path works, and has lost almost nothing recently. It uses the raw loss ratio, because the graded packet
// loss omits long runs of lost probes, and heavy loss consists of those.
func (r reading) healthy(degraded bool, lost float64) bool {
	const nextToNothing = 0.02

	known := r.probed || r.knet == checker.KnetConnected
	steady := r.gap < BulletinLag/2 && (!degraded || r.gap > 0) // A few overdue probes degrade any path for a moment.

	return known && steady && r.knet != checker.KnetDisconnected && lost < nextToNothing
}
