package message

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file lays out the messages about a fault that lasts.

func (d *draft) open() {
	if d.aboutSides() {
		d.sides()
	} else {
		d.fault()
	}

	d.cause()
	d.fences()
	if d.Reunited {
		d.timers()
	}

	i := &d.Incident
	reminds := (d.Reason == alerts.Repeat || d.Reason == alerts.NewCause) && !d.Result
	if reminds && d.Report.Clustered() && incident.CanWait(i) {
		d.run("to stop these reminders, unless the fault gets worse", incident.Command{"quorumwatch", "silence", "--fault", i.Key, "--reason", "known"}.String())
	}
	d.since()
}

// aboutSides reports whether the headline says who runs, and that is the news. Only a critical message or a result has it.
func (d *draft) aboutSides() bool {
	s := d.Report.Standing
	if s == nil || len(s.Summary) == 0 || d.Flaps() || d.Reunited {
		return false
	}

	about := s.Incident == d.Incident.Key || d.acrossCut() || d.Phase == outage.PhaseSplit

	return about && d.Severity == checker.Critical || d.Result
}

// acrossCut reports whether the incident lies between the sides of the present cut.
func (d *draft) acrossCut() bool { return !d.Incident.Effect(incident.EffectOutcome).IsZero() }

// sides says who runs and who will be fenced, and has the step of the headline.
func (d *draft) sides() {
	s, i := d.Report.Standing, &d.Incident
	d.news = s.Summary

	d.say("%s", s.Detail)
	if cost := d.resetCost(); cost != nil && cost.Guests > 0 {
		d.say("%s%s", checker.GuestsGoDown(cost.Guests), cost.RecoveryText())
	}

	if s.Advice.IsZero() {
		d.ownStep()
	} else {
		d.todo(checker.WordingOf(s.Instruction, s.Advice.String()))
	}

	if i.Cause != incident.Cut && i.Cause != incident.Corosync { // The subject has those.
		d.say("Cause: %s", i.Fault.Text)
	}
	d.guests()
}

// resetCost returns the cost of the resets that the present cut has yet to cause, or nil.
func (d *draft) resetCost() *checker.ResetCost {
	o := d.Report.Outcome
	if view.ResetsOf(o) != view.ResetsExpected || o.ResetCost.In != nil && o.ResetCost.In.Latest <= 0 {
		return nil
	}

	return o.ResetCost
}

// fault says what is broken and what follows from it, and has the step of the incident.
func (d *draft) fault() {
	r, i := d.Report, &d.Incident
	d.news = []format.Text{format.Textf("%s%s", d.preface(), i.Fault.Text)}

	told := []incident.EffectKind{incident.EffectMayFence}
	mayFence := i.Effect(incident.EffectMayFence)

	switch fence, counting := d.countdown(); {
	case counting:
		d.news = []format.Text{fence.Text(), i.Fault.Text}
		told = append(told, incident.EffectCountdown, incident.EffectGuests, incident.EffectOutlook, incident.EffectAtStake)
		d.say("%s", checker.GuestsGoDown(countingGuests(i)))
	case i.Kind == incident.KindHALink && !d.Reunited:
		d.news = slices.DeleteFunc([]format.Text{mayFence, i.Fault.Text}, format.Text.IsZero)
		told = append(told, incident.EffectUnsettled)
		d.running()
	case r.Standing != nil && len(r.Standing.Summary) > 0: // This is a second fault, and the reader may see no other message.
		told = append(told, incident.EffectOutcome)
		d.sayNew(r.Standing.Summary)
	case r.Outcome != nil && (d.Severity == checker.Critical || d.acrossCut()):
		told = append(told, incident.EffectOutcome, incident.EffectOther)
		d.say("%s", r.Outcome.Text)
	default:
		d.running()
		told = append(told, d.risk())
	}
	if len(d.fenceSummary()) > 0 {
		told = append(told, incident.EffectReset, incident.EffectGuests)
	}
	if len(i.Instruction.Down) > 0 && i.Kind != incident.KindHALink { // The step names the dead links.
		told = append(told, incident.EffectSecondFault)
	}

	d.effects(d.say, told, urgentEffects...)
	d.ownStep()
	d.deadline()
	d.votes()
	d.effects(d.mention, told, otherEffects...)
	d.say("%s", i.Reason)
	d.guests()
}

// risk says what the fault or the next failure would cost, and returns the kind of the effect that this stands for.
func (d *draft) risk() incident.EffectKind {
	s, i := d.Report.Standing, &d.Incident

	switch mayFence := i.Effect(incident.EffectMayFence); {
	case !mayFence.IsZero():
		d.say("%s", mayFence)
		return incident.EffectMayFence
	case i.Traits().Condition:
		d.say("%s", i.Effect(incident.EffectAtStake))
	case s != nil && s.Diagnosis == checker.DiagnosisExposed && s.Incident == i.Key:
		d.say("%s", s.Detail)
	default:
		return incident.EffectMayFence
	}

	return incident.EffectAtStake
}

// The effects that come before the steps, and those that come after them if there is room, each in their order.
var (
	urgentEffects = []incident.EffectKind{
		incident.EffectCountdown, incident.EffectReset, incident.EffectGuests, incident.EffectOutcome, incident.EffectLastLink,
		incident.EffectVotes, incident.EffectLastKnown, incident.EffectOther,
	}
	otherEffects = []incident.EffectKind{
		incident.EffectSecondFault, incident.EffectUnsettled, incident.EffectTokenLost, incident.EffectAtStake, incident.EffectOutlook,
		incident.EffectFlaps,
	}
)

