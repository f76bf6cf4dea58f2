package scorecard

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// world is a simulated cluster with a whole agent on each node. It lives in a synctest bubble.
type world struct {
	t     *testing.T
	c     Case
	start time.Time

	network  network
	repaired atomic.Bool // An administrator has ended all faults of the network.

	conf   atomic.Pointer[string]
	parsed *corosync.Config
	driver *sim.Driver
	pve    *scenario.PVE // It is nil unless the nodes are armed.
	nodes  []*node       // by id, from 1

	stopDriver context.CancelFunc
	running    sync.WaitGroup

	mu       sync.Mutex
	messages []Message
}

// node is one host of a world.
type node struct {
	scenario.Node
	host   *simnet.Host
	daemon *daemon
	gate   gate
	dark   atomic.Bool // It has no power.

	config agent.Config
	agent  *agent.Agent // It is nil while the agent is stopped.
	stop   func()
	awake  time.Duration // It is when the agent last started or continued.
}

func newWorld(t *testing.T, c Case, faults []timed) *world {
	w := &world{t: t, c: c, start: time.Now(), network: newNetwork(c, faults)}
	w.driver = sim.NewDriver(w.newCorosync(c.Cluster.Conf()), 0)
	if c.Armed {
		w.pve = scenario.NewPVE(c.Cluster, allNodes(c.Cluster), 1, w.start, rand.New(rand.NewPCG(c.Seed, 0x707665)))
	}

	net := simnet.New(c.Seed)
	net.Polled = true // as real sockets are

	dir := t.TempDir()
	for _, n := range c.Cluster.Nodes() {
		w.addNode(net, n, dir)
	}
	for _, from := range w.nodes {
		for _, to := range w.nodes {
			for link := range c.Cluster.Links {
				script := func(now time.Duration) simnet.Link { return w.link(from.ID, to.ID, link, now) }
				net.Script(w.addresses(from.ID)[link], w.addresses(to.ID)[link], script)
			}
		}
	}

	var ctx context.Context
	ctx, w.stopDriver = context.WithCancel(context.Background())
	w.running.Go(func() { _ = w.driver.Run(ctx) })
	for _, n := range w.nodes {
		w.startAgent(n)
	}
	return w
}

