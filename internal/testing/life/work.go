package life

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// playWork does a piece of planned work, and checks that it sends nothing.
func (p *player) playWork(s Step) {
	before := len(p.world.Messages())

	switch s.Work {
	case Reboot:
		p.reboot(s.Node)
	case RestartAgent:
		p.world.StopAgent(s.Node)
		p.watch.Pass(time.Second)
		p.world.StartAgent(s.Node)
	case RestartCorosync:
		p.watch.Strike(p.Cluster.Stop(fault.CorosyncStopped, s.Node))
		p.watch.Pass(2 * time.Second)
	case StepClock:
		p.world.StepClock(s.Node, time.Hour*time.Duration(1-2*(p.result.Steps%2)))
	case ShutdownAll:
		p.shutDownAll()
	case Removal:
	}

	done := p.world.Now()
	p.makeWhole()
	p.pause(done, s.Pause)

	p.result.Works++
	for _, m := range p.world.Messages()[before:] {
		if !m.Resolved && !m.Clear { // Those belong to an earlier fault.
			p.violate(&p.result.Loud, "it sends %q", m.Text)
		}
	}
}

// shutDown stops a node as systemd does. It stays off until the next repair.
func (p *player) shutDown(node uint32) {
	p.watch.StopHA(node)
	p.world.StopAgent(node)
	p.watch.Strike(p.Cluster.Stop(fault.CorosyncStopped, node))
	p.watch.Pass(2 * time.Second)
	p.watch.Strike(p.Cluster.PowerOff([]uint32{node}))
}

// reboot reboots a node, and checks that no agent says Not safe meanwhile.
func (p *player) reboot(node uint32) {
	var unsafe *checker.Report
	look := func() bool {
		for _, r := range p.reports() {
			if r.Standing.State == checker.NotSafe {
				unsafe = r
			}
		}
		return false
	}

	p.shutDown(node)
	p.watch.Until(20*time.Second, look)
	p.watch.Repair()
	p.watch.Until(10*time.Second, look)

	if unsafe != nil {
		p.violate(&p.result.Loud, "%s says Not safe: %v", unsafe.Node.Name, unsafe.Standing.Reason)
	}
}

// shutDownAll shuts the nodes down one after the other, as somebody does who types the commands.
func (p *player) shutDownAll() {
	for _, node := range slices.Backward(p.nodes()) {
		p.shutDown(node)
		p.watch.Pass(9 * time.Second)
	}
}

// remove takes a dead node out of corosync.conf as `pvecm delnode` does, and checks that its incident ends. Then the node is
// installed anew, and joins.
func (p *player) remove(s Step) {
	rest := p.without([]uint32{s.Node})
	configure := func(c scenario.Cluster) {
		for _, node := range rest {
			p.world.SetConf(node, c.Conf())
		}
	}

	configure(scenario.Cluster{Sites: []int{len(rest)}, Links: p.Cluster.Links})
	if err := p.world.SetExpected(rest[0], len(rest)); err != nil {
		p.violate(&p.result.Stuck, "%v", err)
	}
	p.watch.Idle(closesWithin)

	p.result.Rests++
	for _, r := range p.reports() {
		lasts := lasting(r) != "" || slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return slices.Equal(i.Place.Side, []uint32{s.Node}) })
		if lasts || r.Standing.State == checker.NotSafe || r.Standing.Ground == checker.ReasonTokenLoss {
			p.violate(&p.result.Stuck, "after the removal %s says %v: %v", r.Node.Name, r.Standing.State, r.Standing.Reason)
		}
	}

	p.world.Reinstall(s.Node)
	configure(p.Cluster)
	joined := p.world.Now()
	p.makeWhole()
	p.pause(joined, s.Pause)
}
