package scorecard

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

const (
	nearby       = 200 * time.Microsecond // It is the delay within a site.
	corosyncPort = corosync.DefaultPort
)

// path is one direction between two nodes on one link, with the faults that lie on it.
type path struct {
	usual  time.Duration
	faults []timed // Their jitter in this direction is in sent.
}

// network has all paths of a cluster. Probes, the simulated daemons and the model of the truth read the same one.
type network struct {
	nodes, links int
	paths        []path
}

func newNetwork(c Case, faults []timed) network {
	nodes := c.Cluster.Nodes()
	n := network{nodes: len(nodes), links: c.Cluster.Links}

	for _, from := range nodes {
		for _, to := range nodes {
			for link := range n.links {
				p := path{usual: nearby}
				if from.Site != to.Site {
					p.usual = max(c.Distance, nearby)
				}
				for _, f := range faults {
					if !slices.Contains(f.Nodes, from.ID) {
						f.sent = f.received
					}
					if f.liesOn(from.ID, to.ID, link) {
						p.faults = append(p.faults, f)
					}
				}
				n.paths = append(n.paths, p)
			}
		}
	}
	return n
}

func (n network) path(from, to uint32, link int) *path {
	return &n.paths[(int(from-1)*n.nodes+int(to-1))*n.links+link]
}

func (f Fault) liesOn(from, to uint32, link int) bool {
	sends, receives := slices.Contains(f.Nodes, from), slices.Contains(f.Nodes, to)
	if !f.What.onPaths() || sends == receives || f.Link != AllLinks && f.Link != link {
		return false
	}
	if f.Peers != nil && !slices.Contains(f.Peers, from) && !slices.Contains(f.Peers, to) {
		return false
	}
	return sends || !f.OneWay && !f.AtPort
}

// at returns what the path does to a packet that is sent at a time.
func (p *path) at(now time.Duration) simnet.Link {
	link := simnet.Link{Delay: p.usual}

	for i := range p.faults {
		f := &p.faults[i]
		if k := firstNotOver(f.episodes, now); k < len(f.episodes) && f.episodes[k].from <= now {
			f.impair(&link, f.episodes[k], now)
		}
	}
	return link
}

func (f *timed) impair(link *simnet.Link, episode span, now time.Duration) {
	lose := func(share float64) { link.Loss = 1 - (1-link.Loss)*(1-share) }

	switch f.What {
	case Silent:
		link.Down = true
	case Holds:
		link.Delay += episode.until - now
	case Jitters:
		link.Delay += f.sent.delay(&f.Fault, now)
	case Loses:
		lose(min(f.Loss*f.size(now), 1))
	case Queues:
		// A quarter more flows in than the queue can send, and at the end it drains in order.
		wait := min(scaled(f.Wait, f.size(now)), (now-episode.from)/4, episode.until-now)
		if f.AtPort {
			link.Queue, link.Overflow = link.Queue+wait, f.Loss
		} else {
			link.Delay += wait
			lose(f.Loss)
		}
	}

	switch f.Member {
	case UsedMember:
		link.Flow = func(from, to uint16) bool { return to == corosyncPort || (from+to)%2 == 1 }
	case IdleMember:
		link.Flow = func(from, to uint16) bool { return to != corosyncPort && (from+to)%2 == 0 }
	}
}

// size returns how large the fault is at a time, as a multiple of its Loss or Wait.
func (f *Fault) size(now time.Duration) float64 {
	const swing, tooth = 100 * time.Second, 3 * time.Second

	since := now - f.From
	switch f.Shape {
	case Grows:
		return float64(since) / float64(f.Until-f.From)
	case Worsens:
		return math.Pow(float64(since)/float64(f.Rise), f.Power)
	case Levels:
		return math.Pow(min(float64(since)/float64(f.Rise), 1), f.Power)
	case Swings:
		return math.Pow(3, math.Sin(2*math.Pi*float64(since)/float64(swing)))
	case Sawtooth:
		return (1 + float64(since%tooth)/float64(tooth)) / 2
	}
	return 1
}

// forCorosync returns the delay of one of Corosync's packets, and whether it arrives. draw is uniform in [0,1).
func forCorosync(link simnet.Link, draw float64) (time.Duration, bool) {
	link = simulation.ForCorosync(link)
	return link.Delay, !link.Down && draw >= link.Loss
}

func allNodes(c scenario.Cluster) (ids []uint32) {
	for _, n := range c.Nodes() {
		ids = append(ids, n.ID)
	}
	return ids
}
