package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// The rules of a drill.
const (
	RuleResult   = "no true result"
	RuleBlame    = "working part blamed"
	RuleFlood    = "too many messages"
	RulePromise  = "promise not kept"
	RuleCaution  = "caution without harm"
	RuleViews    = "views disagree"
	RuleUnwarned = "danger without a message"
)

// DrillResult is what playing a Drill has shown.
type DrillResult struct {
	Result
	Compared Compared

	// CarriedOut has the action of each instruction that has repaired something.
	CarriedOut []incident.Action

	// Wordings has the subjects, headlines and instructions that occurred, for a reader.
	Wordings []string
}

// Compared counts what each rule of a drill has compared with the truth.
type Compared struct {
	// Results counts the sides that had settled.
	Results int

	// Limited counts those that owed no result, because they had reached a limit for messages.
	Limited int

	// Blames counts the parts of the cluster that were named as the fault.
	Blames int

	// Sides counts the sides whose messages were counted.
	Sides int

	// Followed counts the instructions that were carried out, and whose promise was checked.
	Followed int

	// Excused counts the others, whose promise a fault has defeated that their agent could not know.
	Excused [excuses]int

	// Deadlines counts those of Followed that had to prevent a reset.
	Deadlines int

	// Waived counts the instructions that save nodes, but whose deadline was 0. They need not prevent the reset.
	Waived int

	// Harms counts the forbidden things that were done.
	Harms int

	// Forced counts the sides that were forced to have quorum.
	Forced int

	// Views counts the moments at which the views of an agent were compared.
	Views int

	// Flickers counts the nodes that differed from their ring in "Not safe" while packets were lost. No rule forbids that.
	Flickers int

	// Preflights counts the answers of preflight that were compared with the page.
	Preflights int
}

// Add adds the counts of another drill.
func (c *Compared) Add(o Compared) {
	c.Results += o.Results
	c.Blames += o.Blames
	c.Sides += o.Sides
	c.Followed += o.Followed
	c.Deadlines += o.Deadlines
	c.Waived += o.Waived
	c.Limited += o.Limited
	c.Harms += o.Harms
	c.Forced += o.Forced
	c.Views += o.Views
	c.Flickers += o.Flickers
	c.Preflights += o.Preflights

	for excuse, count := range o.Excused {
		c.Excused[excuse] += count
	}
}

func (c Compared) allExcused() (sum int) {
	for _, count := range c.Excused {
		sum += count
	}
	return sum
}

// Err returns an error if a rule has compared nothing. A series of drills must pass it.
func (c Compared) Err() error {
	if min(c.Results, c.Blames, c.Sides, c.Followed, c.Harms, c.Forced, c.Views, c.Preflights) == 0 {
		return fmt.Errorf("a rule has compared nothing: %+v; if the texts were reworded, teach drill_words.go the new words", c)
	}
	return nil
}

// drillPlay is a Drill being played.
type drillPlay struct {
	*player
	drill  Drill
	random *rand.Rand

	// pve is nil in a cluster without Proxmox VE.
	pve *pvesim.Cluster

	// begun has all faults so far, also those that were repaired.
	begun []Failure

	// reset has the nodes that a watchdog has reset.
	reset []uint32

	// acts counts the faults, the forbidden acts and the repairs that left the cluster divided. Each may cause messages.
	acts int

	// groups are the sides that the faults have made. Their messages are counted.
	groups [][]uint32

	// earlierSides are all that there have been so far.
	earlierSides [][]uint32

	// allOver says for each node whether its screen called all faults over at the last look.
	allOver map[uint32]bool

	// twoQuorums says that two sides have had quorum at once.
	twoQuorums bool

	// waiting are the promises of quorum that a further fault has put off.
	waiting []promise

	// followed has all orders so far, and carriedOut the actions of those that have repaired something.
	followed   []order
	carriedOut []incident.Action

	// standing has the texts of the messages that stand for further rings, and knowStanding the nodes that know of one.
	standing     []string
	knowStanding []uint32

	messagesRead int
	judged       map[string]bool
	viewed       map[uint32]string
	views        *views
	compared     Compared
	wordings     []string
}

