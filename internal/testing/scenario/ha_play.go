package scenario

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// HAWorld is a World whose agents read a PVE.
type HAWorld interface {
	World

	// Pause stops a node's Corosync for a while, as SIGSTOP does.
	Pause(node uint32, d time.Duration)

	// Boot starts the agent of a node that was off. Its Corosync starts later.
	Boot(node uint32)

	// StopAgent stops an agent as systemd does.
	StopAgent(node uint32)

	// SetConf gives a node another corosync.conf. Without one, it also loses what its agent has stored.
	SetConf(node uint32, text string)
}

// PVE returns the Proxmox VE of a scenario at its beginning.
func (c HAScenario) PVE(now time.Time) *PVE {
	return NewPVE(c.Cluster, c.Armed, c.Manager, now, rand.New(rand.NewPCG(c.Seed, 32)))
}

// haPlay is an HAScenario being played.
type haPlay struct {
	HAScenario
	world  HAWorld
	pve    *PVE
	random *rand.Rand
	oracle haOracle

	replays bool // a capture says when nodes boot

	cuts   []Fault
	off    []uint32
	paused map[uint32]time.Time // until when
	agenda []appointment
}

// appointment is something that happens later.
type appointment struct {
	at time.Time
	do func()
}

const (
	haTick = 100 * time.Millisecond

	// settles is how long a scenario may take after its last repair until all incidents have ended.
	settles = 6 * time.Minute
)

// PlayHA plays a scenario, and checks these rules:
//
//   - A critical message announces each reset at least 30 s before, or within 2 s of its cause if less time remains. For a
//     fault of the node itself, it names the command that prevents the reset.
//   - No message announces the reset of a node that is cut off without an active LRM.
//   - A reset that an agent calls certain happens. No agent counts down for a node whose watchdog is closed or renewed.
//   - A repair at the deadline prevents the reset.
//   - The node itself and the others record each reset, with its time and its running guests, and so does a closing
//     message. They record no other.
//   - Normal work sends nothing, and feeds neither margin nor forecast.
func PlayHA(w HAWorld, pve *PVE, c HAScenario) HAResult {
	p := newPlay(w, pve, c)
	p.playActs()

	return p.end()
}

// PlayHAActs plays a scenario up to its last repair, and checks nothing.
func PlayHAActs(w HAWorld, pve *PVE, c HAScenario) { newPlay(w, pve, c).playActs() }

func (p *haPlay) playActs() {
	for _, a := range p.Acts {
		p.pass(a.After)
		p.oracle.tell("%s: %s", p.name(a.Node), a.Kind)

		if slices.Contains(normalWork, a.Kind) {
			p.work(a)
		} else {
			p.fail(a)
		}
	}
}

func newPlay(w HAWorld, pve *PVE, c HAScenario) *haPlay {
	p := &haPlay{HAScenario: c, world: w, pve: pve, random: rand.New(rand.NewPCG(c.Seed, 33)), paused: map[uint32]time.Time{}}
	p.oracle = haOracle{scenario: c, world: w, pve: pve, began: w.Now(), wrong: map[[2]uint32]time.Time{}, certain: map[uint32]time.Time{}}
	return p
}

// end waits until the cluster is calm, and returns the result.
func (p *haPlay) end() HAResult {
	p.pass(2 * haRound)
	p.until(settles, func() bool { return len(p.agenda) == 0 && p.oracle.calm() })
	p.pass(haRound)
	return p.oracle.finish()
}

func (p *haPlay) name(node uint32) string { return p.Cluster.list([]uint32{node}) }

// pass lets time pass.
func (p *haPlay) pass(d time.Duration) { p.until(d, func() bool { return false }) }

// until lets time pass until done, for at most d.
func (p *haPlay) until(d time.Duration, done func() bool) {
	for end := p.world.Now().Add(d); p.world.Now().Before(end) && !done(); {
		p.world.Sleep(haTick)
		now := p.world.Now()

		for _, node := range p.pve.step(now, p.ring) {
			p.oracle.reset(node)
			p.powerOff(node)
			if !p.replays {
				p.later(15*time.Second+time.Duration(p.random.IntN(20))*time.Second, func() { p.boot(node) })
			}
		}

		due := p.agenda
		p.agenda = nil
		for _, a := range due {
			if now.Before(a.at) {
				p.agenda = append(p.agenda, a)
			} else {
				a.do()
			}
		}
		p.oracle.look()
	}
}

func (p *haPlay) later(d time.Duration, do func()) {
	p.agenda = append(p.agenda, appointment{p.world.Now().Add(d), do})
}

