package month

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Answer says in one sentence which line is the worst, and when.
func (all Lines) Answer() string {
	if !slices.ContainsFunc(all, func(l Line) bool { return len(l.Chart.Points) > 0 }) {
		return "No link has been measured yet."
	}

	switch worst := &all[max(slices.IndexFunc(all, Line.hadFault), 0)]; {
	case !worst.hadFault():
		return "No link had an outage, packet loss or high latency while it was measured."
	case len(all) == 1:
		return fmt.Sprintf("The only link is %s: it %s.", worst.Name, worst.faults())
	default:
		return fmt.Sprintf("The worst link is %s: it %s.", worst.Name, worst.faults())
	}
}

// hadFault reports whether the history or an incident shows a fault of the line. The history may lack the time of an incident.
func (l Line) hadFault() bool { return l.harm > 0 || l.cost.faulty > 0 }

// Key returns a chart that has every kind of mark of the lines, for their common legend. There must be a line.
func (all Lines) Key() chart.Smoke {
	key := chart.Smoke{TokenLosses: all[0].Chart.TokenLosses, Changes: all[0].Chart.Changes}
	for k := range all {
		key.Downtimes = append(key.Downtimes, all[k].Chart.Downtimes...)
		if all[k].Chart.HasOutage() {
			key.Points = all[k].Chart.Points
		}
	}

	return key
}

// Heading names the line and its worst path.
func (l Line) Heading() string { return fmt.Sprintf("%s (%s)", format.Capital(l.Name), l.Chart.Title) }

// Summary says what the line did, and when.
func (l Line) Summary() string {
	switch {
	case l.hadFault():
		return "It " + l.faults() + "."
	case l.Chart.Measured() <= 0:
		return "It was not measured."
	}

	return fmt.Sprintf("It had no outage, packet loss or high latency in the time that was measured (%s).", format.Rough(l.Chart.Measured()))
}

// faults words the loss, the downtimes and the delay of a line that has had any of them.
func (l Line) faults() string {
	var clauses []string
	if p := l.lossiest; p.loss > 0 {
		clauses = append(clauses, fmt.Sprintf("lost up to %s of its packets %s", format.Loss(p.loss), periodText(p.begin, p.length)))
	}

	if downtimes := l.Chart.Downtimes; len(downtimes) > 0 {
		longest := slices.MaxFunc(downtimes, func(a, b chart.Downtime) int { return cmp.Compare(a.Length, b.Length) })
		text := fmt.Sprintf("was down for %s on %s", format.Round(longest.Length), longest.At.Format("2 January at 15:04"))
		if len(downtimes) > 1 {
			text += fmt.Sprintf(" (the longest of %d outages)", len(downtimes))
		}
		clauses = append(clauses, text)
	}

	if p := l.down; p.down > 0 {
		clauses = append(clauses, fmt.Sprintf("was down for %s in total %s", format.Round(p.down), periodText(p.begin, p.length)))
	}

	if p := l.slowest; p.trip > 0 {
		clauses = append(clauses, fmt.Sprintf("had a latency of %s %s", format.Round(p.trip), periodText(p.begin, p.length)))
	}

	if len(clauses) == 0 {
		return fmt.Sprintf("had incidents for %s, but the history has no figures for them", format.Round(l.cost.faulty))
	}

	return strings.Join(clauses, ", and ")
}

// periodText names a period. It rounds its end up to a minute.
func periodText(begin time.Time, length time.Duration) string {
	if end := begin.Add(length); length > time.Hour && end.YearDay() != begin.YearDay() {
		return begin.Format("from 2 January, 15:04, to ") + end.Format("2 January, 15:04")
	}

	return begin.Format("on 2 January between 15:04 and ") + begin.Add(length+time.Minute-1).Format("15:04")
}
