// Package simulation connects whole agents to a simulated network (probe/simnet), to simulated Corosync daemons
// (corosync/sim) and to a simulated Proxmox VE (proxmox/pvesim). One function describes the paths, so the probes and
// Corosync's packets meet the same faults. HA's writes wait for that ring, so its nodes are fenced when real ones would be.
//
// The demo runs such a cluster in real time, and the tests run it in the virtual time of testing/synctest.
package simulation

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// Config describes a Cluster.
type Config struct {
	Conf     string // It is the text of corosync.conf, whose nodes must have IP addresses.
	ConfFile string // It names that text in messages.

	// Path returns the state of one direction of a link, at a time since New. It must be fast and safe for concurrent use.
	Path func(from, to uint32, link int, since time.Duration) simnet.Link

	// Management returns the state of a path outside of Corosync's links. With nil, nothing answers there.
	Management func(from uint32, to netip.Addr) ManagementPath

	// ManagementAddr returns a node's own address on that network. With nil, the agents exchange no bulletins there.
	ManagementAddr func(node uint32) netip.Addr

	Seed uint64 // It decides which packets are lost, and all else that is random in an agent.

	// Turn is called by each task before it works. With that of internal/testing/turns, the Seed fixes a whole run. It may be nil.
	Turn func(node uint32, task string)

	// Daemons needs no Corosync and no Start. Without a Path of its own, it follows the one above.
	Daemons sim.Config
	Step    time.Duration // The daemons advance this often. Zero means sim.DefaultStep.

	Proxmox   *pvesim.Cluster // It may be nil.
	BootAfter time.Duration   // A node that is fenced takes this long to boot. Zero means that it stays off.
}

// Cluster is a simulated cluster. It does nothing until Run, or until its user runs the Driver, the agents and StepHA.
type Cluster struct {
	Start  time.Time
	Net    *simnet.Net
	Driver *sim.Driver
	Nodes  []*Node // in the order of corosync.conf

	Proxmox *pvesim.Cluster // It may be nil.

	config Config
	conf   atomic.Pointer[conf]
	failed chan error // It has the first error of an agent.
}

// conf is a corosync.conf.
type conf struct {
	text   string
	parsed *corosync.Config
}

// New returns a cluster whose daemons have formed their ring.
func New(config Config) (*Cluster, error) {
	c := &Cluster{Start: time.Now(), Net: simnet.New(config.Seed), Proxmox: config.Proxmox, config: config, failed: make(chan error, 1)}
	c.Net.Polled = true // as real sockets are

	parsed, err := corosync.Parse(config.ConfFile, strings.NewReader(config.Conf))
	if err != nil {
		return nil, err
	}
	c.conf.Store(&conf{config.Conf, parsed})

	config.Daemons.Corosync, config.Daemons.Start = parsed, c.Start
	if config.Daemons.Path == nil {
		config.Daemons.Path = c.daemonPath()
	}
	daemons, err := sim.New(config.Daemons)
	if err != nil {
		return nil, err
	}
	c.Driver = sim.NewDriver(daemons, config.Step)

	for _, n := range parsed.Nodes {
		if err := c.addNode(n); err != nil {
			return nil, err
		}
	}
	for _, from := range c.Nodes {
		for _, to := range c.Nodes {
			for link, addr := range from.addrs {
				c.Net.Script(addr, to.addrs[link], func(since time.Duration) simnet.Link { return c.Path(from, to, link, since) })
			}
			c.connectManagement(from, to)
		}
	}
	return c, nil
}

// Path returns the state of one direction of a link. Nothing passes while one of its ends has no power.
func (c *Cluster) Path(from, to *Node, link int, since time.Duration) simnet.Link {
	l := c.config.Path(from.ID, to.ID, link, since)
	l.Down = l.Down || !from.HasPower() || !to.HasPower()
	return l
}

// MinJitter is by how much the delay of Corosync's packets varies at least. Without any jitter, two rings can fail to
// merge in lockstep for ever.
const MinJitter = 100 * time.Microsecond

