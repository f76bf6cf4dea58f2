package month

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// High is the share of the token timeout from which a gap deserves attention.
const High = 0.5

// Headline names the worst that happened. It claims nothing about the hours that were not measured.
func (m *Month) Headline() string {
	var worst Worst
	hours := 0
	for i := range m.Days {
		for _, w := range m.Days[i].Hours {
			worst.add(w)
			if w.Measured {
				hours++
			}
		}
	}

	splits, down := 0, 0
	for _, e := range m.Incidents {
		down += e.WentDown
		if e.Split {
			splits++
		}
	}

	span := "today"
	if m.Calendar {
		span = "in " + m.Period()
	} else if len(m.Days) > 1 {
		span = "in " + format.Count(len(m.Days), "day")
	}
	if missing := 24*(len(m.Days)-2) - hours; missing > 0 {
		span = fmt.Sprintf("in the %s that were measured", format.Count(hours, "hour"))
	}

	switch {
	case splits > 0 && down > 0:
		return fmt.Sprintf("%s split the cluster %s, and %s went down.", format.Count(splits, "incident"), span, format.Count(down, "node"))
	case splits > 0:
		return fmt.Sprintf("%s split the cluster %s.", format.Count(splits, "incident"), span)
	case down > 0:
		return fmt.Sprintf("%s went down %s.", format.Count(down, "node"), span)
	case worst.NoQuorum:
		return fmt.Sprintf("%s lost quorum at least once %s.", m.Node.Name, span)
	case worst.TokenLosses > 0:
		return fmt.Sprintf("The token timed out %s %s.", evidence.Times(worst.TokenLosses), span)
	case !worst.Measured:
		return "The history has no data yet."
	case !m.Clustered:
		return fmt.Sprintf("The longest time without a reply %s was %s.", span, format.Time(worst.Gap.Duration()))
	}
	return fmt.Sprintf("The lowest token margin %s was %s of the timeout.", span, worst.Margin())
}

// Lead counts the incidents, and names the hours that are bad day after day.
func (m *Month) Lead() string {
	n := len(m.Incidents)
	count := fmt.Sprintf("%s saw %s.", m.Node.Name, format.Count(n, "incident"))
	return strings.Join(strings.Fields(count+" "+MissingText(m.Missing)+" "+m.habit()), " ")
}

// MissingText says how much of the last 30 days has no data. It is empty if nothing is missing.
func MissingText(missing checker.Seconds) string {
	if missing == 0 {
		return ""
	}
	return fmt.Sprintf("The history has no data for %s, when the node was off or its agent was not measuring.", format.Rough(missing.Duration()))
}

// habit describes the hours of the day in which the gaps are high again and again. It is empty if there are none.
func (m *Month) habit() string {
	const leastDays = 3

	var highDays [24]int
	for i := range m.Days {
		for hour, w := range m.Days[i].Hours {
			if w.Share >= High {
				highDays[hour]++
			}
		}
	}

	most := slices.Max(highDays[:])
	often := func(hour int) bool { return 2*highDays[(hour+24)%24] >= most }
	first := slices.Index(highDays[:], most)
	end := first + 1
	for end-first < 24 && often(first-1) {
		first--
	}
	for end-first < 24 && often(end) {
		end++
	}

	// A fault that lasts all day, or that comes at any hour, is no habit.
	elsewhere := 0
	for hour := end; hour < first+24; hour++ {
		elsewhere = max(elsewhere, highDays[(hour+24)%24])
	}
	if most < leastDays || end-first > 12 || elsewhere == most {
		return ""
	}
	return m.describeHabit((first+24)%24, end-first, most)
}

// describeHabit words a habit of some hours that showed on so many days.
func (m *Month) describeHabit(first, hours, days int) string {
	var last time.Time
	backups := 0
	for i := range m.Days {
		d := &m.Days[i]
		for n := range hours {
			hour := (first + n) % 24
			if d.Hours[hour].Share >= High {
				last = d.Begin
			}
		}
	}
	for _, j := range m.Jobs {
		if j.Load == proxmox.Backup && j.Share >= High {
			backups++
		}
	}

	text := fmt.Sprintf("The token margin was low between %02d:00 and %02d:00 on %d days, most recently on %s.",
		first, (first+hours)%24, days, last.Format("2 January"))
	if backups > 0 {
		text += fmt.Sprintf(" It was low during %s on this node.", format.Count(backups, "backup"))
	}
	return text
}

// Margin formats the part of the token timeout that the gap left.
func (w Worst) Margin() string { return format.Margin(1 - w.Share) }

