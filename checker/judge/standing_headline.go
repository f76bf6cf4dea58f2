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

// This file has the headlines of the diagnoses.

func (s *situation) countdownHeadline() facts.Headline {
	all := checker.Fence(checker.SubjectOf(s.Danger.Resetting), nil, true)

	// The map shows every countdown, so the headline must not seem to know only the first.
	short := format.TextOf(s.counting.Countdown())
	others := slices.DeleteFunc(slices.Clone(s.Danger.Resetting), func(n checker.NodeRef) bool { return n.Name == s.counting.Name })
	if len(others) > 0 {
		short = format.Textf("%s; %s counting down too", short, facts.NamesWithVerb(others, "is", "are"))
	}

	return facts.Headline{Reason: all.Text(), Short: short}
}

func (s *situation) lastLinkHeadline() facts.Headline {
	a := describe.BadLinkCondition(s.Facts, s.report.Incidents).Account

	return facts.HeadlineOf("%s: %s", a.Effects[0].Text, a.Fault.Text)
}

func (s *situation) sidesHeadline() facts.Headline {
	return s.summing(sidesClauses(s.Facts, s.dividing))
}

func (s *situation) noQuorumHeadline() facts.Headline {
	q := s.report.Quorum
	own := checker.Statement{Who: checker.Subject{Name: s.Local.Name}, Verb: checker.LosesQuorum}

	return facts.Headline{Reason: own.Text(), Detail: format.Textf("%d of %d votes are present, and %d are needed", q.Total, q.Expected, q.Needed)}
}

func (s *situation) lostHeadline() facts.Headline {
	if reported := facts.PeersWith(s.Facts, facts.PagedByOthers); len(reported) > 0 {
		return facts.HeadlineOf("%s not in the membership, and in danger according to other nodes", facts.NamesWithVerb(reported, "is", "are"))
	}

	expelled := facts.PeersWith(s.Facts, facts.Expelled)

	return facts.HeadlineOf("%s not in the membership, but should be", facts.NamesWithVerb(expelled, "is", "are"))
}

func (s *situation) noCorosyncHeadline() facts.Headline {
	daemon := &s.report.Corosync
	why := format.TextOf(cmp.Or(daemon.Reason, "the last query of Corosync had the result \""+daemon.State+"\""))

	return facts.HeadlineOf("%s gets no answer from Corosync", cmp.Or(s.Local.Name, "this node")).So(why)
}

func (s *situation) limitHeadline() facts.Headline {
	return facts.HeadlineOf("the impact of further failures cannot be predicted").So(format.Textf("%v", s.Standing.Err))
}

func (s *situation) threatHeadline() facts.Headline {
	if describe.LossOutlastsCut(s.Facts, s.threat) {
		return facts.Headline{Reason: describe.LossAfterCut(s.Facts, s.threat)}
	}

	return facts.Headline{Reason: s.threat.Title, Short: s.threat.Fault.Text, Detail: describe.TokenRisk(s.Facts, s.threat)}
}

func (s *situation) guestsDownHeadline() facts.Headline {
	return facts.Headline{Reason: describe.AwaitedClause(facts.GuestsDown(s.Facts), facts.AwaitedGuests(s.Facts))}
}

func (s *situation) endedHeadline() facts.Headline {
	ago := format.Whole(max(time.Second, s.Ago(s.ended.LastEvidence)))

	return facts.HeadlineOf("the fault ended %s ago", ago).So(remainingFaults(&s.Standing))
}

// conditionHeadline names the fault of a condition, and its first effect.
func conditionHeadline(c describe.Condition) facts.Headline {
	return facts.Headline{Reason: c.Account.Fault.Text, Detail: c.Account.Effects[0].Text}
}

