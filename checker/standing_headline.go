package checker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// A headline has the words of a Standing.
type headline struct {
	// reason says why the cluster has its state, and detail what follows from that.
	reason, detail format.Text

	// short stands for reason in the views. It is empty if they show reason itself.
	short format.Text

	// summary has the clauses of reason if that says who runs.
	summary []format.Text
}

// saying returns a headline without a detail.
func saying(layout string, args ...any) headline {
	return headline{reason: format.Textf(layout, args...)}
}

// so adds what follows from the reason.
func (h headline) so(detail format.Text) headline {
	h.detail = detail

	return h
}

// noting adds a remark to the detail. It may be empty.
func (h headline) noting(note format.Text) headline {
	switch {
	case note.IsZero():
		return h
	case h.detail.String() == "":
		return h.so(note)
	}

	return h.so(format.Textf("%s; %s", h.detail, note))
}

// shown returns the reason as the views show it.
func (h headline) shown() format.Text {
	if h.short.IsZero() {
		return h.reason
	}

	return h.short
}

// headline words a diagnosis.
func (s *symptoms) headline(d Diagnosis) headline {
	f, next := s.facts, &s.standing

	switch d {
	case DiagnosisForced:
		return s.summing(forcedClauses(f))
	case DiagnosisOwnCountdown, DiagnosisCountdown:
		h := saying("%s about to be fenced", namesAnd(resettingNodes(f), "is", "are"))
		h.short = format.TextOf(s.counting.Countdown())

		return h
	case DiagnosisRepaired:
		return s.repairedHeadline()
	case DiagnosisOutage:
		return s.summing(outageClauses(f, s.outage))
	case DiagnosisSplit, DiagnosisCutComing:
		return s.summing(sidesClauses(f, s.dividing))
	case DiagnosisUnsettled:
		return s.unsettledHeadline()
	case DiagnosisNoQuorum:
		return saying("%s has no quorum", f.local.Name)
	case DiagnosisForming:
		return saying("Corosync has lost its token, and the ring is forming again")
	case DiagnosisLost:
		if told := peersWith(f, pagedByOthers); len(told) > 0 {
			return saying("%s not in the membership, and in danger according to other nodes", namesAnd(told, "is", "are"))
		}

		return saying("%s not in the membership, and did not leave cleanly", namesAnd(peersWith(f, expelled), "is", "are"))
	case DiagnosisPeerNoQuorum:
		return saying("%s no quorum", namesAnd(peersWith(f, memberWithoutQuorum), "has", "have"))

	case DiagnosisStandalone:
		return saying("this node is not in a cluster").so(standaloneDetail(f))
	case DiagnosisNoCorosync:
		daemon := &s.report.Corosync
		why := format.TextOf(cmp.Or(daemon.Reason, "Corosync there: "+daemon.State))

		return saying("%s gets no answer from Corosync", cmp.Or(f.local.Name, "this node")).so(why)
	case DiagnosisLimit:
		return saying("the next failures cannot be computed").so(format.Textf("%v", next.err))
	case DiagnosisChanging:
		return saying("the membership is changing")

	case DiagnosisLosingQuorum, DiagnosisExposed:
		return s.exposedHeadline()
	case DiagnosisTokenAtRisk:
		return headline{reason: s.threat.Title, short: s.threat.Fault.Text, detail: tokenRisk(f, s.threat)}
	case DiagnosisDevice:
		return lostDeviceHeadline(f)
	case DiagnosisHAStuck:
		a := haAccount(f, stuckWaits(f, stuckDaemon(f)))

		return headline{reason: a.fault.Text, detail: a.effects[0].Text}
	case DiagnosisDisarmed:
		return conditionHeadline(condition{account: disarmedAccount(f)})
	case DiagnosisDisk:
		return conditionHeadline(diskConditions(f)[0])
	case DiagnosisStorage:
		return conditionHeadline(storageConditions(f)[0])
	case DiagnosisLastPort:
		return conditionHeadline(portCondition(f, faultyPorts(f)))
	case DiagnosisReturning:
		return headline{reason: s.unstable.Fault.Text}

	case DiagnosisEnded:
		return s.endedHeadline()
	case DiagnosisForecast:
		return headline{reason: s.forecast().Title}
	case DiagnosisEased:
		return saying("the worst of the fault ended %s ago", s.wholeAgo(s.eased.Paged)).so(remainingFaults(next))
	case DiagnosisSafe:
		return s.safeHeadline()
	}

	return next.verdict.headline
}

// conditionHeadline names the fault of a condition, and its first effect.
func conditionHeadline(c condition) headline {
	return headline{reason: c.account.fault.Text, detail: c.account.effects[0].Text}
}

// safeHeadline says what the cluster survives, and what that does not cover.
func (s *symptoms) safeHeadline() headline {
	h := s.standing.verdict.headline

	if !haLapse(s.facts).IsZero() { // The guests of a lost node would stay down.
		h.reason = format.TextOf(survival(s.standing.prospect, s.standing.oneLinkAccepted, "quorum"))
	}
	for _, text := range slices.Backward(s.lapses) {
		h.reason = format.Textf("%s; %s", text, h.reason)
	}

	if unknown := unknownLinks(s.in.Cabling, s.machines); len(unknown) > 0 && len(s.in.Cluster.Links) > 1 {
		h = h.noting(format.TextOf(lint.PortsUnknown(unknown)))
	}
	if view := s.report.Proxmox; view != nil {
		decides := func(m proxmox.Missing) bool { return m.Topic == proxmox.TopicHA || m.Topic == proxmox.TopicGuests }
		if i := slices.IndexFunc(view.Missing, decides); i >= 0 {
			h = h.noting(format.TextOf(view.Missing[i].Text))
		}
	}

	return h
}

