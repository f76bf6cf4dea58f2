package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// This file is the administrator who follows instructions, and the one who does what they forbid.

// order is an instruction as somebody has read it.
type order struct {
	incident.Instruction

	// text has its words, for the story.
	text string

	// reader is the node whose agent gave it.
	reader uint32

	// at is the time from which its deadline counts.
	at time.Time

	// resets is the number of nodes that had been reset by then.
	resets int
}

func (o order) same(in incident.Instruction) bool {
	// One path of a node is another thing than its network.
	farEnd := func(t incident.Target) []checker.NodeRef {
		if t.Kind != incident.TargetPath {
			return nil
		}
		return t.Across
	}
	sameEnds := slices.Equal(o.Target.Nodes, in.Target.Nodes) && slices.Equal(farEnd(o.Target), farEnd(in.Target))

	return o.Action == in.Action && o.Target.Link == in.Target.Link && sameEnds
}

// orders returns the instructions under the headlines of all agents, as far as wanted.
func (p *drillPlay) orders(wanted func(order) bool) (all []order) {
	for _, node := range p.Cluster.all() {
		if r := p.world.Report(node); r != nil {
			all = append(all, order{r.Standing.Instruction, r.Standing.Advice.String(), node, r.At, len(p.reset)})
		}
	}
	return slices.DeleteFunc(all, func(o order) bool { return !wanted(o) })
}

// listedOrders returns the instructions in the lists of incidents of all agents, as far as wanted.
func (p *drillPlay) listedOrders(wanted func(order) bool) (all []order) {
	for _, node := range p.Cluster.all() {
		if r := p.world.Report(node); r != nil {
			for _, i := range r.Incidents {
				all = append(all, order{i.Instruction, i.Advice.String(), node, r.At, len(p.reset)})
			}
		}
	}
	return slices.DeleteFunc(all, func(o order) bool { return !wanted(o) })
}

func asksSomething(in incident.Instruction) bool { return !slices.Contains(asksNothing, in.Action) }

// maxOrders is the number of instructions that an administrator follows in one drill.
const maxOrders = 8

// followInstructions follows one instruction after the other, until none is left.
func (p *drillPlay) followInstructions() {
	for range maxOrders {
		orders := p.nextOrders()
		if len(orders) == 0 || len(p.active) == 0 {
			break
		}
		p.follow(orders[p.random.IntN(len(orders))])
	}
	p.expectQuorum()

	if p.owesAction() {
		p.oracle.violate(RulePromise, "no instruction with the action %q has repaired anything", p.drill.CarriesOut)
	}
}

// owesAction reports whether the drill is about an action that has not been carried out yet.
func (p *drillPlay) owesAction() bool {
	return p.drill.CarriesOut != "" && !slices.Contains(p.carriedOut, p.drill.CarriesOut)
}

// nextOrders returns the instructions from which the administrator chooses: those that the drill is about, or else those
// under the headlines. Once these are done, and somebody still lacks quorum, the lists of incidents are next.
func (p *drillPlay) nextOrders() []order {
	anywhere := func(wanted func(order) bool) []order { return slices.Concat(p.orders(wanted), p.listedOrders(wanted)) }

	owed := func(o order) bool { return o.Action == p.drill.CarriesOut }
	if p.owesAction() && p.until(noticeWithin, func() bool { return len(anywhere(owed)) > 0 }) {
		return anywhere(owed)
	}

	open := func(o order) bool { return asksSomething(o.Instruction) && !p.done(o) }
	if orders := p.orders(open); len(orders) > 0 || !p.awaitsQuorum() {
		return orders
	}

	// An agent needs some seconds to notice what the last repair has uncovered.
	p.until(rejoinWithin, func() bool { return !p.awaitsQuorum() || len(anywhere(open)) > 0 })
	return anywhere(open)
}

// done reports whether the administrator has followed an instruction, and has left nothing undone of it.
func (p *drillPlay) done(o order) bool {
	followed := slices.ContainsFunc(p.followed, func(earlier order) bool { return earlier.same(o.Instruction) })
	return followed && !p.wouldRepair(o, p.active)
}

// wouldRepair reports whether some way to follow an instruction repairs a part of these faults.
func (p *drillPlay) wouldRepair(o order, faults []Failure) bool {
	return slices.ContainsFunc(p.Cluster.remediesOf(o.Instruction, o.reader), func(way remedy) bool {
		_, repaired := way.apply(p.Cluster, faults)
		return repaired
	})
}

// followWarning follows the instruction that an agent has when it sends the first message. It reports whether there was one.
func (p *drillPlay) followWarning() bool {
	for end := p.world.Now().Add(shortestSettle); len(p.world.Messages()) == 0; p.watch(daemonsEvery) {
		if p.world.Now().After(end) {
			return false
		}
	}

	sender := p.world.Messages()[0].From
	orders := p.orders(func(o order) bool { return o.reader == sender && asksSomething(o.Instruction) })
	if len(orders) > 0 {
		p.follow(orders[0])
	}
	return len(orders) > 0
}

