package agent_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/turns"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// oneWay is the delay of all paths of a test cluster, interval the time between probes.
const (
	oneWay   = 2 * time.Millisecond
	interval = 50 * time.Millisecond

	corosyncPort = 5405
)

// cluster has five whole agents in a bubble: nodes a1, a2, b1, b2 and w1, a simulated network, and simulated daemons.
type cluster struct {
	t      *testing.T
	turns  *turns.Order
	net    *simnet.Net
	driver *sim.Driver
	conf   *corosync.Config
	nodes  map[string]*node
	dir    string // where traces of incidents go, in a folder for each node

	mu     sync.Mutex
	dead   map[direction]bool
	loss   float64 // loss ratio between nodes with an odd and an even id
	random *rand.Rand

	weather func(d direction) simnet.Link // additional behaviour of the paths; nil: none
}

// direction is one way of a path between two nodes.
type direction struct {
	from, to uint32
	link     int
}

// node is one node of a cluster.
type node struct {
	*agent.Agent
	id     uint32
	host   *simnet.Host
	config agent.Config
	stop   context.CancelFunc
	ended  chan error

	mu    sync.Mutex
	text  string // of its corosync.conf
	err   error  // of reading it
	key   string
	addrs []netip.Addr
}

// inBubble runs body with a cluster whose agents have run for ten seconds.
func inBubble(t *testing.T, links int, body func(c *cluster)) {
	t.Helper()
	inPreparedBubble(t, links, func(*cluster) {}, body)
}

// inPreparedBubble is inBubble for agents with another configuration. The test runs in parallel with others.
func inPreparedBubble(t *testing.T, links int, prepare, body func(c *cluster)) {
	t.Helper()
	inBubbleOf(t, corosynctest.StretchedConf(links), prepare, body)
}

// inBubbleOf is inPreparedBubble for the cluster of any corosync.conf.
func inBubbleOf(t *testing.T, conf string, prepare, body func(c *cluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newClusterOf(t, conf, turns.Start(t))
		prepare(c)
		ctx, cancel := context.WithCancel(t.Context())
		var drive sync.WaitGroup
		drive.Go(func() { _ = c.driver.Run(ctx) })
		for _, n := range c.nodes {
			c.start(n)
		}
		defer func() { // also after Fatal: a bubble does not end while anything runs in it
			for _, n := range c.nodes {
				n.host.Cont()
				n.stop()
			}
			for name, n := range c.nodes {
				if err := <-n.ended; err != nil {
					t.Errorf("%s ended with %v", name, err)
				}
			}
			cancel()
			drive.Wait()
		}()
		c.pass(10 * time.Second)
		body(c)
	})
}

// newClusterOf returns the cluster of a corosync.conf. Its order is nil if it runs in real time.
func newClusterOf(t *testing.T, text string, order *turns.Order) *cluster {
	c := &cluster{t: t, turns: order, nodes: map[string]*node{}, dead: map[direction]bool{}, dir: t.TempDir(), random: rand.New(rand.NewPCG(5, 6))}

	random := rand.New(rand.NewPCG(3, 4))
	simulated, err := simulation.New(simulation.Config{
		Conf: text, ConfFile: "corosync.conf", Seed: 1, Turn: c.turns.Take,
		Path:    func(from, to uint32, link int, _ time.Duration) simnet.Link { return c.link(direction{from, to, link}) },
		Daemons: sim.Config{Software: "3.1.10-pve3", Traffic: time.Second, Seed: random.Uint64(), Path: c.daemonPath(random)},
	})
	if err != nil {
		t.Fatal(err)
	}

	c.net, c.driver, c.conf = simulated.Net, simulated.Driver, simulated.Conf()
	for _, n := range simulated.Nodes {
		c.add(n, text)
	}
	return c
}

// daemonPath returns the network of the daemons. It draws its numbers in the order with which the named cases were found.
func (c *cluster) daemonPath(random *rand.Rand) sim.Path {
	return func(from, to uint32, link int, _ time.Time) (time.Duration, bool) {
		l := c.link(direction{from, to, link}).ForFlow(corosyncPort, corosyncPort)
		return l.Delay + time.Duration(random.Float64()*float64(l.Jitter)), !l.Down && (l.Loss == 0 || random.Float64() >= l.Loss)
	}
}

