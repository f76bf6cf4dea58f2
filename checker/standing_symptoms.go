package checker

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// symptoms are what a diagnosis rests on. Each is found by itself, and is nil or empty if it is absent.
type symptoms struct {
	*facts
	report *Report

	// unsafe is the most important sign that a node has lost quorum, or is about to lose it or to reset.
	unsafe Ground

	// counting is the node that resets first, and own is this node if its watchdog counts down.
	counting, own *HANode

	// lapses names the protection that is missing.
	lapses []format.Text

	first    *Incident // the most urgent one
	pending  *Incident // the most urgent one that still asks for work
	dividing *Incident // it tells about the present cut
	outage   *Incident // it has cost members or quorum without a cut
	threat   *Incident // its place is costly or urgent, and its fault lasts or is expected back
	unstable *Incident // the cluster has had one alarm after another
	eased    *Incident // it is still urgent, but what is left of its fault costs only a spare
	ended    *Incident // the newest whose level has yet to fall
}

// symptomsOf examines a Report that lacks only its Standing.
func symptomsOf(f *facts, r *Report) *symptoms {
	s := &symptoms{
		facts:    f,
		report:   r,
		lapses:   lapses(f),
		counting: firstToReset(f),
		dividing: dividingIncident(f, r.Incidents),
		outage:   outageIncident(f, r.Incidents),
	}

	if s.counting != nil && s.counting.Name == f.ownName {
		s.own = s.counting
	}

	moment := incident.Moment{Now: f.now, Divided: f.split != nil, Resetting: s.counting != nil}
	for _, i := range slices.Backward(moment.Order(r.Incidents)) {
		if i.Kind == incident.KindHADisarmed || i.Kind == incident.KindAgentAway { // Their steps repair no other fault.
			continue
		}
		if s.first = i; incident.AsksForWork(i.Instruction) {
			s.pending = i
		}
	}
	for k := range r.Incidents {
		s.noteCourse(&r.Incidents[k])
	}
	s.unsafe = s.unsafeGround()

	return s
}

// noteCourse notes an incident that threatens the token, or whose fault has ended.
func (s *symptoms) noteCourse(i *Incident) {
	v := &i.Verdict

	switch condition := i.Traits().Condition; {
	case i.Kind == policy.Unstable && !s.hasEnded(i):
		s.unstable = i
	case v.Stands >= policy.Costly && (v.Kind != policy.Cut || v.Expected(s.now) || !s.hasEnded(i)):
		s.threat = cmp.Or(s.threat, i)
	case v.Level == policy.Urgent && v.Stands == policy.NoSpare && !s.hasEnded(i):
		s.eased = i
	case condition && !s.hasEnded(i), v.Stands > policy.Noted && (v.Expected(s.now) || !s.hasEnded(i)): // The costs of the next failures have it.
	case s.ended == nil || i.Warned.After(s.ended.Warned):
		s.ended = i
	}
}

// forecast returns the warning of a token loss for which no survey has found a line, or nil. A wide interval may rest on one gap.
func (s *symptoms) forecast() *Finding {
	warns := func(x Finding) bool { return x.Code == CodeLossForecast && x.Severity >= Warning }

	k := slices.IndexFunc(s.report.Findings, warns)
	if k < 0 || s.line() != nil || !s.in.Forecast.TokenLoss.Telling() {
		return nil
	}

	return &s.report.Findings[k]
}

// hasEnded reports whether an incident's fault is absent in this Step, which renews the evidence of any that lasts.
func (s *symptoms) hasEnded(i *Incident) bool {
	if i.Cause.Random() {
		return !lasts(s.facts, i)
	}

	return s.ago(i.Warned) > 0 || cutEnded(s.facts, i)
}

// unsafeGround returns the most important sign that the cluster is not safe, or "".
func (s *symptoms) unsafeGround() Ground {
	f := s.facts
	resetting := resettingNodes(f)

	switch {
	case slices.Contains(resetting, NodeRef{Name: f.ownName}):
		return GroundReset
	case f.split != nil: // It includes the resets of other nodes.
		return GroundSplit
	case len(resetting) > 0:
		return GroundReset
	case s.inquorate():
		return GroundNoQuorum
	case !f.ring.lostSince.IsZero() && !s.formsAsUsual():
		return GroundForming
	case len(peersWith(f, expelled)) > 0:
		return GroundLost
	case len(peersWith(f, memberWithoutQuorum)) > 0:
		return GroundNoQuorum
	}

	return ""
}

// formsAsUsual reports whether a known fault has cost the token, and the ring has time left to form again with all its members.
func (s *symptoms) formsAsUsual() bool { return s.threat != nil && s.ring.forming && !s.ring.stuck }

// inquorate reports whether the Report says that this node has no quorum.
func (s *symptoms) inquorate() bool { return s.report.Quorum.Known && !s.report.Quorum.Quorate }

// incidentWith returns the first open incident that meets a condition, or nil.
func (s *symptoms) incidentWith(condition func(Incident) bool) *Incident {
	if k := slices.IndexFunc(s.report.Incidents, condition); k >= 0 {
		return &s.report.Incidents[k]
	}

	return nil
}

// ofKind returns the open incident of a kind, or nil.
func (s *symptoms) ofKind(kind incident.Kind) *Incident {
	return s.incidentWith(func(i Incident) bool { return i.Kind == kind })
}

// withCountdown returns the open incident that has the running countdown of a node, or nil.
func (s *symptoms) withCountdown(n *HANode) *Incident {
	runs := func(r incident.Reset) bool { return r.Name == n.Name && r.Running() }

	return s.incidentWith(func(i Incident) bool { return slices.ContainsFunc(i.Resets, runs) })
}

// resettingNodes returns the nodes whose watchdogs count down. Another node whose time is over has been reset already.
func resettingNodes(f *facts) (nodes []NodeRef) {
	if f.ha == nil {
		return nil
	}

	for i := range f.ha.Nodes {
		n := &f.ha.Nodes[i]
		if n.Counting == Yes && (n.Reset == nil || n.Reset.Latest > 0 || n.Name == f.ownName) {
			nodes = append(nodes, NodeRef{Name: n.Name})
		}
	}

	return nodes
}

// joins reports whether this node lacks quorum only because its Corosync has just started, and has yet to join a ring that has it.
func (s *symptoms) joins() bool {
	f := s.facts
	starting := s.unsafe == GroundNoQuorum && s.inquorate() && !f.daemon.noQuorum && f.within(f.daemon.runningAt, joinWithin)

	unheard := f.ago(f.started) < 2*bulletinLag
	othersRun := slices.ContainsFunc(f.views, func(v *PeerView) bool { return f.current(v) && v.Corosync && v.Quorate })

	return starting && (othersRun || unheard && f.daemon.seenStart)
}

// lossyToDevice returns the members whose paths to the quorum device are failing. The device is there for a split, and
// without sites no split is among the next failures.
func lossyToDevice(f *facts) []uint32 {
	if f.device == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(f.daemon.members), func(id uint32) bool { return f.device.Node(id).Path != PathDegraded })
}
