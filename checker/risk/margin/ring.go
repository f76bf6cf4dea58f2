package margin

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// ring is one virtual ring with its recent events. Its own times are relative to begin.
// It is its own totem.Network: it passes packets on to the one that all rings share.
type ring struct {
	*totem.Ring
	cluster *model.Cluster
	network totem.Network
	begin   time.Duration   // in the time of the trace
	settled time.Duration   // earlier results do not count: the ring first finds out which links work
	doubted time.Duration   // earlier results do not count: Corosync has contradicted the current gap
	wholeAt time.Duration   // when all nodes were last in service
	stats   totem.Stats     // after the last chunk
	warned  []time.Duration // recent warnings, in the time of the trace
	counted time.Duration   // end of the last gap that was counted as tight
	lost    []trouble       // recent losses of the token
	downs   []trouble       // links that recently went down
}

// trouble is something that can delay the token, and its ring time.
type trouble struct {
	at time.Duration
	hop
}

// hop is a path that delayed the token.
type hop struct {
	cause string
	path  trace.Path
}

// Causes of a Window's worst gap.
const (
	none     = "none"      // only distance and hold time
	lost     = "lost"      // the token was lost on the path
	linkDown = "link-down" // knet had taken the link down
)

// maxRecent is how many warnings and troubles of each kind are kept.
const maxRecent = 16

func appendRecent[T any](s []T, x T) []T { return append(s[max(0, len(s)-maxRecent+1):], x) }

// Deliver implements totem.Network.
func (r *ring) Deliver(p totem.Packet) (time.Duration, bool) {
	at := p.At
	p.At += r.begin
	after, ok := r.network.Deliver(p)
	if !ok && p.Class == totem.ClassToken {
		r.lost = appendRecent(r.lost, trouble{at, hop{lost, r.cluster.Path(p.From, p.To, p.Link)}})
	}
	return after, ok
}

// run advances the ring to a time of the trace.
func (r *ring) run(until time.Duration) {
	for _, e := range r.Run(until - r.begin) {
		if e.Kind == totem.LinkDown {
			r.downs = appendRecent(r.downs, trouble{e.At, hop{linkDown, r.cluster.Path(e.Node, e.Peer, e.Link)}})
		}
	}
	if r.Together() {
		r.wholeAt = r.Now()
	}
}

// counts reports whether the ring's results count.
func (r *ring) counts() bool { return r.Now() >= max(r.settled, r.doubted) }

// broken reports whether the ring has been broken for longer than the real one could have been without a report.
func (r *ring) broken() bool {
	t := &r.cluster.Timeouts
	return r.Now()-r.wholeAt > 2*t.Membership()+settleFor
}

// longest returns the longest gap of any node.
func (r *ring) longest() totem.Gap {
	var worst totem.Gap
	for i := range r.cluster.Nodes {
		if g := r.LongestGap(i); g.Length > worst.Length {
			worst = g
		}
	}
	return worst
}

// cause returns the cause of a gap: the first token lost in it, otherwise a link between successors that went down, otherwise any link that did.
func (r *ring) cause(g totem.Gap) hop {
	const noteworthy = 0.3 // share of the token timeout: in an idle ring a gap takes 0.19
	token := r.cluster.Timeouts.Token
	if g.Length < time.Duration(noteworthy*float64(token)) {
		return hop{}
	}
	begin := g.End - g.Length
	if i := slices.IndexFunc(r.lost, func(t trouble) bool { return t.at >= begin }); i >= 0 {
		return r.lost[i].hop
	}
	var first hop
	for _, t := range r.downs {
		if t.at < begin-token/2 {
			continue
		}
		n, from, to := len(r.cluster.Nodes), r.cluster.Index(t.path.From), r.cluster.Index(t.path.To)
		if (from+1)%n == to || (to+1)%n == from {
			return t.hop
		}
		if first.cause == "" {
			first = t.hop
		}
	}
	return first
}

// ringSet is several virtual rings of the members, with different phases.
type ringSet struct {
	cluster model.Cluster   // members only
	record  *model.Recorded // what the probes measured
	network totem.Network   // record, wrapped in a heldNetwork for held rings
	random  *rand.Rand
	rings   []*ring       // nil: not started
	at      time.Duration // the rings have run up to this time of the trace
}

// newRing returns a ring that begins at a time of the trace, or nil if the configuration does not allow one.
func (s *ringSet) newRing(at time.Duration) *ring {
	r := &ring{cluster: &s.cluster, network: s.network, begin: at, settled: max(settleFor, 4*s.cluster.Timeouts.Token)}
	var err error
	if r.Ring, err = s.cluster.Ring(r, model.Settings{Rand: s.random}); err != nil {
		return nil
	}
	return r
}

// start starts n rings.
func (s *ringSet) start(n int) {
	s.rings = make([]*ring, 0, n)
	for range n {
		if r := s.newRing(s.at); r != nil {
			s.rings = append(s.rings, r)
		}
	}
}

// setGuests changes the traffic of running and later rings.
func (s *ringSet) setGuests(guests map[string]int) {
	s.cluster = s.cluster.WithGuests(guests)
	for node, messages := range s.cluster.Traffic().Burst {
		for _, r := range s.rings {
			r.SetBurst(node, messages)
		}
	}
}

// renew replaces some rings with new ones that begin at a time of the trace, and reports whether there were any.
func (s *ringSet) renew(at time.Duration, which func(*ring) bool) (replaced bool) {
	for i, r := range s.rings {
		if which(r) {
			if fresh := s.newRing(at); fresh != nil {
				s.rings[i], replaced = fresh, true
			}
		}
	}
	return replaced
}

func every(*ring) bool     { return true }
func isSplit(r *ring) bool { return !r.Together() }

// advance calls step for each chunk up to an instant, as far as the limit of packets allows. It returns false if the rings have fallen too far
// behind: then it skips the time in between.
func (s *ringSet) advance(until time.Duration, packets uint64, step func()) bool {
	for limit := s.record.Packets + packets; s.at < until && until-s.at <= farLag && s.record.Packets < limit; {
		s.at = min(until, s.at+chunk)
		step()
	}
	if until-s.at <= maxLag {
		return true
	}
	s.at = until
	return false
}
