package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file decides whether a prediction about quorum may go without "probably".

// divisionCertain reports whether the coming division is beyond doubt: the cut is real, it is no moment in the loss of
// packets, and this side stays in one piece.
func divisionCertain(f *Facts, d Division) bool {
	if d.tangled || d.mixed || d.rejoins || f.Ring.Unsettled {
		return false
	}

	for _, s := range d.Far {
		doubtful := func(node uint32) bool { return f.Peer(node).mayReturn() || !s.apart && !lossConfirmed(f, d.Here, node) }
		if slices.ContainsFunc(s.Nodes, doubtful) {
			return false
		}
	}

	return holdsTogether(f, d.Here)
}

// lossConfirmed reports whether something besides the probes confirms the loss of a node, and every other node of this
// side has reported it since.
func lossConfirmed(f *Facts, here []uint32, node uint32) bool {
	lost := f.Peer(node)
	disagrees := func(near uint32) bool {
		p := f.Peer(near)
		return p != nil && (p.View == nil || !p.View.At.After(lost.Since) || !misses(p.View, node))
	}

	return lost.Reachability == CutOff && !slices.ContainsFunc(here, disagrees)
}

// mayReturn reports whether a lost peer may be back at any moment without a repair: it answers, or a path to it has
// been losing packets, or has carried an answer since it went out.
func (p *Peer) mayReturn() bool {
	return p.Heard && !p.Out || slices.ContainsFunc(p.Paths, func(path *Path) bool {
		summary := &path.Obs.Summary
		silentAgain := summary.Downtime.Since.Sub(path.Since) > backIntervals*path.Interval
		answered := silentAgain || !path.State.backAt.IsZero()

		return path.Out && answered || path.Loss.Matters()
	})
}

// holdsTogether reports whether each of these nodes has a link to each other one that is known to work well.
func holdsTogether(f *Facts, nodes []uint32) bool {
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to && !hasSoundLink(f, from, to) {
				return false
			}
		}
	}

	return true
}

// hasSoundLink reports whether a node says that one of its links to another works well.
func hasSoundLink(f *Facts, from, to uint32) bool {
	if from == f.Local.ID {
		return slices.ContainsFunc(f.Peer(to).Paths, func(p *Path) bool { return p.sound(f) })
	}

	v := f.Peer(from).View

	return f.Current(v) && slices.ContainsFunc(v.Paths, func(p mesh.Path) bool {
		return p.Node == to && reportedReading(f, v, &p).sound(p.State == mesh.Degraded, p.LossRatio)
	})
}

func (p *Path) sound(f *Facts) bool {
	var lost float64
	if lately := SummaryWindow(&p.Obs.Summary, 10*time.Second); lately != nil {
		lost = LossRatio(lately.Counters)
	}

	return ownReading(f, p).sound(p.Status == checker.PathDegraded, lost)
}

// sound reports whether a path works, and has lost next to nothing lately. The grade of its loss would not do: that
// leaves out long runs of lost probes, and heavy loss consists of those.
func (r reading) sound(degraded bool, lost float64) bool {
	const nextToNothing = 0.02

	known := r.probed || r.knet == checker.KnetConnected
	steady := r.gap < BulletinLag/2 && (!degraded || r.gap > 0) // A few overdue probes degrade any path for a moment.

	return known && steady && r.knet != checker.KnetDisconnected && lost < nextToNothing
}
