package scenario

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// Watch lets another package play a course of its own under the rules of Play that hold at every moment.
type Watch struct{ play *drillPlay }

// NewWatch begins to watch a world that has the cluster. pve is nil in a cluster without Proxmox VE.
func NewWatch(w World, pve *pvesim.Cluster, c Cluster) Watch {
	o := newOracle(w, c)
	o.messages = len(w.Messages())

	p := &drillPlay{player: &player{Cluster: c, world: w, oracle: o}, pve: pve}
	watch := Watch{p}
	p.also = watch.stepPVE

	return watch
}

// stepPVE advances Proxmox VE. A node that is fenced stays off until the next Repair.
func (w Watch) stepPVE() {
	if p := w.play; p.pve != nil {
		for _, node := range p.pve.Step(p.world.Now(), p.ring) {
			p.resetNode(node)
		}
	}
}

// Pass lets time pass while the oracle looks on.
func (w Watch) Pass(d time.Duration) { w.play.watch(d) }

// Until watches until a condition holds, and reports whether it did in time.
func (w Watch) Until(limit time.Duration, condition func() bool) bool {
	return w.play.until(limit, condition)
}

// Idle lets time pass without reading the agents, which costs far less.
func (w Watch) Idle(d time.Duration) {
	p := w.play
	for end := p.world.Now().Add(d); p.world.Now().Before(end); {
		p.world.Sleep(daemonsEvery)
		for _, node := range p.Cluster.all() {
			p.oracle.readDaemon(node)
		}
		w.stepPVE()
	}
}

// Strike lets a fault begin.
func (w Watch) Strike(f Failure) { w.play.add(f) }

// Repair ends all faults, and starts the nodes that were fenced.
func (w Watch) Repair() { w.play.setFaults("all is repaired", nil) }

// Broken reports whether a fault or a fenced node is waiting for Repair.
func (w Watch) Broken() bool { return len(w.play.active) > 0 }

// Whole reports whether all nodes are in one ring, with quorum.
func (w Watch) Whole() bool { return w.play.oracle.whole() }

// StopHA stops the LRM and the CRM of a node as a reboot does, and waits for both.
func (w Watch) StopHA(node uint32) {
	pve := w.play.pve
	if pve == nil {
		return
	}

	pve.Stop(node, pvesim.LRM)
	w.Until(pvesim.LockExpires, func() bool { return !pve.State(node).Runs[pvesim.LRM] })

	pve.Stop(node, pvesim.CRM)
	w.Until(pvesim.FenceDelay, func() bool { return !pve.State(node).Runs[pvesim.CRM] })
	pve.StopWatchdog(node)
}

// Ask returns the answer of preflight on a node.
func (w Watch) Ask(node uint32, q preflight.Question) (*preflight.Answer, error) {
	return w.play.askPreflight(w.play.world.Report(node), q)
}

// Result returns what the oracle has found so far.
func (w Watch) Result() Result { return w.play.oracle.result }

// Guess reports whether the violation is a statement with "probably" that was wrong.
func (v Violation) Guess() bool { return v.Rule == ruleGuess }

// Silence reports whether a message was missing.
func (v Violation) Silence() bool { return v.Rule == ruleMessage }