// ring returns the state of a node's Corosync. A ring carries no message from the moment at which a member fails.
func (p *haPlay) ring(node uint32) ringState {
	s := ringState{Daemon: p.world.Daemon(node), hangs: p.world.Now().Before(p.paused[node])}
	s.stalled = s.Forming || slices.ContainsFunc(s.Members, func(member uint32) bool {
		cut := slices.ContainsFunc(p.cuts, func(f Fault) bool { return f.Paths[0].Covers(node, member, 0) })
		return cut || !p.world.Daemon(member).Running
	})
	return s
}

// on changes the software of a node.
func (p *haPlay) on(node uint32, change func(n *pveNode)) {
	p.pve.do(func() { change(p.pve.node(node)) })
}

func (p *haPlay) setNetwork() {
	p.world.SetNetwork(append(slices.Clip(p.cuts), p.Cluster.PowerOff(p.off)))
}

func (p *haPlay) powerOff(node uint32) {
	p.off = append(p.off, node)
	delete(p.paused, node)
	p.setNetwork()
	p.world.Stop(Stoppage{Power, node})
	p.on(node, p.pve.powerOff)
}

// bootAgent starts a node with its watchdog-mux and its agent.
func (p *haPlay) bootAgent(node uint32) {
	p.oracle.tell("%s boots", p.name(node))
	p.off = slices.DeleteFunc(p.off, func(id uint32) bool { return id == node })
	p.setNetwork()
	p.on(node, p.pve.boot)
	p.world.Boot(node)
}

// boot starts a node, and its daemons in the order of their units.
func (p *haPlay) boot(node uint32) {
	p.bootAgent(node)
	p.later(time.Second, func() { p.on(node, p.pve.startPmxcfs) })
	if !p.pve.node(node).standalone {
		p.later(time.Duration(2+p.random.IntN(12))*time.Second, func() { p.startCluster(node) })
	}
}

// startCluster starts Corosync, and then the HA daemons.
func (p *haPlay) startCluster(node uint32) {
	p.world.Start(Stoppage{CorosyncStopped, node})
	p.later(4*time.Second, func() { p.on(node, func(n *pveNode) { p.pve.start(&n.crm, crmSlave) }) })
	p.later(8*time.Second, func() { p.on(node, func(n *pveNode) { p.pve.start(&n.lrm, lrmIdle) }) })
}

// fail plays a fault and its repair. A reset ends the faults of the node itself.
func (p *haPlay) fail(a Act) {
	if a.Kind == StoppedLRMCut {
		p.endHA(a.Node, "restart")
	}
	if a.Kind == CorosyncHangs && a.Lasts == AtDeadline { // a pause has its length from the beginning
		a.Lasts = 3 * haRound
	}

	resets := len(p.oracle.resets)
	p.oracle.fault(a)
	repair := p.inject(a)

	if a.Lasts == AtDeadline {
		p.until(fenceDelay, p.oracle.atDeadline)
	} else {
		p.pass(a.Lasts)
	}

	ofNetwork := len(p.cuts) > 0
	if ofNetwork || len(p.oracle.resets) == resets {
		p.oracle.tell("repair")
		repair()
	}
}

// inject begins a fault, and returns its repair.
func (p *haPlay) inject(a Act) (repair func()) {
	node := a.Node
	set := func(state func(n *pveNode) *runState, to runState) { p.on(node, func(n *pveNode) { *state(n) = to }) }
	pmxcfs := func(n *pveNode) *runState { return &n.pmxcfs }
	daemon := func(n *pveNode) *haDaemon {
		if a.Kind == CRMBlocked || a.Kind == CRMKilled {
			return &n.crm
		}
		return &n.lrm
	}

	switch a.Kind {
	case NodeCut, StoppedLRMCut, AllCut:
		return p.cut(a)
	case PowerLost:
		p.powerOff(node)
		return func() { p.boot(node) }
	case PmxcfsHangs:
		set(pmxcfs, blocked)
		return func() { p.later(haRound, func() { p.restartHung(node) }) } // systemd waits, and then kills it
	case PmxcfsStops:
		set(pmxcfs, notRunning)
		return func() { p.later(time.Second, func() { p.restartHung(node) }) }
	case CorosyncStops, CorosyncDies:
		p.world.Stop(Stoppage{map[ActKind]Process{CorosyncStops: CorosyncStopped, CorosyncDies: CorosyncKilled}[a.Kind], node})
		return func() { p.world.Start(Stoppage{CorosyncStopped, node}) }
	case CorosyncHangs:
		p.paused[node] = p.world.Now().Add(a.Lasts)
		p.world.Pause(node, a.Lasts)
	case LRMBlocked, CRMBlocked:
		run := func(n *pveNode) *runState { return &daemon(n).run }
		set(run, blocked)
		return func() { set(run, running) }
	case LRMKilled, CRMKilled:
		p.on(node, func(n *pveNode) { p.pve.kill(n, daemon(n)) })
	}
	return func() {}
}

// restartHung starts pmxcfs again, unless the node has been reset meanwhile.
func (p *haPlay) restartHung(node uint32) {
	p.on(node, func(n *pveNode) {
		if n.on && n.pmxcfs != running {
			p.pve.startPmxcfs(n)
		}
	})
}

