package message

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file words what the messages of an outage say beyond their incident: its cause, its fences and its guests.

// maxFences is the number of fenced nodes that a message names one by one.
const maxFences = 8

// fenceSummary returns the clauses about the fences of a message's outage, or nil.
func fenceSummary(n alerts.Notification) []format.Text {
	if n.Outage == nil || n.Report == nil {
		return nil
	}
	return n.Outage.Summary
}

// leadsWithFences reports whether the fences are the subject of a message.
func leadsWithFences(n alerts.Notification) bool {
	about := n.Phase == outage.PhaseFenced || n.Phase == outage.PhaseRestarted || n.Phase == outage.PhaseEnded && !n.Incident.Forced()

	return (about || n.Restarted) && len(fenceSummary(n)) > 0
}

// fenced adds the facts of a message about fences while the outage lasts.
func (m *Message) fenced(n alerts.Notification, i *checker.Incident, full bool) {
	if s := n.Report.Standing; s != nil {
		told := func(clause format.Text) bool {
			return slices.ContainsFunc(n.Outage.Summary, func(t format.Text) bool { return t.String() == clause.String() })
		}
		now := slices.DeleteFunc(slices.Clone(s.Summary), told)
		if len(s.Summary) == 0 {
			now = []format.Text{s.Headline}
		}

		m.add("Now", "%s", view.Subject(n.Report, now))
		m.add("Next", "%s", s.Advice)
	}

	m.add("Fault", "%s", i.Fault.Text)
	m.fences(n, full)
	m.votes(n.Report, i)
	m.since(n, i)
}

// fences adds who was fenced and when, unless the subject says that. With full details it names their guests.
func (m *Message) fences(n alerts.Notification, full bool) {
	if len(fenceSummary(n)) == 0 {
		return
	}
	if !leadsWithFences(n) {
		m.add("Fenced", "%s", view.Subject(n.Report, n.Outage.Summary))
	}

	fences := n.Outage.Fences
	if n.Phase == outage.PhaseFenced || n.Phase == outage.PhaseEnded {
		m.add("Why", "%s", fences[0].Counted())
	}
	if !full {
		return
	}

	var again []outage.Restart
	var down []string
	for k := range fences {
		again = append(again, fences[k].Again...)
		if names := fences[k].StillDown(); names != "" && len(down) < maxFences {
			down = append(down, names+" of "+fences[k].Name)
		}
	}

	m.add("Running again", "%s", outage.Restarts(again[:min(len(again), maxGuests)]))
	if q := n.Report.Quorum; q.Known && q.Quorate {
		m.add("Still down", "%s", strings.Join(down, "; "))
	} else {
		m.add("Went down", "%s", strings.Join(down, "; "))
	}
}

// maxGuests is the number of running guests that a message names.
const maxGuests = 40

// cause adds the fault of the bad line that an incident is a part of.
func (m *Message) cause(n alerts.Notification, i *checker.Incident) {
	if n.Report == nil || i.PartOf == "" || i.Kind == incident.KindHALink { // That one names the line itself.
		return
	}

	for k := range n.Report.Incidents {
		if line := &n.Report.Incidents[k]; line.HasKey(i.PartOf) {
			m.add("Cause", "%s", line.Fault.Text)
		}
	}
}

// countdownSubject names the nodes whose watchdogs count down because of a fault of the network. It is "" if there are none.
func countdownSubject(n alerts.Notification, i *checker.Incident) string {
	var nodes []checker.NodeRef
	for k := range i.Resets {
		if r := &i.Resets[k]; r.Running() {
			nodes = append(nodes, checker.NodeRef{ID: r.Node, Name: r.Name})
		}
	}
	if len(nodes) == 0 || n.Phase != outage.PhaseDanger || i.Cause.IsLocal() || i.Cause == incident.Unknown {
		return ""
	}

	slices.SortFunc(nodes, func(a, b checker.NodeRef) int { return cmp.Compare(a.ID, b.ID) })

	if checker.OnlyRingBlocks(i) {
		return checker.ListNodes(nodes) + " may soon be fenced: " + i.Fault.Text.String()
	}

	return checker.ListNodes(nodes) + " will soon be fenced: " + i.Fault.Text.String()
}

// ringEffects tells the countdowns of a ring that does not settle in one clause, and leaves out the forecasts.
func ringEffects(i *checker.Incident) string {
	guests := 0
	for k := range i.Resets {
		if r := &i.Resets[k]; r.Running() {
			guests += r.Guests
		}
	}

	clauses := []string{"the ring does not settle, so HA cannot renew the watchdogs"}
	if guests > 0 {
		clauses = append(clauses, format.Count(guests, "guest")+" would go down")
	}
	if rest := effects(i, incident.EffectCountdown, incident.EffectGuests, incident.EffectOutlook, incident.EffectAtStake, incident.EffectMayFence); rest != "" {
		clauses = append(clauses, rest)
	}

	return strings.Join(clauses, "; ")
}

// stillBroken adds the dead links that outlast the alarm of another incident, and the line that was too bad for HA.
func (m *Message) stillBroken(n alerts.Notification, i *checker.Incident) {
	if n.Report == nil {
		return
	}

	for k := range n.Report.Incidents {
		other := &n.Report.Incidents[k]
		dead := other.Silent && !other.Resting() && other.Place.Link != incident.AllLinks
		tooBad := i.Kind == incident.KindHALink && other.Slow() && n.At.Sub(other.Warned) < policy.Apart
		if other.Key != i.Key && (dead || tooBad) {
			m.add("Still broken", "%s", other.Fault.Text)
		}
	}
}

// timers reminds the reader of good news that the emergency step is still in force.
func (m *Message) timers(n alerts.Notification) {
	if n.Report == nil || n.Status != alerts.Resolved && !n.Clear() && !n.Reunited {
		return
	}

	for k := range n.Report.Findings {
		if f := &n.Report.Findings[k]; f.Code == checker.CodeRelief {
			m.add("Timers", "%s. %s", f.Title, format.Capital(f.Advice))
		}
	}
}