// effects adds the effects of some kinds, apart from those that are told already.
func (d *draft) effects(add func(string, ...any), told []incident.EffectKind, kinds ...incident.EffectKind) {
	for _, kind := range kinds {
		for _, e := range d.Incident.Effects {
			if e.Kind == kind && !slices.Contains(told, kind) {
				add("%s", e.Text)
			}
		}
	}
}

// preface says why a fault is told again.
func (d *draft) preface() string {
	switch i := &d.Incident; {
	case d.Reunited && len(d.fenceSummary()) > 0:
		return "the fenced nodes are back, but "
	case d.Reunited && i.Alarm.Divided:
		return "the split is over, but "
	case d.Reunited:
		return "the cluster did not split, but "
	case d.Reason == alerts.Eased && i.Verdict.Repaired:
		return "the fault has ended: "
	}

	return map[alerts.Reason]string{alerts.NewCause: "now ", alerts.Repeat: "reminder: "}[d.Reason]
}

// running says that a fault of the network has cost no node so far, if Corosync shows that.
func (d *draft) running() {
	r, i := d.Report, &d.Incident

	whole := r.Quorum.Known && r.Quorum.Quorate && r.Outcome == nil && !r.Corosync.Forming
	missing := slices.ContainsFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.Member != checker.Yes })
	ofNetwork := len(i.Place.Side) > 0 && !i.Cause.IsLocal() || i.Kind == incident.KindHALink
	fences := len(d.fenceSummary()) > 0 || view.Resetting(r)

	if whole && !missing && ofNetwork && !fences {
		d.say("all nodes are still running")
	}
}

// votes adds the votes if some are missing without a cut. All votes would reassure beside a fence.
func (d *draft) votes() {
	if q := d.Report.Quorum; q.Known && q.Total < q.Expected && d.Report.Outcome == nil {
		d.say("%d of %d votes are present, and %d are needed", q.Total, q.Expected, q.Needed)
	}
}

// countdown says which nodes will be fenced because of a fault of the network, if that is the news.
func (d *draft) countdown() (fence checker.Statement, found bool) {
	i := &d.Incident

	var nodes []checker.NodeRef
	for k := range i.Resets {
		if r := &i.Resets[k]; r.Running() {
			nodes = append(nodes, checker.NodeRef{ID: r.Node, Name: r.Name})
		}
	}
	slices.SortFunc(nodes, func(a, b checker.NodeRef) int { return cmp.Compare(a.ID, b.ID) })

	if fence = checker.Fence(checker.SubjectOf(nodes), nil, true); checker.OnlyRingBlocks(i) {
		fence.Hedge = checker.Possibly
	}

	return fence, len(nodes) > 0 && d.Phase == outage.PhaseDanger && !i.Cause.IsLocal() && i.Cause != incident.Unknown
}

// countingGuests returns the number of guests on the nodes of an incident whose watchdogs count down.
func countingGuests(i *checker.Incident) (guests int) {
	for k := range i.Resets {
		if r := &i.Resets[k]; r.Running() {
			guests += r.Guests
		}
	}

	return guests
}

// ownStep adds the instruction of the incident. A test message has none.
func (d *draft) ownStep() {
	if i := &d.Incident; i.Key != "" {
		d.todo(checker.WordingOf(i.Instruction, cmp.Or(i.Advice.String(), UsualFindingOf(i).Advice)))
	}
}

// deadline adds the time that is left to prevent the earliest reset of an incident, unless its instruction has that.
func (d *draft) deadline() {
	i := &d.Incident
	if !i.Counting() || len(i.Instruction.Saves) > 0 || !incident.AsksForWork(i.Instruction) || i.Cause.IsLocal() {
		return
	}

	if first := view.FirstDeadline(d.Report); first != nil && first.Repairable() {
		d.say("do this within %s to prevent fencing", format.Whole(first.Deadline.Duration().Truncate(time.Second)))
	}
}

// cause adds the fault of the bad link that an incident is a part of.
func (d *draft) cause() {
	if line := d.wholeFault(); line != nil {
		d.say("Cause: %s", line.Fault.Text)
	}
}

// wholeFault returns the incident that this one is a part of, or nil. That of a last link names its link itself.
func (d *draft) wholeFault() *checker.Incident {
	if d.Incident.PartOf == "" || d.Incident.Kind == incident.KindHALink {
		return nil
	}

	return incident.Open(d.Report.Incidents).WithKey(d.Incident.PartOf)
}

// since ends a message with when the fault began, and whether it has come back.
func (d *draft) since() {
	i := &d.Incident

	began := cmp.Or(i.Period.From, d.Since)
	first := began
	if i.Verdict.Expected(d.At) {
		first = i.Verdict.Recurrence.First
	}
	if i.Returned.After(began) {
		began = i.Returned
	}

	if began.Sub(first) >= time.Second {
		d.sign("Again since " + d.clock(began) + ", first at " + d.clock(first) + ".")
	} else {
		d.sign("Since " + d.clock(began) + ".")
	}
}

// sign adds the last line, which says when and by whom.
func (d *draft) sign(when string) {
	switch name := d.Report.Node.Name; {
	case name == "":
		d.say("%s", when)
	case len(d.Side) > 0 && !d.Report.Alerts.SidesTakeTurns:
		d.say("%s Seen by %s; the other side may also notify you", when, name)
	default:
		d.say("%s Seen by %s", when, name)
	}
}

// clock formats a time in the zone of the node, with the date if it is more than twelve hours ago.
func (d *draft) clock(t time.Time) string {
	if d.At.Sub(t) < 12*time.Hour {
		return t.In(d.At.Location()).Format("15:04:05 MST")
	}

	return t.In(d.At.Location()).Format("2006-01-02 15:04:05 MST")
}
