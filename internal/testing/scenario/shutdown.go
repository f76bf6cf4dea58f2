package scenario

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// ShutdownWorld is a World whose agents stop and start apart from their Corosync.
type ShutdownWorld interface {
	World

	// StopAgent tells an agent to stop, as systemd does.
	StopAgent(node uint32)

	// Boot starts the agent of a node that was off. Its Corosync starts later.
	Boot(node uint32)
}

// WholeShutdown is the shutdown of all nodes as a script runs it, and their next start.
type WholeShutdown struct {
	Seed    uint64
	Cluster Cluster
	steps   []shutdownStep // in the order of their times
}

// shutdownStep is something that happens to a node, at a time since the first.
type shutdownStep struct {
	at   time.Duration
	node uint32
	verb shutdownVerb
}

type shutdownVerb string

const (
	agentStops     shutdownVerb = "its agent stops"
	corosyncStops  shutdownVerb = "its Corosync stops"
	powerGoes      shutdownVerb = "it is off"
	nodeBoots      shutdownVerb = "it boots"
	corosyncStarts shutdownVerb = "its Corosync starts"
)

// GenerateShutdown returns a shutdown in which the nodes, and the Corosync and the agent of each, stop in any order. A
// pause is at most longest, and often next to nothing.
func GenerateShutdown(seed uint64, c Cluster, longest time.Duration) WholeShutdown {
	random := rand.New(rand.NewPCG(seed, 88))
	pause := func() time.Duration {
		limit := []time.Duration{time.Millisecond, 400 * time.Millisecond, longest, longest}[random.IntN(4)]
		return time.Duration(random.Int64N(int64(limit))).Truncate(time.Millisecond)
	}

	s := WholeShutdown{Seed: seed, Cluster: c}
	add := func(at time.Duration, node int, verb shutdownVerb) time.Duration {
		s.steps = append(s.steps, shutdownStep{at, uint32(node + 1), verb})
		return at
	}

	var at, allOff time.Duration
	for _, node := range random.Perm(len(c.Nodes())) {
		first, second := agentStops, corosyncStops
		if random.IntN(2) == 0 {
			first, second = second, first
		}

		add(at, node, first)
		stopped := add(at+pause(), node, second)
		allOff = max(allOff, add(stopped+1500*time.Millisecond, node, powerGoes))
		at += pause()
	}

	at = allOff + 200*time.Millisecond
	for _, node := range random.Perm(len(c.Nodes())) {
		add(at, node, nodeBoots)
		add(at+pause()/3, node, corosyncStarts)
		at += pause()
	}

	slices.SortStableFunc(s.steps, func(a, b shutdownStep) int { return cmp.Compare(a.at, b.at) })
	return s
}

// String lists the steps.
func (s WholeShutdown) String() string {
	lines := []string{s.Cluster.String()}
	for _, step := range s.steps {
		lines = append(lines, fmt.Sprintf("%8.3f s  %s: %s", step.at.Seconds(), s.Cluster.list([]uint32{step.node}), step.verb))
	}

	return strings.Join(lines, "\n")
}

// PVE returns a Proxmox VE for the cluster, with HA armed on all nodes.
func (s WholeShutdown) PVE(now time.Time) *pvesim.Cluster {
	return NewProxmox(s.Cluster, s.Cluster.all(), 1, now, rand.New(rand.NewPCG(s.Seed, 89)))
}

// shutdownPlay is a WholeShutdown being played.
type shutdownPlay struct {
	WholeShutdown
	world ShutdownWorld
	pve   *pvesim.Cluster

	off        []uint32
	violations []string
}

// PlayShutdown plays a shutdown and the start, and watches for a while afterwards. It returns what went wrong: a message,
// a fence, or a cluster that is not whole at the end. pve is nil in a cluster without Proxmox VE.
func PlayShutdown(w ShutdownWorld, pve *pvesim.Cluster, s WholeShutdown, afterwards time.Duration) (violations []string) {
	const joinsWithin = 20 * time.Second

	p := &shutdownPlay{WholeShutdown: s, world: w, pve: pve}
	if pve != nil {
		p.prepare()
	}

	began, before := w.Now(), len(w.Messages())
	for _, step := range s.steps {
		p.pass(began.Add(step.at).Sub(w.Now()))
		p.do(step)
	}

	for end := w.Now().Add(joinsWithin); !p.whole() && w.Now().Before(end); {
		p.pass(haTick)
	}
	p.pass(afterwards)

	for _, m := range w.Messages()[before:] {
		p.violate("after %v, %s sends %q", m.At.Sub(began), s.Cluster.list([]uint32{m.From}), m.Text)
	}
	if !p.whole() {
		p.violate("at the end, a node has no agent or misses a member")
	}

	return p.violations
}

// whole reports whether all agents run, and all nodes are in one ring.
func (p *shutdownPlay) whole() bool {
	all := p.Cluster.all()

	return !slices.ContainsFunc(all, func(node uint32) bool {
		return len(p.world.Daemon(node).Members) != len(all) || p.world.Report(node) == nil
	})
}

func (p *shutdownPlay) violate(format string, args ...any) {
	p.violations = append(p.violations, fmt.Sprintf(format, args...))
}

// pass lets time pass, also for Proxmox VE.
func (p *shutdownPlay) pass(d time.Duration) {
	ring := func(node uint32) pvesim.Ring {
		daemon := p.world.Daemon(node)
		return daemon.Ring(daemon.Forming)
	}

	for end := p.world.Now().Add(d); p.world.Now().Before(end); {
		p.world.Sleep(min(haTick, end.Sub(p.world.Now())))

		if p.pve != nil {
			for _, node := range p.pve.Step(p.world.Now(), ring) {
				p.violate("%s is fenced", p.Cluster.list([]uint32{node}))
			}
		}
	}
}

// prepare stops the LRMs, the managers and the guests, as the guide says. pvestatd has yet to report the last of these.
func (p *shutdownPlay) prepare() {
	for _, service := range []pvesim.Service{pvesim.LRM, pvesim.CRM} {
		for _, node := range p.Cluster.all() {
			p.pve.Stop(node, service)
		}
		for slices.ContainsFunc(p.Cluster.all(), func(node uint32) bool { return p.pve.State(node).Runs[service] }) {
			p.pass(haTick)
		}
	}

	p.pve.StopGuests()
}

// do carries out one step.
func (p *shutdownPlay) do(step shutdownStep) {
	node := step.node

	switch step.verb {
	case agentStops:
		p.world.StopAgent(node)

	case corosyncStops:
		p.world.Stop(Stoppage{fault.CorosyncStopped, node})
		if p.pve != nil {
			p.pve.StopWatchdog(node)
		}

	case powerGoes:
		p.off = append(p.off, node)
		p.setNetwork()
		p.world.Stop(Stoppage{fault.PowerOff, node})

	case nodeBoots:
		p.off = slices.DeleteFunc(p.off, func(id uint32) bool { return id == node })
		p.setNetwork()
		if p.pve != nil {
			p.pve.PowerOn(node, pvesim.Pmxcfs)
		}
		p.world.Boot(node)

	case corosyncStarts:
		p.world.Start(Stoppage{fault.CorosyncStopped, node})
		if p.pve != nil {
			p.pve.Start(node, pvesim.CRM, pvesim.LRM)
		}
	}
}

// setNetwork cuts the paths of the nodes that are off.
func (p *shutdownPlay) setNetwork() {
	var faults []Failure
	for _, node := range p.off {
		faults = append(faults, p.Cluster.PowerOff([]uint32{node}))
	}
	p.world.SetNetwork(faults)
}
