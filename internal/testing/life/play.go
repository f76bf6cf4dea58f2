package life

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// World is a scenario.World in which an administrator can work.
type World interface {
	scenario.World

	// StopAgent stops an agent as systemd does, and StartAgent starts a new one with its state.
	StopAgent(node uint32)
	StartAgent(node uint32)

	// StepClock changes the wall clock of a node.
	StepClock(node uint32, by time.Duration)

	// Reinstall removes all that the agent of a node without power has stored.
	Reinstall(node uint32)

	// SetConf gives a node another corosync.conf.
	SetConf(node uint32, text string)
}

// player plays one life.
type player struct {
	Life
	world World
	pve   *pvesim.Cluster
	fresh func(Step) Fresh

	// watch and step belong to the present step.
	watch scenario.Watch
	step  string

	// heldBack says that an agent had sent as many messages as it may when the step began.
	heldBack bool

	// healthy is what fresh agents say without a fault.
	healthy string

	result Result
}

// The times that the agents are allowed.
const (
	clearWithin  = 15 * time.Second // after the cluster is whole
	fadesWithin  = 20 * time.Second // the evidence of a fault, after the cluster is whole
	closesWithin = 15 * time.Second // an alert, after its incident has ended
	wholeWithin  = time.Minute
	calmWithin   = policy.MaxRecoveryPeriod + time.Minute
)

// Play plays a life in a world that has its setup. fresh returns what Observe has found for a step with a fault.
func Play(w World, pve *pvesim.Cluster, l Life, fresh func(Step) Fresh) Result {
	p := player{Life: l, world: w, pve: pve, fresh: fresh, result: Result{Tally: Tally{Lives: 1}}}
	p.healthy = fresh(l.Steps[slices.IndexFunc(l.Steps, Step.IsFault)]).Healthy

	for k, s := range l.Steps {
		p.watch = scenario.NewWatch(w, pve, l.Cluster)
		p.step = fmt.Sprintf("step %d, %v", k+1, s)
		p.heldBack = p.atLimit()
		found := len(p.result.Violations) + len(p.result.Differences)

		if s.IsFault() {
			p.playFault(s)
		} else {
			p.playWork(s)
		}
		p.endStep(found)
	}

	p.step = "the end"
	for end := w.Now().Add(calmWithin); !p.calm() && w.Now().Before(end); {
		p.watch.Idle(5 * time.Second)
	}
	p.expectNothingSticks()
	p.expectOwnCosts()

	return p.result
}

// endStep takes over what the oracle has found. It keeps the story of a step that has found something.
func (p *player) endStep(foundBefore int) {
	watched := p.watch.Result()
	for _, v := range watched.Violations {
		if excused := v.Silence() && p.heldBack; !v.Guess() && !excused {
			p.violate(&p.result.False, "%v", v)
		}
	}

	p.result.Steps++
	if len(p.result.Violations)+len(p.result.Differences) > foundBefore {
		p.result.Story = append(append(p.result.Story, "=== "+p.step), watched.Story...)
	}
}

func (p *player) violate(count *int, format string, args ...any) {
	*count++
	p.result.Violations = append(p.result.Violations, p.step+": "+fmt.Sprintf(format, args...))
}

// playFault plays a fault, its repair, and the pause after it.
func (p *player) playFault(s Step) {
	before := len(p.world.Messages())

	switch all := p.strike(s).differences(p.fresh(s).Telling); {
	case p.unstable():
		p.result.Unstable++
	case len(all) > 0 && p.heldBack:
		p.result.HeldBack++
	case len(all) > 0:
		p.result.Faults++
		p.result.Differences = append(p.result.Differences, p.step+": "+strings.Join(all, "; "))
	default:
		p.result.Faults++
		p.result.Same++
	}
	p.watch.Pass(max(0, s.Lasts-observeFor))

	if s.Work == Removal {
		p.remove(s)
		return
	}

	repaired := p.world.Now()
	p.makeWhole()
	p.expectAllClear(before)
	p.pause(repaired, s.Pause)
}

// makeWhole repairs everything, and waits for the ring.
func (p *player) makeWhole() {
	whole := func() bool {
		if p.watch.Broken() { // The repair has come too late for a watchdog.
			p.watch.Repair()
		}
		return p.watch.Whole()
	}

	p.watch.Repair()
	p.watch.Pass(time.Second)

	if !p.watch.Until(wholeWithin, whole) {
		p.violate(&p.result.Stuck, "Corosync has not recovered")
	}
}

