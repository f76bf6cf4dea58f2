package page

import (
	"fmt"
	"html/template"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Month draws a month with its lines. root leads to the front page of the agent; a file has none.
func (p PastPages) Month(m *month.Month, lines month.Lines, root string) (PastPage, error) {
	title := "30-day report"
	if m.Calendar {
		title = "Report for " + m.Period()
	}
	return p.draw("month", title, monthView{Month: m, Lines: lines, Root: root})
}

// monthView is the data of the template.
type monthView struct {
	*month.Month
	Lines month.Lines
	Root  string
}

// periodLink leads to the report about another period.
type periodLink struct {
	Text string
	URL  template.URL // It is empty for the period that is shown.
}

// Periods returns the last 30 days, and the calendar months that they reach into.
func (v monthView) Periods() []periodLink {
	links := []periodLink{{Text: "Last 30 days"}}
	if v.Calendar {
		links[0].URL = "month"
	}

	for _, day := range []time.Time{v.Made, v.Made.AddDate(0, 0, -v.Made.Day())} {
		l := periodLink{Text: day.Format("January 2006")}
		if l.Text != v.Period() {
			l.URL = template.URL("month?at=" + day.Format("2006-01"))
		}
		links = append(links, l)
	}
	return links
}

// OutageURL returns the address of the post-mortem of an outage. A file has none.
func (v monthView) OutageURL(o month.Outage) template.URL {
	if v.Root == "" {
		return ""
	}
	return template.URL(v.Root + view.IncidentLink(o.Key, o.From))
}

// OutageLength words how long an outage has lasted.
func (monthView) OutageLength(o month.Outage) string {
	if o.Open {
		return format.Whole(o.To.Sub(o.From)) + " so far"
	}
	return format.Whole(o.To.Sub(o.From))
}

// dayRow is one day of the calendar.
type dayRow struct {
	Begin time.Time
	Cells []cell
	Worst string
	Class string
	Notes []note // These are shown at once.
	More  []note // These are folded.
}

// cell is one hour. Positions are percentages.
type cell struct {
	X, Class, Text string
	Y              string // The bar begins here.
	Width          string // The bar is narrower if a part of the time has no data.
	Dotted         bool   // All or a part of the time has no data.
	Sign           string
}

// note is an incident or a change.
type note struct {
	At          time.Time
	Mark        view.Mark // A change has Sign instead.
	Sign        string
	Title, Rest string
	URL         template.URL
	weight      int
}

// maxNotes is the number of notes of a day that are shown at once.
const maxNotes = 4

// Hours returns the labels above the cells.
func (monthView) Hours() (labels []label) {
	for hour := 0; hour < 24; hour += 3 {
		labels = append(labels, label{X: percent(float64(hour) / 24), Text: fmt.Sprintf("%02d:00", hour), Minor: hour%6 != 0})
	}
	return labels
}

// Rows returns the calendar.
func (v monthView) Rows() []dayRow {
	notes := v.notes()
	rows := make([]dayRow, len(v.Days))

	for i := range v.Days {
		d := &v.Days[i]
		row := dayRow{Begin: d.Begin}
		if worst := d.Worst(); worst.Measured {
			row.Class = class(worst, v.Clustered)
			row.Worst = worst.Margin()
			if !v.Clustered {
				row.Worst = format.Time(worst.Gap.Duration())
			}
		}

		today := len(notes)
		if i+1 < len(v.Days) {
			today, _ = slices.BinarySearchFunc(notes, v.Days[i+1].Begin, func(n note, t time.Time) int { return n.At.Compare(t) })
		}
		row.Cells = v.cells(d, notes[:today])

		shown := largest(notes[:today], maxNotes, func(n note) int { return n.weight })
		for k, n := range notes[:today] {
			if slices.Contains(shown, k) {
				row.Notes = append(row.Notes, n)
			} else {
				row.More = append(row.More, n)
			}
		}

		notes = notes[today:]
		rows[i] = row
	}
	return rows
}

// class grades an hour or a day. In a cluster the margin is that of a model, so only Corosync's own losses are critical.
func class(w month.Worst, clustered bool) string {
	switch {
	case !w.Measured:
		return "none"
	case w.TokenLosses > 0, w.NoQuorum, w.Share >= 1 && !clustered:
		return "critical"
	case w.Share >= month.High:
		return "warning"
	}
	return "ok"
}

// top returns where the bar of an hour or a day begins. Its height is the margin, but a lost token fills it.
func top(w month.Worst, clustered bool) string {
	if class(w, clustered) == "critical" {
		return "0"
	}
	return percent(min(w.Share, 1-leastBar))
}

// newCell returns the cell of an hour or a day, without its text. x is its position from 0 to 1.
func newCell(x float64, w month.Worst, length time.Duration, clustered bool) cell {
	const narrowest, widest = 0.2, 0.75 // Both the bar and the missing part must be visible.

	c := cell{X: percent(x), Class: class(w, clustered), Y: top(w, clustered), Width: "100%", Dotted: !w.Measured}
	if w.Missing > 0 && c.Class != "critical" {
		c.Width, c.Dotted = percent(min(max(1-format.Ratio(w.Missing.Duration(), length), narrowest), widest)), true
	}
	return c
}

// cells returns the hours of a day that have begun.
func (v monthView) cells(d *month.Day, notes []note) (cells []cell) {
	isToday := d == &v.Days[len(v.Days)-1] && v.To.Equal(v.Made)
	for hour, w := range d.Hours {
		if isToday && hour > v.Made.Hour() {
			break
		}

		c := newCell(float64(hour)/24, w, time.Hour, v.Clustered)
		c.Text = fmt.Sprintf("%s %02d:00: %s", d.Begin.Format("2 Jan"), hour, describe(w, v.Clustered))
		for _, n := range notes {
			if n.Sign != "" && n.At.Hour() == hour && c.Class != "critical" {
				c.Sign = n.Sign
			}
		}
		cells = append(cells, c)
	}
	return cells
}

// describe words the worst of an hour.
func describe(w month.Worst, clustered bool) string {
	text := format.Time(w.Gap.Duration())
	switch {
	case !w.Measured:
		return "no data"
	case w.TokenLosses > 0:
		text = format.Count(w.TokenLosses, "token timeout")
	case clustered:
		text = "margin " + w.Margin() + ", longest wait for the token " + text
	}

	if w.NoQuorum {
		text += ", no quorum"
	}
	if w.Missing > 0 {
		text += "; no data for " + format.Rough(w.Missing.Duration())
	}
	return text
}

// notes returns the incidents and changes, oldest first.
func (v monthView) notes() (notes []note) {
	zone := v.Made.Location()

	for _, e := range v.Incidents {
		n := note{At: e.Since.In(zone), Mark: view.Warning, Title: e.Title, weight: len(e.Cost)}
		if e.Worst == checker.Critical {
			n.Mark = view.Critical
			n.weight++
		}

		n.Rest = e.Duration() + " " + e.Cost
		if v.Root != "" {
			n.URL = template.URL(v.Root + view.IncidentLink(e.Key, e.Since))
		}
		notes = append(notes, n)
	}

	const always = 1 << 30
	for _, x := range v.Changes {
		for _, c := range x.Changes {
			n := note{At: c.At.In(zone), Sign: sign(c.Config), Title: c.Title(), URL: template.URL("#" + v.Anchor(x)), weight: always}
			notes = append(notes, n)
		}
	}

	slices.SortStableFunc(notes, func(a, b note) int { return a.At.Compare(b.At) })
	return notes
}

// sign returns the character for a change of corosync.conf, or of a version.
func sign(config bool) string {
	if config {
		return "◆"
	}
	return "◇"
}

// Anchor returns the id of a comparison.
func (monthView) Anchor(x month.Comparison) string {
	return fmt.Sprint("change-", x.Changes[0].At.Unix())
}

// Heading returns the heading of a comparison.
func (v monthView) Heading(x month.Comparison) string {
	return sign(x.Config()) + " Before and after the change on " + x.Changes[0].At.In(v.Made.Location()).Format("2 January, 15:04")
}

// Comparisons returns the changes, newest first.
func (v monthView) Comparisons() []month.Comparison {
	all := slices.Clone(v.Changes)
	slices.Reverse(all)
	return all
}
