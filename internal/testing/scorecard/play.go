package scorecard

import (
	"cmp"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

const (
	tick = 100 * time.Millisecond // Daemons and reports are read this often.

	// An agent that has run for freshWithin must have a report that is no older.
	freshWithin = 2 * time.Second

	// No case with a Tail ends sooner than this after its last fault. A message may still be waiting.
	shortestTail = 45 * time.Second
)

// Play plays a case to whole agents in simulated time.
func Play(t *testing.T, c Case) *Record { return play(t, c, func(*player) {}, func() {}) }

// play calls atTick after each tick, and atEnd while the agents still run.
func play(t *testing.T, c Case, atTick func(*player), atEnd func()) *Record {
	r := &Record{Case: c}

	synctest.Test(t, func(t *testing.T) {
		faults := c.timeline()

		p := player{world: newWorld(t, c, faults), record: r}
		defer p.close()

		p.prepare(faults)
		for !p.done() {
			p.agenda.runUntil(p.world, p.now()+tick)
			synctest.Wait()
			p.look()
			atTick(&p)
		}

		r.start, r.Lasts, r.Messages = p.Start, p.now(), p.sent()
		for _, m := range r.Messages {
			if text := m.Subject + "\n" + m.Text; scenario.FalseRecoveryIn(text) {
				t.Errorf("%s: %s: %s", c.Name, scenario.RuleRecovering, text)
			}
		}
		for _, s := range p.seen {
			r.Reports = append(r.Reports, s.report)
		}
		atEnd()
	})
	return r
}

// player plays one case, and keeps its record.
type player struct {
	*world
	record *Record
	agenda agenda
	seen   []sighting // by node, from 1
}

// sighting is what the player last saw of a node.
type sighting struct {
	daemon      scenario.Daemon
	counter     uint64 // of token losses, which a new daemon begins again
	tokenLosses int
	unrenewed   time.Duration // It is how long its watchdog has waited.

	report *checker.Report
	state  checker.Safety
	stated bool // The agent has shown a state since its first seconds.
}

func (p *player) prepare(faults []timed) {
	p.seen = make([]sighting, len(p.nodes))
	p.record.quorum = newQuorumLog(p.c, faults)

	for _, f := range slices.Concat(faults, p.c.noise()) {
		p.agenda.plan(p.world, f)
	}
	for _, f := range faults {
		for _, e := range f.episodes {
			if e.length() >= tick {
				p.record.tell(e.from, "fault    %s at %v for %v", f.What, p.c.Cluster.Names(f.Nodes), e.length().Round(time.Millisecond))
			}
		}
		p.record.tell(f.Until, "fault    end of %s at %v", f.What, p.c.Cluster.Names(f.Nodes))
	}

	if p.c.CureAt > 0 {
		p.agenda.add(p.c.CureAt, p.applyCure)
	}
	if p.c.DeadlineAt > 0 {
		p.agenda.add(p.c.DeadlineAt, p.readDeadline)
	}
}

// done reports whether the case has shown all that it can.
func (p *player) done() bool {
	after := p.now() - p.c.end()
	if after >= p.c.Tail || p.c.Kind.falls() && p.fallen() {
		return true
	}

	unsafe := func(s sighting) bool { return s.state != checker.Safe }
	return after >= shortestTail && len(open(p.sent())) == 0 && !slices.ContainsFunc(p.seen, unsafe)
}

func (p *player) look() {
	split := false
	for _, n := range p.nodes {
		split = p.readDaemon(n) || split
	}
	if split {
		p.record.Split = cmp.Or(p.record.Split, p.now())
		p.record.SplitFor += tick
	}

	if p.pve != nil {
		p.stepPVE()
	}
	for _, n := range p.nodes {
		p.readReport(n)
	}
	if p.c.Kind.falls() {
		p.noteMoment(split)
	}
}

// readDaemon notes the truth about a node, and reports whether its ring lacks a member that has not left.
func (p *player) readDaemon(n *node) (split bool) {
	r, seen, s := p.record, &p.seen[n.ID-1], n.daemon.Daemon.Status()

	if lost := s.SRP.OperationalTokenLost; lost > seen.counter {
		seen.tokenLosses += int(lost - seen.counter)
		r.TokenLosses, r.FirstLoss = max(r.TokenLosses, seen.tokenLosses), cmp.Or(r.FirstLoss, s.TokenAt.Lost.Sub(p.Start))
		r.tell(s.TokenAt.Lost.Sub(p.Start), "corosync %s loses the token", n.Name)
	}
	seen.counter = s.SRP.OperationalTokenLost

	d := truthOf(s, p.Conf().Timeouts().Token)
	if old := seen.daemon; p.now() > tick && (d.Running != old.Running || d.Quorate != old.Quorate || !slices.Equal(d.Members, old.Members)) {
		r.tell(p.now(), "corosync %s: running %v, members %v, quorate %v", n.Name, d.Running, d.Members, d.Quorate)
	}
	seen.daemon = d
	r.quorum.note(n.ID, d.Quorate, d.Deciding || s.Daemon == corosync.DaemonHanging)

	for _, left := range s.Departures {
		if left.Failed && d.Running {
			r.Split, split = cmp.Or(r.Split, left.At.Sub(p.Start)), true
		}
	}
	return split
}

// truthOf returns the state of a daemon. One that hangs still runs, and keeps its quorum.
func truthOf(s corosync.Status, token time.Duration) scenario.Daemon {
	d := scenario.DaemonOf(s, token)
	d.Running = d.Running || s.Daemon == corosync.DaemonHanging
	d.Quorate = d.Running && d.Quorate
	return d
}

// readReport notes what somebody sees who looks at a node.
func (p *player) readReport(n *node) {
	r, seen, now := p.record, &p.seen[n.ID-1], p.now()
	if n.Agent == nil || n.gate.closed() {
		return
	}

	report := n.Agent.Report()
	if report == nil || report.Standing == nil || time.Since(report.At) > freshWithin {
		if now-n.awake > freshWithin {
			r.Unwatched += tick
		}
		return
	}

	// The first seconds of the first agents are no part of the case.
	state := report.Standing.State
	if seen.stated = seen.stated || state == checker.Safe || now > 10*time.Second; !seen.stated {
		return
	}

	if r.Watched += tick; state == checker.Safe {
		r.Safe += tick
	}
	if seen.report != nil && state != seen.state {
		r.Changes++
		r.tell(now, "state    %s %v: %v", n.Name, state, report.Standing.Headline)
	}

	if report != seen.report {
		r.quorum.hear(report.At.Sub(p.Start), report)
		p.checkRecovery(report)
	}
	seen.report, seen.state = report, state

	if r.Cure == nil && !p.c.Kind.followsWrites() && len(p.sent()) > 0 {
		if r.Cure = cureIn(report); r.Cure != nil {
			r.tell(now, "cure     %s proposes %v", n.Name, r.Cure)
		}
	}
}

// checkRecovery fails the test at the first report that says Recovering beside a fault that goes on.
func (p *player) checkRecovery(r *checker.Report) {
	if text := scenario.FalseRecovery(r); text != "" && !p.t.Failed() {
		p.t.Errorf("%s: %s: after %v %s says %q", p.c.Name, scenario.RuleRecovering, p.now(), r.Node.Name, text)
	}
}

func cureIn(r *checker.Report) []string {
	if cure := r.Standing.Instruction.Cure; cure != nil {
		return cure.Set
	}

	for k := range r.Incidents {
		if cure := r.Incidents[k].Instruction.Cure; cure != nil {
			return cure.Set
		}
	}
	return nil
}

// applyCure edits corosync.conf as an agent has proposed, and reloads it.
func (p *player) applyCure() {
	if p.record.Cure == nil {
		p.record.tell(p.now(), "admin    finds no setting to apply")
		return
	}

	cured, err := withCure(p.c, p.record.Cure)
	if err != nil {
		p.t.Fatal(err)
	}

	p.record.tell(p.now(), "admin    applies %v", p.record.Cure)
	if err := p.Reload(string(cured.Text)); err != nil {
		p.t.Fatal(err)
	}
}

// readDeadline plans the repair for the latest deadline that any agent gives, because each of them must hold.
func (p *player) readDeadline() {
	p.record.Deadline = NoDeadline

	var latest time.Duration
	for _, s := range p.seen {
		if i := s.report.Standing.Instruction; i.Deadline != nil && len(i.Saves) > 0 {
			p.record.Deadline = NoTimeLeft
			latest = max(latest, s.report.At.Sub(p.Start)+i.Deadline.Duration())
		}
	}

	if latest >= p.now()+time.Second {
		p.record.Deadline = Held
		p.agenda.add(latest, p.repair)
	}
	p.record.tell(p.now(), "admin    reads the deadline: %.1f", latest.Seconds())
}

func (p *player) repair() {
	p.record.tell(p.now(), "admin    repairs the network")
	p.record.quorum.changeAt(p.now())

	p.repaired.Store(true)
	for _, n := range p.nodes {
		p.reachDevice(n, !n.dark.Load())
	}
}

// stepPVE advances Proxmox VE. A node that is fenced stays off, unless the case has a BootAfter.
func (p *player) stepPVE() {
	if p.c.Kind.followsWrites() {
		p.followWrites()
	}

	for _, id := range p.pve.Step(time.Now(), p.ring) {
		p.record.tell(p.now(), "fence    %s is reset", p.node(id).Name)
		if p.record.Fenced == 0 {
			p.record.Fenced, p.record.Countdown = p.now(), p.now()-p.seen[id-1].unrenewed
		}
		p.record.quorum.changeAt(p.now())
		if p.record.Deadline == Held {
			p.record.Deadline = Missed
		}

		p.record.fences = append(p.record.fences, fence{p.node(id).Name, time.Now()})
		p.reset(p.node(id))
	}
}

// reset switches a node off, and boots it later with the files that its agent had written until then.
func (p *player) reset(n *node) {
	if p.c.BootAfter == 0 {
		p.powerOff(n)
		return
	}

	written := p.t.TempDir()
	if err := os.CopyFS(written, os.DirFS(n.Config.StateDir)); err != nil {
		p.t.Fatal(err)
	}
	p.powerOff(n)

	p.agenda.add(p.now()+p.c.BootAfter, func() {
		p.record.tell(p.now(), "fence    %s boots", n.Name)
		p.record.quorum.changeAt(p.now())

		n.Config.StateDir = written
		p.pve.Restart(n.ID)
		p.boot(n)
		p.reachDevice(n, !slices.ContainsFunc(p.c.Faults, func(f Fault) bool {
			return f.Device && slices.Contains(f.Nodes, n.ID) && p.now() < f.Until
		}))
	})
	p.agenda.add(p.now()+p.c.BootAfter+5*time.Second, func() { p.pve.StartHA(n.ID) })
}

// ring returns the state of a node's Corosync, and whether the token cannot go around its ring.
func (p *player) ring(id uint32) (d scenario.Daemon, stalled bool) {
	if d = p.seen[id-1].daemon; p.c.Kind.followsWrites() {
		return d, false // Each write waits for the ring itself: see followWrites.
	}

	silent := func(member uint32) bool { return member != id && p.link(id, member, 0, p.now()).Down }

	return d, d.Forming || d.Deciding || slices.ContainsFunc(d.Members, silent)
}
