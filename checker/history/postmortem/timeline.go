package postmortem

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Event is one line of the timeline.
type Event struct {
	At   time.Time `json:"at"`
	What string    `json:"what"`

	minor bool // It is left out of a timeline that is too long.
}

const (
	// maxEvents fit on the first sheet.
	maxEvents = 24

	// Events of one kind within this time share a line.
	together = 10 * time.Second
)

// timeline returns the events of the outage and of the faults before it, the oldest first.
func (m *maker) timeline() []Event {
	all := slices.Concat(m.earlyLoss(), m.faultEvents(), m.ringEvents(), m.nodeEvents(), m.guestEvents())
	slices.SortStableFunc(all, func(a, b Event) int { return a.At.Compare(b.At) })

	// A ring that keeps re-forming repeats its events. The first ones explain most.
	for k := len(all) - 1; k >= 0 && len(all) > maxEvents; k-- {
		if all[k].minor {
			all = slices.Delete(all, k, k+1)
		}
	}

	return all
}

// faults returns the incident that records the outage, and the others.
func (m *maker) faults() []*checker.Incident {
	return append([]*checker.Incident{m.entry}, m.others...)
}

// faultEvents returns the beginning and the end of each fault, and its first warning.
func (m *maker) faultEvents() (all []Event) {
	for _, i := range m.faults() {
		from, to := incident.Span(i)
		all = append(all, Event{At: from, What: "A fault began: " + view.Fault(i) + "."})

		if at := warnedAt(i); !at.IsZero() && at.Before(m.impact.From) {
			all = append(all, Event{At: at, What: "quorumwatch raised a warning."})
		}
		if i == m.entry && !m.entry.Alarm.Lasts() && !i.Period.Lasts && !i.MayHaveLastedLonger() {
			all = append(all, Event{At: to, What: "The fault was last seen."})
		}
	}

	a := &m.entry.Alarm
	if a.Raised() {
		all = append(all, Event{At: a.Starts[0], What: "quorumwatch raised a critical alert."})
	}
	if !a.Clear.IsZero() {
		all = append(all, Event{At: a.Clear, What: "The cluster was stable again."})
	}

	return all
}

// warnedAt returns when an incident first became a warning, or zero.
func warnedAt(i *checker.Incident) time.Time {
	for _, e := range i.Timeline {
		if e.Kind == incident.EventSeverity && e.What == checker.Warning.String() {
			return e.At
		}
	}

	return time.Time{}
}

// ringEvents returns what Corosync has done on this node.
func (m *maker) ringEvents() (all []Event) {
	var events []incident.Event
	for _, i := range m.faults() {
		events = append(events, i.Timeline...)
	}
	slices.SortStableFunc(events, func(a, b incident.Event) int { return a.At.Compare(b.At) })

	node, seen := m.Report.Node.Name, map[incident.EventKind]bool{}
	var last incident.Event
	for _, e := range events {
		what := view.Sentence(e.What)

		switch e.Kind {
		case incident.EventTokenLost:
			if what = "The token timed out for the first time."; seen[e.Kind] {
				continue
			}
		case incident.EventQuorumLost:
			what = node + " lost quorum."
		case incident.EventQuorumBack:
			what = node + " had quorum again."
		case incident.EventMemberLost, incident.EventMemberBack, incident.EventRoute, incident.EventTimers, incident.EventReturned:
		default:
			continue
		}

		switch n := len(all); {
		case n == 0 || e.Kind != last.Kind || e.At.Sub(all[n-1].At) > together:
			all = append(all, Event{At: e.At, What: what, minor: seen[e.Kind]})
		case e.What != last.What:
			all[n-1].What += " " + what
		}
		seen[e.Kind], last = true, e
	}

	return all
}

// nodeEvents returns the countdowns, and the fencing.
func (m *maker) nodeEvents() []Event {
	var counted, fenced []named
	for _, r := range m.entry.Resets {
		if _, exact := r.DownSince(); exact {
			fenced = append(fenced, named{r.At, r.Name})
		} else if r.State == outage.ResetPrevented {
			counted = append(counted, named{r.Since, r.Name})
		}
	}

	all := grouped(counted, func(nodes []string) string {
		return "The watchdog countdown began on " + format.Nodes(nodes) + ". It was stopped in time."
	})
	for k := range all {
		all[k].minor = true
	}

	return append(all, grouped(fenced, func(nodes []string) string {
		return format.Nodes(nodes) + format.Plural(len(nodes), " was", " were") + " fenced."
	})...)
}

// guestEvents returns when the guests were started again.
func (m *maker) guestEvents() []Event {
	var starts []named
	for _, d := range outage.DowntimesOf(m.down) {
		if !d.Back.IsZero() {
			starts = append(starts, named{d.Back, Guest{Downtime: d}.Title()})
		}
	}

	all := grouped(starts, func(guests []string) string {
		const mostNamed = 3

		who := format.Count(len(guests), "guest")
		if len(guests) <= mostNamed {
			who = format.List(guests)
		}
		return fmt.Sprintf("%s %s started again.", who, format.Plural(len(guests), "was", "were"))
	})
	for k := 1; k < len(all)-1; k++ {
		all[k].minor = true
	}

	return all
}

// named is something that happened to a node or a guest.
type named struct {
	at   time.Time
	name string
}

// grouped returns one event for all that happened together.
func grouped(items []named, words func(names []string) string) (all []Event) {
	slices.SortFunc(items, func(a, b named) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.name, b.name)) })

	for len(items) > 0 {
		first := items[0].at

		var names []string
		for ; len(items) > 0 && items[0].at.Sub(first) <= together; items = items[1:] {
			names = append(names, items[0].name)
		}
		slices.Sort(names)
		all = append(all, Event{At: first, What: words(slices.Compact(names))})
	}

	return all
}
