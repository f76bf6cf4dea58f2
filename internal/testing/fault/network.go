package fault

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// Network has all paths of a cluster, with the faults that lie on them. Probes, simulated daemons and models read the same one.
type Network struct {
	faults []Timed
	paths  map[direction]*path
}

type direction struct {
	from, to uint32
	link     int
}

type path struct {
	usual  time.Duration
	faults []Timed // Their jitter in this direction is in sent.
}

// NewNetwork returns the network of some nodes and links. usual gives the delay of a healthy path.
func NewNetwork(nodes []uint32, links []int, usual func(from, to uint32) time.Duration, faults ...Timed) *Network {
	n := &Network{faults: faults, paths: map[direction]*path{}}

	for _, from := range nodes {
		for _, to := range nodes {
			for _, link := range links {
				p := &path{usual: usual(from, to)}
				for _, f := range faults {
					if !slices.Contains(f.Nodes, from) {
						f.sent = f.received
					}
					if f.Covers(from, to, link) {
						p.faults = append(p.faults, f)
					}
				}
				n.paths[direction{from, to, link}] = p
			}
		}
	}
	return n
}

// At returns what a path does to a packet that is sent at a time.
func (n *Network) At(from, to uint32, link int, now time.Duration) simnet.Link {
	p := n.paths[direction{from, to, link}]
	l := simnet.Link{Delay: p.usual}

	for k := range p.faults {
		if f := &p.faults[k]; f.script == nil {
			f.Impair(&l, now)
		} else {
			changed := l // Only this copy has to live on the heap.
			f.script(&changed, from, to, link, now)
			l = changed
		}
	}
	return l
}

// Impair adds what the fault does at a time to the state of a path on which it lies.
func (t *Timed) Impair(link *simnet.Link, now time.Duration) {
	episode, found := t.Next(now)
	if !found || now < episode.From {
		return
	}

	lose := func(share float64) { link.Loss = 1 - (1-link.Loss)*(1-share) }

	switch t.What {
	case Silent:
		link.Down = true
	case Holds:
		link.Delay += episode.Until - now
	case Jitters:
		link.Delay += t.sent.delay(&t.Fault, now)
	case Loses:
		link.Delay += t.Wait
		lose(min(t.Loss*t.Size(now), 1))
	case Queues:
		// A quarter more flows in than the queue can send, and at the end it drains in order.
		wait := min(Scaled(t.Wait, t.Size(now)), (now-episode.From)/4, episode.Until-now)
		if t.AtPort {
			link.Queue, link.Overflow = link.Queue+wait, t.Loss
		} else {
			link.Delay += wait
			lose(t.Loss)
		}
	}

	switch t.Member {
	case UsedMember:
		link.Flow = func(from, to uint16) bool { return to == corosync.DefaultPort || (from+to)%2 == 1 }
	case IdleMember:
		link.Flow = func(from, to uint16) bool { return to != corosync.DefaultPort && (from+to)%2 == 0 }
	}
}

// Deliver draws the fate of one of Corosync's packets.
func (n *Network) Deliver(from, to uint32, link int, now time.Duration, rng *rand.Rand) (after time.Duration, arrives bool) {
	l := n.At(from, to, link, now).ForFlow(corosync.DefaultPort, corosync.DefaultPort)
	return l.Delay, !l.Down && (l.Loss == 0 || rng.Float64() >= l.Loss)
}

// LongestPause is the pause from which one episode does not affect the next: knet's back-off has ended. Models leave out
// the rest of a longer one. It is no multiple of any timer, so that episodes begin at all phases.
const LongestPause = 15137 * time.Millisecond

// Model returns the network for the model of the ring. Its nodes must count from 1, and its links from 0.
func (n *Network) Model(rng *rand.Rand) totem.Network { return modelNetwork{n, rng} }

type modelNetwork struct {
	network *Network
	rng     *rand.Rand
}

// Deliver implements totem.Network.
func (m modelNetwork) Deliver(p totem.Packet) (time.Duration, bool) {
	return m.network.Deliver(uint32(p.From+1), uint32(p.To+1), p.Link, p.At, m.rng)
}

// CalmUntil lets the ring skip the time between episodes.
func (m modelNetwork) CalmUntil(now time.Duration) time.Duration {
	until := Never
	for k := range m.network.faults {
		if e, found := m.network.faults[k].Next(now); found {
			until = min(until, e.From)
		}
	}

	if until == Never {
		return now
	}
	return until
}
