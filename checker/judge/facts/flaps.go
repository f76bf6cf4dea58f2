package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// One lost ping makes knet take a link down for two seconds. Normally the probes show that the path still works, but a member
// without an agent answers none. This file waits for such a link to return before it counts as down, and counts its flaps, which are
// the only sign of its packet loss.

// unprobedFlaps is a series of flaps on a path without an agent at its other end.
type unprobedFlaps struct {
	seen *policy.Series // It is nil if there are none. A slice would keep others from comparing the states of paths.

	watched bool   // Its link was up or flapping in the last Step.
	downs   uint64 // It is knet's counter when the link was last up.
}

// Two flaps in a row keep a link down for less than flapsLast token timeouts.
const flapsLast = 1.5

// readUnprobedFlaps follows the paths to members without an agent. While the probes show a new downtime elsewhere, a link that goes
// down is taken as part of that fault, not as a flap.
func readUnprobedFlaps(f *Facts, paths []*Path) {
	downtime := newDowntime(f, paths)
	expected := slices.ContainsFunc(paths, func(p *Path) bool { return p.State.Flaps.seen != nil })

	for _, p := range paths {
		if !p.Unprobed() {
			p.State.Flaps = unprobedFlaps{}
			continue
		}

		p.Flapping = !downtime && p.mayFlap(f, expected)
		p.countFlaps(f)
		if p.Flapping {
			p.Knet = checker.KnetConnected
		}
	}
}

// newDowntime reports whether the probes of a path have just shown a downtime.
func newDowntime(f *Facts, paths []*Path) bool {
	return slices.ContainsFunc(paths, func(p *Path) bool { return p.LongOut && !p.Unprobed() && p.Gap < 2*f.Token })
}

// Unprobed reports whether the path is known to have no agent at its other end.
func (p *Path) Unprobed() bool {
	agentGone := p.Out && p.State.silentUntil.After(p.Since)

	return p.Obs.Err == "" && (!p.Heard || agentGone)
}

// mayFlap reports whether knet has had the link down only for as long as a lost ping explains. expected says that links have flapped
// before. A late token then proves no cut, because some flaps cause token timeouts.
func (p *Path) mayFlap(f *Facts, expected bool) bool {
	if p.Knet != checker.KnetDisconnected || !p.State.Flaps.watched || f.Daemon.Member(p.Obs.Node) == checker.No {
		return false
	}

	since := p.State.KnetSince
	if expected {
		return f.Ago(since) < f.Share(flapsLast)
	}
	return !KnetCritical(f, since, f.Ago(since))
}

// countFlaps counts a flap when its link is up again. The count is cleared when the member leaves, so that the incident about its
// loss can end.
func (p *Path) countFlaps(f *Facts) {
	s := &p.State.Flaps
	if f.Ago(s.Series().Recurrence().Last) > policy.MaxRecoveryPeriod || f.Daemon.Member(p.Obs.Node) == checker.No {
		s.seen = nil
	}

	up := p.Knet == checker.KnetConnected
	if up && s.watched && p.Downs > s.downs {
		s.seen = new(s.Series().With(f.Now))
	}

	if up {
		s.downs = p.Downs
	}
	if p.Knet != checker.KnetUnknown {
		s.watched = up || p.Flapping
	}
}

// readReportedFlaps hides the flaps of such links in the copies of the bulletins in f.Views. It returns all such links that peers
// have down.
func readReportedFlaps(f *Facts, prev []flap) (down []flap) {
	for n, v := range f.Views {
		for k := range v.Paths {
			p := &v.Paths[k]
			if p.State != mesh.Unknown || !p.KnetDown {
				continue
			}

			x := continueFlap(prev, flap{v.Node, incident.PathOf(v.Node, p.Node, p.Link), f.Now})
			down = append(down, x)

			if peerMayFlap(f, p, x.since) {
				f.Views[n] = withLinkUp(f.Views[n], k)
			}
		}
	}
	return down
}

// peerMayFlap reports whether a lost ping explains why a peer has had a link down since then. That is not assumed once this node
// counts its own link as down, because locating that cut needs the paths of all nodes at once.
func peerMayFlap(f *Facts, theirs *mesh.Path, since time.Time) bool {
	upHere := func(p *Path) bool {
		return p.compare(theirs.Node, theirs.Link) == 0 && p.Unprobed() && p.Knet == checker.KnetConnected
	}
	justDown := since.Sub(f.Started) > MaxBulletinAge && f.Ago(since) < f.Share(flapsLast)

	return justDown && slices.ContainsFunc(f.Paths, upHere) && !newDowntime(f, f.Paths)
}

// withLinkUp returns a copy of the bulletin in which knet uses the path with that index.
func withLinkUp(v *checker.PeerView, k int) *checker.PeerView {
	changed := *v
	changed.Paths = slices.Clone(v.Paths)
	changed.Paths[k].KnetDown = false

	return &changed
}

func (s unprobedFlaps) Series() policy.Series {
	if s.seen == nil {
		return nil
	}

	return *s.seen
}
