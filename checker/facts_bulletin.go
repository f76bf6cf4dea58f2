package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file asks the bulletins of the peers about paths that this node does not see.

// viewFresh is the greatest age of a current bulletin.
const viewFresh = mesh.CurrentFor

// bulletinLag is the time after which a peer's bulletin shows what began here. Bulletins are renewed every 250 ms and
// sent every 500 ms.
const bulletinLag = time.Second

// lag is bulletinLag for a peer that may have a full queue. Its probes then take longer to be overdue, and its bulletins longer
// to arrive.
func (v *PeerView) lag() time.Duration {
	var wait time.Duration
	for _, q := range v.Queues {
		wait = max(wait, q.Wait)
	}
	return bulletinLag + 2*wait
}

// toward summarizes a peer's paths to another node, over all links.
type toward struct {
	carries bool          // Probes pass on a link that its knet uses.
	lost    bool          // Every link is dead, according to its probes or its knet.
	mute    bool          // Its knet has no link up.
	gap     time.Duration // The shortest time since a packet passed on any link. It is 0 unless lost.
}

func (v *PeerView) toward(node uint32) toward {
	t := toward{mute: true, gap: time.Hour}
	known, mayCarry := false, false

	for k := range v.Paths {
		p := &v.Paths[k]
		if p.Node != node {
			continue
		}
		if p.State == mesh.Unknown && !p.KnetDown { // The node's agent may have stopped.
			mayCarry = true
			continue
		}

		known = true
		t.carries = t.carries || (!p.KnetDown && p.State != mesh.Down)
		t.mute = t.mute && p.KnetDown
		t.gap = min(t.gap, p.Gap)
	}

	t.lost = known && !mayCarry && !t.carries
	t.mute = t.lost && t.mute
	if !t.lost {
		t.gap = 0
	}
	return t
}

// answers reports whether the author's probes to a node are being answered, on a link that its knet uses. A link that
// loses packets counts, because knet drops it only for moments.
func (v *PeerView) answers(node uint32) bool {
	return slices.ContainsFunc(v.Paths, func(p mesh.Path) bool {
		used := p.State == mesh.Up && !p.KnetDown || p.State == mesh.Degraded
		return p.Node == node && used && p.Gap == 0
	})
}

// misses reports whether the author gets no answer from a node on any link. Without an agent there, its knet decides.
func (v *PeerView) misses(node uint32) bool {
	leadsThere := func(p mesh.Path) bool { return p.Node == node }
	works := func(p mesh.Path) bool {
		return p.Node == node && p.Gap == 0 && (p.State != mesh.Unknown || !p.KnetDown)
	}

	return slices.ContainsFunc(v.Paths, leadsThere) && !slices.ContainsFunc(v.Paths, works)
}

// missesLong is misses for longer than a stall takes.
func (v *PeerView) missesLong(node uint32) bool {
	brief := func(p mesh.Path) bool { return p.Node == node && p.Gap > 0 && p.Gap < bulletinLag/2 }

	return v.misses(node) && !slices.ContainsFunc(v.Paths, brief)
}

// pairGap returns how long two nodes have been without a working link, according to their bulletins.
func (f *facts) pairGap(p pair) time.Duration {
	var gap time.Duration
	for _, v := range f.views {
		if i := slices.Index(p[:], v.Node); i >= 0 && f.current(v) {
			gap = max(gap, v.toward(p[1-i]).gap+f.ago(v.At))
		}
	}
	return gap
}

// pair reports whether two nodes reach each other, from local observations or their newest bulletin.
func (f *facts) pair(a, b uint32) incident.PairState {
	switch f.local.ID {
	case a:
		return f.peer(b).pairState(f)
	case b:
		return f.peer(a).pairState(f)
	}

	var newest *PeerView
	for _, v := range f.views {
		speaks := (v.Node == a || v.Node == b) && !v.Leaving && f.current(v)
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
	t := newest.toward(other)

	// Probes must have failed, too, and for longer than a gap: a link that only knet has lost may soon be back. During a cut
	// of this node, bulletins that lag behind must not make it seem smaller.
	long := t.gap >= f.cutAfter || slices.ContainsFunc(f.cuts, func(c *cut) bool { return c.state.Outlasted && t.gap+bulletinLag >= f.cutAfter })
	dead := t.lost && t.gap >= bulletinLag/2 && long
	switch {
	case dead && (t.mute || t.gap+f.ago(newest.At) >= 2*f.token):
		return incident.PairLost
	case t.carries:
		return incident.PairCarries
	case t.mute && t.gap == 0:
		return incident.PairProbed
	}
	return incident.PairUnknown
}

// pairState reports whether this node and the peer, which may be nil, reach each other.
func (p *peer) pairState(f *facts) incident.PairState {
	switch {
	case p == nil:
		return incident.PairUnknown
	case p.cutOffNow() && p.severity == Critical && f.cutOff(p):
		return incident.PairLost
	case p.verdict == reachable && p.knet != KnetDisconnected:
		return incident.PairCarries
	case p.verdict == reachable, p.verdict == muted:
		return incident.PairProbed
	}
	return incident.PairUnknown
}

// lostByPeers reports whether the knets of all peers have lost this node although probes pass. If Corosync hangs only
// because the ring does, the peers still receive its heartbeats.
func (f *facts) lostByPeers() bool {
	lost := false
	for _, v := range f.views {
		if !f.current(v) || v.Leaving {
			continue
		}

		for _, p := range v.Paths {
			if p.Node != f.local.ID {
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
func (f *facts) reportedPaths(yield func(uint32, *mesh.Path) bool) {
	for _, v := range f.views {
		if !f.current(v) {
			continue
		}
		for k := range v.Paths {
			if !yield(v.Node, &v.Paths[k]) {
				return
			}
		}
	}
}

// onlyCorosyncStalled reports whether the stall in a bulletin is that of Corosync alone. A trouble of the author with
// itself says so, which older agents ignore.
func (v *PeerView) onlyCorosyncStalled() bool {
	return slices.ContainsFunc(v.Troubles, func(t mesh.Trouble) bool { return t.Node == v.Node })
}
