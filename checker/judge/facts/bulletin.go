package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file reads from the peers' bulletins the state of paths that this node does not probe.

// MaxBulletinAge is the greatest age of a current bulletin.
const MaxBulletinAge = mesh.CurrentFor

// BulletinLag is the time after which a peer's bulletin shows what began here. Bulletins are renewed every 250 ms and
// sent every 500 ms.
const BulletinLag = time.Second

// lag returns BulletinLag, extended for a peer with a congested link. Its probes then take longer to be overdue, and its bulletins
// longer to arrive.
func lag(v *checker.PeerView) time.Duration {
	var wait time.Duration
	for _, q := range v.Queues {
		wait = max(wait, q.Wait)
	}
	return BulletinLag + 2*wait
}

// toward summarizes a peer's paths to another node, over all links.
type toward struct {
	Carries bool          // Probes pass on a link that its knet uses.
	Lost    bool          // Every link is dead, according to its probes or its knet.
	mute    bool          // Its knet has no link up.
	gap     time.Duration // The shortest time since a packet passed on any link. It is 0 unless lost.
}

// PathsToward sums up what a peer's bulletin says of its paths to a node.
func PathsToward(v *checker.PeerView, node uint32) toward {
	t := toward{mute: true, gap: time.Hour}
	known, mayCarry := false, false

	for k := range v.Paths {
		p := &v.Paths[k]
		if p.Node != node {
			continue
		}
		if p.State == mesh.Unknown && !p.KnetDown {
			// No probes are answered, but knet has the link up. Perhaps only the node's agent has stopped.
			mayCarry = true
			continue
		}

		known = true
		t.Carries = t.Carries || (!p.KnetDown && p.State != mesh.Down)
		t.mute = t.mute && p.KnetDown
		t.gap = min(t.gap, p.Gap)
	}

	t.Lost = known && !mayCarry && !t.Carries
	t.mute = t.Lost && t.mute
	if !t.Lost {
		t.gap = 0
	}
	return t
}

// answers reports whether the probes of a bulletin's author to a node are answered, on a link that its knet uses. A lossy link
// counts, because knet takes it down only for moments.
func answers(v *checker.PeerView, node uint32) bool {
	return slices.ContainsFunc(v.Paths, func(p mesh.Path) bool {
		used := (p.State == mesh.Up && !p.KnetDown) || p.State == mesh.Degraded
		return p.Node == node && used && p.Gap == 0
	})
}

// misses reports whether the author gets no answer from a node on any link. Without an agent there, its knet decides.
func misses(v *checker.PeerView, node uint32) bool {
	leadsThere := func(p mesh.Path) bool { return p.Node == node }
	works := func(p mesh.Path) bool {
		return p.Node == node && p.Gap == 0 && (p.State != mesh.Unknown || !p.KnetDown)
	}

	return slices.ContainsFunc(v.Paths, leadsThere) && !slices.ContainsFunc(v.Paths, works)
}

// missesLong is like misses, but ignores a gap that is short enough to be a stall.
func missesLong(v *checker.PeerView, node uint32) bool {
	brief := func(p mesh.Path) bool { return p.Node == node && p.Gap > 0 && p.Gap < BulletinLag/2 }

	return misses(v, node) && !slices.ContainsFunc(v.Paths, brief)
}

// pairGap returns how long two nodes have been without a working link, according to their bulletins.
func (f *Facts) pairGap(p Pair) time.Duration {
	var gap time.Duration
	for _, v := range f.Views {
		if i := slices.Index(p[:], v.Node); i >= 0 && f.Current(v) {
			gap = max(gap, PathsToward(v, p[1-i]).gap+f.Ago(v.At))
		}
	}
	return gap
}

// joinedSince reports whether a node has joined the ring too recently for a bulletin to reflect that.
func (f *Facts) joinedSince(node uint32, v *checker.PeerView) bool {
	p := f.Peer(node)
	return p != nil && p.Member == checker.Yes && !p.State.JoinedAt.IsZero() && v.At.Sub(p.State.JoinedAt) < lag(v)
}

// Pair reports whether two nodes reach each other, from local observations or their newest bulletin.
func (f *Facts) Pair(a, b uint32) incident.PairState {
	switch f.Local.ID {
	case a:
		return f.Peer(b).pairState(f)
	case b:
		return f.Peer(a).pairState(f)
	}

	var newest *checker.PeerView
	for _, v := range f.Views {
		speaks := (v.Node == a || v.Node == b) && !v.Leaving && f.Current(v)
		if speaks && (newest == nil || !v.At.Before(newest.At)) {
			newest = v
		}
	}
	if newest == nil {
		return incident.PairUnknown
	}

	other := a
	if newest.Node == a {
		other = b
	}
	t := PathsToward(newest, other)

	// The pair is lost only if probes have failed too, and for longer than a gap: a link that only knet has lost may soon be back.
	// While this node sees a cut itself, allow for the lag of the bulletins, or the cut would seem to affect fewer pairs.
	long := t.gap >= f.CutAfter || slices.ContainsFunc(f.Cuts, func(c *cut) bool { return c.state.Outlasted && t.gap+BulletinLag >= f.CutAfter })
	dead := t.Lost && t.gap >= BulletinLag/2 && long && !f.joinedSince(other, newest)
	switch {
	case dead && (t.mute || t.gap+f.Ago(newest.At) >= 2*f.Token):
		return incident.PairLost
	case t.Carries:
		return incident.PairCarries
	case t.mute && t.gap == 0:
		return incident.PairProbed
	}
	return incident.PairUnknown
}

// pairState reports whether this node and the peer, which may be nil, reach each other.
func (p *Peer) pairState(f *Facts) incident.PairState {
	switch {
	case p == nil:
		return incident.PairUnknown
	case p.CutOffNow() && p.Severity == checker.Critical && f.CutOff(p):
		return incident.PairLost
	case p.Reachability == Reachable && p.Knet != checker.KnetDisconnected:
		return incident.PairCarries
	case p.Reachability == Reachable, p.Reachability == Muted:
		return incident.PairProbed
	}
	return incident.PairUnknown
}

// LostByPeers reports whether knet on all peers has lost this node although probes pass. That distinguishes a hung Corosync from one
// that only waits for the ring, whose heartbeats the peers still receive.
func (f *Facts) LostByPeers() bool {
	lost := false
	for _, v := range f.Views {
		if !f.Current(v) || v.Leaving {
			continue
		}

		for _, p := range v.Paths {
			if p.Node != f.Local.ID {
				continue
			}
			if p.State != mesh.Up || !p.KnetDown {
				return false
			}
			lost = true
		}
	}
	return lost
}

// reportedPaths yields the paths in the peers' current bulletins, each with its author.
func (f *Facts) reportedPaths(yield func(uint32, *mesh.Path) bool) {
	for _, v := range f.Views {
		if !f.Current(v) {
			continue
		}
		for k := range v.Paths {
			if !yield(v.Node, &v.Paths[k]) {
				return
			}
		}
	}
}

// OnlyCorosyncStalled reports whether the stall in a bulletin affected only Corosync. The author encodes that as a trouble with
// itself.
func OnlyCorosyncStalled(v *checker.PeerView) bool {
	return slices.ContainsFunc(v.Troubles, func(t mesh.Trouble) bool { return t.Node == v.Node })
}
