package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
	"github.com/quorumwatch/quorumwatch/internal/base/urgency"
)

// symptoms are what a diagnosis rests on. Each is found by itself, and is nil or empty if it is absent.
type symptoms struct {
	*facts
	report *Report

	// unsafe is the most important sign that a node has lost quorum, or is about to lose it or to reset.
	unsafe Ground

	// counting is the node that resets first, and own is this node if its watchdog counts down.
	counting, own *HANode

	first    *Incident // the most urgent one
	pending  *Incident // the most urgent one that still asks for work
	dividing *Incident // it tells about the present cut
	outage   *Incident // it has cost members or quorum without a cut
	threat   *Incident // its fault lasts, and is expected to cost the token
	ended    *Incident // the newest whose fault has ended
	eased    *Incident // the newest whose critical part has ended

	forecast  *Finding
	returning *faulttime.Series
}

// symptomsOf examines a Report that lacks only its Standing.
func symptomsOf(f *facts, r *Report) *symptoms {
	s := &symptoms{
		facts:     f,
		report:    r,
		counting:  firstToReset(f),
		dividing:  dividingIncident(f, r.Incidents),
		outage:    outageIncident(f, r.Incidents),
		returning: returningFault(f, r),
	}
	s.unsafe = s.unsafeGround()

	if s.counting != nil && s.counting.Name == f.ownName {
		s.own = s.counting
	}

	moment := urgency.Moment{Now: f.now, Divided: f.split != nil, Resetting: s.counting != nil}
	for _, i := range slices.Backward(moment.Order(r.Incidents)) {
		if s.first = i; urgency.AsksForWork(i.Instruction) {
			s.pending = i
		}
	}
	for k := range r.Incidents {
		s.noteCourse(&r.Incidents[k])
	}

	warns := func(x Finding) bool { return x.Code == CodeLossForecast && x.Severity >= Warning }

	// A survey knows more. A forecast with a wide interval may rest on a single gap.
	counts := f.line.usual == nil && expectedLoss(f).Telling()
	if k := slices.IndexFunc(r.Findings, warns); k >= 0 && counts {
		s.forecast = &r.Findings[k]
	}
	if s.cutOfCostlyLine() != nil {
		s.ended, s.eased = nil, nil
		s.forecast = &Finding{Code: CodeLossForecast, Severity: Warning, Title: lineNote(f)}
	}

	return s
}

// noteCourse notes an incident whose fault has ended, threatens the token, or has eased.
func (s *symptoms) noteCourse(i *Incident) {
	switch {
	case weakensOneLink(s.facts, i) && !threatensToken(s.facts, i): // Its link counts as failing.
	case gapsRecur(s.facts, i), expectedBack(s.facts, i), i.Unprobed(s.now):
		s.threat = cmp.Or(s.threat, i)
	case s.betweenBouts(i) && !threatensToken(s.facts, i):
		s.ended = cmp.Or(s.ended, i)
	case s.hasEnded(i) && (i.Blip() || i.AwaitsNextGap() || fewSpells(i)): // There is nothing to recover from.
	case i.Faint() && !i.HeldByPeer(s.now), awaitsCount(s.facts, i): // The survey will tell.
	case s.hasEnded(i):
		if s.ended == nil || i.Warned.After(s.ended.Warned) {
			s.ended = i
		}
	case threatensToken(s.facts, i):
		s.threat = cmp.Or(s.threat, i)
	case queueReturns(s.facts, i):
		s.ended = cmp.Or(s.ended, i)
	case i.Severity == Critical && s.ago(i.Paged) > 0: // A harmless part of the fault lasts.
		if s.eased == nil || i.Paged.After(s.eased.Paged) {
			s.eased = i
		}
	}
}

// cutOfCostlyLine returns a split that has ended while a line still costs tokens, or nil. The incident of that line opens again
// a minute after that of the split has closed, and the cluster is at risk meanwhile.
func (s *symptoms) cutOfCostlyLine() *Incident {
	if !s.line.present().Hurts() || s.incidentWith(func(i Incident) bool { return i.Steady }) != nil {
		return nil
	}

	if past := s.report.Past; len(past) > 0 && !past[0].Split.IsZero() && s.within(past[0].Ended, time.Minute) {
		return &past[0]
	}
	return s.incidentWith(func(i Incident) bool { return !i.Split.IsZero() && s.hasEnded(&i) })
}

// betweenBouts reports whether a fault that recurs is away, or shows only the first signs of its next bout.
func (s *symptoms) betweenBouts(i *Incident) bool {
	return i.Recurs(s.now) && (s.hasEnded(i) || s.ago(i.Recurrence.Last) > time.Minute)
}

