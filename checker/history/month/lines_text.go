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
		return "No line has been measured yet."
	}

	switch worst := &all[max(slices.IndexFunc(all, func(l Line) bool { return l.harm > 0 }), 0)]; {
	case worst.harm == 0:
		return "No line was down, lossy or delayed."
	case len(all) == 1:
		return fmt.Sprintf("The only line is %s: it %s.", worst.Name, worst.faults())
	default:
		return fmt.Sprintf("The worst line is %s: it %s.", worst.Name, worst.faults())
	}
}

// Key returns a chart that has every kind of mark of the lines, for their common legend. There must be a line.
func (all Lines) Key() chart.Smoke {
	key := chart.Smoke{TokenLosses: all[0].Chart.TokenLosses, Changes: all[0].Chart.Changes}
	for k := range all {
		key.Downtimes = append(key.Downtimes, all[k].Chart.Downtimes...)
	}

	return key
}

// Heading names the line and its worst path.
func (l Line) Heading() string { return fmt.Sprintf("%s (%s)", format.Capital(l.Name), l.Chart.Title) }

// Summary says what the line did, and when.
func (l Line) Summary() string {
	switch {
	case l.harm > 0:
		return "It " + l.faults() + "."
	case len(l.Chart.Points) == 0:
		return "It was not measured."
	}

	return "It was never down, lossy or delayed."
}

// faults words the loss, the downtimes and the delay of a line that has had any of them.
func (l Line) faults() string {

	var clauses []string
	if p := l.lossiest; p.loss > 0 {
		clauses = append(clauses, fmt.Sprintf("lost %s of its packets at worst, %s", format.Loss(p.loss), periodText(p.begin, p.length)))
	}

	if downtimes := l.Chart.Downtimes; len(downtimes) > 0 {
		longest := slices.MaxFunc(downtimes, func(a, b chart.Downtime) int { return cmp.Compare(a.Length, b.Length) })
		text := fmt.Sprintf("carried nothing for %s on %s", format.Round(longest.Length), longest.At.Format("2 January at 15:04"))
		if len(downtimes) > 1 {
			text += fmt.Sprintf(" (the longest of %d outages)", len(downtimes))
		}
		clauses = append(clauses, text)
	}

	if p := l.slowest; p.trip > 0 {
		clauses = append(clauses, fmt.Sprintf("took %s for a round trip %s", format.Round(p.trip), periodText(p.begin, p.length)))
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