// daemonPath returns the network of the daemons.
func (c *Cluster) daemonPath() sim.Path {
	random := rand.New(rand.NewPCG(c.config.Seed, 0x72696e67))

	return func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
		l := c.Path(c.Node(from), c.Node(to), link, at.Sub(c.Start)).ForFlow(corosync.DefaultPort, corosync.DefaultPort)
		arrives := random.Float64() >= l.Loss && !l.Down
		if filter := c.Node(to).filter.Load(); arrives && filter != nil {
			arrives = (*filter)(from, link, at)
		}
		return l.Delay + time.Duration(random.Float64()*float64(l.Jitter+MinJitter)), arrives
	}
}

func (c *Cluster) addNode(of corosync.Node) error {
	n := &Node{Node: of, cluster: c, addrs: map[int]netip.Addr{}}

	var own []netip.Addr
	for _, link := range slices.Sorted(maps.Keys(of.Addrs)) {
		addr, err := netip.ParseAddr(of.Addrs[link])
		if err != nil {
			return fmt.Errorf("node %d: %w", of.ID, err)
		}
		n.addrs[link], own = addr, append(own, addr)
	}

	if c.config.ManagementAddr != nil {
		own = append(own, c.config.ManagementAddr(n.ID))
	}

	n.Host = c.Net.Host(n.Name, own...)
	daemon := c.Driver.Daemon(n.ID)
	n.daemon = &stallingDaemon{Daemon: daemon, node: n}
	n.Config = agent.Config{
		Hostname: n.Name, Daemon: n.daemon, SkipTolerance: true, SkipImprovements: true, Hold: n.TakeTurn, Resolver: noNameServer{},
		LocalAddrs: func() ([]netip.Addr, error) { return slices.Clone(own), nil },
		ReadConf:   func() (string, []byte, error) { return c.config.ConfFile, []byte(c.Text()), nil },
		Probe: agent.Probe{
			Network: n.Host, NewPacer: n.newPacer, Port: probe.DefaultPort, Wall: n.Host.Wall, Knock: c.knock(n.ID, daemon.Knock), Seed: n.seed(),
		},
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

// HAStep is how often Run calls StepHA.
const HAStep = 100 * time.Millisecond

// Run runs the daemons, HA and an agent on every node, until ctx ends or an agent fails.
func (c *Cluster) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	var driving sync.WaitGroup
	defer driving.Wait()
	defer stop()

	driving.Go(func() { _ = c.Driver.Run(ctx) })
	for _, n := range c.Nodes {
		n.StartAgent()
	}

	for tick := time.NewTicker(HAStep); ctx.Err() == nil && len(c.failed) == 0; {
		select {
		case <-ctx.Done():
		case <-tick.C:
			c.TakeTurn("HA")
			c.StepHA()
		}
	}
	return c.Close()
}

// Close ends all agents, and returns the first error that any agent has had.
func (c *Cluster) Close() error {
	for _, n := range c.Nodes {
		n.StopAgent()
	}
	if c.Proxmox != nil {
		c.Proxmox.Close()
	}
	for _, n := range c.Nodes {
		n.AwaitAgent()
	}

	select {
	case err := <-c.failed:
		return err
	default:
		return nil
	}
}

// Reload gives all daemons and agents another corosync.conf, as sim.Cluster.Reload describes.
func (c *Cluster) Reload(text string) error {
	parsed, err := corosync.Parse(c.config.ConfFile, strings.NewReader(text))
	if err == nil {
		c.Driver.Do(func(daemons *sim.Cluster) { err = daemons.Reload(parsed) })
	}
	if err != nil {
		return err
	}

	c.conf.Store(&conf{text, parsed})
	for _, n := range c.Nodes {
		n.RereadConf()
	}
	return nil
}

// noNameServer resolves only addresses, so that a simulated node never asks the name server of this host.
type noNameServer struct{}

func (noNameServer) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr}, nil
	}

	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}
