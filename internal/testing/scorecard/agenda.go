package scorecard

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
)

// agenda has what is yet to be done to a world, in the order of time.
type agenda []appointment

type appointment struct {
	at time.Duration
	do func()
}

func (a *agenda) add(at time.Duration, do func()) {
	*a = append(*a, appointment{at, do})
	slices.SortStableFunc(*a, func(x, y appointment) int { return cmp.Compare(x.at, y.at) })
}

// runUntil lets time pass, and keeps the appointments on the way.
func (a *agenda) runUntil(w *world, until time.Duration) {
	for len(*a) > 0 && (*a)[0].at <= until {
		next := (*a)[0]
		*a = (*a)[1:]

		time.Sleep(next.at - w.now())
		next.do()
	}
	time.Sleep(until - w.now())
}

// plan adds what a fault does to nodes. The network reads its own faults.
func (a *agenda) plan(w *world, f timed) {
	for _, id := range f.Nodes {
		for _, e := range f.episodes {
			a.planEpisode(w, f.Fault, w.node(id), e)
		}
	}
}

func (a *agenda) planEpisode(w *world, f Fault, n *node, e span) {
	// A reboot stops Corosync, then the agent, and then the network.
	const agentEnds, networkEnds = 3 * time.Second, 5 * time.Second

	if f.Device {
		a.add(e.from, func() { w.reachDevice(n, false) })
		a.add(e.until, func() { w.reachDevice(n, !n.dark.Load()) })
	}
	if f.What == CorosyncStalls || f.What == HostStalls {
		a.add(e.from, func() { w.stallCorosync(n, e.length()) })
		a.add(e.until, func() { w.Driver.Do(func(*sim.Cluster) {}) })
	}

	switch f.What {
	case HostStalls, AgentStalls:
		a.add(e.from, func() { w.holdAgent(n) })
		a.add(e.until, func() { w.continueAgent(n) })
	case AgentOff:
		a.add(e.from, func() { w.stopAgent(n) })
		a.add(e.until, func() { w.startAgent(n) })
	case Reboots:
		a.add(e.from, func() { w.Driver.Do(func(c *sim.Cluster) { c.StopDaemon(n.ID) }) })
		a.add(e.from+agentEnds, func() { w.stopAgent(n) })
		a.add(e.from+networkEnds, func() { n.dark.Store(true) })
		a.add(e.until, func() { w.boot(n) })
	case PowerOff:
		a.add(e.from, func() { w.powerOff(n) })
		a.add(e.until, func() { w.boot(n) })
	case CorosyncKilled:
		a.add(e.from, func() { w.Driver.Do(func(c *sim.Cluster) { c.KillDaemon(n.ID) }) })
		a.add(e.until, func() { w.Driver.Do(func(c *sim.Cluster) { c.StartDaemon(n.ID) }) })
	case CorosyncStopped:
		a.add(e.from, func() { w.Driver.Do(func(c *sim.Cluster) { c.StopDaemon(n.ID) }) })
		a.add(e.until, func() { w.Driver.Do(func(c *sim.Cluster) { c.StartDaemon(n.ID) }) })
	}
}

func (w *world) reachDevice(n *node, reaches bool) {
	w.Driver.Do(func(c *sim.Cluster) {
		c.SetDevicePath(n.ID, sim.DevicePath{Delay: 5 * time.Millisecond, Down: !reaches})
	})
}

func (w *world) stallCorosync(n *node, length time.Duration) {
	n.daemon.stall(length, w.Conf().Timeouts().SchedulingPause())
	w.Driver.Do(func(c *sim.Cluster) { c.Pause(n.ID, length) })
}

// holdAgent stops an agent as SIGSTOP does. The kernel goes on receiving for it.
func (w *world) holdAgent(n *node) {
	n.gate.close()
	n.Host.Stop()
}

func (w *world) continueAgent(n *node) {
	if n.gate.release() {
		n.Host.Cont()
		n.awake = w.now()
	}
}

func (w *world) powerOff(n *node) {
	n.dark.Store(true)
	w.Driver.Do(func(c *sim.Cluster) { c.PowerOff(n.ID) })
	w.reachDevice(n, false)
	w.stopAgent(n)
}

func (w *world) boot(n *node) {
	n.dark.Store(false)
	w.reachDevice(n, true)
	w.Driver.Do(func(c *sim.Cluster) { c.StartDaemon(n.ID) })
	w.startAgent(n)
}
