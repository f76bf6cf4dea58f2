package checker

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// buildStanding returns the Standing of a Report that is otherwise complete, or nil for hosts without Corosync. Its
// diagnosis is made anew in each Step. Only the costs of failures are kept, for as long as their inputs stay the same.
func buildStanding(f *facts, r *Report) *Standing {
	if !f.clustered {
		return nil
	}

	found := symptomsOf(f, r)
	diagnosis := found.diagnose()

	state, ground := found.grade(diagnosis)
	words := found.headline(diagnosis)
	first := found.subject(diagnosis)
	instruction := cautious(f, found.instruction(diagnosis, first))

	next := &f.standing
	s := &Standing{
		Diagnosis:   diagnosis,
		State:       state,
		Ground:      ground,
		Reason:      words.reason,
		Headline:    words.shown(),
		Detail:      words.detail,
		Summary:     words.summary,
		Lapses:      found.lapses,
		Instruction: instruction,
		Next:        []NextFailure{},
		Present:     next.present,
		Ports:       f.in.Ports,
		Ceph:        next.ceph,
		Cabling:     f.in.Cabling,
		Machines:    f.machines,
		Disks:       f.disks,
		NoWatchdog:  f.in.NoWatchdog,
	}
	if first != nil {
		s.Incident = first.Key
	}
	if instruction.Action != "" {
		s.Advice = instructionText(instruction)
	}
	if next.prospect != nil {
		s.Next, s.SinglePoints, s.SpareNodes = next.prospect.Next, next.singlePoints, next.prospect.SpareNodes
	}

	return s
}

// grade returns the state of a diagnosis, and its ground.
func (s *symptoms) grade(d Diagnosis) (Safety, Ground) {
	switch d {
	case DiagnosisLosingQuorum, DiagnosisExposed, DiagnosisUnobserved, DiagnosisSafe:
		return s.standing.verdict.state, s.standing.verdict.ground

	case DiagnosisStandalone, DiagnosisNoCorosync, DiagnosisChanging:
		return SafetyUnknown, GroundNoCorosync
	case DiagnosisLimit:
		return SafetyUnknown, GroundLimit

	case DiagnosisTokenAtRisk, DiagnosisForecast, DiagnosisReturning:
		return AtRisk, GroundTokenLoss
	case DiagnosisDevice:
		return AtRisk, GroundDevice
	case DiagnosisHAStuck, DiagnosisDisarmed, DiagnosisDisk, DiagnosisStorage:
		return AtRisk, GroundHA
	case DiagnosisLastPort:
		return AtRisk, GroundNextFailure

	case DiagnosisEnded, DiagnosisEased:
		return Recovering, GroundCalm
	}

	return NotSafe, cmp.Or(s.unsafe, GroundLost)
}

// subject returns the incident that the headline of a diagnosis is about, or else the most urgent one. It may be nil.
func (s *symptoms) subject(d Diagnosis) *Incident {
	var named *Incident

	switch d {
	case DiagnosisForced:
		named = cmp.Or(s.dividing, s.ofKind(incident.KindForcedQuorum), s.incidentWith(func(i Incident) bool { return i.Forced() }))
	case DiagnosisOwnCountdown, DiagnosisCountdown:
		named = s.withCountdown(s.counting)
	case DiagnosisExposed, DiagnosisDevice:
		named = s.pending
	case DiagnosisTokenAtRisk:
		named = s.threat
	case DiagnosisReturning:
		named = s.unstable
	case DiagnosisHAStuck:
		named = s.ofKind(stuckDaemon(s.facts).Kind())
	case DiagnosisDisarmed:
		named = s.ofKind(incident.KindHADisarmed)
	case DiagnosisSafe, DiagnosisUnobserved:
		named = cmp.Or(s.first, s.ofKind(incident.KindAgentAway))
	case DiagnosisDisk:
		named = s.ofKind(incident.KindDisk)
	case DiagnosisStorage:
		named = s.ofKind(incident.KindStorage)
	case DiagnosisLastPort:
		named = s.ofKind(incident.KindPort)
	}

	return cmp.Or(named, s.dividing, s.outage, s.first)
}

// instruction returns the one thing to do for a diagnosis and its incident, which may be nil. It is zero if nothing is known.
func (s *symptoms) instruction(d Diagnosis, i *Incident) incident.Instruction {
	var asked incident.Instruction
	if i != nil {
		asked = i.Instruction
	}

	switch d {
	case DiagnosisForced:
		return forcedInstruction(s.facts)
	case DiagnosisOwnCountdown, DiagnosisCountdown:
		return s.forCountdown()
	case DiagnosisRepaired:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	case DiagnosisOutage, DiagnosisSplit, DiagnosisCutComing:
		return s.forMissingNodes(asked)

	case DiagnosisEnded, DiagnosisEased:
		if i != nil && s.hasEnded(i) && !i.Tolerated && !i.Traits().Condition { // The headline says that its fault has ended.
			return incident.Instruction{Action: incident.ActionFindCause}
		}
		return asked
	case DiagnosisSafe:
		return asked
	}

	return s.forPresentFault(asked)
}

// forCountdown returns what prevents the first reset. If a cut causes it, its incident knows which paths to repair.
func (s *symptoms) forCountdown() incident.Instruction {
	if cutExplains(s.counting) && s.dividing != nil && incident.Pressing(s.dividing.Instruction) {
		return s.dividing.Instruction
	}

	return resetInstruction(s.facts, s.counting)
}

// forMissingNodes returns what the incident that has cost members asks for. Without one, a countdown comes first.
func (s *symptoms) forMissingNodes(asked incident.Instruction) incident.Instruction {
	explained := cmp.Or(s.dividing, s.outage) != nil && incident.Pressing(asked)
	if s.unsafe == GroundReset && !explained {
		return resetInstruction(s.facts, s.counting)
	}

	return s.forPresentFault(asked)
}

// forPresentFault returns what an incident asks for, if its fault lasts. That a past fault needs no repair says nothing
// about the present one, which has no incident yet.
func (s *symptoms) forPresentFault(asked incident.Instruction) incident.Instruction {
	switch {
	case incident.Pressing(asked):
		return asked
	case lacksQuorum(s.facts) && !s.joins():
		return incident.Instruction{Action: incident.ActionRestoreQuorum, Target: nodesTarget(s.ref(s.local.ID))}
	}

	return incident.Instruction{}
}
