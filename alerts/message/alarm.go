package message

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// cleared adds the facts of an all-clear: what the fault was, what is left to do, and what it has cost.
func (m *Message) cleared(n alerts.Notification, i *checker.Incident, full bool) {
	fault := i.Fault.Past
	if outlasts(i) {
		fault = i.Fault.Text
	}
	m.add("Fault", "%s", fault)

	if outlasts(i) && incident.AsksForWork(i.Instruction) {
		m.add("Next", "%s", i.Advice)
	}

	m.stillBroken(n, i)
	m.cause(n, i)
	m.fences(n, full)
	for k := range i.Resets {
		if r := &i.Resets[k]; r.State == outage.ResetOff && !r.Since.Before(i.Returned) {
			m.add("Result", "%s", r.Outcome())
		}
	}
	m.add("Incident", "it stays open until the fault has stayed away for %s", format.Rough(i.Calm.Duration()))
}

// outlasts reports whether a fault goes on after its alarm, as a queue or the fault of one link may.
func outlasts(i *checker.Incident) bool {
	return i.Queue.Full() || incident.AsksForWork(i.Instruction) && i.Place.Link != incident.AllLinks
}

// clearTag returns the first word of an all-clear. It is "recovering" only if no fault goes on, and no vote or guest is still missing.
func clearTag(n alerts.Notification, i *checker.Incident) string {
	var others Message
	others.stillBroken(n, i)
	others.cause(n, i)

	votesMissing := n.Report != nil && n.Report.Quorum.Total < n.Report.Quorum.Expected
	guestsDown := n.Outage != nil && slices.ContainsFunc(n.Outage.Fences, func(r outage.Reset) bool { return r.StillDown() != "" })
	if outlasts(i) || len(others.Facts) > 0 || votesMissing || guestsDown {
		return "better"
	}

	return "recovering"
}

// since adds when the fault began, and whether it has come back.
func (m *Message) since(n alerts.Notification, i *checker.Incident) {
	from := cmp.Or(i.Period.From, n.Since)
	began := from
	if i.Returned.After(began) {
		began = i.Returned
	}
	m.add("Since", "%s, for %s", clock(began, n.At), format.Time(n.At.Sub(began)))

	switch first := clock(from, n.At); {
	case i.Verdict.Expected(n.At):
		m.add("Again", "it first came at %s. The incident stays open until the fault has stayed away for %s",
			clock(i.Verdict.Recurrence.First, n.At), format.Rough(i.Calm.Duration()))
	case began.After(from):
		m.add("Again", "it first came at %s", first)
	}
}
