package judge

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// buildStanding returns the cluster status for a Report that is otherwise complete, or nil for a host without Corosync. The
// diagnosis is made anew in each Step. Only the predicted impact of further failures is cached, until its inputs change.
func buildStanding(f *facts.Facts, r *checker.Report) *checker.ClusterStatus {
	if !f.Clustered {
		return nil
	}

	found := situationOf(f, r)
	d := found.diagnose()

	words, first := d.says(found), found.subject(d)
	instruction := found.instruction(d, first)

	next := &f.Standing
	s := &checker.ClusterStatus{
		Diagnosis:   d.name,
		State:       d.state,
		Ground:      found.ground(d),
		Reason:      words.Reason,
		Headline:    words.Shown(),
		Detail:      words.Detail,
		Summary:     words.Summary,
		Lapses:      found.lapses,
		Instruction: instruction,
		Emergency:   describe.Emergency(f),
		Next:        []checker.NextFailure{},
		Reserves:    facts.Reserves(f),
		Present:     next.Present,
		Ports:       f.In.Ports,
		Ceph:        next.Ceph,
		Cabling:     f.In.Cabling,
		Machines:    f.Machines,
		Disks:       f.Disks,
		NoWatchdog:  f.In.NoWatchdog,
	}
	if first != nil && incident.Open(r.Incidents).WithKey(first.Key) != nil {
		s.Incident = first.Key
	}
	if instruction.Action != "" {
		s.Advice = checker.InstructionText(instruction)
	}
	if next.Prospect != nil {
		s.Next, s.SinglePoints, s.SpareNodes = next.Prospect.Next, next.SinglePoints, next.Prospect.SpareNodes
	}

	return s
}

// ground returns the code of the reason for a diagnosis.
func (s *situation) ground(d *diagnosis) checker.ReasonCode {
	if d.state == checker.NotSafe {
		return cmp.Or(d.ground, s.unsafe, checker.ReasonLost)
	}

	return cmp.Or(d.ground, s.Standing.Status.Code)
}

// subject returns the incident that the headline of a diagnosis is about, or else the most urgent one. It may be nil.
func (s *situation) subject(d *diagnosis) (named *checker.Incident) {
	if d.about != nil {
		named = d.about(s)
	}

	return cmp.Or(named, s.dividing, s.departure, s.first)
}

// instruction returns the recommended action for a diagnosis and its incident, which may be nil. It is zero if nothing is known.
func (s *situation) instruction(d *diagnosis, i *checker.Incident) (in incident.Instruction) {
	if i != nil {
		in = i.Instruction
	}

	if d.step != nil {
		in = d.step(s, in)
	} else {
		in = s.forPresentFault(in)
	}
	if in.Action == "" && (d.state == checker.NotSafe || d.state == checker.AtRisk) {
		// An alarming state must always recommend something, even before an incident explains it.
		in = describe.WithoutIncident(s.Facts)
	}

	return describe.Completed(s.Facts, in)
}

// forRemainingFault returns the action while one fault has ended and another continues. A Corosync that was stopped cleanly has
// no incident, so the only action would otherwise be that nothing needs repair.
func (s *situation) forRemainingFault(asked incident.Instruction) incident.Instruction {
	if x := s.faultWithoutIncident(); x != nil && x.Code == checker.CodePeerCorosync && !incident.Pressing(asked) {
		return describe.WithoutIncident(s.Facts)
	}

	return asked
}

// forGuests returns the recommended action while HA has yet to restart guests. A repair comes before waiting for HA.
func (s *situation) forGuests(asked incident.Instruction) incident.Instruction {
	if incident.AsksForWork(asked) {
		return asked
	}

	return incident.Instruction{Action: incident.ActionAwaitHA}
}

// forCountdown returns the action that prevents the next fencing. If a network partition causes the countdown, the incident of that
// partition knows which paths to repair.
func (s *situation) forCountdown(incident.Instruction) incident.Instruction {
	ofCut := facts.CutExplains(s.counting) && !describe.BadLinkExplains(s.Facts, s.counting)
	if ofCut && s.dividing != nil && incident.Pressing(s.dividing.Instruction) {
		return s.dividing.Instruction
	}

	return describe.ResetInstruction(s.Facts, s.counting, s.report.Incidents)
}

// forMissingNodes returns the recommended action of the incident that explains the missing members. If there is no such incident,
// stopping a fencing countdown comes first.
func (s *situation) forMissingNodes(asked incident.Instruction) incident.Instruction {
	explained := cmp.Or(s.dividing, s.departure) != nil && incident.Pressing(asked)
	if s.unsafe == checker.ReasonReset && !explained {
		return describe.ResetInstruction(s.Facts, s.counting, s.report.Incidents)
	}

	return s.forPresentFault(asked)
}

// forPresentFault returns the recommended action of an incident if its fault lasts. The action of a fault that has ended is dropped:
// "nothing to repair" would be wrong for a present fault that has no incident yet.
func (s *situation) forPresentFault(asked incident.Instruction) incident.Instruction {
	switch {
	case incident.Pressing(asked):
		return asked
	case facts.LacksQuorum(s.Facts) && !s.joins():
		return incident.Instruction{Action: incident.ActionRestoreQuorum, Target: checker.NodesTarget(s.Ref(s.Local.ID))}
	}

	return incident.Instruction{}
}