// safeHeadline says what the cluster survives, and what that does not cover.
func (s *situation) safeHeadline() facts.Headline {
	h := s.Standing.Status.Headline

	atStake := !describe.HALapse(s.Facts).IsZero() || len(s.In.FailingReplications) > 0
	if atStake || !facts.GuestsSurvive(s.Facts) {
		// The guests of a failed node may stay down or lose data, so claim only that quorum survives.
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

	// A recommended action makes sense only next to its fault, so a fault that continues comes before what the cluster survives.
	if i := cmp.Or(s.first, s.tolerated()); i != nil && (i.Tolerated || incident.Pressing(i.Instruction)) {
		return facts.Headline{Reason: h.Reason, Short: i.Fault.Text, Detail: repairSoon(i)}.Noting(h.Reason).Noting(h.Detail)
	}

	return h
}

// repairSoon says how urgent a fault is that Corosync tolerates, or that has stopped growing. It is empty for other faults.
func repairSoon(i *checker.Incident) format.Text {
	switch {
	case i.Tolerated:
		return format.TextOf("the fault has not ended: repair it this week")
	case i.StaysUnusual() && !i.Worsens():
		return format.TextOf("the latency is stable")
	}

	return format.Text{}
}

// easedHeadline names the fault that continues, and says why the cluster is not called safe yet.
func (s *situation) easedHeadline() facts.Headline {
	next := &s.Standing
	waits := format.Textf("this state will clear if the cluster stays stable; %s", next.Status.Reason)

	switch i := s.eased; {
	case i != nil:
		return facts.Headline{Reason: i.Fault.Text, Detail: repairSoon(i)}.Noting(waits)
	case s.lasting != nil:
		return facts.HeadlineOf("one fault has ended, but %s", s.lasting.Fault.Text).So(waits)
	case len(next.Prospect.Faults) > 0:
		return facts.HeadlineOf("the worst is over, but %s", strings.Join(next.Prospect.Faults, ", and ")).So(waits)
	case s.faultWithoutIncident() != nil:
		return facts.HeadlineOf("one fault has ended, but %s", s.faultWithoutIncident().Title).So(waits)
	}

	return facts.HeadlineOf("the worst is over").So(waits)
}

// summing joins clauses about the sides of a network partition into a headline.
func (s *situation) summing(clauses []format.Text) facts.Headline {
	h := facts.Headline{Reason: clauses[0], Summary: clauses}
	for _, clause := range clauses[1:] {
		h.Reason = format.Textf("%s; %s", h.Reason, clause)
	}

	// Predict fencing only before the membership changes. Afterwards the clauses or the recommended action have the countdown.
	if o := s.Split; o != nil && !o.Happened && s.counting == nil && o.ResetCost != nil && len(o.ResetCost.Resets) > 0 {
		h.Detail = format.Textf("if this lasts, %s", o.ResetCost.Foreseen())
	}

	return h
}

// repairedHeadline says that all nodes answer again, and what has yet to follow. A node that has only booted looks the same
// as a repaired network, so the headline claims no repair.
func (s *situation) repairedHeadline() facts.Headline {
	const back = "all nodes answer again"

	f := s.Facts
	if hasSides(f) && f.Split.Decided() {
		return s.summing(append([]format.Text{format.TextOf(back)}, settledClauses(f)...))
	}

	h := facts.HeadlineOf(back + ", and Corosync is forming a new ring")
	if resetting := f.Danger.Resetting; len(resetting) > 0 {
		h = facts.HeadlineOf(back+", but the watchdog countdown on %s has not stopped yet", checker.ListNodes(resetting))
	}
	if s.own != nil && s.own.Reset != nil {
		h.Detail = format.Textf("unless it stops, %s", s.own.Fence())
	}

	return h
}

// unsettledHeadline says what keeps the ring from settling.
func (s *situation) unsettledHeadline() facts.Headline {
	if i := s.dividing; i != nil && !s.Split.Transitive && !describe.Revived(s.Facts, i) {
		return s.summing([]format.Text{format.TextOf("any node may lose quorum: the ring keeps re-forming"), i.Fault.Text})
	}

	if !s.Split.Transitive {
		return facts.HeadlineOf("some nodes cannot reach each other, and the ring keeps re-forming").So(s.Split.Text)
	}

	return facts.Headline{Reason: s.Split.Quorum(s.Split.Partitions[0]).Text(), Detail: s.Split.Text}
}

// exposedHeadline names the fault that makes the next failure more harmful.
func (s *situation) exposedHeadline() facts.Headline {
	f, h := s.Facts, s.Standing.Status.Headline

	// Corosync has stopped on a node that is still a member. Until the ring drops the node, the prediction of failures sees only
	// that knet has lost its links, and would blame the network.
	dying := facts.PeersWith(f, func(f *facts.Facts, p *facts.Peer) bool { return p.InRing() && facts.CorosyncStopped(f, p) })
	if facts.CorosyncHangs(f, dying) {
		return facts.HeadlineOf("Corosync does not answer on %s", checker.ListNodes(dying)).So(h.Detail)
	}
	if len(dying) > 0 {
		return facts.HeadlineOf("Corosync is not running on %s", checker.ListNodes(dying)).So(h.Detail)
	}

	// The prediction of failures knows only that a link is failing. It has no figure, and would report congestion, or a pause of an
	// intermittent fault, as present packet loss. The text of the incident is more exact.
	if open := s.report.Incidents; len(open) == 1 && len(f.Standing.Present.Down) == 0 && facts.FailsItsLink(f, &open[0]) {
		return facts.Headline{Reason: open[0].Fault.Text, Detail: h.Detail}
	}

	return h
}

// lostDeviceHeadline says who has lost the quorum device, or whose path to it is failing.
func (s *situation) lostDeviceHeadline() facts.Headline {
	f := s.Facts
	if next := &f.Standing; len(next.Present.NoDevice) > 0 {
		return facts.HeadlineOf("%s", strings.Join(next.Prospect.Faults, ", and ")).
			So(format.TextOf("in a split, a side without the QDevice's vote may lose quorum"))
	}

	return facts.HeadlineOf("%s packets on the way to the QDevice", facts.NamesWithVerb(f.Refs(lossyToDevice(f)), "loses", "lose")).
		So(format.TextOf("in a split, its vote may come too late or not at all"))
}

// standaloneDetail says what the agent does without a cluster. On a host beside one, that is what the API shows of it.
func standaloneDetail(f *facts.Facts) format.Text {
	pve := &f.In.Proxmox
	if pve.Standalone != checker.No {
		return format.TextOf("monitoring starts when the node creates or joins a cluster")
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

// remainingFaults names the faults that make no further failure more harmful, and says which failures the cluster still survives.
func remainingFaults(state *facts.StandingState) format.Text {
	if len(state.Prospect.Faults) == 0 {
		return state.Status.Reason
	}

	return format.Textf("%s; %s", strings.Join(state.Prospect.Faults, ", and "), state.Status.Reason)
}
