package scenario

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// PVE simulates pmxcfs, the LRM, the CRM and watchdog-mux of each node, after the sources of pve-ha-manager 5.2 and the
// logs of real runs. It is the reference for the agents, so it shares no constant with them. Agents see it only through
// files and log lines.
type PVE struct {
	mu      sync.Mutex
	now     time.Time
	nodes   []*pveNode
	shared  database      // as the side with quorum has it
	apart   database      // as a second side with quorum has it, which is lost when the sides meet
	changed chan struct{} // closed when a line is logged, or a pmxcfs continues
	closed  bool
	muted   bool // it logs nothing, because a replay supplies the lines

	guestsStopped time.Time // from then on pvestatd reports all guests as stopped; zero: never
}

// The timing of the simulated software.
const (
	haRound      = 10 * time.Second // of an active LRM or the manager
	haRetry      = 5 * time.Second  // of an idle one; also how long a failing renewal is tried
	lockExpires  = 120 * time.Second
	fenceDelay   = 60 * time.Second
	reconnect    = 6 * time.Second // pmxcfs tries to reach Corosync
	muxWarnsAt   = 50              // whole seconds
	muxExpiresAt = 60
	deviceFires  = 10 * time.Second // after the last keepalive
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

// ringState is what pmxcfs learns from its Corosync.
type ringState struct {
	Daemon
	hangs   bool // the daemon does not answer
	stalled bool // no message goes around the ring
}

// pveNode is one node.
type pveNode struct {
	Node
	on         bool
	standalone bool // it is in no cluster
	removed    bool // the others have taken it out of theirs

	ring      ringState
	pmxcfs    runState
	connected bool      // pmxcfs has reached Corosync
	tryAt     time.Time // when it tries that next
	quorate   bool      // as pmxcfs has it
	online    []uint32  // likewise
	db        database  // its copy
	apart     bool      // it is on the second side with quorum

	writes writes

	awaitsLRM bool // its guests of HA are down, until its LRM has its lock again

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
	managed  time.Time
	nodes    []nodeStatus
	services []haService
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

type haService struct {
	vmid  int
	node  uint32
	state string
}

// NewPVE returns a cluster in which the armed nodes have an active LRM, and one node is the manager. Each armed node has two
// running services and a stopped one, and each node a running and a stopped guest outside of HA.
func NewPVE(c Cluster, armed []uint32, manager uint32, now time.Time, random *rand.Rand) *PVE {
	count := len(c.Nodes()) + 1
	p := &PVE{now: now, changed: make(chan struct{})}
	p.shared = database{locks: make([]lock, count), lrms: make([]lrmStatus, count), nodes: make([]nodeStatus, count), managed: now}
	within := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }

	for _, node := range c.Nodes() {
		n := &pveNode{Node: node, on: true, pmxcfs: running, connected: true, quorate: true, online: c.all()}
		n.mux = mux{started: now.Add(-time.Hour), next: now.Add(within(time.Second))}
		n.lrm = haDaemon{program: "pve-ha-lrm", run: running, state: lrmIdle, mode: "active", next: now.Add(haRound + within(haRetry))}
		n.crm = haDaemon{program: "pve-ha-crm", run: running, state: crmSlave, next: now.Add(haRound + within(haRetry))}
		p.nodes = append(p.nodes, n)

		if slices.Contains(armed, n.ID) {
			p.giveLock(&n.lrm, n.ID, lrmActive)
			for k, state := range []string{"started", "started", "stopped"} {
				p.shared.services = append(p.shared.services, haService{100*int(n.ID) + k, n.ID, state})
			}
		}
		if n.ID == manager {
			p.giveLock(&n.crm, managerLock, crmMaster)
			p.shared.master = n.Name
		}
		p.shared.lrms[n.ID] = lrmStatus{n.lrm.state, n.lrm.mode, now}
		p.shared.nodes[n.ID] = nodeStatus{"online", now}
	}

	for _, n := range p.nodes {
		n.db = p.shared
	}
	return p
}

// giveLock lets a daemon begin with its lock and an open watchdog.
func (p *PVE) giveLock(d *haDaemon, which uint32, state string) {
	d.state, d.locked, d.hasLock, d.fed = state, p.now, true, p.now
	p.shared.locks[which] = lock{p.now, d}
}

// Close ends all reads that wait.
func (p *PVE) Close() { p.do(func() { p.closed = true }) }

// do changes the simulation, and wakes its readers.
func (p *PVE) do(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	change()
	p.wake()
}

func (p *PVE) wake() {
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *PVE) node(id uint32) *pveNode { return p.nodes[id-1] }

// logf adds a line to the journal of a node.
func (p *PVE) logf(n *pveNode, program, format string, args ...any) {
	if p.muted {
		return
	}

	n.log = append(n.log, logs.New(p.now, n.Name, program, fmt.Sprintf(format, args...)))
	p.wake()
}

// step advances all nodes, and returns those whose watchdog device fires.
func (p *PVE) step(now time.Time, ring func(node uint32) ringState) (reset []uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now = now

	for _, n := range p.nodes {
		if n.on {
			n.ring = ring(n.ID)
			p.stepPmxcfs(n)
		}
	}
	p.findApart()

	for _, n := range p.nodes {
		if !n.on {
			continue
		}
		p.onSideOf(n, func() {
			p.stepLRM(n)
			p.stepCRM(n)
		})
		if p.stepMux(n) {
			reset = append(reset, n.ID)
		}
	}

	for _, n := range p.nodes {
		if n.on && n.write() == succeeds {
			p.onSideOf(n, func() { n.db = p.shared })
		}
	}
	return reset
}

// findApart marks the nodes that have quorum beside a larger side. They write to a database of their own, which begins
// as their last copy. When they join, pmxcfs takes the database with more changes, which is that of the larger side.
func (p *PVE) findApart() {
	quorate := func(n *pveNode) bool { return n.on && n.quorate }

	for _, n := range p.nodes {
		outnumbers := func(o *pveNode) bool {
			larger := cmp.Or(cmp.Compare(len(o.ring.Members), len(n.ring.Members)), cmp.Compare(n.ID, o.ID)) > 0
			return quorate(o) && larger && disjoint(o.ring.Members, n.ring.Members)
		}

		apart := quorate(n) && slices.ContainsFunc(p.nodes, outnumbers)
		if apart && !slices.ContainsFunc(p.nodes, func(o *pveNode) bool { return o.apart }) {
			p.apart = n.db
		}
		n.apart = apart
	}
}

func disjoint(a, b []uint32) bool {
	return !slices.ContainsFunc(a, func(node uint32) bool { return slices.Contains(b, node) })
}

// onSideOf does some work with the database of a node's side as the shared one.
func (p *PVE) onSideOf(n *pveNode, work func()) {
	if n.apart {
		p.shared, p.apart = p.apart, p.shared
		defer func() { p.shared, p.apart = p.apart, p.shared }()
	}
	work()
}

// stepPmxcfs lets pmxcfs follow its Corosync.
func (p *PVE) stepPmxcfs(n *pveNode) {
	if n.pmxcfs != running || n.ring.hangs {
		return
	}

	switch {
	case !n.ring.Running && n.connected:
		n.connected, n.tryAt = false, p.now.Add(reconnect)
	case !n.connected && !p.now.Before(n.tryAt):
		n.connected, n.tryAt = n.ring.Running, p.now.Add(reconnect)
	}

	quorate := n.connected && n.ring.Quorate
	switch {
	case quorate && !n.quorate:
		p.logf(n, "pmxcfs", "node has quorum")
	case !quorate && n.quorate:
		p.logf(n, "pmxcfs", "node lost quorum")
	}
	n.quorate = quorate

	if n.connected { // without Corosync the list stays as it was
		n.online = slices.DeleteFunc(slices.Clone(n.ring.Members), func(id uint32) bool {
			return id != n.ID && p.node(id).on && (p.node(id).pmxcfs == notRunning || !p.node(id).connected)
		})
	}
}

// write returns what happens to a write to /etc/pve.
func (n *pveNode) write() access {
	switch {
	case n.pmxcfs == blocked:
		return waits
	case n.pmxcfs == notRunning || !n.quorate:
		return fails
	case n.ring.hangs || n.ring.stalled:
		return waits
	}
	return succeeds
}

// armed reports whether a client holds the watchdog.
func (n *pveNode) armed() bool { return !n.lrm.fed.IsZero() || !n.crm.fed.IsZero() }

// stepMux advances watchdog-mux, and reports whether the device resets the node.
func (p *PVE) stepMux(n *pveNode) bool {
	m := &n.mux
	if m.gaveUp && p.now.Sub(m.fed) >= deviceFires {
		return true
	}
	if m.disabled || m.exited || p.now.Before(m.next) {
		return false
	}
	m.next = p.now.Add(time.Second)

	if m.gaveUp {
		m.exited = true
		p.logf(n, "watchdog-mux", "exit watchdog-mux with active connections")
		return false
	}

	for _, d := range []*haDaemon{&n.lrm, &n.crm} {
		switch silent := p.now.Unix() - d.fed.Unix(); {
		case d.fed.IsZero():
		case silent > muxExpiresAt:
			m.gaveUp = true
			p.logf(n, "watchdog-mux", "client (PID 257) watchdog expired - disable watchdog updates")
		case silent > muxWarnsAt && !d.warned:
			d.warned = true
			p.logf(n, "watchdog-mux", "client (PID 257) watchdog is about to expire")
		case silent <= muxWarnsAt && d.warned:
			d.warned = false
			p.logf(n, "watchdog-mux", "client (PID 257) watchdog was updated before expiring")
		}
	}

	if !m.gaveUp {
		m.fed = p.now
	}
	return false
}

// kill ends an HA daemon without letting it close its watchdog.
func (p *PVE) kill(n *pveNode, d *haDaemon) {
	d.run = notRunning
	if !d.fed.IsZero() {
		n.mux.gaveUp = true
		p.logf(n, "watchdog-mux", "client (PID 257) did not stop watchdog - disable watchdog updates")
	}
}

// powerOff ends all processes of a node.
func (p *PVE) powerOff(n *pveNode) {
	n.on, n.pmxcfs, n.connected, n.quorate, n.log = false, notRunning, false, false, nil
	n.lrm = haDaemon{program: n.lrm.program}
	n.crm = haDaemon{program: n.crm.program}
}

// boot starts watchdog-mux. The other daemons follow later.
func (p *PVE) boot(n *pveNode) {
	n.on = true
	n.mux = mux{started: p.now, next: p.now}
	p.logf(n, "watchdog-mux", "Watchdog driver 'Software Watchdog', version 0")
}

// startPmxcfs starts pmxcfs, or lets a hung one continue as a new process.
func (p *PVE) startPmxcfs(n *pveNode) {
	n.pmxcfs, n.connected, n.quorate, n.tryAt = running, false, false, p.now
}