// cut begins a fault of the network, and returns its repair.
func (p *haPlay) cut(a Act) (repair func()) {
	p.cuts = []Fault{p.Cluster.Isolate([]uint32{a.Node})}
	if a.Kind == AllCut {
		p.cuts = []Fault{p.Cluster.Between(p.Cluster.all(), p.Cluster.all(), AllLinks, 1)}
	}
	p.setNetwork()

	return func() {
		p.cuts = nil
		p.setNetwork()
	}
}

// endHA stops the LRM and then the CRM of a node, and waits for both.
func (p *haPlay) endHA(node uint32, mode string) {
	n := p.pve.node(node)

	p.on(node, func(n *pveNode) { p.pve.stopLRM(n, mode) })
	p.until(lockExpires+fenceDelay, func() bool { return n.lrm.run == notRunning })

	p.on(node, func(n *pveNode) { n.crm.mode = "shutdown" })
	p.until(fenceDelay, func() bool { return n.crm.run == notRunning })
}

// shutDown shuts a node down as systemd does.
func (p *haPlay) shutDown(node uint32, mode string) {
	p.oracle.tell("%s shuts down", p.name(node))
	p.world.StopAgent(node)
	p.endHA(node, mode)
	p.on(node, func(n *pveNode) { n.mux.disabled = true })

	p.world.Stop(Stoppage{CorosyncStopped, node})
	p.pass(2 * time.Second)
	p.powerOff(node)
}

// work does a piece of normal work.
func (p *haPlay) work(a Act) {
	p.oracle.normal = true

	switch a.Kind {
	case RestartCorosync:
		p.world.Stop(Stoppage{CorosyncStopped, a.Node})
		p.pass(a.Lasts)
		p.world.Start(Stoppage{CorosyncStopped, a.Node})
	case RestartPmxcfs:
		p.on(a.Node, func(n *pveNode) { n.pmxcfs = notRunning })
		p.pass(a.Lasts)
		p.on(a.Node, p.pve.startPmxcfs)
	case RestartLRM:
		p.on(a.Node, func(n *pveNode) { p.pve.stopLRM(n, "restart") })
		p.until(fenceDelay, func() bool { return p.pve.node(a.Node).lrm.run == notRunning })
		p.pass(a.Lasts)
		p.on(a.Node, func(n *pveNode) { p.pve.start(&n.lrm, lrmIdle) })
	case RollingReboot:
		for _, node := range p.Cluster.all() {
			p.shutDown(node, "restart")
			p.pass(a.Lasts * 10)
			p.boot(node)
			p.pass(4 * haRound)
		}
	case Shutdown:
		p.shutDown(a.Node, "shutdown")
		p.pass(lockExpires + fenceDelay/2)
		p.boot(a.Node)
	case Rejoin:
		p.rejoin(a)
	}
	p.pass(fenceDelay)
}

// configure gives the nodes of a layout its corosync.conf, in which another node is a member or no longer is.
func (p *haPlay) configure(c Cluster, node uint32, member bool) {
	p.on(node, func(n *pveNode) { n.removed, n.standalone = !member, !member })
	for _, id := range c.all() {
		p.world.SetConf(id, c.Conf())
	}
}

// rejoin removes the last node from the cluster, installs it anew with its agent, and lets it join.
func (p *haPlay) rejoin(a Act) {
	p.shutDown(a.Node, "shutdown")
	p.pass(2 * haRound)
	p.configure(Cluster{Sites: []int{int(a.Node) - 1}, Links: p.Cluster.Links}, a.Node, false)
	p.world.SetConf(a.Node, "")
	p.boot(a.Node)
	p.pass(fenceDelay + 2*haRound)

	p.oracle.tell("%s joins", p.name(a.Node))
	p.configure(p.Cluster, a.Node, true)
	p.pass(4 * a.Lasts)
	p.startCluster(a.Node)
}

// HAResult is what playing an HAScenario has shown.
type HAResult struct {
	Violations []string
	Story      []string

	Resets    int           // that happened
	Notice    time.Duration // the shortest time from an announcement to a reset that had more than 30 s to come
	Deadlines int           // repairs at the deadline
	Normal    int           // pieces of normal work
}

// Add adds the counts of another result.
func (r *HAResult) Add(o HAResult) {
	r.Resets += o.Resets
	r.Deadlines += o.Deadlines
	r.Normal += o.Normal
	r.Notice = min(cmp.Or(r.Notice, o.Notice), cmp.Or(o.Notice, r.Notice))
}

// String returns the counts.
func (r HAResult) String() string {
	return fmt.Sprintf("%d resets, announced at least %v before; %d repairs at the deadline; %d pieces of normal work",
		r.Resets, r.Notice, r.Deadlines, r.Normal)
}