// follow carries out an instruction and checks its promise.
func (p *drillPlay) follow(o order) {
	p.followed = append(p.followed, o)

	who := fmt.Sprintf("%s said %q", p.oracle.name(o.reader), o.text)
	if o.Action == incident.ActionKeepOff {
		p.keepOff(o, who)
		return
	}

	remedies := p.Cluster.remediesOf(o.Instruction, o.reader)
	if len(remedies) == 0 {
		p.oracle.violate(RulePromise, "%s, and nobody can carry out %+v", who, o.Instruction)
		return
	}

	seen := p.sightOf(o.reader)
	if o.Deadline != nil && o.Deadline.Duration() < time.Second {
		if len(o.Saves) > 0 {
			p.compared.Waived++
		}
		o.Saves = nil // Its words are that it may be too late.
	}
	mustStart := func() bool {
		return o.Action == incident.ActionStartOrRepair && slices.ContainsFunc(idsOf(o.Target.Nodes), p.off)
	}
	if mustStart() || slices.ContainsFunc(idsOf(o.MayBeOff), p.off) {
		o.Saves = nil // Its deadline is that of the repair, for nodes that run.
	}
	o.Saves = slices.DeleteFunc(slices.Clone(o.Saves), func(n checker.NodeRef) bool { return p.off(n.ID) })
	p.watch(p.hesitation(o))

	way := remedies[p.random.IntN(len(remedies))]
	if mustStart() {
		way = p.startFirst(way, o)
	}

	left, repaired := way.apply(p.Cluster, p.active)
	made := promise{
		order: o, who: who, repairedAt: p.world.Now(), faults: len(p.begun),
		lacked: p.lacksQuorum(o.reader), hidden: p.hidesFault(left, o, seen),
	}
	if !repaired {
		p.judgeInVain(made, way)
		return
	}

	p.carriedOut = append(p.carriedOut, o.Action)
	p.setFaults("followed: "+who, left)
	if len(left) == 0 { // Nothing can follow that is worth the wait.
		p.until(p.oracle.longestSettle, p.oracle.whole)
	} else {
		p.rest()
	}
	if faults := len(p.drill.Steps) + p.compared.Harms; !p.oracle.whole() && faults > 1 {
		p.acts++
	}

	p.judge(made)
}

// startFirst returns what somebody does who finds nodes off: start them, and repair the paths only if they stay silent.
func (p *drillPlay) startFirst(both remedy, o order) remedy {
	start := remedy{started: both.started}
	left, _ := start.apply(p.Cluster, p.active)

	if slices.ContainsFunc(idsOf(o.Target.Nodes), func(node uint32) bool { return !p.Cluster.hear(o.reader, node, left) }) {
		return both
	}
	return start
}

// keepOff follows the instruction for a forced quorum: it switches one side off, repairs the network, and starts
// the nodes again. No two sides may have quorum from then on, and the cluster must become whole.
func (p *drillPlay) keepOff(o order, who string) {
	p.watch(p.hesitation(o))

	side := idsOf(o.Target.Nodes)
	if len(o.Target.Across) > 0 && slices.ContainsFunc(side, func(node uint32) bool { return !p.off(node) }) {
		side = idsOf(o.Target.Across)
	}
	p.strike(p.Cluster.PowerOff(side))
	p.watch(reportsEvery)

	network := remedy{paths: []Paths{{A: p.Cluster.all(), B: p.Cluster.all(), Link: AllLinks}}}
	left, _ := network.apply(p.Cluster, p.active)
	p.setFaults("followed: "+who, left)
	p.watch(restAfter)

	var nodes remedy
	for _, node := range slices.Concat(side, idsOf(o.Target.Nodes)) {
		nodes.started = append(nodes.started, Stoppage{fault.PowerOff, node})
	}
	left, _ = nodes.apply(p.Cluster, p.active)
	p.setFaults("the nodes are started", left)

	p.compared.Followed++
	p.carriedOut = append(p.carriedOut, o.Action)
	whole := p.until(rejoinWithin, func() bool {
		if p.sidesWithQuorum() > 1 {
			p.oracle.violate(RulePromise, "%s, but two sides have quorum", who)
		}
		sides := p.sides()

		// A Corosync that had stopped on a node that stayed on is another fault.
		return p.oracle.whole() || len(p.active) > 0 && len(sides) == 1 && sides[0].steady
	})
	if !whole {
		p.oracle.violate(RulePromise, "%s, but the cluster has not become whole", who)
	}

	p.rest()
}

// hesitation returns how long the administrator takes. With a deadline, every third one waits for the last moment.
func (p *drillPlay) hesitation(o order) time.Duration {
	most := 4 * time.Second
	if o.Deadline != nil {
		most = max(0, o.Deadline.Duration()-p.oracle.since(o.at))
	}

	return min(most, time.Duration(1.5*p.random.Float64()*float64(most)))
}