// add adds a node whose corosync.conf, key and addresses a test can change.
func (c *cluster) add(of *simulation.Node, text string) {
	n := &node{id: of.ID, host: of.Host, config: of.Config, text: text, key: strings.Repeat("k", 128)}
	n.addrs, _ = of.Config.LocalAddrs()
	c.nodes[of.Name] = n

	n.config.Software, n.config.LocalAddrs, n.config.ReadConf = "test", n.localAddrs, n.readConf
	n.config.Settings = agent.Settings{Interval: interval, FullSize: 1472, FullSizeInterval: 500 * time.Millisecond, Key: n.readKey}
	n.config.Trace.Dir = filepath.Join(c.dir, of.Name)
	n.rebuild()
}

// rebuild creates the node's agent again from its present configuration.
func (n *node) rebuild() { n.Agent = agent.New(n.config) }

// start runs a node's agent, once.
func (c *cluster) start(n *node) {
	ctx, stop := context.WithCancel(c.t.Context())
	n.stop, n.ended = stop, make(chan error, 1)
	go func() {
		c.turns.Take(n.id, "start")
		n.ended <- n.Run(ctx)
	}()
}

// link returns the current state of a path, for probes and for the daemons' packets.
func (c *cluster) link(d direction) simnet.Link {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := simnet.Link{Delay: oneWay}
	if c.weather != nil {
		l = c.weather(d)
	}
	l.Down = l.Down || c.isDead(d)
	return l
}

func (c *cluster) setWeather(weather func(d direction) simnet.Link) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.weather = weather
}

func (c *cluster) isDead(d direction) bool {
	return c.dead[d] || c.loss > 0 && d.from%2 != d.to%2 && c.random.Float64() < c.loss
}

// cut cuts a link between two groups of nodes in both directions, or with dead = false restores it.
func (c *cluster) cut(as, bs string, link int, dead bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for a := range strings.FieldsSeq(as) {
		for b := range strings.FieldsSeq(bs) {
			c.dead[direction{c.nodes[a].id, c.nodes[b].id, link}] = dead
			c.dead[direction{c.nodes[b].id, c.nodes[a].id, link}] = dead
		}
	}
}

// pass lets time pass.
func (c *cluster) pass(d time.Duration) {
	time.Sleep(d) // a bubble's time
	c.turns.Settle()
}

// watch lets time pass, and calls look with the report of every node every 25 ms.
func (c *cluster) watch(d time.Duration, look func(name string, r *checker.Report)) {
	for range d / (25 * time.Millisecond) {
		c.pass(25 * time.Millisecond)
		for name, n := range c.nodes {
			if r := n.Report(); r != nil {
				look(name, r)
			}
		}
	}
}

func (n *node) readConf() (string, []byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return "/etc/corosync/corosync.conf", []byte(n.text), n.err
}

func (n *node) setConf(text string, err error) {
	n.mu.Lock()
	n.text, n.err = text, err
	n.mu.Unlock()
	n.Reload(n.Settings())
}

func (n *node) readKey(*corosync.Config) (stamp.Master, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return stamp.DeriveKey([]byte(n.key))
}

func (n *node) localAddrs() ([]netip.Addr, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.addrs), nil
}

// setAddr changes the address of a link, or removes it if addr is invalid.
func (n *node) setAddr(link int, addr netip.Addr) {
	n.mu.Lock()
	old := n.addrs[link]
	n.addrs[link] = addr
	n.mu.Unlock()
	if old.IsValid() {
		n.host.Remove(old)
	}
	if addr.IsValid() {
		n.host.Add(addr)
	}
}

// has returns the finding with that code, worst first.
func has(r *checker.Report, code string) (checker.Finding, bool) {
	i := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return f.Code == code })
	if i < 0 {
		return checker.Finding{}, false
	}
	return r.Findings[i], true
}

// describe lists the findings of a report.
func describe(r *checker.Report) string {
	var b strings.Builder
	for _, f := range r.Findings {
		fmt.Fprintf(&b, "\n\t%s %s: %s", f.Severity, f.Key, f.Title)
	}
	return b.String()
}