// newCorosync makes a text the corosync.conf of all nodes, and returns daemons that run with it.
func (w *world) newCorosync(text string) *sim.Cluster {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		w.t.Fatal(err)
	}
	w.conf.Store(&text)
	w.parsed = conf

	rng := rand.New(rand.NewPCG(w.c.Seed, 0x72696e67))
	cluster, err := sim.New(sim.Config{
		Software: "3.1.10-pve3", Corosync: conf, Start: time.Now(), Traffic: time.Second, Seed: w.c.Seed,
		Path: func(from, to uint32, link int, at time.Time) (time.Duration, bool) {
			delay, arrives := forCorosync(w.link(from, to, link, at.Sub(w.start)), rng.Float64())

			// Without any jitter, two rings can fail to merge in lockstep for ever.
			return delay + scaled(100*time.Microsecond, rng.Float64()), arrives
		},
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return cluster
}

func (w *world) addresses(id uint32) (all []netip.Addr) {
	for link := range w.c.Cluster.Links {
		all = append(all, netip.MustParseAddr(w.parsed.Nodes[id-1].Addrs[link]))
	}
	return all
}

func (w *world) addNode(net *simnet.Net, of scenario.Node, dir string) {
	addresses := w.addresses(of.ID)

	n := &node{Node: of, host: net.Host(of.Name, addresses...)}
	n.daemon = &daemon{Daemon: w.driver.Daemon(n.ID), gate: &n.gate}
	w.nodes = append(w.nodes, n)

	sites := map[string]string{}
	for _, other := range w.c.Cluster.Nodes() {
		if !w.c.Cluster.Unnamed {
			sites[other.Name] = other.Site
		}
	}

	n.config = agent.Config{
		Software: "scorecard", Hostname: n.Name, Daemon: n.daemon, StateDir: filepath.Join(dir, n.Name),
		LocalAddrs: func() ([]netip.Addr, error) { return slices.Clone(addresses), nil },
		ReadConf:   func() (string, []byte, error) { return "/etc/corosync/corosync.conf", []byte(*w.conf.Load()), nil },
		Probe:      agent.Probe{Network: n.host, NewPacer: n.host.NewPacer, Port: probe.DefaultPort, Wall: n.host.Wall, Knock: n.daemon.Knock},
		Settings: agent.Settings{
			Sites: sites, Interval: probe.DefaultInterval, FullSize: probe.DefaultFullSize, FullSizeInterval: probe.DefaultFullInterval,
			Key:       func(*corosync.Config) (stamp.Master, error) { return stamp.DeriveKey([]byte(strings.Repeat("k", 128))) },
			Receivers: []alerts.Config{{Notifier: inbox{w, n}, MinSeverity: checker.Warning, SendResolved: true, Repeat: 4 * time.Hour}},
		},
	}
}

func (w *world) now() time.Duration { return time.Since(w.start) }

func (w *world) node(id uint32) *node { return w.nodes[id-1] }

// link returns the state of a path, for probes and for Corosync's packets.
func (w *world) link(from, to uint32, link int, now time.Duration) simnet.Link {
	p := w.network.path(from, to, link)

	switch {
	case w.node(from).dark.Load() || w.node(to).dark.Load():
		return simnet.Link{Delay: p.usual, Down: true}
	case w.repaired.Load():
		return simnet.Link{Delay: p.usual}
	}

	l := p.at(now)
	if w.c.Script != nil && from != to {
		w.c.Script(&l, from, to, link, now)
	}
	return l
}

func (w *world) startAgent(n *node) {
	if w.pve != nil {
		host := w.pve.Host(n.ID)
		n.config.Proxmox, n.config.Journal = proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(host)}), host
	}

	a := agent.New(n.config)
	ctx, stop := context.WithCancel(context.Background())
	n.agent, n.stop, n.awake = a, stop, w.now()

	w.running.Go(func() {
		if err := a.Run(ctx); err != nil {
			w.t.Errorf("the agent of %s has ended: %v", n.Name, err)
		}
	})
}

func (w *world) stopAgent(n *node) {
	n.stop()
	n.agent = nil
}

// close ends all that runs. A bubble does not end before that.
func (w *world) close() {
	for _, n := range w.nodes {
		for n.gate.closed() {
			n.gate.release()
		}
		n.host.Cont()
		n.stop()
	}
	if w.pve != nil {
		w.pve.Close()
	}

	w.stopDriver()
	w.running.Wait()
}

// inbox is the webhook of one agent.
type inbox struct {
	world *world
	node  *node
}

func (inbox) String() string { return "webhook scorecard" }

// Notify keeps what a receiver reads in the JSON object.
func (b inbox) Notify(ctx context.Context, n alerts.Notification) (string, error) {
	b.node.gate.pass(ctx)
	if b.node.dark.Load() {
		return "", errors.New("no power")
	}

	m := Message{At: b.world.now(), From: b.node.ID}

	body, err := json.Marshal(webhook.NewBody(n, true))
	if err == nil {
		err = json.Unmarshal(body, &m)
	}
	if err != nil {
		b.world.t.Error(err)
	}
	_, m.Key, _ = strings.Cut(m.Key, "/") // It begins with the name of the cluster.

	b.world.mu.Lock()
	defer b.world.mu.Unlock()
	b.world.messages = append(b.world.messages, m)

	return "", nil
}

// sent returns all messages so far, oldest first.
func (w *world) sent() []Message {
	w.mu.Lock()
	defer w.mu.Unlock()

	return slices.Clip(w.messages)
}
