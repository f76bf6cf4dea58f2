package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// Cluster is a simulated cluster. It is not safe for concurrent use.
type Cluster struct {
	cfg   Config
	ring  *totem.Ring
	votes votequorum.Config
	nodes []*node          // ascending by id, as in the ring
	links []int            // link numbers, as in the ring
	fixed corosync.Runtime // as the file gives it
	now   time.Time
	out   []NodeEvent

	device *device // nil: there is no quorum device
}

// Config configures a Cluster.
type Config struct {
	Corosync *corosync.Config
	Start    time.Time // time at the start
	Path     Path
	Software string        // Corosync's version in Status; "": 3.1.10
	Traffic  time.Duration // interval between multicasts of each node, as pmxcfs sends them; 0: none, so that the ring becomes idle
	Seed     uint64        // seed for the phases of heartbeats and traffic
	Cold     bool          // no daemon runs at the start; otherwise all do, in a long-established membership
}

// Path determines the fate of a packet that node from sends to node to on a link at an instant: it arrives after the
// delay, or is lost if ok is false. It is called in order of time, and not for packets of a node to itself.
type Path func(from, to uint32, link int, at time.Time) (after time.Duration, ok bool)

// NodeEvent is a log message of one node's daemon.
type NodeEvent struct {
	Node uint32
	logs.Event
}

// New returns a cluster at cfg.Start.
func New(cfg Config) (*Cluster, error) {
	conf := cfg.Corosync
	votes, _, err := conf.Quorum.Effective()
	if err != nil {
		return nil, fmt.Errorf("sim: quorum: %w", err)
	}
	cfg.Software = cmp.Or(cfg.Software, "3.1.10")
	c := &Cluster{cfg: cfg, votes: votes, now: cfg.Start, fixed: conf.RuntimeAfter()}
	for _, l := range conf.Links {
		c.links = append(c.links, l.Number)
	}
	for i, n := range slices.SortedFunc(slices.Values(conf.Nodes), func(a, b corosync.Node) int { return cmp.Compare(a.ID, b.ID) }) {
		c.nodes = append(c.nodes, &node{c: c, index: i, id: n.ID, name: n.Name, state: corosync.DaemonStopped, reason: "not started", since: c.now})
	}
	c.device = newDevice(c)
	for _, n := range c.nodes {
		n.begin()
	}
	for _, n := range c.nodes {
		if !cfg.Cold {
			n.decide()
		}
	}
	if c.ring, err = totem.New(c.ringConfig()); err != nil {
		return nil, fmt.Errorf("sim: %w", err)
	}
	return c, nil
}

// ringConfig returns the configuration of the ring model.
func (c *Cluster) ringConfig() totem.Config {
	conf := c.cfg.Corosync
	timeouts := conf.Timeouts()
	r := totem.Config{
		Nodes:      len(c.nodes),
		Timeouts:   timeouts,
		FastDataUp: true, // as a current libknet
		Traffic:    totem.Traffic{Every: c.cfg.Traffic},
		Network: totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
			return c.cfg.Path(c.nodes[p.From].id, c.nodes[p.To].id, c.links[p.Link], c.cfg.Start.Add(p.At))
		}),
		Rand:   rand.New(rand.NewPCG(c.cfg.Seed, 1)),
		Cold:   c.cfg.Cold,
		Tokens: true,
	}
	switch conf.LinkMode {
	case "active":
		r.Mode = totem.Active
	case "rr":
		r.Mode = totem.RoundRobin
	}
	for _, l := range conf.Links {
		r.Links = append(r.Links, totem.Link{Timeouts: l.Params.Timeouts(timeouts.Token), Priority: l.Priority})
	}
	return r
}

// Step advances the cluster to now and returns the log messages of the daemons, oldest first. The slice is valid until
// the next Step. Step does nothing if now is before the last one.
func (c *Cluster) Step(now time.Time) []NodeEvent {
	c.out = c.out[:0]
	if now.Before(c.now) {
		return nil
	}
	for _, e := range c.ring.Run(now.Sub(c.cfg.Start)) {
		c.device.advance(c.cfg.Start.Add(e.At))
		c.now = c.cfg.Start.Add(e.At)
		c.resumePaused()
		c.nodes[e.Node].apply(e)
	}
	c.device.advance(now)
	c.now = now
	c.resumePaused()
	c.endWindows()
	for _, n := range c.nodes {
		n.followDelivery()
	}
	return c.out
}

// WorstGap returns the longest time for which any processor was without the token since the last call. Real daemons do
// not report this.
func (c *Cluster) WorstGap() time.Duration {
	worst := time.Duration(0)
	for i := range c.nodes {
		worst = max(worst, c.ring.LongestGap(i).Length)
	}
	c.ring.ResetGaps()
	return worst
}

// Now returns the time of the last Step.
func (c *Cluster) Now() time.Time { return c.now }

// StartDaemon starts a node's daemon if it is not running.
func (c *Cluster) StartDaemon(node uint32) { c.with(node, c.ring.Start) }

// StopDaemon stops a node's daemon cleanly: it notifies the others.
func (c *Cluster) StopDaemon(node uint32) {
	c.with(node, func(i int) {
		c.nodes[i].stoppedCleanly = true
		c.ring.Stop(i)
	})
}

// KillDaemon ends a node's daemon without notice. Its host keeps running and reports the closed port to the peers by
// ICMP.
func (c *Cluster) KillDaemon(node uint32) { c.with(node, c.ring.Kill) }

// PowerOff ends a node, which then no longer responds.
func (c *Cluster) PowerOff(node uint32) {
	c.with(node, func(i int) {
		c.nodes[i].poweredOff = true
		c.ring.PowerOff(i)
	})
}

// HasPower reports whether a node exists, and is not powered off.
func (c *Cluster) HasPower(node uint32) (on bool) {
	c.with(node, func(i int) { on = !c.nodes[i].poweredOff })

	return on
}

// Pause stops a node for d, like a stalled virtual machine.
func (c *Cluster) Pause(node uint32, d time.Duration) {
	c.with(node, func(i int) {
		n := c.nodes[i]
		if n.state == corosync.DaemonRunning && d > 0 {
			n.pausedSince, n.pausedUntil = c.now, c.now.Add(d)
			n.setState(corosync.DaemonHanging, "the node is paused")
			c.ring.Pause(i, d)
		}
	})
}

// with calls do with a node's index in the ring. It ignores unknown nodes.
func (c *Cluster) with(id uint32, do func(i int)) {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.id == id }); i >= 0 {
		do(i)
	}
}

// resumePaused resumes nodes whose pause is over. A stall longer than 0.8 of the token is logged and counted.
func (c *Cluster) resumePaused() {
	for _, n := range c.nodes {
		if n.pausedUntil.IsZero() || c.now.Before(n.pausedUntil) {
			continue
		}
		n.resume()
	}
}
