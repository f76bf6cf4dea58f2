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

// situation has the inputs of a diagnosis. Each field is determined independently, and is nil or empty if it does not apply.
type situation struct {
	*facts.Facts
	report *checker.Report

	// unsafe is the most important sign that a node has lost quorum, is about to lose it, or is about to be fenced.
	unsafe checker.ReasonCode

	// counting is the node that will be fenced first, and own is the same node if it is the local one.
	counting, own *checker.HANode

	// lapses names the protection that is missing.
	lapses []format.Text

	first     *checker.Incident // the most urgent incident
	pending   *checker.Incident // the most urgent incident that still needs a repair
	dividing  *checker.Incident // explains the present network partition
	departure *checker.Incident // has cost members or quorum without a partition, as when Corosync stops
	threat    *checker.Incident // causes token timeouts, and its fault lasts or is expected to return
	worsening *checker.Incident // its latency is rising, or has not returned to the usual
	unstable  *checker.Incident // the cluster has had one alarm after another
	eased     *checker.Incident // its level has yet to fall, and its fault continues in a milder form
	ended     *checker.Incident // the newest incident whose fault has ended, and which is in its recovery period
	lasting   *checker.Incident // its fault continues or is expected to return, at an unchanged level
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
		if i.Traits().Lapse {
			// Missing protection, such as disarmed HA, is never the most urgent incident: restoring it repairs no fault.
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

// noteCourse assigns an open incident to the fields of the situation, by its level and by whether its fault continues.
func (s *situation) noteCourse(i *checker.Incident) {
	v, lasts := &i.Verdict, i.Course == incident.Lasts
	if i.Worsens() {
		s.worsening = cmp.Or(s.worsening, i)
	}

	switch condition := i.Traits().Condition; {
	case i.Kind == policy.Unstable && lasts:
		s.unstable = i
	case v.ActiveLevel >= policy.Costly && (v.Kind != policy.Cut || v.Expected(s.Now) || lasts), s.stillLoses(i), describe.LossOutlastsCut(s.Facts, i):
		// The fault causes token timeouts. A network partition that has ended counts only if it is expected to return.
		s.threat = cmp.Or(s.threat, i)
	case v.Level == policy.Urgent && v.ActiveLevel == policy.NoSpare && lasts:
		// The danger is over, but a backup link is still missing.
		s.eased = i
	case v.Level == policy.Unusual && i.Unusual != nil:
		// The latency is unusual, but harmless.
		s.lasting = cmp.Or(s.lasting, i)
	case i.Traits().Lapse && lasts:
		// The headline names missing protection in every state, so it needs no field here.
	case condition && lasts, v.ActiveLevel > policy.Unusual && (v.Expected(s.Now) || lasts):
		// The prediction of the next failures already accounts for this fault.
		s.lasting = cmp.Or(s.lasting, i)
	case lasts, i.Tolerated: // A fault that Corosync only tolerates has not ended.
		s.eased = cmp.Or(s.eased, i)
	case s.ended == nil || s.ended.Kind == policy.Unstable || (i.Kind != policy.Unstable && i.LastEvidence.After(s.ended.LastEvidence)):
		// Keep the fault that ended last. The incident of an unstable cluster stays open long after the last fault, so any other
		// incident says better when that ended.
		s.ended = i
	}
}

// stillLoses reports whether packet loss that has caused token timeouts continues while there is no forecast for it. A missing
// forecast is not an improvement: only new timers, a better forecast or the end of the loss are.
func (s *situation) stillLoses(i *checker.Incident) bool {
	v := &i.Verdict
	unjudged := !i.Line.Judged() && v.Tuned.Before(v.Recurrence.First)

	return v.Level == policy.Costly && i.Cause == incident.Loss && unjudged && s.Within(i.LastEvidence, facts.EvidenceFor)
}

// forecast returns the finding that predicts token timeouts without a persistent fault to explain them, or nil. A forecast with a
// wide confidence interval is ignored, because it may be based on a single gap.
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

// formsAsUsual reports whether a known fault has caused a token timeout, and the ring still has time to re-form with all its
// members.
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

// joins reports whether this node lacks quorum only because its Corosync has just started, and has yet to join a ring with quorum.
// Without this exception, every boot would show as Not safe.
func (s *situation) joins() bool {
	f := s.Facts
	starting := s.unsafe == checker.ReasonNoQuorum && s.inquorate() && !f.Daemon.NoQuorum && f.Within(f.Daemon.RunningAt, facts.JoinWithin)

	// Just after the start of the agent, no bulletin can have shown yet that the others have quorum.
	unheard := f.Ago(f.Started) < 2*facts.BulletinLag
	othersRun := slices.ContainsFunc(f.Views, func(v *checker.PeerView) bool { return f.Current(v) && v.Corosync && v.Quorate })

	return starting && (othersRun || (unheard && f.Daemon.SeenStart))
}

// lossyToDevice returns the members whose paths to the QDevice are degraded. This needs its own check: the QDevice matters in a
// network partition, and without known sites no partition is among the predicted failures.
func lossyToDevice(f *facts.Facts) []uint32 {
	if f.Device == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(f.Daemon.Members), func(id uint32) bool { return f.Device.Node(id).Path != checker.PathDegraded })
}

// faultRemains reports whether a fault continues that makes no further failure more harmful. A dead or lossy link counts even before
// it has an incident, or the headline would say "the fault ended" next to the name of that link.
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

// hasSides reports whether a network partition divides the cluster into sides whose nodes reach each other.
func hasSides(f *facts.Facts) bool {
	return f.Split != nil && f.Split.Transitive && len(f.Split.Partitions) > 1
}

// onlyWaits reports whether the network is repaired, and nothing else needs to be done to make the ring whole.
func (s *situation) onlyWaits() bool {
	if n := cmp.Or(s.own, s.counting); n != nil && !facts.RepairSaves(n) {
		// The repair of the network does not stop this countdown, so "wait" would be the wrong advice.
		return false
	}
	if s.unsafe == "" || s.Danger.Has(outage.BadLink) {
		return false
	}
	if s.Danger.Repaired {
		return true
	}

	// This node may know the partition only from the bulletins of others, and then has no repair of its own to observe.
	i := cmp.Or(s.dividing, s.departure, s.first)

	return i != nil && i.Instruction.Action == incident.ActionAwaitRing && !slices.ContainsFunc(s.report.Incidents, s.stillDivides)
}

// stillDivides reports whether an incident keeps nodes apart, or keeps them from voting, and asks for a repair.
func (s *situation) stillDivides(i checker.Incident) bool {
	costly := describe.Divides(s.Facts, &i) || len(i.Lost) > 0 || i.NoQuorum

	return costly && !i.Traits().Condition && incident.AsksForWork(i.Instruction)
}

// resetsWithoutCut reports whether this node is about to be fenced, and neither a network partition nor its repair explains that
// better.
func (s *situation) resetsWithoutCut() bool {
	if s.own == nil {
		return false
	}

	return !facts.CutExplains(s.own) || (!hasSides(s.Facts) && s.departure == nil && !s.onlyWaits())
}

// ofCountdown returns the incident that explains the next fencing, or nil.
func (s *situation) ofCountdown() *checker.Incident {
	return incident.Open(s.report.Incidents).Explaining(s.NodeID(s.counting.Name))
}

// tolerated returns the fault that continues without an alert because Corosync tolerates it, or nil.
func (s *situation) tolerated() *checker.Incident {
	if s.lasting == nil || !s.lasting.Tolerated {
		return nil
	}

	return s.lasting
}

// firstOrLapse returns the most urgent fault, or else missing protection that needs an action, or nil.
func (s *situation) firstOrLapse() *checker.Incident {
	return cmp.Or(s.first, s.tolerated(), s.incidentWith(func(i checker.Incident) bool { return i.Traits().Lapse && incident.Pressing(i.Instruction) }))
}
