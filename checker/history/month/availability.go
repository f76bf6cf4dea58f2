package month

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Availability is what the users of a cluster have noticed in the period of a Month.
type Availability struct {
	Outages []Outage `json:"outages"`

	// These are the sums of the outages.
	NoQuorum             checker.Seconds `json:"no_quorum"`
	NoQuorumAtLeast      bool            `json:"no_quorum_at_least,omitempty"`
	GuestDowntime        checker.Seconds `json:"guest_downtime"`
	GuestDowntimeAtLeast bool            `json:"guest_downtime_at_least,omitempty"`

	// Measured is how much of the period the history covers. Nothing is known about the rest, apart from the outages that are listed.
	Measured   checker.Seconds `json:"measured"`
	Unmeasured checker.Seconds `json:"unmeasured"`
}

// Outage has the figures of an outage, as far as it lies within the period.
type Outage struct {
	postmortem.Impact
	Cause string `json:"cause"`
}

// availabilityOf sums up the outages between two instants.
func availabilityOf(incidents []checker.Incident, gaps samples, from, to time.Time) *Availability {
	a := &Availability{Outages: []Outage{}, Unmeasured: gaps.missing(from, to)}
	a.Measured = checker.Seconds(to.Sub(from)) - a.Unmeasured

	for k := range incidents {
		i := &incidents[k]
		if !i.RecordsOutage() {
			continue
		}

		x := postmortem.ImpactOf(i, from, to)
		if x.To.Before(from) || x.From.After(to) {
			continue
		}
		a.Outages = append(a.Outages, Outage{x, evidence.Title(i)})
		a.NoQuorum, a.NoQuorumAtLeast = a.NoQuorum+x.NoQuorum, a.NoQuorumAtLeast || x.NoQuorumAtLeast
		a.GuestDowntime, a.GuestDowntimeAtLeast = a.GuestDowntime+x.GuestDowntime, a.GuestDowntimeAtLeast || x.GuestDowntimeAtLeast
	}
	slices.SortStableFunc(a.Outages, func(x, y Outage) int { return x.From.Compare(y.From) })

	return a
}

// Period names the time of the report.
func (m *Month) Period() string {
	if m.Calendar {
		return m.From.Format("January 2006")
	}

	return "the last 30 days"
}

// OutagesHeadline counts the outages of a cluster. It claims nothing about the time that was not measured.
func (m *Month) OutagesHeadline() string {
	a := m.Availability

	switch n := len(a.Outages); {
	case a.Unmeasured == 0:
		return fmt.Sprintf("The cluster had %s in %s.", format.Count(n, "outage"), m.Period())
	case n > 0:
		return fmt.Sprintf("%s %s recorded in %s.", format.Count(n, "outage"), format.Plural(n, "was", "were"), m.Period())
	case a.Measured < checker.Seconds(leastMissing):
		return fmt.Sprintf("The history has no data for %s.", m.Period())
	}

	return fmt.Sprintf("No outage was recorded in the measured part of %s.", m.Period())
}

// Coverage says which time the figures of a cluster cover.
func (m *Month) Coverage() string {
	const layout = "2 January 15:04"

	a := m.Availability
	text := fmt.Sprintf("The period is from %s to %s.", m.From.Format(layout), m.To.Format(layout+" MST"))
	if a.Unmeasured == 0 {
		return text + " " + m.Node.Name + " has measured all of it."
	}

	const why = "The history is kept for 30 days, and lacks the times in which the node or its agent was not running."
	if a.Measured < checker.Seconds(leastMissing) {
		return text + " " + why
	}

	return fmt.Sprintf("%s The history of %s covers %s of it. It has no data for %s, and that time does not count as available. %s",
		text, m.Node.Name, format.Rough(a.Measured.Duration()), format.Rough(a.Unmeasured.Duration()), why)
}

// Minutes words a sum of the report.
func Minutes(sum checker.Seconds, atLeast bool) string {
	text := format.Whole(sum.Duration())

	switch {
	case atLeast && sum.Duration() < time.Second:
		return "unknown"
	case atLeast:
		return "at least " + text
	case sum == 0:
		return "none recorded"
	}

	return text
}
