package pvesim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Config describes a Cluster.
type Config struct {
	Name    string
	Nodes   []Node // Their ids count from 1.
	Guests  []Guest
	Manager uint32 // It may be 0.

	Start time.Time
	Rand  *rand.Rand // It decides when each daemon has its rounds.
}

// Node is a member of a Cluster.
type Node struct {
	ID   uint32
	Name string
	Addr netip.Addr
}

// Guest is a virtual machine.
type Guest struct {
	ID      int
	Name    string // It may be empty.
	Node    uint32
	HA      bool
	Stopped bool // It is meant to be off. All others start with their node, or by HA.
}

// Cluster is a simulated Proxmox VE. Its methods are safe for concurrent use.
type Cluster struct {
	mu      sync.Mutex
	name    string
	now     time.Time
	nodes   []*node
	shared  database      // as the side with quorum has it
	apart   database      // as a second side with quorum has it, which is lost when the sides meet
	changed chan struct{} // closed when a line is logged, or a pmxcfs continues
	closed  bool
	muted   bool // it logs nothing, because a replay supplies the lines

	disarm bool // An administrator has asked the manager to disarm HA.

	unmanaged     []guest
	down          map[int]bool      // guests that have gone down with their node, and have not started again
	restarted     map[int]time.Time // when guests were last started; the others have run since booted
	booted        time.Time
	guestsStopped time.Time // from then on pvestatd reports all guests as stopped; zero: never
}

// The timing of the simulated software.
const (
	Round       = 10 * time.Second // of an active LRM or the manager
	LockExpires = 120 * time.Second
	FenceDelay  = 60 * time.Second
	DeviceFires = 10 * time.Second // after the last keepalive

	haRetry      = 5 * time.Second // the round of an idle daemon; also how long a failing renewal is tried
	reconnect    = 6 * time.Second // pmxcfs tries to reach Corosync
	muxWarnsAt   = 50              // whole seconds
	muxExpiresAt = 60
)

// runState is the state of a process.
type runState int

const (
	notRunning runState = iota
	running
	blocked // as by SIGSTOP
)

// access is the fate of a write to /etc/pve.
type access int

const (
	fails access = iota
	waits
	succeeds
)

// Ring is what pmxcfs learns from its Corosync.
type Ring struct {
	Running, Quorate bool
	Members          []uint32
	Joins            int // It counts how often nodes have joined.

	Hangs   bool // The daemon does not answer.
	Stalled bool // No message goes around the ring.

	// Delivered is a time before which all messages of the node have been delivered. If it is zero, writes take no time.
	Delivered time.Time
}

// node is one node.
type node struct {
	Node
	on      bool
	removed bool // it is in no cluster

	ring      Ring
	pmxcfs    runState
	connected bool      // pmxcfs has reached Corosync
	tryAt     time.Time // when it tries that next
	quorate   bool      // as pmxcfs has it
	online    []uint32  // likewise
	db        database  // its copy
	apart     bool      // it is on the second side with quorum

	writes writes

	knowsLocks time.Time // when this pmxcfs first had quorum; zero: not yet

	lrm, crm haDaemon
	mux      mux
	log      []logs.Event // of this boot
}

// haDaemon is an LRM or a CRM.
type haDaemon struct {
	program string
	run     runState
	state   string    // as in its log
	mode    string    // of an LRM; restart and shutdown end it
	next    time.Time // of its next round
	trying  time.Time // since when it tries to renew; zero: it does not
	locked  time.Time // when it last had its lock
	hasLock bool
	status  messages // that write its status at the end of a round

	// masterSince is when a CRM became the manager. It does not know since when a node was offline before that.
	masterSince time.Time

	fed    time.Time // its last update of the watchdog; zero: it has closed it
	warned bool
}

// mux is watchdog-mux with the watchdog device.
type mux struct {
	started  time.Time
	next     time.Time // of its next check
	fed      time.Time // the last keepalive of the device
	gaveUp   bool
	exited   bool
	disabled bool // it has ended cleanly
}

