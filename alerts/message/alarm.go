package message

import (
	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
	"github.com/quorumwatch/quorumwatch/internal/base/urgency"
)

// cleared adds the facts of an all-clear: what the fault was, what is left to do, and what it has cost.
func (m *Message) cleared(n alerts.Notification, i *checker.Incident) {
	m.add("Fault", "%s", i.Fault.Past)
	if i.Place.Link != incident.AllLinks && urgency.AsksForWork(i.Instruction) {
		m.add("Next", "%s", i.Advice)
	}

	for k := range i.Resets {
		if r := &i.Resets[k]; r.WentDown() && !r.Since.Before(i.Returned) {
			m.add("Result", "%s", r.Outcome())
		}
	}
	m.add("Alert", "it stays open until the fault has stayed away for %s", units.Rough(i.Calm.Duration()))
}

// since adds when the fault began, and whether it has come back.
func (m *Message) since(n alerts.Notification, i *checker.Incident) {
	began := n.Since
	if i.Returned.After(began) {
		began = i.Returned
	}
	m.add("Since", "%s, for %s", clock(began, n.At), units.Time(n.At.Sub(began)))

	switch first := clock(n.Since, n.At); {
	case n.Flaps():
		m.add("Again", "it first came at %s. The next message follows when it stays, or stays away", first)
	case i.Recurs(n.At) && n.Severity == checker.Critical: // Its reminders go on.
		m.add("Again", "it first came at %s. The alert stays open until the fault has stayed away for %s",
			clock(i.Recurrence.First, n.At), units.Rough(i.Calm.Duration()))
	case i.Recurs(n.At):
		m.add("Again", "it first came at %s. The next message follows when it becomes worse, or stays away for %s",
			clock(i.Recurrence.First, n.At), units.Rough(i.Calm.Duration()))
	case faulttime.LinkFlaps(i):
		m.add("Again", "it first came at %s. The alert stays open until the link has worked for %s",
			clock(i.Outages.First, n.At), units.Rough(i.Calm.Duration()))
	case began.After(n.Since):
		m.add("Again", "it first came at %s", first)
	}
}
