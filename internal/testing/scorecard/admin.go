package scorecard

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// This file has what an administrator does during a case.

func cureIn(r *checker.Report) []string {
	if cure := r.Standing.Instruction.Mitigation; cure != nil {
		return cure.Set
	}

	for k := range r.Incidents {
		if cure := r.Incidents[k].Instruction.Mitigation; cure != nil {
			return cure.Set
		}
	}
	return nil
}

// ownTimers are timers that an administrator may choose against packet loss. The agents propose none for that, but they
// must judge a cluster that has them.
var ownTimers = []string{
	"totem.interface.*.knet_ping_interval=200", "totem.interface.*.knet_ping_timeout=2150", "totem.token_retransmit=100", "totem.miss_count_const=2",
}

// applyCure edits corosync.conf as an agent has proposed, or else with ownTimers, and reloads it.
func (p *recorder) applyCure() {
	set := p.record.Cure
	if set == nil {
		set = ownTimers
	}

	cured, err := withCure(p.c, set)
	if err != nil {
		p.t.Fatal(err)
	}

	p.record.tell(p.Now(), "admin    applies %v", set)
	if err := p.Reload(string(cured.Text)); err != nil {
		p.t.Fatal(err)
	}
}

// readDeadline plans the repair for the latest deadline that any agent gives, because each of them must hold.
func (p *recorder) readDeadline() {
	p.record.Deadline = NoDeadline

	var latest time.Duration
	for _, s := range p.seen {
		if i := s.report.Standing.Instruction; i.Deadline != nil && len(i.Saves) > 0 {
			p.record.Deadline = NoTimeLeft
			latest = max(latest, s.report.At.Sub(p.Start)+i.Deadline.Duration())
		}
	}

	if latest >= p.Now()+time.Second {
		p.record.Deadline = Held
		p.At(latest, p.repair)
	}
	p.record.tell(p.Now(), "admin    reads the deadline: %.1f", latest.Seconds())
}

func (p *recorder) repair() {
	p.record.tell(p.Now(), "admin    repairs the network")
	p.record.quorum.changeAt(p.Now())

	p.Repair()
}

// takeEmergencyStep pastes the line that the status of a node has.
func (p *recorder) takeEmergencyStep() {
	for _, n := range allNodes(p.c.Cluster) {
		if r := p.Report(n); r != nil && r.Standing.Emergency != nil && p.Paste(r.Standing.Emergency.Command) {
			p.record.tell(p.Now(), "admin    takes the emergency step")
			return
		}
	}
	p.t.Errorf("%s: no node shows the emergency step after %v", p.c.Name, p.Now())
}
