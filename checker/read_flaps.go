package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// One lost ping makes knet take a link down for two seconds. Probes show that the path still works, but a member without an agent
// answers none. This file waits for such a link to return, and counts its flaps, which are the only sign of its loss.

// unprobedFlaps is a series of flaps on a path without an agent at its other end.
type unprobedFlaps struct {
	seen *policy.Series // It is nil if there are none. A slice would keep others from comparing the states of paths.

	watched bool   // Its link was up or flapping in the last Step.
	downs   uint64 // It is knet's counter when the link was last up.
}

// Two flaps in a row keep a link down for less than flapsLast token timeouts.
const flapsLast = 1.5

// readUnprobedFlaps follows the paths to members without an agent. It waits for no link while the probes show an outage elsewhere.
func readUnprobedFlaps(f *facts, paths []*path) {
	outage := newOutage(f, paths)
	expected := slices.ContainsFunc(paths, func(p *path) bool { return p.state.flaps.seen != nil })

	for _, p := range paths {
		if !p.unprobed() {
			p.state.flaps = unprobedFlaps{}
			continue
		}

		p.flapping = !outage && p.mayFlap(f, expected)
		p.countFlaps(f)
		if p.flapping {
			p.knet = KnetConnected
		}
	}
}

// newOutage reports whether the probes of a path have just shown an outage.
func newOutage(f *facts, paths []*path) bool {
	return slices.ContainsFunc(paths, func(p *path) bool { return p.longOut && !p.unprobed() && p.gap < 2*f.token })
}

// unprobed reports whether the path is known to have no agent at its other end.
func (p *path) unprobed() bool {
	agentGone := p.out && p.state.silentUntil.After(p.since)

	return p.obs.Err == "" && (!p.heard || agentGone)
}

// mayFlap reports whether knet has had the link down only for as long as a lost ping explains. Where flaps are expected, a late
// token does not prove a cut: some of them cost the token.
func (p *path) mayFlap(f *facts, expected bool) bool {
	if p.knet != KnetDisconnected || !p.state.flaps.watched || f.daemon.member(p.obs.Node) == No {
		return false
	}

	since := p.state.knetSince
	if expected {
		return f.ago(since) < f.share(flapsLast)
	}
	return !knetCritical(f, since, f.ago(since))
}

// countFlaps counts a flap when its link is up again. A member that has left begins anew, so that the incident of its cut can end.
func (p *path) countFlaps(f *facts) {
	s := &p.state.flaps
	if f.ago(s.series().Course().Last) > policy.LongestCalm || f.daemon.member(p.obs.Node) == No {
		s.seen = nil
	}

	up := p.knet == KnetConnected
	if up && s.watched && p.downs > s.downs {
		s.seen = new(s.series().With(f.now))
	}

	if up {
		s.downs = p.downs
	}
	if p.knet != KnetUnknown {
		s.watched = up || p.flapping
	}
}

// readReportedFlaps takes the flaps of such links out of the bulletins in the facts. It returns all those that peers have down.
func readReportedFlaps(f *facts, prev []flap) (down []flap) {
	for n, v := range f.views {
		for k := range v.Paths {
			p := &v.Paths[k]
			if p.State != mesh.Unknown || !p.KnetDown {
				continue
			}

			x := continueFlap(prev, flap{v.Node, incident.PathOf(v.Node, p.Node, p.Link), f.now})
			down = append(down, x)

			if peerMayFlap(f, p, x.since) {
				f.views[n] = f.views[n].withLinkUp(k)
			}
		}
	}
	return down
}

// peerMayFlap reports whether a lost ping explains that a peer has had a link down since then. It does not if this node has given
// up on its own link: the place of that cut needs the paths of all nodes at once.
func peerMayFlap(f *facts, theirs *mesh.Path, since time.Time) bool {
	upHere := func(p *path) bool {
		return p.compare(theirs.Node, theirs.Link) == 0 && p.unprobed() && p.knet == KnetConnected
	}
	justDown := since.Sub(f.started) > viewFresh && f.ago(since) < f.share(flapsLast)

	return justDown && slices.ContainsFunc(f.paths, upHere) && !newOutage(f, f.paths)
}

// withLinkUp returns a copy of the bulletin in which knet uses the path with that index.
func (v *PeerView) withLinkUp(k int) *PeerView {
	changed := *v
	changed.Paths = slices.Clone(v.Paths)
	changed.Paths[k].KnetDown = false

	return &changed
}

func (s unprobedFlaps) series() policy.Series {
	if s.seen == nil {
		return nil
	}

	return *s.seen
}
