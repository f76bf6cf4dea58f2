package checker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/urgency"
)

// verdictOf is a Standing without its failures.
func verdictOf(state Safety, ground Ground, reason, detail units.Text) *Standing {
	return &Standing{State: state, Ground: ground, Reason: reason, Headline: reason, Detail: detail}
}

// buildStanding returns the Standing of a Report that is otherwise complete, or nil for hosts without Corosync. Its
// state is decided anew in each Step. Only the costs of failures are kept, for as long as their inputs stay the same.
func buildStanding(f *facts, r *Report) *Standing {
	if !f.clustered {
		return nil
	}

	state := &f.standing

	s := unsafeStanding(f, r)
	if s == nil {
		s = unknownStanding(f, r, state)
	}
	if s == nil {
		s = quorateStanding(f, r, state)
	}

	addSummary(s, f, r.Incidents)
	addInstruction(s, f, r)

	s.Next = []NextFailure{}
	s.Present = state.present
	s.Ports = state.ports
	s.Ceph = state.ceph
	s.Cabling = f.in.Cabling
	s.NoWatchdog = f.in.NoWatchdog
	if state.prospect != nil {
		s.Next = state.prospect.Next
		s.SinglePoints = state.singlePoints
		s.SpareNodes = state.prospect.SpareNodes
	}

	return s
}

