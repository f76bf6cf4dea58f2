package scorecard

import (
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/agree"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

const (
	tick = 100 * time.Millisecond // Daemons and reports are read this often.

	// An agent that has run for freshWithin must have a report that is no older.
	freshWithin = 2 * time.Second

	// A case with a Tail goes on for this long after all is well again. A message may be waiting, or a fault may seem to return.
	watchedFor = 90 * time.Second
)

// Play plays a case to whole agents in simulated time.
func Play(t *testing.T, c Case) *Record {
	return record(t, c, func(p *recorder) { p.playAll(func() {}) })
}

// record starts the cluster of a case, and lets act play it.
func record(t *testing.T, c Case, act func(*recorder)) *Record {
	r := &Record{Case: c}

	config := player.Config{
		Conf: c.conf(), Seed: c.Seed, Sites: c.Cluster.SitesByNode(), Delay: c.delays(), BootAfter: c.BootAfter,
		Prepare: func(n *simulation.Node) {
			n.NoAgent, n.Config.Settings.Receivers[0].Repeat = c.withoutAgents, 4*time.Hour
			n.Config.SkipImprovements = !c.withImprovements
		},
	}
	if c.Management != "" {
		config.Management, config.ManagementAddr = c.managementPaths(&r.start), scenario.ManagementAddr
	}
	if c.Armed {
		config.Proxmox = func(now time.Time) *pvesim.Cluster {
			r.start = now
			return scenario.NewProxmox(c.Cluster, allNodes(c.Cluster), 1, now, rand.New(rand.NewPCG(c.Seed, 0x707665)))
		}
	}

	err := player.Play(t, config, func(t *testing.T, cluster *player.Player) {
		p := &recorder{Player: cluster, t: t, c: c, record: r, oracle: agree.New(cluster.Cluster, cluster.Planned)}
		p.prepare()
		act(p)
		p.finish()
	})
	if err != nil {
		t.Fatalf("%s: %v", c.Name, err)
	}
	return r
}

// recorder keeps the record of a case while it is played.
type recorder struct {
	*player.Player
	t      *testing.T
	c      Case
	record *Record
	oracle *agree.Oracle
	seen   []sighting // by node, from 1

	unwellAt time.Duration // This is the last time at which a fault lasted, an alert was open, or a node was not Safe.
}

// playAll plays the rest of the case, and calls atTick after each tick.
func (p *recorder) playAll(atTick func()) {
	for !p.done() {
		p.playUntil(p.Now() + tick)
		atTick()
	}
}

func (p *recorder) playUntil(end time.Duration) {
	for p.Now() < end {
		p.Sleep(tick)
		p.look()
	}
}

func (p *recorder) finish() {
	r := p.record
	r.start, r.Lasts, r.Agreement = p.Start, p.Now(), p.oracle.Result()

	for _, m := range p.sent() {
		if text := m.Subject + "\n" + m.Text; scenario.FalseRecoveryIn(text) {
			p.t.Errorf("%s: %s: %s", p.c.Name, scenario.RuleRecovering, text)
		}
	}
	for _, s := range p.seen {
		r.Reports = append(r.Reports, s.report)
	}
	for _, b := range r.Agreement.Breaches {
		r.tell(b.At, "BREACH   %s: %s", b.Rule, b.Text)
	}
}

// sent returns what a receiver has read in the JSON objects of all messages so far, oldest first.
func (p *recorder) sent() []Message {
	r := p.record

	for _, n := range p.Sent()[len(r.Messages):] {
		m := Message{At: n.Received.Sub(p.Start), From: n.From}

		body, err := json.Marshal(webhook.NewBody(n.Notification, true))
		if err == nil {
			err = json.Unmarshal(body, &m)
		}
		if err != nil {
			p.t.Error(err)
		}

		_, m.Key, _ = strings.Cut(m.Key, "/") // It begins with the name of the cluster.
		r.Messages = append(r.Messages, m)
	}
	return slices.Clip(r.Messages)
}

// sighting is what the player last saw of a node.
type sighting struct {
	daemon      scenario.Daemon
	counter     uint64 // of token losses, which a new daemon begins again
	tokenLosses int
	unrenewed   time.Duration // It is how long its watchdog has waited.

	off   bool
	awake time.Duration // It is when its agent was last seen stopped or paused.

	report *checker.Report
	state  checker.Safety
	stated bool // The agent has shown a state since its first seconds.
}

func (p *recorder) prepare() {
	faults := p.c.timeline()
	p.seen, p.record.quorum = make([]sighting, len(p.Nodes)), newQuorumLog(p.c, faults)

	p.Plan(slices.Concat(faults, p.c.noise())...)
	if p.c.Script != nil {
		script := fault.Script(p.c.Script)
		script.Until = p.c.ScriptEnds
		p.Plan(fault.Timeline(p.c.Seed, script)...)
	}

	for _, f := range faults {
		for _, e := range f.Episodes {
			if e.Length() >= tick {
				p.record.tell(e.From, "fault    %s at %v for %v", f.What, p.c.Cluster.Names(f.Nodes), e.Length().Round(time.Millisecond))
			}
		}
		p.record.tell(f.Until, "fault    end of %s at %v", f.What, p.c.Cluster.Names(f.Nodes))
	}

	if p.c.CureAt > 0 {
		p.At(p.c.CureAt, p.applyCure)
	}
	if p.c.DeadlineAt > 0 {
		p.At(p.c.DeadlineAt, p.readDeadline)
	}
	if p.c.ReliefAt > 0 {
		p.At(p.c.ReliefAt, p.takeEmergencyStep)
	}
}

// done reports whether the case has shown all that it can.
func (p *recorder) done() bool {
	after := p.Now() - p.c.end()
	if after >= p.c.Tail || p.c.Kind.falls() && p.fallen() {
		return true
	}

	unsafe := func(s sighting) bool { return s.state != checker.Safe }
	if after < 0 || len(open(p.sent())) > 0 || slices.ContainsFunc(p.seen, unsafe) {
		p.unwellAt = p.Now()
	}

	return p.Now()-p.unwellAt >= watchedFor
}

func (p *recorder) look() {
	split := false
	for _, n := range p.Nodes {
		split = p.readDaemon(n) || split
	}
	if split {
		p.record.Split = cmp.Or(p.record.Split, p.Now())
		p.record.SplitFor += tick
	}

	if p.c.Armed {
		p.stepHA()
	}
	p.oracle.Look(p.Sent())

	for _, n := range p.Nodes {
		p.readReport(n)
	}
	if p.c.Kind.falls() {
		p.noteMoment(split)
	}
}

// readDaemon notes the truth about a node, and reports whether its ring lacks a member that has not left.
func (p *recorder) readDaemon(n *simulation.Node) (split bool) {
	r, seen, s := p.record, &p.seen[n.ID-1], p.Driver.Daemon(n.ID).Status()

	if lost := s.SRP.OperationalTokenLost; lost > seen.counter {
		seen.tokenLosses += int(lost - seen.counter)
		r.TokenLosses, r.FirstLoss = max(r.TokenLosses, seen.tokenLosses), cmp.Or(r.FirstLoss, s.TokenAt.Lost.Sub(p.Start))
		r.tell(s.TokenAt.Lost.Sub(p.Start), "corosync %s loses the token", n.Name)
	}
	seen.counter = s.SRP.OperationalTokenLost

	d := truthOf(s, p.Conf().Timeouts().Token)
	if old := seen.daemon; p.Now() > tick && (d.Running != old.Running || d.Quorate != old.Quorate || !slices.Equal(d.Members, old.Members)) {
		r.tell(p.Now(), "corosync %s: running %v, members %v, quorate %v", n.Name, d.Running, d.Members, d.Quorate)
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
func (p *recorder) readReport(n *simulation.Node) {
	r, seen, now := p.record, &p.seen[n.ID-1], p.Now()
	if n.Agent() == nil || n.Paused() {
		seen.awake = now
		return
	}

	report := p.Report(n.ID)
	if report == nil || report.Standing == nil || time.Since(report.At) > freshWithin {
		if now-seen.awake > freshWithin {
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

	if action := report.Standing.Instruction.Action; seen.report != nil && action != seen.report.Standing.Instruction.Action {
		r.tell(now, "action   %s %s", n.Name, cmp.Or(action, "(none)"))
	}

	if report != seen.report {
		r.quorum.hear(report.At.Sub(p.Start), report)
		p.checkRecovery(report)
	}
	seen.report, seen.state = report, state

	if r.Cure == nil && !p.c.Kind.IsWorsening() && !p.c.Kind.IsOutage() && len(p.sent()) > 0 {
		if r.Cure = cureIn(report); r.Cure != nil {
			r.tell(now, "cure     %s proposes %v", n.Name, r.Cure)
		}
	}
}

// checkRecovery fails the test at the first report that says Recovering beside a fault that goes on.
func (p *recorder) checkRecovery(r *checker.Report) {
	if text := scenario.FalseRecovery(r); text != "" && !p.t.Failed() {
		p.t.Errorf("%s: %s: after %v %s says %q", p.c.Name, scenario.RuleRecovering, p.Now(), r.Node.Name, text)
	}
}

// stepHA advances Proxmox VE, and notes its fences, and how long each watchdog has waited.
func (p *recorder) stepHA() {
	r := p.record

	for _, n := range p.StepHA() {
		r.tell(p.Now(), "fence    %s is reset", n.Name)
		if r.Fenced == 0 {
			r.Fenced, r.Countdown = p.Now(), p.Now()-p.seen[n.ID-1].unrenewed
		}
		if r.Deadline == Held {
			r.Deadline = Missed
		}
		r.fences = append(r.fences, fence{n.Name, time.Now()})
	}

	for _, n := range p.Nodes {
		seen := &p.seen[n.ID-1]
		if seen.off == n.HasPower() {
			seen.off = !seen.off
			r.quorum.changeAt(p.Now())
			r.tell(p.Now(), "power    %s has power: %v", n.Name, n.HasPower())
		}

		seen.unrenewed = p.Proxmox.State(n.ID).Unrenewed(time.Now())
		if p.Now() > p.c.Faults[0].From { // The very first round comes late.
			r.Unrenewed = max(r.Unrenewed, seen.unrenewed)
		}
	}
}
