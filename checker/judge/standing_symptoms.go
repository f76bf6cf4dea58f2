package judge

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// situation is what a diagnosis rests on. Each is found by itself, and is nil or empty if it is absent.
type situation struct {
	*facts.Facts
	report *checker.Report

	// unsafe is the most important symptom that a node has lost quorum, or is about to lose it or to reset.
	unsafe checker.ReasonCode

	// counting is the node that resets first, and own is this node if its watchdog counts down.
	counting, own *checker.HANode

	// lapses names the protection that is missing.
	lapses []format.Text

	first     *checker.Incident // the most urgent one
	pending   *checker.Incident // the most urgent one that still asks for work
	dividing  *checker.Incident // it tells about the present cut
	departure *checker.Incident // it has cost members or quorum without a cut
	threat    *checker.Incident // its place is costly or urgent, and its fault lasts or is expected back
	worsening *checker.Incident // its round trips grow, or have yet to return to the usual
	unstable  *checker.Incident // the cluster has had one alarm after another
	eased     *checker.Incident // its level has yet to fall, and its fault goes on in a milder form
	ended     *checker.Incident // the newest whose level has yet to fall, and whose fault has ended
	lasting   *checker.Incident // its fault goes on or is expected back, at a level that stays
}

// situationOf examines a Report that lacks only its Standing.
func situationOf(f *facts.Facts, r *checker.Report) *situation {
	s := &situation{
		Facts:     f,
		report:    r,
		lapses:    describe.Lapses(f),
		counting:  facts.FirstToReset(f),
		dividing:  describe.DividingIncident(f, r.Incidents),
		departure: describe.DepartureIncident(f, r.Incidents),
	}

	if s.counting != nil && s.counting.Name == f.OwnName {
		s.own = s.counting
	}

	moment := incident.Moment{Now: f.Now, Divided: f.Split != nil, Resetting: s.counting != nil}
	for _, i := range slices.Backward(moment.Order(r.Incidents)) {
		if i.Traits().Lapse { // Their steps repair no other fault.
			continue
		}
		if s.first = i; incident.AsksForWork(i.Instruction) {
			s.pending = i
		}
	}
	for k := range r.Incidents {
		s.noteCourse(&r.Incidents[k])
	}
	if k := slices.IndexFunc(r.Noted, func(i checker.Incident) bool { return i.Tolerated }); k >= 0 {
		s.lasting = cmp.Or(s.lasting, &r.Noted[k])
	}
	s.unsafe = facts.UnsafeReason(f, s.formsAsUsual())

	return s
}

// noteCourse notes an incident that threatens the token, or else whether its fault goes on.
func (s *situation) noteCourse(i *checker.Incident) {
	v, lasts := &i.Verdict, i.Course == incident.Lasts
	if i.Worsens() {
		s.worsening = cmp.Or(s.worsening, i)
	}

	switch condition := i.Traits().Condition; {
	case i.Kind == policy.Unstable && lasts:
		s.unstable = i
	case v.ActiveLevel >= policy.Costly && (v.Kind != policy.Cut || v.Expected(s.Now) || lasts), s.stillLoses(i), describe.LossOutlastsCut(s.Facts, i):
		s.threat = cmp.Or(s.threat, i)
	case v.Level == policy.Urgent && v.ActiveLevel == policy.NoSpare && lasts:
		s.eased = i
	case v.Level == policy.Unusual && i.Unusual != nil: // It costs nothing.
		s.lasting = cmp.Or(s.lasting, i)
	case i.Traits().Lapse && lasts: // The headline has it in every state.
	case condition && lasts, v.ActiveLevel > policy.Unusual && (v.Expected(s.Now) || lasts): // The costs of the next failures have it.
		s.lasting = cmp.Or(s.lasting, i)
	case lasts, i.Tolerated: // A fault that Corosync only tolerates has not ended.
		s.eased = cmp.Or(s.eased, i)
	case s.ended == nil || s.ended.Kind == policy.Unstable || i.Kind != policy.Unstable && i.Warned.After(s.ended.Warned):
		s.ended = i // A cluster counts as unstable for long after its last fault.
	}
}

// stillLoses reports whether a costly place goes on losing packets while no estimate of its cost is at hand. Only new timers,
// a forecast or the end of the loss are good news.
func (s *situation) stillLoses(i *checker.Incident) bool {
	v := &i.Verdict
	unjudged := !i.Line.Judged() && v.Tuned.Before(v.Recurrence.First)

	return v.Level == policy.Costly && i.Cause == incident.Loss && unjudged && s.Within(i.Warned, facts.EvidenceFor)
}

// forecast returns the warning of a token loss for which no loss analysis has found a line, or nil. A wide interval may rest on one gap.
func (s *situation) forecast() *checker.Finding {
	warns := func(x checker.Finding) bool {
		return x.Code == checker.CodeLossForecast && x.Severity >= checker.Warning
	}

	k := slices.IndexFunc(s.report.Findings, warns)
	if k < 0 || s.Line() != nil || !s.In.Forecast.TokenLoss.Telling() {
		return nil
	}

	return &s.report.Findings[k]
}

