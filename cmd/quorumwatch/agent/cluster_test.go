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
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe"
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

	// daemonJitter is by how many nanoseconds the time varies that Corosync needs for a packet.
	daemonJitter atomic.Int64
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
		c := newClusterOf(t, conf)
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

func newCluster(t *testing.T, links int) *cluster {
	return newClusterOf(t, corosynctest.StretchedConf(links))
}

// newClusterOf returns the cluster of a corosync.conf.
func newClusterOf(t *testing.T, text string) *cluster {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{
		t: t, net: simnet.New(1), conf: conf,
		nodes: map[string]*node{}, dead: map[direction]bool{}, dir: t.TempDir(), random: rand.New(rand.NewPCG(5, 6)),
	}
	c.net.Polled = true // as real sockets are
	random := rand.New(rand.NewPCG(3, 4))
	simulated, err := sim.New(sim.Config{
		Software: "3.1.10-pve3",

		Corosync: c.conf, Start: time.Now(), Traffic: time.Second, Seed: random.Uint64(),
		Path: func(from, to uint32, link int, _ time.Time) (time.Duration, bool) {
			l := c.link(direction{from, to, link})
			if l.Flow != nil && !l.Flow(corosyncPort, corosyncPort) {
				l.Loss, l.Down = 0, false
			}
			loss := l.Loss + l.Overflow
			jitter := l.Jitter + time.Duration(c.daemonJitter.Load())
			return l.Queue + l.Delay + time.Duration(random.Float64()*float64(jitter)), !l.Down && (loss == 0 || random.Float64() >= loss)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	c.driver = sim.NewDriver(simulated, 0)
	for _, n := range c.conf.Nodes {
		c.add(n, text)
	}
	c.wire()
	return c
}

func (c *cluster) add(n corosync.Node, text string) {
	out := &node{id: n.ID, text: text, key: strings.Repeat("k", 128)}
	for link := range len(c.conf.Links) {
		out.addrs = append(out.addrs, netip.MustParseAddr(n.Addrs[link]))
	}
	out.host = c.net.Host(n.Name, out.addrs...)
	c.nodes[n.Name] = out
	out.config = agent.Config{
		Software: "test", Hostname: n.Name, LocalAddrs: out.localAddrs, ReadConf: out.readConf,
		Daemon: c.driver.Daemon(n.ID),
		Probe:  agent.Probe{Network: out.host, NewPacer: out.host.NewPacer, Port: probe.DefaultPort, Wall: out.host.Wall, Knock: c.driver.Daemon(n.ID).Knock},
		Settings: agent.Settings{
			Interval: interval, FullSize: 1472, FullSizeInterval: 500 * time.Millisecond, Key: out.readKey,
		},
		Trace: agent.Trace{Dir: filepath.Join(c.dir, n.Name)},
	}
	out.rebuild()
}

// rebuild creates the node's agent again from its present configuration.
func (n *node) rebuild() { n.Agent = agent.New(n.config) }

// start runs a node's agent, once.
func (c *cluster) start(n *node) {
	ctx, stop := context.WithCancel(c.t.Context())
	n.stop, n.ended = stop, make(chan error, 1)
	go func() { n.ended <- n.Run(ctx) }()
}

// wire connects the probes to the same network as the daemons.
func (c *cluster) wire() {
	for _, a := range c.conf.Nodes {
		for _, b := range c.conf.Nodes {
			for link := range a.Addrs {
				d := direction{a.ID, b.ID, link}
				from, to := netip.MustParseAddr(a.Addrs[link]), netip.MustParseAddr(b.Addrs[link])
				c.net.Script(from, to, func(time.Duration) simnet.Link {
					return c.link(d)
				})
			}
		}
	}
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
	synctest.Wait()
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
