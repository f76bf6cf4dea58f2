// Package message formats a notification for people: a subject of one line, followed by the facts in the order in which
// the reader needs them. All receivers for people send the same Message, as plain text or HTML.
package message

import (
	"cmp"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Message is a notification as text.
type Message struct {
	Subject string // one line: severity, cluster and what happened
	Facts   []Fact // the most urgent first
	Runbook string // URL of the page that describes the remedy
	Page    string // URL of the incident's page; "": the reader cannot reach it
}

// Fact is one line of a Message. Commands in Text are enclosed in backticks.
type Fact struct{ Name, Text string }

// New formats a notification. Without full details it leaves out addresses and names of guests, for services outside
// the cluster.
func New(n alerts.Notification, full bool) Message {
	i := n.Incident
	m := Message{Subject: subject(n, &i), Runbook: runbook(n), Page: page(n, full)}

	switch {
	case n.Status == alerts.Resolved:
		m.ended(n, &i, full)
	case n.Clear():
		m.cleared(n, &i, full)
	case leadsWithFences(n):
		m.fenced(n, &i, full)
	default:
		m.open(n, &i, full)
	}
	m.timers(n)
	m.reporter(n)

	if !full {
		m.Subject = Brief(m.Subject, n.Report)
		for k := range m.Facts {
			m.Facts[k].Text = Brief(m.Facts[k].Text, n.Report)
		}
	}
	return m
}

// open adds the facts about an open incident. A phone shows only the first lines, so effect and instruction come first.
func (m *Message) open(n alerts.Notification, i *checker.Incident, full bool) {
	r := n.Report
	if r == nil {
		r = &checker.Report{}
	}
	oneLink := len(i.Place.Side) > 0 && i.Place.Link != incident.AllLinks
	divides := r.Outcome != nil && (n.Severity == checker.Critical || hasOutcome(i))
	summarized := summaryOf(n, i) != nil

	switch {
	case summarized: // The subject has the effect.
	case r.Standing != nil && len(r.Standing.Summary) > 0: // This is a second fault, and the reader may see no other message.
		m.add("Now", "%s", view.Subject(r, r.Standing.Summary))
		m.add("Effect", "%s", effects(i))
	case divides:
		m.outcome(r.Outcome)
	case countdownSubject(n, i) != "" && checker.OnlyRingBlocks(i):
		m.add("Effect", "%s", ringEffects(i))
	case len(fenceSummary(n)) > 0: // The fences have their own line.
		m.add("Effect", "%s", effects(i, incident.EffectReset, incident.EffectGuests))
	case len(i.Effects) == 0 && i.Verdict.Level == policy.Unusual:
		m.add("Effect", "none yet")
	case len(i.Effects) == 0 && oneLink && n.Severity == checker.Warning && r.Quorum.Known && r.Outcome == nil:
		m.add("Effect", "none yet: Corosync has other links")
	default:
		m.add("Effect", "%s", effects(i))
	}

	if summarized && !r.Standing.Advice.IsZero() { // The instruction belongs to the headline.
		m.add("Next", "%s", r.Standing.Advice)
	} else if i.Key != "" { // a test message has no incident
		m.add("Next", "%s", cmp.Or(i.Advice.String(), UsualFindingOf(i).Advice))
	}
	if summarized {
		m.sides(i, r.Outcome, r.Standing.Instruction.Deadline)
	} else {
		m.deadline(i, r)
	}

	m.cause(n, i)
	m.fences(n, full)

	switch {
	case !full:
	case len(fenceSummary(n)) > 0:
	case divides && r.Outcome.ResetCost != nil && len(r.Outcome.ResetCost.Names) > 0:
		m.guests(r.Outcome.ResetCost)
	default:
		m.resetGuests(i)
	}
	m.add("Evidence", "%s", i.Reason)
	if !summarized || r.Outcome == nil || decided(r.Outcome) { // Until then Corosync counts the votes that it is losing.
		m.votes(r, i)
	}
	m.since(n, i)

	if reminds := n.Reason == alerts.Repeat || n.Reason == alerts.NewCause; reminds && !n.Result && r.Clustered() && incident.CanWait(i) {
		command := incident.Command{"quorumwatch", "silence", "--fault", i.Key, "--reason", "known"}
		m.add("Acknowledge", "`%s` on a node stops these reminders, unless the fault gets worse", command)
	}
}

// decided reports whether Corosync has decided about the side of the reporting node.
func decided(o *checker.Outcome) bool {
	return o.Happened && (len(o.Partitions) == 0 || o.Partitions[0].Basis == checker.BasisObserved)
}

// sides adds the fault behind a subject that says who runs, and the resets that follow from it.
func (m *Message) sides(i *checker.Incident, o *checker.Outcome, deadline *checker.Seconds) {
	m.add("Fault", "%s", i.Fault.Text)
	for _, e := range i.Effects {
		if e.Kind == incident.EffectCountdown || e.Kind == incident.EffectReset {
			m.add("Reset", "%s", e.Text)
			break
		}
	}

	switch {
	case view.ResetsOf(o) != view.ResetsExpected, o.ResetCost.In != nil && o.ResetCost.In.Latest <= 0:
	case o.Happened:
		m.add("Watchdog", "%s", costText(o.ResetCost, deadline))
	default:
		m.add("If it lasts", "%s", costText(o.ResetCost, deadline))
	}
}

// effects joins the effects of an incident, apart from some kinds.
func effects(i *checker.Incident, without ...incident.EffectKind) string {
	var clauses []string
	for _, e := range i.Effects {
		if !slices.Contains(without, e.Kind) {
			clauses = append(clauses, e.Text.String())
		}
	}
	return strings.Join(clauses, "; ")
}

// ended adds the facts about an incident that has ended.
func (m *Message) ended(n alerts.Notification, i *checker.Incident, full bool) {
	// An incident ends a calm period after its last sign, and the message may be later still.
	began, end := n.Since, cmp.Or(i.Ended, n.At)
	if i.Warned.After(n.Since) {
		began, end = incident.Span(i)
	}

	if len(i.Result.Cost) > 0 || leadsWithFences(n) { // The subject has the cost.
		m.add("Fault", "%s", i.Fault.Past)
	}
	if i.Tolerated {
		m.add("Next", "Corosync is safe, but the fault has not ended: repair it this week. `quorumwatch status` shows it until then")
	}
	if i.Period.Lasts {
		m.add("Since", "%s, and it has not ended", clock(began, n.At))
	} else {
		m.add("Lasted", "%s, from %s to %s", format.Time(end.Sub(began)), clock(began, n.At), clock(end, n.At))
	}
	if !i.Returned.IsZero() {
		m.add("Again", "it went and came back in that time, last at %s", clock(i.Returned, n.At))
	}
	if m.fences(n, full); len(fenceSummary(n)) == 0 {
		m.add("Result", "%s", effects(i))
	}
	if full && len(fenceSummary(n)) == 0 {
		m.resetGuests(i)
	}
	m.add("Evidence", "%s", i.Reason)
	if n.Late() {
		m.add("Late", "it was critical, and no message about that was delivered at the time")
	}
}

// summaryOf returns the clauses of the headline that says who runs, if that is about this incident.
func summaryOf(n alerts.Notification, i *checker.Incident) []format.Text {
	r := n.Report
	if r == nil || r.Standing == nil || len(r.Standing.Summary) == 0 || n.Flaps() {
		return nil
	}

	// Only a critical message or a result has the headline as its subject.
	about := r.Standing.Incident == i.Key || hasOutcome(i) || n.Phase == outage.PhaseSplit
	if about && n.Severity == checker.Critical || n.Result {
		return r.Standing.Summary
	}
	return nil
}

func hasOutcome(i *checker.Incident) bool {
	return slices.ContainsFunc(i.Effects, func(e incident.Effect) bool { return e.Kind == incident.EffectOutcome })
}

// headline says who runs, what a cut has cost, or else what is broken.
func headline(n alerts.Notification, i *checker.Incident) string {
	if leadsWithFences(n) {
		return view.Subject(n.Report, n.Outage.Summary)
	}
	if n.Status == alerts.Resolved {
		if len(i.Result.Cost) > 0 && n.Report != nil {
			return view.Subject(n.Report, i.Result.Cost)
		}
		if i.Tolerated { // It has not ended.
			return i.Fault.Text.String()
		}
		return cmp.Or(i.Fault.Past.String(), i.Fault.Text.String())
	}
	if n.Clear() && n.Report != nil {
		return view.Subject(n.Report, i.Alarm.Summary)
	}
	if n.Reunited && len(fenceSummary(n)) > 0 {
		return "the fenced nodes are back, but " + i.Fault.Text.String()
	}
	if n.Reunited && i.Alarm.Divided {
		return "the split is over, but " + i.Fault.Text.String()
	}
	if n.Reunited {
		return "the cluster did not split, but " + i.Fault.Text.String()
	}
	if summary := summaryOf(n, i); summary != nil {
		return view.Subject(n.Report, summary)
	}

	if countdown := countdownSubject(n, i); countdown != "" {
		return countdown
	}

	why := map[alerts.Reason]string{alerts.NewCause: "other cause: ", alerts.Repeat: "still: "}
	if i.Verdict.Repaired {
		why[alerts.Eased] = "the fault has ended: "
	}
	if fence := i.Effect(incident.EffectMayFence); !fence.IsZero() {
		return fmt.Sprintf("%s%s; %s", why[n.Reason], i.Fault.Text, fence)
	}
	return why[n.Reason] + i.Fault.Text.String()
}

// subject returns the subject, which begins with the severity.
func subject(n alerts.Notification, i *checker.Incident) string {
	state := n.Severity.String()
	if n.Status == alerts.Resolved {
		state = "over"
	}
	if n.Clear() {
		state = clearTag(n, i)
	}
	cluster := ""
	if n.Report != nil {
		cluster = cmp.Or(n.Report.Cluster.Name, n.Report.Node.Name)
	}
	line := fmt.Sprintf("[%s] %s: %s", state, cmp.Or(cluster, "cluster"), headline(n, i))
	return strings.Join(strings.Fields(format.Plain(line)), " ")
}

// add appends a line, unless it would be empty.
func (m *Message) add(name, layout string, args ...any) {
	if text := strings.TrimSpace(format.Plain(fmt.Sprintf(layout, args...))); text != "" {
		m.Facts = append(m.Facts, Fact{name, text})
	}
}

// outcome adds the consequences of the current cut.
func (m *Message) outcome(o *checker.Outcome) {
	if o.Happened {
		m.add("Now", "%s", o.Text)
	} else {
		m.add("If it lasts", "%s", o.Effect)
		m.add("Time left", "%s until the token is lost, %s until the cluster splits",
			format.Round(o.TokenLossIn.Duration()), format.Round(o.MembershipIn.Duration()))
	}
}

// guests adds the names of the guests that a reset takes down.
func (m *Message) guests(t *checker.ResetCost) {
	if t == nil || len(t.Names) == 0 {
		return
	}
	m.add("Guests", "%s", format.AndMore(t.Names, t.Guests-len(t.Names)))
}

// votes adds the votes. It leaves them out if none is missing and nodes are fenced all the same, because they would reassure.
func (m *Message) votes(r *checker.Report, i *checker.Incident) {
	q := r.Quorum
	aboutFence := len(i.Resets) > 0 || i.Kind == incident.KindHALink || !i.Effect(incident.EffectMayFence).IsZero()
	if !q.Known || aboutFence && q.Quorate && q.Total >= q.Expected {
		return
	}
	text := fmt.Sprintf("%d of %d, %d needed", q.Total, q.Expected, q.Needed)
	switch {
	case !q.Quorate:
		text += ". No quorum on this side"
	case q.SpareKnown && (r.Outcome == nil || r.Outcome.Happened): // or else they are being lost
		text += ". " + spare(q.SpareVotes)
	}
	m.add("Votes", "%s", text)
}

// spare says how many votes the cluster can lose.
func spare(votes int) string {
	if votes == 0 {
		return "Quorum ends if one more is lost"
	}
	return "Quorum survives the loss of " + format.Count(votes, "vote")
}

func (m *Message) reporter(n alerts.Notification) {
	if n.Report == nil {
		return
	}
	side := ""
	if len(n.Side) > 0 {
		var names []string
		for _, node := range n.Side {
			names = append(names, node.Name)
		}
		side = ", on the side of " + strings.Join(names, ", ") + "; the other side may send a separate message"
	}
	m.add("Seen by", "%s%s", n.Report.Node.Name, side)
}

// clock formats a time in the zone of now, which is the node's, with the date if it is more than twelve hours ago.
func clock(t, now time.Time) string {
	if now.Sub(t) < 12*time.Hour {
		return t.In(now.Location()).Format("15:04:05 MST")
	}
	return t.In(now.Location()).Format("2006-01-02 15:04:05 MST")
}

// Text returns the message without its subject, with one line for each fact.
func (m Message) Text() string {
	var b strings.Builder
	for _, f := range m.Facts {
		fmt.Fprintf(&b, "%s: %s\n", f.Name, f.Text)
	}
	if m.Page != "" {
		fmt.Fprintf(&b, "Page: %s\n", m.Page)
	}
	fmt.Fprintf(&b, "Runbook: %s\n", m.Runbook)
	return b.String()
}

// command matches text between backticks.
var command = regexp.MustCompile("`([^`]*)`")

// HTML returns the message for mail, with its subject as heading and without styles, scripts or images.
func (m Message) HTML() string {
	var b strings.Builder
	fmt.Fprintf(&b, "<h3>%s</h3>\n<table>\n", html.EscapeString(m.Subject))
	for _, f := range m.Facts {
		text := command.ReplaceAllString(html.EscapeString(f.Text), "<code>$1</code>")
		fmt.Fprintf(&b, "<tr><td valign=\"top\"><b>%s</b></td><td>%s</td></tr>\n", html.EscapeString(f.Name), text)
	}
	b.WriteString("</table>\n")
	if m.Page != "" {
		fmt.Fprintf(&b, "<p><a href=\"%s\">Page of the incident</a></p>\n", html.EscapeString(m.Page))
	}
	fmt.Fprintf(&b, "<p><a href=\"%s\">Runbook</a></p>\n", html.EscapeString(m.Runbook))
	return b.String()
}