// expectAllClear checks that an alarm since a message is taken back once, and in time.
func (p *player) expectAllClear(since int) {
	sent := func(match func(scenario.Message) bool) []scenario.Message {
		return slices.DeleteFunc(p.world.Messages()[since:], func(m scenario.Message) bool { return !match(m) })
	}
	alarms := func() []scenario.Message {
		return sent(func(m scenario.Message) bool { return m.Critical && !m.Clear && !m.Incident.Traits().Condition })
	}
	clears := func() []scenario.Message {
		return sent(func(m scenario.Message) bool { return m.Clear })
	}

	p.watch.Pass(clearWithin - time.Second)
	if len(alarms()) == 0 {
		return
	}

	last := alarms()[len(alarms())-1]
	after := slices.DeleteFunc(clears(), func(m scenario.Message) bool { return m.At.Before(last.At) })

	p.result.Alarms++
	switch {
	case len(after) == 1, p.unstable():
	case len(after) == 0 && p.atLimit():
		p.result.HeldBack++
	default:
		p.violate(&p.result.Untrue, "%d all-clears follow %q", len(after), last.Text)
	}
}

// unstable reports whether a node calls the cluster unstable. That alert stands for the messages of single faults.
func (p *player) unstable() bool {
	has := func(r *checker.Report) bool {
		return slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Kind == policy.Unstable })
	}

	return slices.ContainsFunc(slices.Collect(maps.Values(p.reports())), has)
}

// atLimit reports whether an agent has sent as many messages as it may, so that its next one has to wait.
func (p *player) atLimit() bool {
	sent := map[uint32]int{}
	for _, m := range p.world.Messages() {
		if p.world.Now().Sub(m.At) < policy.Window {
			sent[m.From]++
		}
		if sent[m.From] >= policy.MaxMessages {
			return true
		}
	}
	return false
}

// pause waits until the next step, and checks that no fault goes on meanwhile. An unstable cluster stays so in its pauses.
func (p *player) pause(from time.Time, d time.Duration) {
	whole := p.world.Now()
	p.watch.Idle(from.Add(d).Sub(p.world.Now()))

	if p.watch.Broken() {
		p.result.Story = append(append(p.result.Story, "=== "+p.step+": a node is fenced after the repair"), p.watch.Result().Story...)
		p.makeWhole()
		p.watch.Idle(fadesWithin)
		return
	}

	for _, r := range p.reports() {
		for _, i := range r.Incidents {
			byChance := p.Loss > 0 && i.Verdict.Kind == policy.Flap // One lost ping takes a link down.
			if i.LastEvidence.Sub(whole) > fadesWithin && !byChance && i.Kind != policy.Unstable {
				p.violate(&p.result.Stuck, "on %s %q goes on", r.Node.Name, i.Title)
			}
		}
	}
	if p.calm() {
		p.expectNothingSticks()
	}
}

// calm reports whether all incidents have ended, so long ago that their alerts must be closed.
func (p *player) calm() bool {
	for _, r := range p.reports() {
		justEnded := func(i checker.Incident) bool { return r.At.Sub(i.Ended) < closesWithin }
		if len(r.Incidents) > 0 || slices.ContainsFunc(r.Past, justEnded) {
			return false
		}
	}
	return true
}

// expectNothingSticks compares a calm cluster with a fresh one.
func (p *player) expectNothingSticks() {
	p.result.Rests++

	if got := p.standing(); got != p.healthy {
		var reasons []string
		for _, r := range p.reports() {
			if a, err := p.askToStop(r); err == nil && a.Verdict != preflight.Yes || r.Standing.State != checker.Safe {
				reasons = append(reasons, fmt.Sprintf("%s: %v; %+v", r.Node.Name, r.Standing.Reason, a))
			}
		}
		p.violate(&p.result.Stuck, "%s, want %s; %q", got, p.healthy, reasons)
	}
	if keys := p.openAlerts(); len(keys) > 0 {
		p.violate(&p.result.Stuck, "the alerts %v are open", keys)
	}
}

func (p *player) openAlerts() (keys []string) {
	for _, m := range p.world.Messages() {
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == m.Key })
		if !m.Resolved {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// expectOwnCosts checks that no closing message tells of a cut or a countdown that was going on then.
func (p *player) expectOwnCosts() {
	present := func(e incident.Effect) bool {
		return e.Kind == incident.EffectOutcome || e.Kind == incident.EffectCountdown
	}

	for _, m := range p.world.Messages() {
		if m.Resolved && slices.ContainsFunc(m.Incident.Effects, present) {
			p.violate(&p.result.Untrue, "a closing message tells of another fault: %q", m.Text)
		}
	}
}