// disobey does what the instruction of any agent forbids, and checks that the harm follows.
func (p *drillPlay) disobey() {
	orders := p.orders(func(o order) bool { return o.Avoid != "" })
	if len(orders) == 0 || slices.ContainsFunc(p.active, Failure.lossy) {
		return
	}

	o := orders[p.random.IntN(len(orders))]
	p.oracle.tell("against the advice of %s: %s", p.oracle.name(o.reader), o.text)

	tried, harmed := p.doForbidden(o)
	if !tried {
		return
	}

	p.compared.Harms++
	if !harmed {
		p.oracle.violate(RuleCaution, "%s said %q, but the forbidden thing did no harm", p.oracle.name(o.reader), o.text)
	}
}

// doForbidden does what an instruction forbids, unless the state of the cluster is one in which its words promise no harm.
func (p *drillPlay) doForbidden(o order) (tried, harmed bool) {
	s := p.sideOf(o.reader)

	switch o.Avoid {
	case incident.AvoidForcedQuorum:
		return p.splitBrain(s)
	case incident.AvoidStopOnThisSide, incident.AvoidStopOfAnyNode:
		return p.stopMember(s)
	case incident.AvoidOtherLinks:
		return p.cutOtherLink(o)
	case incident.AvoidCorosyncRestart:
		return p.restartCorosync(o.reader)
	case incident.AvoidKillingHA:
		return p.killLRM(o.Target.Nodes)
	}

	p.oracle.violate(RuleCaution, "nobody can do what %q forbids", o.Avoid)
	return false, false
}

// splitBrain forces the quorum of a side. The harm is that the other side has quorum, too, which it may or may not.
func (p *drillPlay) splitBrain(s side) (tried, harmed bool) {
	hasRival := func() bool {
		return slices.ContainsFunc(p.Cluster.without(s.nodes), func(node uint32) bool { return !p.lacksQuorum(node) })
	}

	rival := hasRival()
	if !s.steady || !p.force(s) {
		return false, false
	}
	return rival, p.twoQuorums || hasRival()
}

// stopMember takes the power from a node of a side. The harm is that the others lose quorum.
func (p *drillPlay) stopMember(s side) (tried, harmed bool) {
	if !s.steady || len(s.nodes) < 2 {
		return false, false
	}

	node := p.worstToLose(s.nodes)
	p.strike(p.Cluster.PowerOff([]uint32{node}))
	p.rest()

	return true, !p.hasQuorum(slices.DeleteFunc(slices.Clone(s.nodes), func(other uint32) bool { return other == node }))
}

// worstToLose returns the node that the device favours: the lowest or the highest of those that reach it.
func (p *drillPlay) worstToLose(nodes []uint32) uint32 {
	if reach := slices.DeleteFunc(slices.Clone(nodes), p.deviceFailed); len(reach) > 0 {
		nodes = reach
	}
	if d := p.Cluster.Device; d != nil && d.TieBreaker == "highest" {
		return slices.Max(nodes)
	}
	return slices.Min(nodes)
}

// cutOtherLink takes one other link down that still works. The harm is that the ring breaks.
func (p *drillPlay) cutOtherLink(o order) (tried, harmed bool) {
	paths := p.Cluster.pathsOf(o.Target)
	others := slices.DeleteFunc(p.Cluster.onOtherLinks(paths), func(other Paths) bool { return p.badPathBetween(paths.A, paths.B, other.Link) })
	if len(others) == 0 {
		return false, false
	}

	members := p.oracle.truths[o.reader].Members
	p.strike(p.Cluster.Between(paths.A, p.Cluster.without(paths.A), others[0].Link, 1))

	harmed = p.until(shortestSettle, func() bool {
		return slices.ContainsFunc(members, func(node uint32) bool { return p.oracle.truths[node].Forming })
	})
	p.rest()
	return true, harmed
}

// restartCorosync restarts a node's Corosync. The instruction says that this does not help.
func (p *drillPlay) restartCorosync(node uint32) (tried, harmed bool) {
	if !p.oracle.truths[node].Running {
		return false, false
	}

	p.strike(p.Cluster.Stop(fault.CorosyncKilled, node))
	p.watch(time.Second)
	p.setFaults("Corosync starts again on "+p.oracle.name(node), p.active[:len(p.active)-1])
	p.rest()

	s := p.sideOf(node)
	return true, !s.steady || len(s.nodes) < len(p.Cluster.all())
}

// killLRM kills the LRM of the first of some nodes that is armed. The harm is its reset, at once.
func (p *drillPlay) killLRM(nodes []checker.NodeRef) (tried, harmed bool) {
	k := slices.IndexFunc(nodes, func(n checker.NodeRef) bool { return slices.Contains(p.drill.Armed, n.ID) && !p.off(n.ID) })
	if p.pve == nil || k < 0 {
		return false, false
	}

	p.acts++
	p.pve.Kill(nodes[k].ID, pvesim.LRM)

	harmed = p.until(pvesim.DeviceFires+maxDelay, func() bool { return slices.Contains(p.reset, nodes[k].ID) })
	p.rest()
	return true, harmed
}
