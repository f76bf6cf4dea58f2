package scorecard

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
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
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// world is a simulated cluster with a whole agent on each node. It lives in a synctest bubble.
type world struct {
	*simulation.Cluster
	t *testing.T
	c Case

	network  network
	repaired atomic.Bool // An administrator has ended all faults of the network.

	pve   *scenario.PVE // It is nil unless the nodes are armed.
	nodes []*node       // by id, from 1

	stopDriver context.CancelFunc
	running    sync.WaitGroup

	mu       sync.Mutex
	messages []Message
}

// node is one host of a world.
type node struct {
	*simulation.Node
	daemon *daemon
	gate   gate
	dark   atomic.Bool // It has no power.

	stop  func()
	awake time.Duration // It is when the agent last started or continued.
}

func newWorld(t *testing.T, c Case, faults []timed) *world {
	w := &world{t: t, c: c, network: newNetwork(c, faults)}

	var err error
	w.Cluster, err = simulation.New(simulation.Config{
		Conf: c.conf(), ConfFile: "/etc/corosync/corosync.conf", Path: w.link, Seed: c.Seed,
		Daemons: sim.Config{Software: "3.1.10-pve3", Traffic: time.Second, Seed: c.Seed},
	})
	if err != nil {
		t.Fatal(err)
	}
	if c.Armed {
		w.pve = scenario.NewPVE(c.Cluster, allNodes(c.Cluster), 1, w.Start, rand.New(rand.NewPCG(c.Seed, 0x707665)))
	}

	dir := t.TempDir()
	for _, n := range w.Nodes {
		w.addNode(n, dir)
	}

	var ctx context.Context
	ctx, w.stopDriver = context.WithCancel(context.Background())
	w.running.Go(func() { _ = w.Driver.Run(ctx) })
	for _, n := range w.nodes {
		if !c.withoutAgents {
			w.startAgent(n)
		}
	}
	return w
}

func (w *world) addNode(of *simulation.Node, dir string) {
	n := &node{Node: of, stop: func() {}}
	n.daemon = &daemon{Daemon: w.Driver.Daemon(n.ID), gate: &n.gate}
	w.nodes = append(w.nodes, n)

	n.Config.Software, n.Config.Daemon, n.Config.StateDir = "scorecard", n.daemon, filepath.Join(dir, n.Name)
	n.Config.Settings.Sites = w.c.Cluster.SitesByNode()
	n.Config.Settings.Receivers = []alerts.Config{{Notifier: inbox{w, n}, MinSeverity: checker.Warning, SendResolved: true, Repeat: 4 * time.Hour}}
}

func (w *world) now() time.Duration { return time.Since(w.Start) }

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
		n.Config.Proxmox, n.Config.Journal = proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(host)}), host
	}

	a := agent.New(n.Config)
	ctx, stop := context.WithCancel(context.Background())
	n.Agent, n.stop, n.awake = a, stop, w.now()

	w.running.Go(func() {
		if err := a.Run(ctx); err != nil {
			w.t.Errorf("the agent of %s has ended: %v", n.Name, err)
		}
	})
}

func (w *world) stopAgent(n *node) {
	n.stop()
	n.Agent = nil
}

// close ends all that runs. A bubble does not end before that.
func (w *world) close() {
	for _, n := range w.nodes {
		for n.gate.closed() {
			n.gate.release()
		}
		n.Host.Cont()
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
