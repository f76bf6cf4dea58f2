package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file decides whether a prediction about quorum may go without "probably".

// divisionCertain reports whether the coming division is beyond doubt: the cut is real, it is no moment in the loss of
// packets, and this side stays in one piece.
func divisionCertain(f *facts, d division) bool {
	if d.tangled || d.mixed || d.rejoins || f.ring.unsettled {
		return false
	}

	for _, s := range d.far {
		doubtful := func(node uint32) bool { return f.peer(node).mayReturn() || !s.apart && !lossConfirmed(f, d.here, node) }
		if slices.ContainsFunc(s.nodes, doubtful) {
			return false
		}
	}

	return holdsTogether(f, d.here)
}

// lossConfirmed reports whether something besides the probes confirms the loss of a node, and every other node of this
// side has reported it since.
func lossConfirmed(f *facts, here []uint32, node uint32) bool {
	lost := f.peer(node)
	disagrees := func(near uint32) bool {
		p := f.peer(near)
		return p != nil && (p.view == nil || !p.view.At.After(lost.since) || !p.view.misses(node))
	}

	return lost.verdict == cutOff && !slices.ContainsFunc(here, disagrees)
}

// mayReturn reports whether a lost peer may be back at any moment without a repair: it answers, or a path to it has
// been losing packets, or has carried an answer since it went out.
func (p *peer) mayReturn() bool {
	return p.heard && !p.out || slices.ContainsFunc(p.paths, func(path *path) bool {
		summary := &path.obs.Summary
		silentAgain := summary.Outage.Since.Sub(path.since) > backIntervals*path.interval
		answered := silentAgain || !path.state.backAt.IsZero()

		return path.out && answered || path.loss == lossMatters
	})
}

// holdsTogether reports whether each of these nodes has a link to each other one that is known to work well.
func holdsTogether(f *facts, nodes []uint32) bool {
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
func hasSoundLink(f *facts, from, to uint32) bool {
	if from == f.local.ID {
		return slices.ContainsFunc(f.peer(to).paths, func(p *path) bool { return p.sound(f) })
	}

	v := f.peer(from).view

	return f.current(v) && slices.ContainsFunc(v.Paths, func(p mesh.Path) bool {
		return p.Node == to && reportedReading(f, v, &p).sound(p.State == mesh.Degraded, p.LossRatio)
	})
}

func (p *path) sound(f *facts) bool {
	var lost float64
	if lately := window(&p.obs.Summary, 10*time.Second); lately != nil {
		lost = lossRatio(lately.Counters)
	}

	return ownReading(f, p).sound(p.status == PathDegraded, lost)
}

// sound reports whether a path works, and has lost next to nothing lately. The grade of its loss would not do: that
// leaves out long runs of lost probes, and heavy loss consists of those.
func (r reading) sound(degraded bool, lost float64) bool {
	const nextToNothing = 0.02

	known := r.probed || r.knet == KnetConnected
	steady := r.gap < bulletinLag/2 && (!degraded || r.gap > 0) // A few overdue probes degrade any path for a moment.

	return known && steady && r.knet != KnetDisconnected && lost < nextToNothing
}