// PlayDrill plays a drill in a world that has its cluster. pve is the result of Drill.PVE, which the agents must read.
// Besides those rules of Play that hold at every moment, it checks these:
//
//   - At most 3 s after a side has settled, its latest message says what happened to it, without "if" or a hedge. Forced
//     quorum is paged as fast, and the closing message says if two sides had quorum.
//   - No working node, site or line is named as the fault. One cut causes at most three messages from a side.
//   - An instruction that is carried out from its value, at any moment before its deadline, repairs something. Quorum
//     returns, no node that it saves is reset, and the incident ends. If the administrator does what it forbids, the
//     harm follows.
//   - The page, top, status, Nagios, Checkmk and preflight agree at each moment, and so do the nodes of a settled ring.
//   - One screen tells one story: the list of incidents orders what the headline does, a repaired network needs no
//     repair, what is over is in the past tense, and each next failure counts the guests that are going down already.
func PlayDrill(w World, pve *pvesim.Cluster, d Drill) DrillResult {
	p := &drillPlay{
		player: &player{Seed: d.Seed, Cluster: d.Cluster, world: w, oracle: newOracle(w, d.Cluster)},
		drill:  d, pve: pve, random: rand.New(rand.NewPCG(d.Seed, 35)),
		judged: map[string]bool{}, viewed: map[uint32]string{}, allOver: map[uint32]bool{}, views: newViews(),
	}
	p.also, p.oracle.watched = p.look, map[uint32]time.Time{}

	p.watch(2 * time.Second)
	p.oracle.expectHealthy()

	p.playSteps()
	p.beginConduct()
	p.followInstructions()
	p.end()

	return DrillResult{p.oracle.result, p.compared, p.carriedOut, p.wordings}
}

// look advances Proxmox VE, and applies the rules that hold at every moment.
func (p *drillPlay) look() {
	if p.pve != nil {
		for _, node := range p.pve.Step(p.world.Now(), p.ring) {
			p.resetNode(node)
		}
	}

	messages := p.world.Messages()
	for _, m := range messages[p.messagesRead:] {
		p.note("subject", m.subject())
		p.checkBlameIn(m.From, m.Text)
		if FalseRecoveryIn(m.Text) {
			p.oracle.violate(RuleRecovering, "%s sends %q", p.oracle.name(m.From), m.Text)
		}
	}
	p.messagesRead = len(messages)

	p.checkResults()
	p.checkViews()
}

// note keeps a wording for the reader.
func (p *drillPlay) note(kind, text string) {
	if line := kind + ": " + text; text != "" && !slices.Contains(p.wordings, line) {
		p.wordings = append(p.wordings, line)
	}
}

func (p *drillPlay) playSteps() {
	for _, s := range p.drill.Steps {
		p.watch(s.After)
		p.strike(s.Fault)

		if s.Lasts > 0 {
			p.watch(s.Lasts)
			p.noteGroups()
			p.setFaults("ended: "+s.Fault.Name, p.active[:len(p.active)-1])
		}
	}

	if p.drill.Warns && len(p.world.Messages()) == 0 {
		p.oracle.violate(RuleUnwarned, "no message has been sent")
	}
}

// beginConduct does what the administrator does before following the instructions.
func (p *drillPlay) beginConduct() {
	if p.drill.Conduct == Hurries && len(p.drill.Steps) == 1 && p.followWarning() {
		return
	}

	p.rest()
	p.checkRest()
	p.noteGroups()

	switch p.drill.Conduct {
	case Disobeys:
		p.disobey()
	case Forces:
		p.forceAnySide()
	default:
	}
}

// noteGroups keeps the present sides, unless the cluster has been divided further before.
func (p *drillPlay) noteGroups() {
	sides := p.sides()
	if len(sides) < len(p.groups) {
		return
	}

	p.groups = nil
	for _, s := range sides {
		p.groups = append(p.groups, s.nodes)
	}
}

// restAfter is how long all sides must have been steady before the administrator reads on.
const restAfter = 4 * time.Second

// rest watches until the last change has had its effects. Unlike settle it ends early if every side has decided since.
func (p *drillPlay) rest() {
	p.until(p.oracle.longestSettle, p.rested)
	p.watch(reportsEvery)
	if p.rested() {
		p.oracle.checkPredictions()
	}
}