// endedHeadline says that a level is about to fall. A fault that Corosync only tolerates has not ended, and a queue
// that nobody measures may still be full.
func (s *symptoms) endedHeadline() headline {
	unmeasured := s.ended.Cause == incident.Delay && queueOutOfSight(s.facts, s.ended)
	if s.ended.Tolerated || unmeasured || lasts(s.facts, s.ended) && s.ended.Cause.Random() {
		return headline{reason: s.ended.Fault.Text, detail: s.standing.verdict.reason}
	}

	return saying("the fault ended %s ago", s.wholeAgo(s.ended.Warned)).so(remainingFaults(&s.standing))
}

// summing returns the headline that says in clauses who runs.
func (s *symptoms) summing(clauses []format.Text) headline {
	h := headline{reason: clauses[0], summary: clauses}
	for _, clause := range clauses[1:] {
		h.reason = format.Textf("%s; %s", h.reason, clause)
	}
	if s.unsafe == GroundSplit {
		h.detail = s.split.Text
	}

	return h
}

// repairedHeadline says that the network is back, and what has yet to follow.
func (s *symptoms) repairedHeadline() headline {
	const back = "the network is back"

	f := s.facts
	if hasSides(f) && sideDecided(f) {
		return s.summing(append([]format.Text{format.TextOf(back)}, settledClauses(f)...))
	}

	h := saying(back + ", and Corosync is forming a new ring")
	if resetting := resettingNodes(f); len(resetting) > 0 {
		h = saying(back+", but the countdown on %s has not stopped yet", listed(resetting))
	}
	if s.own != nil && s.own.Reset != nil {
		h.detail = format.Textf("unless it stops, %s will be fenced in %s", s.own.Name, *s.own.Reset)
	}

	return h
}

// unsettledHeadline says what keeps the ring from settling.
func (s *symptoms) unsettledHeadline() headline {
	if i := s.dividing; i != nil && !s.split.Transitive && !revived(s.facts, i) {
		return s.summing([]format.Text{i.Fault.Text, format.TextOf("the ring cannot settle, and any node may lose quorum")})
	}

	return headline{reason: splitReason(s.split), detail: s.split.Text}
}

// exposedHeadline says which fault makes the next failure cost more.
func (s *symptoms) exposedHeadline() headline {
	f, h := s.facts, s.standing.verdict.headline

	// Until the ring drops such a member, the costs of failures see only that knet has lost its links.
	dying := peersWith(f, func(f *facts, p *peer) bool { return p.inRing() && corosyncStopped(f, p) })
	if corosyncHangs(f, dying) {
		return saying("Corosync does not answer on %s", listed(dying)).so(h.detail)
	}
	if len(dying) > 0 {
		return saying("Corosync is not running on %s", listed(dying)).so(h.detail)
	}

	// The costs of failures know only that a link is failing. They lack its figure, and would call a full queue, or a pause of bouts, present loss.
	if open := s.report.Incidents; len(open) == 1 && len(f.standing.present.Down) == 0 && failsItsLink(f, &open[0]) {
		return headline{reason: open[0].Fault.Text, detail: h.detail}
	}

	return h
}

// lostDeviceHeadline says who has lost the quorum device, or whose path to it is failing.
func lostDeviceHeadline(f *facts) headline {
	if next := &f.standing; len(next.present.NoDevice) > 0 {
		return saying("%s", strings.Join(next.prospect.Faults, ", and ")).
			so(format.TextOf("in a split, a side without its vote may lose quorum"))
	}

	return saying("%s packets on the way to the QDevice", namesAnd(f.refs(lossyToDevice(f)), "loses", "lose")).
		so(format.TextOf("in a split, its vote may come too late or not at all"))
}

// wholeAgo returns the time since t in whole seconds, at least one.
func (s *symptoms) wholeAgo(t time.Time) string { return format.Whole(max(time.Second, s.ago(t))) }

// splitReason words an Outcome in a short sentence.
func splitReason(o *Outcome) format.Text {
	switch {
	case !o.Transitive:
		return format.TextOf("some nodes cannot reach each other, and the ring does not settle")
	case o.Happened:
		return format.TextOf("the cluster has split")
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
		return format.TextOf("the cluster is about to split")
	case !certain:
		return format.Textf("%s about to lose quorum", namesAnd(losers, "may be", "may be"))
	}

	return format.Textf("%s about to lose quorum", namesAnd(losers, "is", "are"))
}

// standaloneDetail says what the agent does without a cluster. On a host beside one, that is what the API shows of it.
func standaloneDetail(f *facts) format.Text {
	pve := &f.in.Proxmox
	if pve.Standalone != No {
		return format.TextOf("the agent begins to watch when the node creates or joins a cluster")
	}

	online := 0
	for _, n := range pve.Nodes {
		if n.Online == Yes {
			online++
		}
	}
	text := format.Textf("the API of %s shows cluster %s with %d of %d nodes online (quorum: %s)",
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

// remainingFaults names the faults that make no failure cost more, and what may fail in spite of them.
func remainingFaults(state *standingState) format.Text {
	if len(state.prospect.Faults) == 0 {
		return state.verdict.reason
	}

	return format.Textf("%s; %s", strings.Join(state.prospect.Faults, ", and "), state.verdict.reason)
}
