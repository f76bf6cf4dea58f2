package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// headline words a diagnosis.
func (s *situation) headline(d checker.Diagnosis) facts.Headline {
	f, next := s.Facts, &s.Standing

	switch d {
	case checker.DiagnosisForced:
		return s.summing(describe.ForcedClauses(f))
	case checker.DiagnosisOwnCountdown, checker.DiagnosisCountdown:
		h := facts.HeadlineOf("%s about to be fenced", facts.NamesWithVerb(f.Danger.Resetting, "is", "are"))
		h.Short = format.TextOf(s.counting.Countdown())

		return h
	case checker.DiagnosisHALink:
		return conditionHeadline(describe.LastLinkCondition(f, s.report.Incidents))
	case checker.DiagnosisRepaired:
		return s.repairedHeadline()
	case checker.DiagnosisCorosyncGone:
		return s.summing(departureClauses(f, s.departure, s.report.Incidents))
	case checker.DiagnosisSplit, checker.DiagnosisCutComing:
		return s.summing(sidesClauses(f, s.dividing))
	case checker.DiagnosisUnsettled:
		return s.unsettledHeadline()
	case checker.DiagnosisNoQuorum:
		return facts.HeadlineOf("%s has no quorum", f.Local.Name)
	case checker.DiagnosisForming:
		return facts.HeadlineOf("Corosync has lost its token, and the ring is forming again")
	case checker.DiagnosisLost:
		if told := facts.PeersWith(f, facts.PagedByOthers); len(told) > 0 {
			return facts.HeadlineOf("%s not in the membership, and in danger according to other nodes", facts.NamesWithVerb(told, "is", "are"))
		}

		return facts.HeadlineOf("%s not in the membership, and did not leave cleanly", facts.NamesWithVerb(facts.PeersWith(f, facts.Expelled), "is", "are"))
	case checker.DiagnosisPeerNoQuorum:
		return facts.HeadlineOf("%s no quorum", facts.NamesWithVerb(facts.PeersWith(f, facts.MemberWithoutQuorum), "has", "have"))

	case checker.DiagnosisStandalone:
		return facts.HeadlineOf("this node is not in a cluster").So(standaloneDetail(f))
	case checker.DiagnosisNoCorosync:
		daemon := &s.report.Corosync
		why := format.TextOf(cmp.Or(daemon.Reason, "Corosync there: "+daemon.State))

		return facts.HeadlineOf("%s gets no answer from Corosync", cmp.Or(f.Local.Name, "this node")).So(why)
	case checker.DiagnosisLimit:
		return facts.HeadlineOf("the next failures cannot be computed").So(format.Textf("%v", next.Err))
	case checker.DiagnosisChanging:
		return facts.HeadlineOf("the membership is changing")

	case checker.DiagnosisLosingQuorum, checker.DiagnosisExposed:
		return s.exposedHeadline()
	case checker.DiagnosisTokenAtRisk:
		if describe.LossOutlastsCut(f, s.threat) {
			return facts.Headline{Reason: describe.LossAfterCut(f, s.threat)}
		}

		return facts.Headline{Reason: s.threat.Title, Short: s.threat.Fault.Text, Detail: describe.TokenRisk(f, s.threat)}
	case checker.DiagnosisWorsening:
		return facts.Headline{Reason: s.worsening.Title, Short: s.worsening.Fault.Text, Detail: describe.RiseRisk(s.worsening)}
	case checker.DiagnosisDevice:
		return lostDeviceHeadline(f)
	case checker.DiagnosisHAStuck:
		a := describe.HAAccount(f, describe.StuckWaits(f, describe.StuckDaemon(f)))

		return facts.Headline{Reason: a.Fault.Text, Detail: a.Effects[0].Text}
	case checker.DiagnosisDisarmed:
		return conditionHeadline(describe.Condition{Account: describe.DisarmedAccount(f)})
	case checker.DiagnosisDisk:
		return conditionHeadline(describe.DiskConditions(f)[0])
	case checker.DiagnosisStorage:
		return conditionHeadline(describe.StorageConditions(f)[0])
	case checker.DiagnosisLastPort:
		return conditionHeadline(describe.PortCondition(f, describe.FaultyPorts(f)))
	case checker.DiagnosisGuestsDown:
		n := facts.AwaitedGuests(f)

		return facts.HeadlineOf("%s %s down, and HA has yet to restart %s", format.Count(n, "guest"), format.Plural(n, "is", "are"), format.Plural(n, "it", "them"))
	case checker.DiagnosisReturning:
		return facts.Headline{Reason: s.unstable.Fault.Text}

	case checker.DiagnosisEnded:
		return facts.HeadlineOf("the fault ended %s ago", s.wholeAgo(s.ended.Warned)).So(remainingFaults(next))
	case checker.DiagnosisForecast:
		return facts.Headline{Reason: s.forecast().Title}
	case checker.DiagnosisEased:
		return s.easedHeadline()
	case checker.DiagnosisSafe:
		return s.safeHeadline()
	}

	return next.Status.Headline
}