func (p *drillPlay) rested() bool {
	// corosync-qdevice needs longer to notice a cut than the ring does.
	slow := p.Cluster.Device != nil && p.oracle.since(p.oracle.changed) < shortestSettle

	return p.oracle.settled() || !slow && !slices.ContainsFunc(p.sides(), func(s side) bool {
		return !s.steady || s.decided.Before(p.oracle.changed) || p.oracle.since(s.decided) < restAfter
	})
}

// strike lets a fault begin.
func (p *drillPlay) strike(f Failure) {
	p.acts++
	if slices.ContainsFunc(f.stoppages(), Stoppage.ofCorosync) {
		p.acts++ // That is no cut. The countdown of its node begins only after the result, and has its own message.
	}
	p.add(f)
}

// add adds a fault to the active ones. Nothing stops on a node that is off, and a node that goes off forgets that its
// Corosync had stopped.
func (p *drillPlay) add(f Failure) {
	f = f.without(func(s Stoppage) bool { return p.off(s.Node) || p.stopped(s) })
	for k, earlier := range p.active {
		p.active[k] = earlier.without(func(s Stoppage) bool { return s.ofCorosync() && f.stops(Stoppage{fault.PowerOff, s.Node}) })
	}

	p.begun = append(p.begun, f)
	p.begin(f)
}

func (s Stoppage) ofCorosync() bool {
	return s.What == fault.CorosyncKilled || s.What == fault.CorosyncStopped
}

func (p *drillPlay) off(node uint32) bool { return p.stopped(Stoppage{fault.PowerOff, node}) }

// setFaults replaces the active faults by what a repair has left of them.
func (p *drillPlay) setFaults(what string, left []Failure) {
	before := p.active
	p.active = slices.Clone(left)
	p.oracle.change(what, p.active)
	p.world.SetNetwork(p.active)

	for _, f := range before {
		for _, s := range f.stoppages() {
			if !p.stopped(s) {
				p.start(s)
			}
		}
	}
}

// start starts a process, or a node with all its daemons.
func (p *drillPlay) start(s Stoppage) {
	if s.What == fault.PowerOff && p.pve != nil {
		p.pve.PowerOn(s.Node, pvesim.Pmxcfs, pvesim.CRM, pvesim.LRM)
	}
	p.world.Start(s)
}

// resetNode carries out the reset by a watchdog. The node stays off until somebody asks for it, as a slow boot does.
func (p *drillPlay) resetNode(node uint32) {
	p.reset = append(p.reset, node)
	if len(p.oracle.truths[node].Members) > 1 {
		p.acts++ // For the other members of its ring that is a new cut.
	}

	f := p.Cluster.PowerOff([]uint32{node})
	f.Name = p.oracle.name(node) + " is reset"
	p.add(f)
}

// ring returns the state of a node's Corosync. A ring carries no message from the moment at which the token cannot pass
// from one member to the next, until votequorum has decided about the next ring.
func (p *drillPlay) ring(node uint32) pvesim.Ring {
	d := p.oracle.truths[node].Daemon

	stalled := d.Forming || d.Deciding
	for k, member := range d.Members {
		stalled = stalled || !p.reaches(d.Members[(k+1)%len(d.Members)], member)
	}
	return d.Ring(stalled)
}

// end repairs what no instruction has asked for, and checks the messages as a whole.
func (p *drillPlay) end() {
	if len(p.active) > 0 {
		p.setFaults("all else is repaired", nil)
	}
	p.until(rejoinWithin, p.oracle.whole)
	p.watch(restAfter)

	if p.drill.Calm && p.oracle.whole() {
		calm := func() bool {
			if len(p.active) > 0 { // The repair came too late for a watchdog.
				p.setFaults("the nodes that were reset have started", nil)
			}
			return p.oracle.unrest() == ""
		}
		if !p.until(calmWithin, calm) {
			p.oracle.violate(RulePromise, "%v after the repair %s", calmWithin, p.oracle.unrest())
		}
		p.checkClosing()
	}
	p.checkCount()
}