// addInstruction adds the incident to repair first, and the one thing to do.
func addInstruction(s *Standing, f *facts, r *Report) {
	counting := firstToReset(f)

	moment := urgency.Moment{Now: f.now, Divided: r.Outcome != nil, Resetting: counting != nil}
	if order := moment.Order(r.Incidents); len(order) > 0 {
		s.Incident, s.Instruction, s.Advice = order[0].Key, order[0].Instruction, order[0].Advice
	}

	// The instruction belongs to the headline, even if another fault of HA is more severe.
	named := func(i Incident) bool { return s.Ground == GroundHA && i.Kind == stuckDaemon(f).Kind() }
	if k := slices.IndexFunc(r.Incidents, named); k >= 0 {
		s.Incident, s.Instruction = r.Incidents[k].Key, r.Incidents[k].Instruction
	}

	dividing := dividingIncident(f, r.Incidents)
	if i := cmp.Or(dividing, outageIncident(f, r.Incidents)); i != nil {
		s.Incident, s.Instruction = i.Key, i.Instruction
	}

	switch {
	case forcedQuorum(f):
		s.Instruction = forcedInstruction(f)
		if dividing == nil {
			s.Incident = incident.KindForcedQuorum.Traits().Key
		}
	case len(s.Summary) > 0 && urgency.Pressing(s.Instruction) && (dividing != nil || f.split == nil):
	case counting != nil && (counting.Name == f.ownName || s.Ground == GroundReset):
		s.Instruction = resetInstruction(f, counting)
	case lacksQuorum(f) && !urgency.Pressing(s.Instruction):
		s.Instruction = incident.Instruction{Action: incident.ActionRestoreQuorum, Target: nodesTarget(f.ref(f.local.ID))}
	}

	if k := slices.IndexFunc(r.Incidents, func(i Incident) bool { return i.Key == s.Incident }); k >= 0 && s.State == Recovering {
		if i := &r.Incidents[k]; f.ago(i.Warned) > 0 && !i.Traits().Condition { // The headline says that its fault has ended.
			s.Instruction = incident.Instruction{Action: incident.ActionFindCause}
		}
	}

	// That a past fault needs no repair says nothing about the present one, which has no incident yet.
	if s.Instruction.Action == incident.ActionFindCause && (s.State == AtRisk || s.State == NotSafe) {
		s.Instruction, s.Advice = incident.Instruction{}, units.Text{}
	}

	if s.Instruction.Action != "" {
		s.Instruction = cautious(f, s.Instruction)
		s.Advice = instructionText(s.Instruction)
	}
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

// unsafeStanding returns the verdict if a node has lost quorum, or is about to lose it or to reset.
func unsafeStanding(f *facts, r *Report) *Standing {
	notSafe := func(ground Ground, format string, args ...any) *Standing {
		return verdictOf(NotSafe, ground, units.Textf(format, args...), units.Text{})
	}

	// An Outcome includes the resets of other nodes.
	resetting := resettingNodes(f)
	if len(resetting) > 0 && (r.Outcome == nil || slices.Contains(resetting, NodeRef{Name: f.ownName})) {
		return notSafe(GroundReset, "%s about to reset", namesAnd(resetting, "is", "are"))
	}
	if o := r.Outcome; o != nil {
		return verdictOf(NotSafe, GroundSplit, splitReason(o), o.Text)
	}
	if r.Quorum.Known && !r.Quorum.Quorate {
		return notSafe(GroundNoQuorum, "%s has no quorum", f.local.Name)
	}
	if !f.ring.lostSince.IsZero() {
		return notSafe(GroundForming, "Corosync has lost its token, and the ring is forming again")
	}
	if lost := peersWith(f, expelled); len(lost) > 0 {
		return notSafe(GroundLost, "%s not in the membership, and did not leave cleanly", namesAnd(lost, "is", "are"))
	}
	if inquorate := peersWith(f, memberWithoutQuorum); len(inquorate) > 0 {
		return notSafe(GroundNoQuorum, "%s no quorum", namesAnd(inquorate, "has", "have"))
	}

	return nil
}

// splitReason words an Outcome in a short sentence.
func splitReason(o *Outcome) units.Text {
	switch {
	case !o.Transitive:
		return units.TextOf("some nodes cannot reach each other, and the ring does not settle")
	case o.Happened:
		return units.TextOf("the cluster has split")
	}

	var losers []NodeRef
	certain := true
	for _, p := range o.Partitions {
		if !p.Quorate && !p.Apart && p.Basis != BasisUnknown {
			losers = append(losers, p.Nodes...)
			certain = certain && p.Certain
		}
	}

	switch {
	case len(losers) == 0:
		return units.TextOf("the cluster is about to split")
	case !certain:
		return units.Textf("%s about to lose quorum", namesAnd(losers, "may be", "may be"))
	}

	return units.Textf("%s about to lose quorum", namesAnd(losers, "is", "are"))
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

// expelled reports whether a peer is outside of the membership although it has not left it cleanly: it was lost, or its
// Corosync runs.
func expelled(f *facts, p *peer) bool {
	runs := f.current(p.view) && p.view.Corosync && p.view.At.After(p.state.leftAt.Add(viewFresh))

	return p.member == No && (p.lost() || runs)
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

// unknownStanding returns the verdict if the costs of failures cannot be computed.
func unknownStanding(f *facts, r *Report, state *standingState) *Standing {
	switch {
	case f.standalone:
		reason := units.TextOf("this node is not in a cluster")

		return verdictOf(SafetyUnknown, GroundNoCorosync, reason, standaloneDetail(f))
	case !r.Corosync.Fresh || !r.Quorum.Known || state.present == nil:
		reason := units.Textf("%s gets no answer from Corosync", cmp.Or(f.local.Name, "this node"))
		detail := units.TextOf(cmp.Or(r.Corosync.Reason, "Corosync there: "+r.Corosync.State))

		return verdictOf(SafetyUnknown, GroundNoCorosync, reason, detail)
	case state.err != nil:
		reason := units.TextOf("the next failures cannot be computed")

		return verdictOf(SafetyUnknown, GroundLimit, reason, units.Textf("%v", state.err))
	case state.prospect == nil:
		return verdictOf(SafetyUnknown, GroundNoCorosync, units.TextOf("the membership is changing"), units.Text{})
	}

	return nil
}

// standaloneDetail says what the agent does without a cluster. On a host beside one, that is what the API shows of it.
func standaloneDetail(f *facts) units.Text {
	pve := &f.in.Proxmox
	if pve.Standalone != No {
		return units.TextOf("the agent begins to watch when the node creates or joins a cluster")
	}

	online := 0
	for _, n := range pve.Nodes {
		if n.Online == Yes {
			online++
		}
	}
	text := units.Textf("the API of %s shows cluster %s with %d of %d nodes online (quorum: %s)",
		pve.View, pve.ClusterName, online, len(pve.Nodes), pve.Quorate)

	if f.ha == nil || f.ha.State == "" {
		return text
	}

	var armed []string
	for _, n := range f.ha.Nodes {
		if n.Armed == Yes {
			armed = append(armed, n.Name)
		}
	}
	text.Addf("; HA is %s", f.ha.State)
	if len(armed) > 0 {
		text.Addf(" on %s", strings.Join(armed, " "))
	}
	return text
}

// quorateStanding returns the verdict for a settled ring with quorum.
func quorateStanding(f *facts, r *Report, state *standingState) *Standing {
	found := state.verdict
	if found.State >= AtRisk {
		// Until the ring drops such a member, the costs of failures see only that knet has lost its links.
		dying := peersWith(f, func(f *facts, p *peer) bool { return p.inRing() && corosyncStopped(f, p) })
		if len(dying) > 0 {
			found.Reason = units.Textf("Corosync is not running on %s", listed(dying))
			found.Headline = found.Reason
		}

		return &found
	}

	var calm, eased *Incident
	for k := range r.Incidents {
		i := &r.Incidents[k]
		switch {
		case f.ago(i.Warned) > 0: // Each Step renews the evidence of a fault that lasts.
			if calm == nil || i.Warned.After(calm.Warned) {
				calm = i
			}
		case threatensToken(f, i):
			s := verdictOf(AtRisk, GroundTokenLoss, i.Title, units.TextOf("a token loss is expected soon"))
			s.Headline = i.Fault.Text

			return s
		case i.Severity == Critical && f.ago(i.Paged) > 0: // A harmless part of the fault lasts.
			if eased == nil || i.Paged.After(eased.Paged) {
				eased = i
			}
		}
	}

	if s := cmp.Or(deviceStanding(f, state), haStanding(f)); s != nil {
		return s
	}

	switch {
	case found.State == SafetyUnknown:
		return &found
	case calm != nil:
		reason := units.Textf("the fault ended %s ago", units.Whole(max(time.Second, f.ago(calm.Warned))))

		return verdictOf(Recovering, GroundCalm, reason, found.Reason)
	case eased != nil:
		reason := units.Textf("the worst of the fault ended %s ago", units.Whole(max(time.Second, f.ago(eased.Paged))))

		return verdictOf(Recovering, GroundCalm, reason, remainingFaults(state))
	}

	forecast := slices.IndexFunc(r.Findings, func(x Finding) bool {
		return x.Code == CodeLossForecast && x.Severity >= Warning
	})
	if forecast >= 0 {
		return verdictOf(AtRisk, GroundTokenLoss, r.Findings[forecast].Title, units.Text{})
	}

	return cmp.Or(returningStanding(f, r), &found)
}

// remainingFaults names the faults that make no failure cost more, and what may fail in spite of them.
func remainingFaults(state *standingState) units.Text {
	if len(state.prospect.Faults) == 0 {
		return state.verdict.Reason
	}

	return units.Textf("%s; %s", strings.Join(state.prospect.Faults, ", and "), state.verdict.Reason)
}

// threatensToken reports whether a fault that lasts is expected to cost the token soon.
func threatensToken(f *facts, i *Incident) bool {
	critical := !i.Paged.IsZero() && f.ago(i.Paged) <= viewFresh && !i.Traits().Condition
	expected := i.Outlook != nil && comesSoon(i.Outlook.TokenLoss)

	return critical || (i.Cause.Random() && (expected || i.TokenLosses > 0))
}
