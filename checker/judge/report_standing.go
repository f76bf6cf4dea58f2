package judge

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// buildStanding returns the Standing of a Report that is otherwise complete, or nil for hosts without Corosync. Its
// diagnosis is made anew in each Step. Only the costs of failures are kept, for as long as their inputs stay the same.
func buildStanding(f *facts.Facts, r *checker.Report) *checker.ClusterStatus {
	if !f.Clustered {
		return nil
	}

	found := situationOf(f, r)
	diagnosis := found.diagnose()

	state, code := found.grade(diagnosis)
	words := found.headline(diagnosis)
	first := found.subject(diagnosis)
	instruction := found.instruction(diagnosis, first)
	if instruction.Action == "" && (state == checker.NotSafe || state == checker.AtRisk) {
		instruction = describe.WithoutIncident(f)
	}
	instruction.Avoid = describe.Caution(f, instruction)

	next := &f.Standing
	s := &checker.ClusterStatus{
		Diagnosis:   diagnosis,
		State:       state,
		Ground:      code,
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
	if first != nil {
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

// grade returns the state of a diagnosis, and the code of its reason.
func (s *situation) grade(d checker.Diagnosis) (checker.Safety, checker.ReasonCode) {
	switch d {
	case checker.DiagnosisLosingQuorum, checker.DiagnosisExposed, checker.DiagnosisUnobserved, checker.DiagnosisSafe:
		return s.Standing.Status.State, s.Standing.Status.Code

	case checker.DiagnosisHALink:
		return checker.NotSafe, checker.ReasonHALink

	case checker.DiagnosisStandalone, checker.DiagnosisNoCorosync, checker.DiagnosisChanging:
		return checker.SafetyUnknown, checker.ReasonNoCorosync
	case checker.DiagnosisLimit:
		return checker.SafetyUnknown, checker.ReasonLimit

	case checker.DiagnosisTokenAtRisk, checker.DiagnosisWorsening, checker.DiagnosisForecast, checker.DiagnosisReturning:
		return checker.AtRisk, checker.ReasonTokenLoss
	case checker.DiagnosisDevice:
		return checker.AtRisk, checker.ReasonDevice
	case checker.DiagnosisHAStuck, checker.DiagnosisDisarmed, checker.DiagnosisDisk, checker.DiagnosisStorage, checker.DiagnosisGuestsDown:
		return checker.AtRisk, checker.ReasonHA
	case checker.DiagnosisLastPort:
		return checker.AtRisk, checker.ReasonNextFailure
	case checker.DiagnosisEased:
		return checker.AtRisk, checker.ReasonCalm

	case checker.DiagnosisEnded:
		return checker.Recovering, checker.ReasonCalm
	}

	return checker.NotSafe, cmp.Or(s.unsafe, checker.ReasonLost)
}

// subject returns the incident that the headline of a diagnosis is about, or else the most urgent one. It may be nil.
func (s *situation) subject(d checker.Diagnosis) *checker.Incident {
	var named *checker.Incident

	switch d {
	case checker.DiagnosisForced:
		named = cmp.Or(s.dividing, s.ofKind(incident.KindForcedQuorum), s.incidentWith(func(i checker.Incident) bool { return i.Forced() }))
	case checker.DiagnosisOwnCountdown, checker.DiagnosisCountdown:
		named = incident.Open(s.report.Incidents).Explaining(s.NodeID(s.counting.Name))
	case checker.DiagnosisExposed, checker.DiagnosisDevice, checker.DiagnosisGuestsDown:
		named = s.pending
	case checker.DiagnosisTokenAtRisk:
		named = s.threat
	case checker.DiagnosisWorsening:
		named = s.worsening
	case checker.DiagnosisEased:
		named = cmp.Or(s.eased, s.pending)
	case checker.DiagnosisReturning:
		named = s.unstable
	case checker.DiagnosisHALink:
		named = s.ofKind(incident.KindHALink)
	case checker.DiagnosisHAStuck:
		named = s.ofKind(describe.StuckDaemon(s.Facts).Kind())
	case checker.DiagnosisDisarmed:
		named = s.ofKind(incident.KindHADisarmed)
	case checker.DiagnosisSafe, checker.DiagnosisUnobserved:
		named = cmp.Or(s.first, s.incidentWith(func(i checker.Incident) bool { return i.Traits().Lapse && incident.Pressing(i.Instruction) }))
	case checker.DiagnosisDisk:
		named = s.ofKind(incident.KindDisk)
	case checker.DiagnosisStorage:
		named = s.ofKind(incident.KindStorage)
	case checker.DiagnosisLastPort:
		named = s.ofKind(incident.KindPort)
	}

	return cmp.Or(named, s.dividing, s.departure, s.first)
}

// instruction returns the one thing to do for a diagnosis and its incident, which may be nil. It is zero if nothing is known.
func (s *situation) instruction(d checker.Diagnosis, i *checker.Incident) incident.Instruction {
	var asked incident.Instruction
	if i != nil {
		asked = i.Instruction
	}

	switch d {
	case checker.DiagnosisForced:
		return describe.ForcedInstruction(s.Facts)
	case checker.DiagnosisOwnCountdown, checker.DiagnosisCountdown:
		return s.forCountdown()
	case checker.DiagnosisRepaired:
		return incident.Instruction{Action: incident.ActionAwaitRing}
	case checker.DiagnosisCorosyncGone, checker.DiagnosisSplit, checker.DiagnosisCutComing:
		return s.forMissingNodes(asked)

	case checker.DiagnosisGuestsDown:
		if incident.AsksForWork(asked) {
			return asked
		}
		return incident.Instruction{Action: incident.ActionAwaitHA}
	case checker.DiagnosisEnded:
		return incident.Instruction{Action: incident.ActionFindCause}
	case checker.DiagnosisSafe, checker.DiagnosisEased:
		return asked
	}

	return s.forPresentFault(asked)
}

// forCountdown returns what prevents the first reset. If a cut causes it, its incident knows which paths to repair.
func (s *situation) forCountdown() incident.Instruction {
	ofCut := facts.CutExplains(s.counting) && !describe.LastLinkExplains(s.Facts, s.counting)
	if ofCut && s.dividing != nil && incident.Pressing(s.dividing.Instruction) {
		return s.dividing.Instruction
	}

	return describe.ResetInstruction(s.Facts, s.counting, s.report.Incidents)
}

// forMissingNodes returns what the incident that has cost members asks for. Without one, a countdown comes first.
func (s *situation) forMissingNodes(asked incident.Instruction) incident.Instruction {
	explained := cmp.Or(s.dividing, s.departure) != nil && incident.Pressing(asked)
	if s.unsafe == checker.ReasonReset && !explained {
		return describe.ResetInstruction(s.Facts, s.counting, s.report.Incidents)
	}

	return s.forPresentFault(asked)
}

// forPresentFault returns what an incident asks for, if its fault lasts. That a past fault needs no repair says nothing
// about the present one, which has no incident yet.
func (s *situation) forPresentFault(asked incident.Instruction) incident.Instruction {
	switch {
	case incident.Pressing(asked):
		return asked
	case facts.LacksQuorum(s.Facts) && !s.joins():
		return incident.Instruction{Action: incident.ActionRestoreQuorum, Target: checker.NodesTarget(s.Ref(s.Local.ID))}
	}

	return incident.Instruction{}
}
