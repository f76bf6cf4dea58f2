// Package postmortem explains an outage afterwards: its cause, its timeline, the nodes and guests that went down, and what could have
// prevented it. It is pure. The page of an outage, `incidents` and `report --incident` only lay out its Report.
package postmortem

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Input is what a Report is made of. Its times are shown in the zone of Report.At.
type Input struct {
	Report *checker.Report

	// Evidence has the incident that records the outage, and its packets.
	Evidence *evidence.Report

	Incidents []checker.Incident // These are all that the node knows.
	Points    evidence.Points
	Guests    []proxmox.Guest // These are the present guests of the cluster.
}

// Report is the post-mortem of one outage. Its texts are whole sentences.
type Report struct {
	Impact

	Headline string   `json:"headline"`
	Lead     string   `json:"lead"`
	Cause    string   `json:"cause"`
	Evidence []string `json:"evidence"`
	Nodes    []string `json:"nodes"`
	Timeline []Event  `json:"timeline"`

	Guests     []Guest  `json:"guests"`
	GuestNotes []string `json:"guest_notes,omitempty"`

	Prevention Prevention `json:"prevention"`
}

// maker has the Input of a Report, and what several of its parts derive from it.
type maker struct {
	Input
	entry  *checker.Incident
	impact Impact
	down   []outage.Reset // The nodes that went down, the earliest first.

	// others are the faults that lasted into the outage, or began in it.
	others []*checker.Incident
}

// Make returns the post-mortem of the outage that the incident of in.Evidence records.
func Make(in Input) *Report {
	m := maker{Input: in, entry: in.Evidence.Incident}
	m.impact = ImpactOf(m.entry, time.Time{}, in.Report.At)

	m.down = (*outage.Outage)(nil).NodesDown(m.entry.Resets)
	slices.SortStableFunc(m.down, func(a, b outage.Reset) int { return downSince(&a).Compare(downSince(&b)) })

	for k := range in.Incidents {
		if i := &in.Incidents[k]; m.contributes(i) {
			m.others = append(m.others, i)
		}
	}
	slices.SortStableFunc(m.others, func(a, b *checker.Incident) int { return a.Since.Compare(b.Since) })

	r := &Report{
		Impact: m.impact, Cause: view.Sentence(evidence.Title(m.entry)), Evidence: m.evidence(), Nodes: m.nodes(),
		Timeline: m.timeline(), Guests: m.guests(), GuestNotes: m.guestNotes(), Prevention: m.prevention(),
	}
	r.Headline, r.Lead = m.headline(), m.lead()

	return r
}

// EntryOf returns the incident that records the outage to which an incident belongs, or nil. That may be the incident itself.
func EntryOf(i *checker.Incident, all []checker.Incident) *checker.Incident {
	if i.RecordsOutage() {
		return i
	}

	for k := range all {
		entry := &all[k]
		// A fault that outlasts the outage is no longer marked as its part, but the critical notifications were about both.
		if entry.RecordsOutage() && (i.IsPartOf(*entry) || (i.Worst == checker.Critical && overlapsAlarm(i, entry))) {
			return entry
		}
	}

	return nil
}

// overlapsAlarm reports whether a fault was present while the cluster was in the danger that an entry records.
func overlapsAlarm(i, entry *checker.Incident) bool {
	const detectedWithin = 20 * time.Second

	from, to := incident.Span(i)
	begin, end := incident.OutageSpan(entry)
	if entry.Alarm.Raised() {
		end = entry.Alarm.Last
	}

	return !from.After(end) && to.After(begin.Add(-detectedWithin))
}

// contributes reports whether another incident is a fault of the network or of a host that belongs into the account.
func (m *maker) contributes(i *checker.Incident) bool {
	if i.Key == m.entry.Key && i.Opened.Equal(m.entry.Opened) || i.Traits().Condition || !overlapsAlarm(i, m.entry) {
		return false
	}

	if m.entry.Place.Inside && i.Cause == m.entry.Cause && i.Since.Sub(m.entry.Since).Abs() <= together {
		return false // This is another node's view of the same switch.
	}

	// Nodes that reboot cause gaps and stalls of their own, which are effects of the outage.
	return len(m.down) == 0 || i.Since.Before(m.down[0].At)
}

func downSince(r *outage.Reset) time.Time {
	at, _ := r.DownSince()

	return at
}

// clock formats a time of the outage, with its date if that is not the day on which the outage began.
func (m *maker) clock(t time.Time) string { return Clock(t, m.impact.From.In(m.Report.At.Location())) }

// Clock formats a time in the zone of another one, with its date if the days differ.
func Clock(t, day time.Time) string {
	if t = t.In(day.Location()); t.Format(time.DateOnly) != day.Format(time.DateOnly) {
		return t.Format("2 Jan 15:04:05")
	}

	return t.Format(time.TimeOnly)
}