// database is the content of /etc/pve. A change replaces its slices.
type database struct {
	locks    []lock // of the nodes by id; 0 is the manager's
	lrms     []lrmStatus
	master   string
	disarm   string // "disarming" or "disarmed"; "" while HA is armed
	managed  time.Time
	nodes    []nodeStatus
	services []guest
}

type lock struct {
	at    time.Time // zero: it does not exist
	owner *haDaemon
}

type lrmStatus struct {
	state, mode string
	at          time.Time
}

type nodeStatus struct {
	state string
	seen  time.Time
}

type guest struct {
	Guest
	state string // of its service; "" outside of HA
}

// New returns a healthy cluster. The nodes that have guests of HA have an active LRM.
func New(config Config) *Cluster {
	now, count := config.Start, len(config.Nodes)+1
	c := &Cluster{name: config.Name, now: now, changed: make(chan struct{}), down: map[int]bool{}, restarted: map[int]time.Time{}}
	c.booted = now.Add(-time.Hour)
	c.shared = database{locks: make([]lock, count), lrms: make([]lrmStatus, count), nodes: make([]nodeStatus, count), managed: now}
	within := func(d time.Duration) time.Duration { return time.Duration(config.Rand.Int64N(int64(d))) }

	for _, of := range config.Guests {
		if g := (guest{Guest: of}); g.HA {
			g.state = g.wanted()
			c.shared.services = append(c.shared.services, g)
		} else {
			c.unmanaged = append(c.unmanaged, g)
		}
	}

	var all []uint32
	for _, n := range config.Nodes {
		all = append(all, n.ID)
	}

	for _, of := range config.Nodes {
		n := &node{Node: of, on: true, pmxcfs: running, connected: true, quorate: true, online: all, knowsLocks: c.booted}
		n.mux = mux{started: c.booted, next: now.Add(within(time.Second))}
		n.lrm = haDaemon{program: "pve-ha-lrm", run: running, state: lrmIdle, mode: "active", next: now.Add(Round + within(haRetry))}
		n.crm = haDaemon{program: "pve-ha-crm", run: running, state: crmSlave, next: now.Add(Round + within(haRetry))}
		c.nodes = append(c.nodes, n)

		if c.shared.has(n.ID, "started") {
			c.giveLock(&n.lrm, n.ID, lrmActive)
		}
		if n.ID == config.Manager {
			c.giveLock(&n.crm, managerLock, crmMaster)
			c.shared.master = n.Name
		}
		c.shared.lrms[n.ID] = lrmStatus{n.lrm.state, n.lrm.mode, now}
		c.shared.nodes[n.ID] = nodeStatus{"online", now}
	}

	for _, n := range c.nodes {
		n.db = c.shared
	}
	return c
}

// giveLock lets a daemon begin with its lock and an open watchdog.
func (c *Cluster) giveLock(d *haDaemon, which uint32, state string) {
	d.state, d.locked, d.hasLock, d.fed = state, c.now, true, c.now
	c.shared.locks[which] = lock{c.now, d}
}

// Close ends all reads that wait.
func (c *Cluster) Close() { c.do(func() { c.closed = true }) }

// do changes the simulation, and wakes its readers.
func (c *Cluster) do(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()

	change()
	c.wake()
}

func (c *Cluster) wake() {
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *Cluster) node(id uint32) *node { return c.nodes[id-1] }

// logf adds a line to the journal of a node.
func (c *Cluster) logf(n *node, program, format string, args ...any) {
	if c.muted {
		return
	}

	n.log = append(n.log, logs.New(c.now, n.Name, program, fmt.Sprintf(format, args...)))
	c.wake()
}

// Step advances all nodes. It switches off those whose watchdog device fires, and returns them.
func (c *Cluster) Step(now time.Time, ring func(node uint32) Ring) (fenced []uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = now

	for _, n := range c.nodes {
		if n.on {
			n.ring = ring(n.ID)
			n.writes.follow(n.ring, now)
			c.stepPmxcfs(n)
		}
	}
	c.findApart()

	for _, n := range c.nodes {
		if !n.on {
			continue
		}
		c.onSideOf(n, func() {
			c.stepLRM(n)
			c.stepCRM(n)
		})
		if c.stepMux(n) {
			c.powerOff(n)
			fenced = append(fenced, n.ID)
		}
	}

	for _, n := range c.nodes {
		if n.on && n.write() == succeeds {
			c.onSideOf(n, func() { n.db = c.shared })
		}
	}
	return fenced
}