// formsAsUsual reports whether a known fault has cost the token, and the ring has time left to form again with all its members.
func (s *situation) formsAsUsual() bool {
	return cmp.Or(s.threat, s.worsening) != nil && s.Ring.Forming && !s.Ring.Stuck
}

// inquorate reports whether the Report says that this node has no quorum.
func (s *situation) inquorate() bool { return s.report.Quorum.Known && !s.report.Quorum.Quorate }

// incidentWith returns the first open incident that meets a condition, or nil.
func (s *situation) incidentWith(condition func(checker.Incident) bool) *checker.Incident {
	if k := slices.IndexFunc(s.report.Incidents, condition); k >= 0 {
		return &s.report.Incidents[k]
	}

	return nil
}

// ofKind returns the open incident of a kind, or nil.
func (s *situation) ofKind(kind incident.Kind) *checker.Incident {
	return s.incidentWith(func(i checker.Incident) bool { return i.Kind == kind })
}

// joins reports whether this node lacks quorum only because its Corosync has just started, and has yet to join a ring that has it.
func (s *situation) joins() bool {
	f := s.Facts
	starting := s.unsafe == checker.ReasonNoQuorum && s.inquorate() && !f.Daemon.NoQuorum && f.Within(f.Daemon.RunningAt, facts.JoinWithin)

	unheard := f.Ago(f.Started) < 2*facts.BulletinLag
	othersRun := slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool { return f.Current(v) && v.Corosync && v.Quorate })

	return starting && (othersRun || unheard && f.Daemon.SeenStart)
}

// lossyToDevice returns the members whose paths to the quorum device are failing. The device is there for a split, and
// without sites no split is among the next failures.
func lossyToDevice(f *facts.Facts) []uint32 {
	if f.Device == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(f.Daemon.Members), func(id uint32) bool { return f.Device.Node(id).Path != checker.PathDegraded })
}

// faultRemains reports whether a fault goes on that makes no failure cost more. A dead or lossy link may have no
// incident yet, and the headline names every link that the next failures count as down or failing.
func (s *situation) faultRemains() bool {
	links := s.Standing.Present

	return s.lasting != nil || len(links.Down)+len(links.Failing) > 0 || s.faultWithoutIncident() != nil
}

// faultWithoutIncident returns a warning about a lossy path that belongs to no incident, or about a stopped Corosync, or nil.
func (s *situation) faultWithoutIncident() *checker.Finding {
	for k := range s.report.Findings {
		x := &s.report.Findings[k]

		// The incident of a network fault may list a stopped Corosync among its findings, although its repair starts no Corosync.
		isFault := (x.Code == checker.CodePathLoss && x.Incident == "") || x.Code == checker.CodePeerCorosync
		if isFault && x.Severity >= checker.Warning {
			return x
		}
	}

	return nil
}

// hasSides reports whether a cut divides the cluster into sides whose nodes reach each other.
func hasSides(f *facts.Facts) bool {
	return f.Split != nil && f.Split.Transitive && len(f.Split.Partitions) > 1
}

// onlyWaits reports whether the network is repaired, and nothing else needs to be done to make the ring whole.
func (s *situation) onlyWaits() bool {
	if n := cmp.Or(s.own, s.counting); n != nil && !facts.RepairSaves(n) {
		return false
	}
	if s.unsafe == "" || s.Danger.Has(outage.BadLink) {
		return false
	}
	if s.Danger.Repaired {
		return true
	}

	// This node may have seen the cut only in the bulletins of others.
	i := cmp.Or(s.dividing, s.departure, s.first)

	return i != nil && i.Instruction.Action == incident.ActionAwaitRing && !slices.ContainsFunc(s.report.Incidents, s.stillDivides)
}

// stillDivides reports whether an incident keeps nodes apart, or keeps them from voting, and asks for a repair.
func (s *situation) stillDivides(i checker.Incident) bool {
	costly := describe.Divides(s.Facts, &i) || len(i.Lost) > 0 || i.NoQuorum

	return costly && !i.Traits().Condition && incident.AsksForWork(i.Instruction)
}

// resetsWithoutCut reports whether this node is about to reset, and neither a cut nor its repair says more.
func (s *situation) resetsWithoutCut() bool {
	if s.own == nil {
		return false
	}

	return !facts.CutExplains(s.own) || !hasSides(s.Facts) && s.departure == nil && !s.onlyWaits()
}

// ofCountdown returns the incident that explains the first reset, or nil.
func (s *situation) ofCountdown() *checker.Incident {
	return incident.Open(s.report.Incidents).Explaining(s.NodeID(s.counting.Name))
}

// tolerated returns the fault that goes on without an incident because Corosync tolerates it, or nil.
func (s *situation) tolerated() *checker.Incident {
	if s.lasting == nil || !s.lasting.Tolerated {
		return nil
	}

	return s.lasting
}

// firstOrLapse returns the most urgent fault, or else missing protection that asks for a step, or nil.
func (s *situation) firstOrLapse() *checker.Incident {
	return cmp.Or(s.first, s.tolerated(), s.incidentWith(func(i checker.Incident) bool { return i.Traits().Lapse && incident.Pressing(i.Instruction) }))
}
