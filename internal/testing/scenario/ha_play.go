package scenario

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// HAWorld is a World whose agents read a simulated Proxmox VE.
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
func (c HAScenario) PVE(now time.Time) *pvesim.Cluster {
	return NewProxmox(c.Cluster, c.Armed, c.Manager, now, rand.New(rand.NewPCG(c.Seed, 32)))
}

// haPlay is an HAScenario being played.
type haPlay struct {
	HAScenario
	world  HAWorld
	pve    *pvesim.Cluster
	random *rand.Rand
	oracle haOracle

	replays bool // a capture says when nodes boot

	cuts   []Failure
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
func PlayHA(w HAWorld, pve *pvesim.Cluster, c HAScenario) HAResult {
	p := newPlay(w, pve, c)
	p.playActs()

	return p.end()
}

// PlayHAActs plays a scenario up to its last repair, and checks nothing.
func PlayHAActs(w HAWorld, pve *pvesim.Cluster, c HAScenario) { newPlay(w, pve, c).playActs() }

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

func newPlay(w HAWorld, pve *pvesim.Cluster, c HAScenario) *haPlay {
	p := &haPlay{HAScenario: c, world: w, pve: pve, random: rand.New(rand.NewPCG(c.Seed, 33)), paused: map[uint32]time.Time{}}
	p.oracle = haOracle{scenario: c, world: w, pve: pve, began: w.Now(), wrong: map[[2]uint32]time.Time{}, certain: map[uint32]time.Time{}}
	return p
}

// end waits until the cluster is calm, and returns the result.
func (p *haPlay) end() HAResult {
	p.pass(2 * pvesim.Round)
	p.until(settles, func() bool { return len(p.agenda) == 0 && p.oracle.calm() })
	p.pass(pvesim.Round)
	p.until(policy.Window, p.oracle.allClosed) // The limit of messages holds an end back for so long.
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

		for _, node := range p.pve.Step(now, p.ring) {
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
func (p *haPlay) ring(node uint32) pvesim.Ring {
	d := p.world.Daemon(node)

	r := d.Ring(d.Forming || slices.ContainsFunc(d.Members, func(member uint32) bool {
		return !p.Cluster.hear(node, member, p.cuts) || !p.world.Daemon(member).Running
	}))
	r.Hangs = p.world.Now().Before(p.paused[node])
	return r
}

func (p *haPlay) setNetwork() {
	p.world.SetNetwork(append(slices.Clip(p.cuts), p.Cluster.PowerOff(p.off)))
}

func (p *haPlay) powerOff(node uint32) {
	p.off = append(p.off, node)
	delete(p.paused, node)
	p.setNetwork()
	p.world.Stop(Stoppage{fault.PowerOff, node})
}

// bootAgent starts a node with its watchdog-mux and its agent.
func (p *haPlay) bootAgent(node uint32) {
	p.oracle.tell("%s boots", p.name(node))
	p.off = slices.DeleteFunc(p.off, func(id uint32) bool { return id == node })
	p.setNetwork()
	p.pve.PowerOn(node)
	p.world.Boot(node)
}

// boot starts a node, and its daemons in the order of their units.
func (p *haPlay) boot(node uint32) {
	p.bootAgent(node)
	p.later(time.Second, func() { p.pve.Start(node, pvesim.Pmxcfs) })
	if p.pve.State(node).Member {
		p.later(time.Duration(2+p.random.IntN(12))*time.Second, func() { p.startCluster(node) })
	}
}

// startCluster starts Corosync, and then the HA daemons.
func (p *haPlay) startCluster(node uint32) {
	p.world.Start(Stoppage{fault.CorosyncStopped, node})
	p.later(4*time.Second, func() { p.pve.Start(node, pvesim.CRM) })
	p.later(8*time.Second, func() { p.pve.Start(node, pvesim.LRM) })
}

// fail plays a fault and its repair. A reset ends the faults of the node itself.
func (p *haPlay) fail(a Act) {
	if a.Kind == StoppedLRMCut {
		p.endHA(a.Node, false)
	}
	if a.Kind == CorosyncHangs && a.Lasts == AtDeadline { // a pause has its length from the beginning
		a.Lasts = 3 * pvesim.Round
	}

	resets := len(p.oracle.resets)
	p.oracle.fault(a)
	repair := p.inject(a)

	if a.Lasts == AtDeadline {
		p.until(pvesim.FenceDelay, p.oracle.atDeadline)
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
	node, daemon := a.Node, pvesim.LRM
	if a.Kind == CRMBlocked || a.Kind == CRMKilled {
		daemon = pvesim.CRM
	}
	startPmxcfs := func() { p.pve.Start(node, pvesim.Pmxcfs) }

	switch a.Kind {
	case NodeCut, StoppedLRMCut, AllCut:
		return p.cut(a)
	case PowerLost:
		p.powerOff(node)
		return func() { p.boot(node) }
	case PmxcfsHangs:
		p.pve.Pause(node, pvesim.Pmxcfs)
		return func() { p.later(pvesim.Round, startPmxcfs) } // systemd waits, and then kills it
	case PmxcfsStops:
		p.pve.Stop(node, pvesim.Pmxcfs)
		return func() { p.later(time.Second, startPmxcfs) }
	case CorosyncStops, CorosyncDies:
		p.world.Stop(Stoppage{map[ActKind]fault.What{CorosyncStops: fault.CorosyncStopped, CorosyncDies: fault.CorosyncKilled}[a.Kind], node})
		return func() { p.world.Start(Stoppage{fault.CorosyncStopped, node}) }
	case CorosyncHangs:
		p.paused[node] = p.world.Now().Add(a.Lasts)
		p.world.Pause(node, a.Lasts)
	case LRMBlocked, CRMBlocked:
		p.pve.Pause(node, daemon)
		return func() { p.pve.Continue(node, daemon) }
	case LRMKilled, CRMKilled:
		p.pve.Kill(node, daemon)
	}
	return func() {}
}

// cut begins a fault of the network, and returns its repair.
func (p *haPlay) cut(a Act) (repair func()) {
	p.cuts = []Failure{p.Cluster.Isolate([]uint32{a.Node})}
	if a.Kind == AllCut {
		p.cuts = []Failure{p.Cluster.Between(p.Cluster.all(), p.Cluster.all(), AllLinks, 1)}
	}
	p.setNetwork()

	return func() {
		p.cuts = nil
		p.setNetwork()
	}
}

// endHA stops the LRM and then the CRM of a node, and waits for both. If the node stays off, HA will recover its guests.
func (p *haPlay) endHA(node uint32, staysOff bool) {
	if staysOff {
		p.pve.ShutDownLRM(node)
	} else {
		p.pve.Stop(node, pvesim.LRM)
	}
	p.awaitEnd(node, pvesim.LRM)

	p.pve.Stop(node, pvesim.CRM)
	p.awaitEnd(node, pvesim.CRM)
}

func (p *haPlay) awaitEnd(node uint32, s pvesim.Service) {
	p.until(pvesim.LockExpires+pvesim.FenceDelay, func() bool { return !p.pve.State(node).Runs[s] })
}

// shutDown shuts a node down as systemd does.
func (p *haPlay) shutDown(node uint32, staysOff bool) {
	p.oracle.tell("%s shuts down", p.name(node))
	p.world.StopAgent(node)
	p.endHA(node, staysOff)
	p.pve.StopWatchdog(node)

	p.world.Stop(Stoppage{fault.CorosyncStopped, node})
	p.pass(2 * time.Second)
	p.powerOff(node)
}

// work does a piece of normal work.
func (p *haPlay) work(a Act) {
	p.oracle.normal = true

	switch a.Kind {
	case RestartCorosync:
		p.world.Stop(Stoppage{fault.CorosyncStopped, a.Node})
		p.pass(a.Lasts)
		p.world.Start(Stoppage{fault.CorosyncStopped, a.Node})
	case RestartPmxcfs:
		p.pve.Stop(a.Node, pvesim.Pmxcfs)
		p.pass(a.Lasts)
		p.pve.Start(a.Node, pvesim.Pmxcfs)
	case RestartLRM:
		p.pve.Stop(a.Node, pvesim.LRM)
		p.awaitEnd(a.Node, pvesim.LRM)
		p.pass(a.Lasts)
		p.pve.Start(a.Node, pvesim.LRM)
	case RollingReboot:
		for _, node := range p.Cluster.all() {
			p.shutDown(node, false)
			p.pass(a.Lasts * 10)
			p.boot(node)
			p.pass(4 * pvesim.Round)
		}
	case Shutdown:
		p.shutDown(a.Node, true)
		p.pass(pvesim.LockExpires + pvesim.FenceDelay/2)
		p.boot(a.Node)
	case Rejoin:
		p.rejoin(a)
	}
	p.pass(pvesim.FenceDelay)
}

// configure gives the nodes of a layout its corosync.conf, in which another node is a member or no longer is.
func (p *haPlay) configure(c Cluster, node uint32, member bool) {
	p.pve.SetMember(node, member)
	for _, id := range c.all() {
		p.world.SetConf(id, c.Conf())
	}
}

// rejoin removes the last node from the cluster, installs it anew with its agent, and lets it join.
func (p *haPlay) rejoin(a Act) {
	p.shutDown(a.Node, true)
	p.pass(2 * pvesim.Round)
	p.configure(Cluster{Sites: []int{int(a.Node) - 1}, Links: p.Cluster.Links}, a.Node, false)
	p.world.SetConf(a.Node, "")
	p.boot(a.Node)
	p.pass(pvesim.FenceDelay + 2*pvesim.Round)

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
	Hedged    int           // resets that were only called possible
	Notice    time.Duration // the shortest time from an announcement to a reset that had more than 30 s to come
	Deadlines int           // repairs at the deadline
	Normal    int           // pieces of normal work
}

// Add adds the counts of another result.
func (r *HAResult) Add(o HAResult) {
	r.Resets += o.Resets
	r.Hedged += o.Hedged
	r.Deadlines += o.Deadlines
	r.Normal += o.Normal
	r.Notice = min(cmp.Or(r.Notice, o.Notice), cmp.Or(o.Notice, r.Notice))
}

// String returns the counts.
func (r HAResult) String() string {
	return fmt.Sprintf("%d resets, announced at least %v before, %d of them only as possible; %d repairs at the deadline; %d pieces of normal work",
		r.Resets, r.Notice, r.Hedged, r.Deadlines, r.Normal)
}

// maxHedgedPercent is the share of the resets of a series that the messages may only call possible.
const maxHedgedPercent = 25

// HedgesErr returns an error if a series has passed because the agents have hedged too often.
func (r HAResult) HedgesErr() error {
	if 100*r.Hedged > maxHedgedPercent*r.Resets {
		return fmt.Errorf("%d of %d resets were only called possible, want at most %d %%", r.Hedged, r.Resets, maxHedgedPercent)
	}
	return nil
}