// findApart marks the nodes that have quorum beside a larger side. They write to a database of their own, which begins
// as their last copy. When they join, pmxcfs takes the database with more changes, which is that of the larger side.
func (c *Cluster) findApart() {
	quorate := func(n *node) bool { return n.on && n.quorate }

	for _, n := range c.nodes {
		outnumbers := func(o *node) bool {
			larger := cmp.Or(cmp.Compare(len(o.ring.Members), len(n.ring.Members)), cmp.Compare(n.ID, o.ID)) > 0
			return quorate(o) && larger && disjoint(o.ring.Members, n.ring.Members)
		}

		apart := quorate(n) && slices.ContainsFunc(c.nodes, outnumbers)
		if apart && !slices.ContainsFunc(c.nodes, func(o *node) bool { return o.apart }) {
			c.apart = n.db
		}
		n.apart = apart
	}
}

func disjoint(a, b []uint32) bool {
	return !slices.ContainsFunc(a, func(id uint32) bool { return slices.Contains(b, id) })
}

// onSideOf does some work with the database of a node's side as the shared one.
func (c *Cluster) onSideOf(n *node, work func()) {
	if n.apart {
		c.shared, c.apart = c.apart, c.shared
		defer func() { c.shared, c.apart = c.apart, c.shared }()
	}
	work()
}

// stepPmxcfs lets pmxcfs follow its Corosync.
func (c *Cluster) stepPmxcfs(n *node) {
	if n.pmxcfs != running || n.ring.Hangs {
		return
	}

	switch {
	case !n.ring.Running && n.connected:
		n.connected, n.tryAt = false, c.now.Add(reconnect)
	case !n.connected && !c.now.Before(n.tryAt):
		n.connected, n.tryAt = n.ring.Running, c.now.Add(reconnect)
	}

	quorate := n.connected && n.ring.Quorate
	switch {
	case quorate && !n.quorate:
		c.logf(n, "pmxcfs", "node has quorum")
	case !quorate && n.quorate:
		c.logf(n, "pmxcfs", "node lost quorum")
	}
	if n.quorate = quorate; quorate && n.knowsLocks.IsZero() {
		n.knowsLocks = c.now
		c.startGuests(n, c.unmanaged)
	}

	if n.connected { // without Corosync the list stays as it was
		n.online = slices.DeleteFunc(slices.Clone(n.ring.Members), func(id uint32) bool {
			return id != n.ID && c.node(id).on && (c.node(id).pmxcfs == notRunning || !c.node(id).connected)
		})
	}
}

// write returns what happens to a write to /etc/pve.
func (n *node) write() access {
	switch {
	case n.pmxcfs == blocked:
		return waits
	case n.pmxcfs == notRunning || !n.quorate:
		return fails
	case n.ring.Hangs || n.ring.Stalled:
		return waits
	}
	return succeeds
}

// powerOff ends all processes of a node.
func (c *Cluster) powerOff(n *node) {
	n.on, n.pmxcfs, n.connected, n.quorate, n.log = false, notRunning, false, false, nil
	n.lrm = haDaemon{program: n.lrm.program}
	n.crm = haDaemon{program: n.crm.program}
	n.writes = writes{}

	for _, g := range c.guests(&c.shared) {
		if g.Node == n.ID && !g.Stopped {
			c.down[g.ID] = true
		}
	}
}

// boot starts watchdog-mux. The other daemons follow later.
func (c *Cluster) boot(n *node) {
	n.on = true
	n.mux = mux{started: c.now, next: c.now}
	c.logf(n, "watchdog-mux", "Watchdog driver 'Software Watchdog', version 0")
}

// startPmxcfs starts pmxcfs, or lets a hung one continue as a new process.
func (c *Cluster) startPmxcfs(n *node) {
	n.pmxcfs, n.connected, n.quorate, n.tryAt, n.knowsLocks = running, false, false, c.now, time.Time{}
}
