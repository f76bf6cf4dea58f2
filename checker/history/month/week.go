package month

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// LastWeek says in a clause what the network has cost in the last seven days, or since corosync.conf last changed: lost tokens with
// their worst hour, or else the faults of its paths. It is empty if there were none.
func (m *Month) LastWeek() string {
	since, span := m.Made.Add(-longestPeriod), "in the last 7 days"
	for k := range m.Changes {
		for _, c := range m.Changes[k].Changes {
			if at := c.At.Add(settling); c.Config && at.After(since) {
				since, span = at, "since corosync.conf changed"
			}
		}
	}

	if all, most, worst := m.tokenLosses(since); all > 0 {
		if all == most {
			return fmt.Sprintf("The token timed out %s %s, %s", evidence.Times(all), span, periodText(worst, time.Hour))
		}
		return fmt.Sprintf("The token timed out %s %s, most often %s", evidence.Times(all), span, periodText(worst, time.Hour))
	}

	var faults []Entry
	for _, e := range m.Incidents {
		ofPaths := e.Cause > incident.Unknown && e.Cause <= incident.Flows
		if ofPaths && !e.Open && e.Since.Add(e.Lasted.Duration()).After(since) {
			faults = append(faults, e)
		}
	}
	if len(faults) == 0 {
		return ""
	}

	last := faults[len(faults)-1]

	return fmt.Sprintf("the network had %s %s, most recently on %s. %s", format.Count(len(faults), "incident"), span,
		last.Since.In(m.Made.Location()).Format("2 January at 15:04"), last.Title)
}

// tokenLosses counts the lost tokens of the hours that begin after an instant, and returns the newest of the worst hours.
func (m *Month) tokenLosses(since time.Time) (all, most int, worst time.Time) {
	for k := range m.Days {
		d := &m.Days[k]
		year, month, day := d.Begin.Date()

		for hour, w := range d.Hours {
			begin := time.Date(year, month, day, hour, 0, 0, 0, d.Begin.Location())
			if begin.Before(since) || w.TokenLosses == 0 {
				continue
			}

			if all += w.TokenLosses; w.TokenLosses >= most {
				most, worst = w.TokenLosses, begin
			}
		}
	}

	return all, most, worst
}