// Title names a change in a few words.
func (c Change) Title() string {
	if !c.Config {
		var updates []string
		for _, e := range c.Edits {
			updates = append(updates, fmt.Sprintf("%s %s → %s", e.Name, e.Old, e.New))
		}
		return strings.Join(updates, ", ")
	}

	var title strings.Builder
	title.WriteString("corosync.conf")
	var others []Edit
	for _, e := range c.Edits {
		if e.Name == configVersion {
			title.WriteString(fmt.Sprintf(" %s → %s", e.Old, e.New))
		} else {
			others = append(others, e)
		}
	}

	switch len(others) {
	case 0:
		return title.String()
	case 1:
		return title.String() + ": " + others[0].Name
	}
	return fmt.Sprintf("%s: %d settings", title.String(), len(others))
}

// Trend is the result of comparing a figure.
type Trend string

// The trends.
const (
	Better Trend = "better"
	Worse  Trend = "worse"
	Same   Trend = "the same"
)

// Row is one figure of a Comparison.
type Row struct {
	Name          string
	Before, After string
	Trend         Trend
}

// trend compares a figure for which less is better. Smaller differences than least, or than a third, are noise.
func trend(before, after, least float64) Trend {
	switch difference := after - before; {
	case difference >= max(least, after/3):
		return Worse
	case -difference >= max(least, before/3):
		return Better
	}
	return Same
}

// Rows returns the figures that both periods have.
func (x *Comparison) Rows(clustered bool) (rows []Row) {
	if x.Length == 0 {
		return nil
	}

	b, a := &x.Before, &x.After
	margin := func(name string, before, after float64) {
		rows = append(rows, Row{name, format.Margin(1 - before), format.Margin(1 - after), trend(before, after, 0.1)})
	}
	count := func(name string, before, after int) {
		rows = append(rows, Row{name, strconv.Itoa(before), strconv.Itoa(after), trend(float64(before), float64(after), 1)})
	}

	gap := "Longest time without a reply"
	if clustered {
		gap = "Longest wait for the token"
		margin("Lowest margin", b.Share, a.Share)
		if x.Length.Duration() >= 3*day {
			margin("Lowest margin on a typical day", b.Typical, a.Typical)
		}
		if b.Backups.Measured && a.Backups.Measured {
			margin("Lowest margin during backups", b.Backups.Share, a.Backups.Share)
		}
		if b.Migrations.Measured && a.Migrations.Measured {
			margin("Lowest margin during migrations", b.Migrations.Share, a.Migrations.Share)
		}
		count("Token timeouts", b.TokenLosses, a.TokenLosses)
	}

	before, after := b.Gap.Duration(), a.Gap.Duration()
	rows = append(rows, Row{gap, format.Time(before), format.Time(after), trend(before.Seconds(), after.Seconds(), 0.3)})

	if b.Sent > 0 && a.Sent > 0 {
		before, after := float64(b.Lost)/float64(b.Sent), float64(a.Lost)/float64(a.Sent)
		rows = append(rows, Row{"Packet loss", format.Percent(before), format.Percent(after), trend(before, after, 0.0005)})
	}
	count("Incidents", b.Incidents, a.Incidents)
	return rows
}

// Verdict says whether the figures got better. It does not claim that the change is the cause.
func (x *Comparison) Verdict(clustered bool) string {
	length := x.Length.Duration()
	switch {
	case length == 0:
		return "There are no figures from both sides of the change to compare."
	case length < day:
		return "The periods are too short for a verdict: less than a day may miss a nightly job."
	case 10*min(x.Before.Covered, x.After.Covered) < 9*x.Length:
		return "The periods have too many gaps in the measurements for a verdict."
	}

	rows := x.Rows(clustered)
	has := func(t Trend) bool { return slices.ContainsFunc(rows, func(r Row) bool { return r.Trend == t }) }
	switch {
	case has(Better) && has(Worse):
		return "Some figures are better since the change, and some are worse."
	case has(Better):
		return "The figures are better since the change."
	case has(Worse):
		return "The figures are worse since the change."
	}
	return "The figures are the same as before the change."
}

// Scope says which periods are compared, and what else may have affected them.
func (x *Comparison) Scope() string {
	var sentences []string
	if length := x.Length.Duration(); length > 0 {
		text := format.Round(length)
		if length >= 2*day {
			text = format.Count(int(length/day), "day")
		}
		sentences = append(sentences, fmt.Sprintf("The table compares the %s before with the %s after.", text, text))
	}

	if x.Others > 0 {
		sentences = append(sentences, fmt.Sprintf("These periods contain %s.", format.Count(x.Others, "other change")))
	}
	if slices.ContainsFunc(x.Changes, func(c Change) bool { return c.Unseen }) {
		sentences = append(sentences, "corosync.conf changed earlier, while the agent was not running.")
	}
	return strings.Join(sentences, " ")
}