// hasEnded reports whether an incident's fault is absent in this Step, which renews the evidence of any that lasts.
func (s *symptoms) hasEnded(i *Incident) bool {
	return s.ago(i.Warned) > 0 && !lastsUnseen(s.facts, i) || cutEnded(s.facts, i)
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

// formsAsUsual reports whether the ring forms again with all its members, as the incident of a line has announced.
func (s *symptoms) formsAsUsual() bool {
	f := s.facts
	announced := s.incidentWith(func(i Incident) bool {
		recurs := gapsRecur(f, &i) || i.Unprobed(f.now) || habitual(f, &i) && lasts(f, &i)
		survivable := losesModerately(f, &i) || keepsItsMembers(f, &i) || i.UsesFaultyMember(f.now)

		return i.Usual(f.now) || recurs || survivable && threatensToken(f, &i)
	})

	return (announced != nil || s.cutOfCostlyLine() != nil) && f.ring.forming && f.ago(f.ring.lostSince) < f.timers.Membership()
}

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

// firstToReset returns this node if its watchdog counts down, or else the node that resets first, or nil.
func firstToReset(f *facts) (first *HANode) {
	if f.ha == nil {
		return nil
	}

	for k := range f.ha.Nodes {
		switch n := &f.ha.Nodes[k]; {
		case n.Counting != Yes:
		case n.Name == f.ownName:
			return n
		case first == nil || first.Reset == nil || n.Reset != nil && n.Reset.Likely < first.Reset.Likely:
			first = n
		}
	}

	return first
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

// expelled reports whether a peer is outside of the membership although it has not left it cleanly: it was lost, its
// Corosync has run for long enough to join, or others see it in danger.
func expelled(f *facts, p *peer) bool {
	wait := joinWithin
	if p.state.ranOn {
		wait = viewFresh
	}

	return p.member == No && (p.lost() || f.ago(p.state.outsideSince) > wait || pagedByOthers(f, p))
}

// pagedByOthers reports whether this node cannot hear a peer, and another has present evidence of a critical fault of
// that peer itself, such as its countdown.
func pagedByOthers(f *facts, p *peer) bool {
	about := func(i incident.PeerIncident) bool {
		present := !i.Paged.IsZero() && f.ago(i.Paged) < viewFresh && f.ago(i.Warned) < viewFresh
		return present && i.Cause.Own() && slices.Equal(i.Named.Side, []uint32{p.node.ID})
	}

	return p.out && p.member == No && slices.ContainsFunc(peerIncidents(f), about)
}

// joinWithin is how long a Corosync that has started may take to join the others.
const joinWithin = 15 * time.Second

// joins reports whether this node lacks quorum only because its Corosync has just started, and has yet to join a ring that has it.
func (s *symptoms) joins() bool {
	f := s.facts
	starting := s.unsafe == GroundNoQuorum && s.inquorate() && !f.daemon.noQuorum && f.within(f.daemon.runningAt, joinWithin)

	unheard := f.ago(f.started) < 2*bulletinLag
	othersRun := slices.ContainsFunc(f.views, func(v *PeerView) bool { return f.current(v) && v.Corosync && v.Quorate })

	return starting && (othersRun || unheard && f.daemon.seenStart)
}

// memberWithoutQuorum reports whether a member of this ring says that it has no quorum. That happens if it lacks the
// vote of the quorum device.
func memberWithoutQuorum(f *facts, p *peer) bool {
	if p.member != Yes || !f.current(p.view) || !p.view.Corosync || f.ring.young {
		return false
	}

	return !p.view.Quorate && p.view.RingSeq == f.in.Status.RingID.Seq
}

// peersWith returns the peers that meet a condition.
func peersWith(f *facts, condition func(*facts, *peer) bool) (nodes []NodeRef) {
	for _, p := range f.peers {
		if condition(f, p) {
			nodes = append(nodes, f.ref(p.node.ID))
		}
	}

	return nodes
}

// threatensToken reports whether a fault that lasts is expected to cost the token soon.
func threatensToken(f *facts, i *Incident) bool {
	critical := !i.Paged.IsZero() && f.ago(i.Paged) <= viewFresh && !i.Traits().Condition

	// On the only link, loss that is bad enough for an incident costs tokens. The outlook of a few seconds may miss that.
	onlyLink := faulttime.Loses(i) && len(f.in.Cluster.Links) == 1 && !i.Tolerated
	expected := onlyLink || i.Outlook != nil && i.Outlook.TokenLoss.Telling() && comesSoon(i.Outlook.TokenLoss)

	ofLine := i.Steady && !i.Line.Tolerated() || i.HeldByPeer(f.now)

	// The outlook comes and goes with each few seconds of the record, and the state must not follow that.
	pagedOnAllLinks := i.Severity == Critical && i.Place.Link == incident.AllLinks && !i.Tolerated
	costly := i.Cause.Random() && (expected || i.TokenLosses > 0 || pagedOnAllLinks)

	return critical || ofLine || costly || costlyMember(f, i)
}

// costlyMember reports whether a faulty member of a bond has paged or cost a token, or takes the only link down.
func costlyMember(f *facts, i *Incident) bool {
	onlyLink := i.UsesFaultyMember(f.now) && i.Place.Link == incident.AllLinks

	return onlyLink || i.Evidence[incident.Flows] > 0 && (i.Severity == Critical || i.TokenLosses > 0)
}

// lossyToDevice returns the members whose paths to the quorum device are failing. The device is there for a split, and
// without sites no split is among the next failures.
func lossyToDevice(f *facts) []uint32 {
	if f.device == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(f.daemon.members), func(id uint32) bool { return f.device.Node(id).Path != PathDegraded })
}

// returningCalm is for how long the cluster is recovering from a fault that came often, although it costs no token.
const returningCalm = time.Hour

// returningFault returns a fault that comes and goes, if it matters between two of its incidents.
func returningFault(f *facts, r *Report) *faulttime.Series {
	all := faulttime.Returning(f.now, r.Incidents, r.Past)

	for k := range all {
		series, loss := &all[k], expectedLoss(f)

		switch quiet := f.ago(series.Newest.Warned); {
		case loss.Within(lossSoon):
			return series
		case quiet == 0, habitual(f, series.Newest): // It is here now, and the costs of the next failures include it.
		case loss.Within(lossSomeTime), series.Often() && quiet < returningCalm:
			return series
		}
	}

	return nil
}

// expectedLoss returns how often the token is expected to be lost. It is zero without a usable forecast.
func expectedLoss(f *facts) Rate {
	if expected := usableForecast(f); expected != nil {
		return expected.TokenLoss
	}

	return Rate{}
}