// conditionHeadline names the fault of a condition, and its first effect.
func conditionHeadline(c describe.Condition) facts.Headline {
	return facts.Headline{Reason: c.Account.Fault.Text, Detail: c.Account.Effects[0].Text}
}

// safeHeadline says what the cluster survives, and what that does not cover.
func (s *situation) safeHeadline() facts.Headline {
	h := s.Standing.Status.Headline

	atStake := !describe.HALapse(s.Facts).IsZero() || len(s.In.FailingReplications) > 0
	if atStake || !facts.GuestsSurvive(s.Facts) { // The guests of a lost node may stay down, or lose data.
		h.Reason = format.TextOf(facts.SurvivalText(s.Standing.Prospect, s.Standing.OneLinkAccepted, "quorum", facts.LowReserve(s.Facts)))
	}
	for _, text := range slices.Backward(s.lapses) {
		h.Reason = format.Textf("%s; %s", text, h.Reason)
	}

	if unknown := checker.UnknownLinks(s.In.Cabling, s.Machines); len(unknown) > 0 && len(s.In.Cluster.Links) > 1 {
		h = h.Noting(format.TextOf(lint.PortsUnknown(unknown)))
	}
	if view := s.report.Proxmox; view != nil {
		decides := func(m proxmox.Missing) bool { return m.Topic == proxmox.TopicHA || m.Topic == proxmox.TopicGuests }
		if i := slices.IndexFunc(view.Missing, decides); i >= 0 {
			h = h.Noting(format.TextOf(view.Missing[i].Text))
		}
	}

	return h
}

// easedHeadline names the fault that goes on, and says why the cluster is not called safe yet.
func (s *situation) easedHeadline() facts.Headline {
	next := &s.Standing
	waits := format.Textf("this state ends if things stay calm; %s", next.Status.Reason)

	switch i := cmp.Or(s.eased, s.ended); {
	case i.Cause == incident.Delay && describe.QueueOutOfSight(s.Facts, i): // Nobody knows that it is better.
		return facts.Headline{Reason: i.Fault.Text, Detail: next.Status.Reason}
	case s.goesOn(i):
		return facts.Headline{Reason: i.Fault.Text, Detail: waits}
	case s.lasting != nil:
		return facts.HeadlineOf("one fault has ended, but %s", s.lasting.Fault.Text).So(waits)
	case len(next.Prospect.Faults) > 0:
		return facts.HeadlineOf("the worst is over, but %s", strings.Join(next.Prospect.Faults, ", and ")).So(waits)
	case s.lossWithoutIncident() != nil:
		return facts.HeadlineOf("one fault has ended, but %s", s.lossWithoutIncident().Title).So(waits)
	}

	return facts.HeadlineOf("the worst is over").So(waits)
}

// summing returns the headline that says in clauses who runs.
func (s *situation) summing(clauses []format.Text) facts.Headline {
	h := facts.Headline{Reason: clauses[0], Summary: clauses}
	for _, clause := range clauses[1:] {
		h.Reason = format.Textf("%s; %s", h.Reason, clause)
	}
	if s.unsafe == checker.ReasonSplit {
		h.Detail = s.Split.Text
	}

	return h
}

// repairedHeadline says that the network is back, and what has yet to follow.
func (s *situation) repairedHeadline() facts.Headline {
	const back = "the network is back"

	f := s.Facts
	if hasSides(f) && facts.SideDecided(f) {
		return s.summing(append([]format.Text{format.TextOf(back)}, settledClauses(f)...))
	}

	h := facts.HeadlineOf(back + ", and Corosync is forming a new ring")
	if resetting := f.Danger.Resetting; len(resetting) > 0 {
		h = facts.HeadlineOf(back+", but the countdown on %s has not stopped yet", checker.ListNodes(resetting))
	}
	if s.own != nil && s.own.Reset != nil {
		h.Detail = format.Textf("unless it stops, %s will be fenced in %s", s.own.Name, *s.own.Reset)
	}

	return h
}