// headline says which nodes went down, and how long their guests were down.
func (m *maker) headline() string {
	if len(m.down) == 0 {
		return m.quorum()
	}

	var names []string
	fenced := true
	for _, r := range m.down {
		_, exact := r.DownSince()
		if fenced = fenced && exact; !slices.Contains(names, r.Name) {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)

	nodes := format.Nodes(names) + " went down"
	if fenced {
		nodes = format.Nodes(names) + format.Plural(len(names), " was", " were") + " fenced"
	}

	n := m.impact.Guests
	guests := format.Count(n, "guest")
	switch still := m.impact.StillDown; {
	case n == 0:
		return nodes + "."
	case still > 0 && m.impact.Open:
		return fmt.Sprintf("%s with %s, of which %d %s still down.", nodes, guests, still, format.Plural(still, "is", "are"))
	case still > 0:
		return fmt.Sprintf("%s with %s, of which %d had not been started again when the incident ended.", nodes, guests, still)
	case m.impact.longest == 0:
		return fmt.Sprintf("%s with %s.", nodes, guests)
	case n == 1 && fenced:
		return fmt.Sprintf("%s, and 1 guest was down for %s.", nodes, format.Whole(m.impact.longest))
	}

	return fmt.Sprintf("%s, and %s %s down for up to %s.", nodes, guests, format.Plural(n, "was", "were"), format.Whole(m.impact.longest))
}

// quorum says which nodes had no quorum, and for how long.
func (m *maker) quorum() string {
	if cost := m.entry.Result.Cost; len(cost) > 0 {
		return view.Sentence(cost[0].String())
	}

	return "The cluster lost members."
}

// lead says when the outage was.
func (m *maker) lead() string {
	x := &m.impact
	began := x.From.In(m.Report.At.Location()).Format("2 January 2006 at 15:04:05 MST")
	if x.Open {
		return fmt.Sprintf("The outage began on %s, and has not ended.", began)
	}

	text := fmt.Sprintf("The outage began on %s, and lasted %s, until %s", began, format.Whole(x.To.Sub(x.From)), m.clock(x.To))
	if x.StillDown == 0 && x.To.Equal(outage.DowntimesOf(m.down).LastBack()) {
		text += ", when the last guest was started again"
	}

	return text + "."
}

// evidence returns what was measured about the cause.
func (m *maker) evidence() []string {
	all := []string{}
	if s := m.Evidence; len(s.Pairs) > 0 && !m.onlyPowerLoss() && s.Headline() != evidence.Title(m.entry)+"." {
		p := &s.Pairs[0]
		text := fmt.Sprintf("Probes on link %d between %s and %s: %s", p.Link, p.From.Node.Name, p.To.Node.Name, s.Headline())
		if len(m.down) > 0 {
			text += " The time in which a node was down is not counted."
		}
		all = append(all, text)
	}
	if reason := evidence.Reason(m.entry); reason != "" {
		all = append(all, reason)
	}

	for _, i := range m.others {
		all = append(all, fmt.Sprintf("Another fault began at %s: %s.", m.clock(i.Since), view.Fault(i)))
	}
	if n := m.entry.TokenLosses; n > 0 {
		all = append(all, fmt.Sprintf("Corosync's token timed out %s on %s.", evidence.Times(n), m.Report.Node.Name))
	}

	// The other nodes cannot tell a power loss from a network partition while it lasts, so the cause may name both.
	switch cut := m.entry.Cause == incident.Cut; {
	case m.entry.WasSwitch(len(m.Report.Cluster.Nodes)):
		all = append(all, "All nodes kept answering on the management network, so the fault was in a switch or a network that Corosync's paths share.")
	case cut && m.onlyPowerLoss():
		all = append(all, "No watchdog expired, so the cause was probably a power loss, a crash or a manual reset, and not the network.")
	case cut && len(m.down) > 0 && !m.maybePowerLoss():
		all = append(all, "Every node that went down was running until its watchdog expired, so the cause was the network, and not a power loss.")
	}
	if m.entry.PartlyUnmeasured() {
		all = append(all, "The agent on "+m.Report.Node.Name+" was not running the whole time. A node that stayed up may have more evidence.")
	}

	return all
}

// onlyPowerLoss reports whether nodes went down, and none of them because of its watchdog.
func (m *maker) onlyPowerLoss() bool {
	return len(m.down) > 0 && !slices.ContainsFunc(m.down, func(r outage.Reset) bool { return r.State != outage.ResetOff || r.Observed })
}

// maybePowerLoss reports whether a node went down that is not known to have run until its watchdog expired.
func (m *maker) maybePowerLoss() bool {
	return slices.ContainsFunc(m.down, func(r outage.Reset) bool {
		_, exact := r.DownSince()
		return !exact
	})
}

// nodes says who was fenced, and who had no quorum.
func (m *maker) nodes() (all []string) {
	for k := range m.down {
		all = append(all, m.wentDown(&m.down[k]))
	}

	switch cost := m.entry.Result.Cost; {
	case len(m.down) > 0 && len(cost) > 0:
		return append(all, m.quorum())
	case len(m.down) > 0:
		return all
	case len(cost) > 1:
		return []string{view.Sentence(cost[1].String())}
	}

	return []string{m.Report.Node.Name + " has no record of a fenced node."}
}

func (m *maker) wentDown(r *outage.Reset) string {
	at, exact := r.DownSince()

	switch {
	case exact:
		fenced := checker.Statement{Who: checker.Subject{Name: r.Name}, Verb: checker.IsFenced, Hedge: checker.ProbablyIf(r.State != outage.ResetHappened)}
		return fmt.Sprintf("%s at %s, because %s.", fenced, m.clock(at), r.Why)
	case r.State == outage.ResetOff:
		return fmt.Sprintf("%s fell silent at %s and has booted since, with no sign that it was fenced.", r.Name, m.clock(at))
	}

	return fmt.Sprintf("%s fell silent at %s. If it was still running, it was fenced at about %s.", r.Name, m.clock(at), m.clock(r.At))
}
