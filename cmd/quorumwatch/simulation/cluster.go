// Package simulation connects whole agents to a simulated network (probe/simnet) and to simulated Corosync daemons
// (corosync/sim). One function describes the paths, so the probes and Corosync's packets meet the same faults.
//
// The demo runs such a cluster in real time, and the tests run it in the virtual time of testing/synctest.
package simulation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// Config describes a Cluster.
type Config struct {
	Conf     string // It is the text of corosync.conf, whose nodes must have IP addresses.
	ConfFile string // It names that text in messages.

	// Path returns the state of one direction of a link, at a time since New. It must be fast and safe for concurrent use.
	Path func(from, to uint32, link int, since time.Duration) simnet.Link

	// Management returns the state of a path outside of Corosync's links. With nil, nothing answers there.
	Management func(from uint32, to netip.Addr) ManagementPath

	Seed uint64 // It decides which packets are lost.

	// Daemons needs no Corosync and no Start. Without a Path of its own, it follows the one above.
	Daemons sim.Config
	Step    time.Duration // The daemons advance this often. Zero means sim.DefaultStep.
}

// Cluster is a simulated cluster. It does nothing until Run, or until its user runs the Driver and the agents.
type Cluster struct {
	Start  time.Time
	Net    *simnet.Net
	Driver *sim.Driver
	Nodes  []*Node // in the order of corosync.conf

	config Config
	conf   atomic.Pointer[conf]
}

// conf is a corosync.conf.
type conf struct {
	text   string
	parsed *corosync.Config
}

// Node is one host of a Cluster.
type Node struct {
	corosync.Node
	Host *simnet.Host

	// Config connects an agent to the host and its daemon, with the default settings. The user adds the rest, and makes
	// the Agent from it.
	Config agent.Config
	Agent  *agent.Agent // It is nil while the node has none.

	addrs map[int]netip.Addr // by link
}

// New returns a cluster whose daemons have formed their ring.
func New(config Config) (*Cluster, error) {
	c := &Cluster{Start: time.Now(), Net: simnet.New(config.Seed), config: config}
	c.Net.Polled = true // as real sockets are

	conf, daemons, err := c.load(config.Conf)
	if err != nil {
		return nil, err
	}
	c.conf.Store(conf)
	c.Driver = sim.NewDriver(daemons, config.Step)

	for _, n := range conf.parsed.Nodes {
		if err := c.addNode(n); err != nil {
			return nil, err
		}
	}
	for _, from := range c.Nodes {
		for _, to := range c.Nodes {
			for link, addr := range from.addrs {
				c.Net.Script(addr, to.addrs[link], func(since time.Duration) simnet.Link { return config.Path(from.ID, to.ID, link, since) })
			}
		}
	}
	return c, nil
}

// load parses a corosync.conf, and returns daemons that run with it.
func (c *Cluster) load(text string) (*conf, *sim.Cluster, error) {
	parsed, err := corosync.Parse(c.config.ConfFile, strings.NewReader(text))
	if err != nil {
		return nil, nil, err
	}

	config := c.config.Daemons
	config.Corosync, config.Start = parsed, time.Now()
	if config.Path == nil {
		config.Path = c.daemonPath()
	}

	daemons, err := sim.New(config)
	return &conf{text, parsed}, daemons, err
}

// MinJitter is by how much the delay of Corosync's packets varies at least. Without any jitter, two rings can fail to
// merge in lockstep for ever.
const MinJitter = 100 * time.Microsecond

// daemonPath returns the network of the daemons. The stored results of the scorecard depend on the order of its draws.
func (c *Cluster) daemonPath() sim.Path {
	random := rand.New(rand.NewPCG(c.config.Seed, 0x72696e67))

	return func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
		l := ForCorosync(c.config.Path(from, to, link, at.Sub(c.Start)))
		arrives := random.Float64() >= l.Loss && !l.Down
		return l.Delay + time.Duration(random.Float64()*float64(l.Jitter+MinJitter)), arrives
	}
}

// ForCorosync returns what a link does to Corosync's packets. The result has only Delay, Jitter, Loss and Down.
func ForCorosync(l simnet.Link) simnet.Link {
	if l.Flow != nil && !l.Flow(corosync.DefaultPort, corosync.DefaultPort) {
		l.Loss, l.Down = 0, false
	}
	return simnet.Link{Delay: l.Queue + l.Delay, Jitter: l.Jitter, Loss: l.Loss + l.Overflow, Down: l.Down}
}

func (c *Cluster) addNode(of corosync.Node) error {
	n := &Node{Node: of, addrs: map[int]netip.Addr{}}

	var own []netip.Addr
	for _, link := range slices.Sorted(maps.Keys(of.Addrs)) {
		addr, err := netip.ParseAddr(of.Addrs[link])
		if err != nil {
			return fmt.Errorf("node %d: %w", of.ID, err)
		}
		n.addrs[link], own = addr, append(own, addr)
	}

	n.Host = c.Net.Host(n.Name, own...)
	daemon := c.Driver.Daemon(n.ID)
	n.Config = agent.Config{
		Hostname: n.Name, Daemon: daemon,
		LocalAddrs: func() ([]netip.Addr, error) { return slices.Clone(own), nil },
		ReadConf:   func() (string, []byte, error) { return c.config.ConfFile, []byte(c.Text()), nil },
		Probe:      agent.Probe{Network: n.Host, NewPacer: n.Host.NewPacer, Port: probe.DefaultPort, Wall: n.Host.Wall, Knock: c.knock(n.ID, daemon.Knock)},
		Settings: agent.Settings{
			Interval: probe.DefaultInterval, FullSize: probe.DefaultFullSize, FullSizeInterval: probe.DefaultFullInterval,

			// The nodes live in one process, and keep no secret.
			Key: func(*corosync.Config) (stamp.Master, error) { return stamp.DeriveKey([]byte(strings.Repeat("k", 128))) },
		},
	}

	c.Nodes = append(c.Nodes, n)
	return nil
}

// Node returns the node with an id, or nil.
func (c *Cluster) Node(id uint32) *Node {
	if k := slices.IndexFunc(c.Nodes, func(n *Node) bool { return n.ID == id }); k >= 0 {
		return c.Nodes[k]
	}
	return nil
}

// Text returns the present corosync.conf.
func (c *Cluster) Text() string { return c.conf.Load().text }

// Conf returns what that text says.
func (c *Cluster) Conf() *corosync.Config { return c.conf.Load().parsed }

// Run runs the daemons and the Agent of every node, until ctx ends or an agent fails.
func (c *Cluster) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)

	group.Go(func() error { return c.Driver.Run(ctx) })
	for _, n := range c.Nodes {
		group.Go(func() error { return n.Agent.Run(ctx) })
	}
	return group.Wait()
}

// Reload gives all daemons and agents another corosync.conf, which must have the same nodes.
func (c *Cluster) Reload(text string) error {
	conf, daemons, err := c.load(text)
	if err != nil {
		return err
	}

	isNew := func(n corosync.Node) bool { return c.Node(n.ID) == nil }
	if nodes := conf.parsed.Nodes; len(nodes) != len(c.Nodes) || slices.ContainsFunc(nodes, isNew) {
		return errors.New("a node was added or removed, and that cannot be simulated")
	}

	c.conf.Store(conf)
	c.Driver.Replace(daemons)
	for _, n := range c.Nodes {
		if n.Agent != nil {
			n.Agent.Reload(n.Agent.Settings())
		}
	}
	return nil
}