// unsettledHeadline says what keeps the ring from settling.
func (s *situation) unsettledHeadline() facts.Headline {
	if i := s.dividing; i != nil && !s.Split.Transitive && !describe.Revived(s.Facts, i) {
		return s.summing([]format.Text{i.Fault.Text, format.TextOf("the ring cannot settle, and any node may lose quorum")})
	}

	return facts.Headline{Reason: splitReason(s.Split), Detail: s.Split.Text}
}

// exposedHeadline says which fault makes the next failure cost more.
func (s *situation) exposedHeadline() facts.Headline {
	f, h := s.Facts, s.Standing.Status.Headline

	// Until the ring drops such a member, the costs of failures see only that knet has lost its links.
	dying := facts.PeersWith(f, func(f *facts.Facts, p *facts.Peer) bool { return p.InRing() && facts.CorosyncStopped(f, p) })
	if facts.CorosyncHangs(f, dying) {
		return facts.HeadlineOf("Corosync does not answer on %s", checker.ListNodes(dying)).So(h.Detail)
	}
	if len(dying) > 0 {
		return facts.HeadlineOf("Corosync is not running on %s", checker.ListNodes(dying)).So(h.Detail)
	}

	// The costs of failures know only that a link is failing. They lack its figure, and would call a full queue, or a pause of occurrences, present loss.
	if open := s.report.Incidents; len(open) == 1 && len(f.Standing.Present.Down) == 0 && facts.FailsItsLink(f, &open[0]) {
		return facts.Headline{Reason: open[0].Fault.Text, Detail: h.Detail}
	}

	return h
}

// lostDeviceHeadline says who has lost the quorum device, or whose path to it is failing.
func lostDeviceHeadline(f *facts.Facts) facts.Headline {
	if next := &f.Standing; len(next.Present.NoDevice) > 0 {
		return facts.HeadlineOf("%s", strings.Join(next.Prospect.Faults, ", and ")).
			So(format.TextOf("in a split, a side without its vote may lose quorum"))
	}

	return facts.HeadlineOf("%s packets on the way to the QDevice", facts.NamesWithVerb(f.Refs(lossyToDevice(f)), "loses", "lose")).
		So(format.TextOf("in a split, its vote may come too late or not at all"))
}

// wholeAgo returns the time since t in whole seconds, at least one.
func (s *situation) wholeAgo(t time.Time) string { return format.Whole(max(time.Second, s.Ago(t))) }

// splitReason words an Outcome in a short sentence.
func splitReason(o *checker.Outcome) format.Text {
	switch {
	case !o.Transitive:
		return format.TextOf("some nodes cannot reach each other, and the ring does not settle")
	case o.Happened:
		return format.TextOf("the cluster has split")
	}

	var losers []checker.NodeRef
	certain := true
	for _, p := range o.Partitions {
		if !p.Quorate && !p.Apart && p.Basis != checker.BasisUnknown {
			losers = append(losers, p.Nodes...)
			certain = certain && p.Certain
		}
	}

	switch {
	case len(losers) == 0:
		return format.TextOf("the cluster is about to split")
	case !certain:
		return format.Textf("%s about to lose quorum", facts.NamesWithVerb(losers, "may be", "may be"))
	}

	return format.Textf("%s about to lose quorum", facts.NamesWithVerb(losers, "is", "are"))
}

// standaloneDetail says what the agent does without a cluster. On a host beside one, that is what the API shows of it.
func standaloneDetail(f *facts.Facts) format.Text {
	pve := &f.In.Proxmox
	if pve.Standalone != checker.No {
		return format.TextOf("the agent begins to watch when the node creates or joins a cluster")
	}

	online := 0
	for _, n := range pve.Nodes {
		if n.Online == checker.Yes {
			online++
		}
	}
	text := format.Textf("the API of %s shows cluster %s with %d of %d nodes online (quorum: %s)",
		pve.View, pve.ClusterName, online, len(pve.Nodes), pve.Quorate)

	if f.HA == nil || f.HA.State == "" {
		return text
	}

	var armed []string
	for _, n := range f.HA.Nodes {
		if n.Armed == checker.Yes {
			armed = append(armed, n.Name)
		}
	}
	text.Addf("; HA is %s", f.HA.State)
	if len(armed) > 0 {
		text.Addf(" on %s", strings.Join(armed, " "))
	}
	return text
}

// remainingFaults names the faults that make no failure cost more, and what may fail in spite of them.
func remainingFaults(state *facts.StandingState) format.Text {
	if len(state.Prospect.Faults) == 0 {
		return state.Status.Reason
	}

	return format.Textf("%s; %s", strings.Join(state.Prospect.Faults, ", and "), state.Status.Reason)
}
