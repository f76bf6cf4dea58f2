package text

import (
	_ "embed" // the page
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Explain writes an explanation as text, wrapped at columns where possible: first the summary, then its evidence.
func Explain(w io.Writer, r *explain.Report, columns int) error {
	p := &Writer{Columns: columns}
	const opening = 3 // what happened, why, and what to do
	for _, sentence := range r.Answer[:min(opening, len(r.Answer))] {
		p.Wrap("", 0, sentence)
	}
	if len(r.Answer) > opening {
		p.Line("")
		p.Wrap("", 0, strings.Join(r.Answer[opening:], " "))
	}
	p.Line("")
	p.Wrap("cause", labels, causeText(r))
	p.Wrap("from", labels, basisText(r))

	day := ""
	for _, e := range r.Timeline {
		if d := e.At.Format(dateForms(r).day); d != day {
			p.Line("\n%s", d)
			day = d
		}
		p.Wrap(e.At.Format("15:04:05"), labels, eventText(e))
	}

	for _, part := range []struct {
		title string
		lines []string
	}{
		{"WHY", r.Why}, {"OTHERS", otherIncidents(r)}, {"UNKNOWN", r.Unknown}, {"ADVICE", r.Advice}, {"PROOF", lineTexts(r, r.Evidence)},
		{"UNUSUAL", lineTexts(r, r.Unrecognized)}, {"INPUT", r.Obstacles}, {"LOGS", coverTexts(r)},
	} {
		for i, l := range part.lines {
			if i == 0 {
				p.Line("")
			} else {
				part.title = ""
			}
			p.Wrap(fmt.Sprintf("%-*s- ", labels, part.title), labels+2, l)
		}
	}
	_, err := p.WriteTo(w)
	return err
}

func causeText(r *explain.Report) string {
	text := string(r.Cause)
	if r.Confidence != explain.None {
		text += " (" + string(r.Confidence) + ")"
	}
	if r.Detail != "" {
		text += ": " + r.Detail
	}
	if r.EarlierCause != "" {
		text += "; before that: " + string(r.EarlierCause)
	}
	return text
}

func eventText(e explain.Event) string {
	text := e.Text
	if e.Count > 1 {
		text += fmt.Sprintf(", %d times until %s", e.Count, e.Until.Format("15:04:05"))
	}
	if !e.Logged.IsZero() {
		text += fmt.Sprintf(" (%s by its own clock)", e.Logged.Format("15:04:05"))
	}
	return text
}

// timeForms are the layouts of times in an explanation.
type timeForms struct{ day, full, line string }

// dateForms returns layouts without a date if the logs have none.
func dateForms(r *explain.Report) timeForms {
	if r.Lines.Undated > 0 {
		return timeForms{day: "the date is unknown", full: time.TimeOnly, line: time.TimeOnly}
	}
	return timeForms{day: "2 January 2006, UTC-07:00", full: time.DateTime, line: "Jan 02 15:04:05"}
}

// basisText says which nodes and time the answer covers, and how many lines were not understood.
func basisText(r *explain.Report) string {
	const maxNames = 8

	text := format.Count(r.Lines.Read, "line")
	if len(r.Covers) > 0 {
		var names []string
		from, to := r.Covers[0].From, r.Covers[0].To
		for _, c := range r.Covers {
			names = append(names, c.Node)
			if c.From.Before(from) {
				from = c.From
			}
			if c.To.After(to) {
				to = c.To
			}
		}

		nodes := format.List(names)
		if len(names) > maxNames {
			nodes = format.Count(len(names), "node")
		}
		form, toForm := dateForms(r).full, dateForms(r).full
		if from.Format(time.DateOnly) == to.Format(time.DateOnly) {
			toForm = time.TimeOnly
		}
		text += fmt.Sprintf(" of %s, %s to %s", nodes, from.Format(form), to.Format(toForm))
	}

	switch {
	case r.Lines.Unknown > 0:
		text += "; " + format.Count(r.Lines.Unknown, "line") + " from cluster daemons not recognized"
	case r.Lines.Unreadable == 0:
		text += "; all lines from cluster daemons recognized"
	}
	if r.Lines.Unreadable > 0 {
		text += "; " + format.Count(r.Lines.Unreadable, "more line") + " could not be read"
	}
	if r.Lines.Other > 0 {
		text += "; " + format.Count(r.Lines.Other, "line") + " of other text skipped"
	}
	return text
}

// otherIncidents describes the incidents beside the explained one, each once. A long series without resets takes one line.
func otherIncidents(r *explain.Report) (out []string) {
	const longSeries = 5

	full := dateForms(r).full
	folded := map[int]bool{}
	for place, i := range r.Incidents {
		switch {
		case i.Series == 0 || len(i.Resets) > 0 || r.Series[i.Series-1].Count < longSeries:
			if place > 0 {
				cause := causeText(&explain.Report{Cause: i.Cause, Confidence: i.Confidence})
				out = append(out, fmt.Sprintf("%s, %s: %s", i.From.Format(full), cause, i.Text))
			}
		case !folded[i.Series]:
			folded[i.Series] = true
			s := r.Series[i.Series-1]
			if place == 0 {
				s.Text = fmt.Sprintf("the same, %d times in total", s.Count)
			}
			out = append(out, fmt.Sprintf("%s to %s, %s: %s", s.From.Format(full), s.To.Format(full), s.Cause, s.Text))
		}
	}
	return out
}

func lineTexts(r *explain.Report, lines []explain.Line) (out []string) {
	for _, l := range lines {
		text := fmt.Sprintf("%s %s: %s", l.Node, l.Program, l.Text)
		if !l.At.IsZero() {
			text = l.At.Format(dateForms(r).line) + " " + text
		}
		if l.Count > 1 {
			text += fmt.Sprintf(" (%d times)", l.Count)
		}
		out = append(out, text)
	}
	return out
}

func coverTexts(r *explain.Report) (out []string) {
	const maxPrograms = 8

	form := dateForms(r).full
	for _, c := range r.Covers {
		programs := strings.Join(c.Programs, ", ")
		if len(c.Programs) > maxPrograms {
			programs = fmt.Sprintf("%d programs", len(c.Programs))
		}
		out = append(out, fmt.Sprintf("%s, %s to %s: %s", c.Node, c.From.Format(form), c.To.Format(form), programs))
	}
	return out
}

//go:embed explain.html
var explainPage string

//go:embed explain.css
var explainStyle string

// drawnLane is a lane with positions in percent of the diagram's width.
type drawnLane struct {
	Name, Who string
	Spans     []drawnSpan
}

type drawnSpan struct {
	State, Text string
	Left, Width float64 // in percent
}

// ExplainHTML writes an explanation as a self-contained HTML page.
func ExplainHTML(w io.Writer, r *explain.Report) error {
	page, err := page.NewTemplate(explainStyle).Funcs(template.FuncMap{
		"odd": func(i int) bool { return i%2 == 1 }, "event": eventText, "cause": causeText,
		"basis": basisText, "covers": coverTexts,
		"when": func(t time.Time) string { return t.Format(strings.Replace(dateForms(r).line, "Jan 02", "2 Jan", 1)) },
	}).Parse(explainPage)
	if err != nil {
		return err
	}
	type list struct {
		Title string
		Lines []string
	}
	lanes, ticks, when := draw(r.Lanes)
	if r.Lines.Undated > 0 {
		when = dateForms(r).day
	}
	lists := []list{
		{"Why", r.Why}, {"Other incidents", otherIncidents(r)}, {"What would prevent it", r.Advice},
		{"What these logs do not show", r.Unknown}, {"Lines that quorumwatch does not recognize", lineTexts(r, r.Unrecognized)},
		{"Problems with reading the logs", r.Obstacles},
	}
	return page.Execute(w, struct {
		*explain.Report
		Title, When string
		Drawn       []drawnLane
		Ticks       []drawnSpan
		Lists       []list
	}{r, r.Answer[0], when, lanes, ticks, lists})
}

// draw places lanes on a common time axis with a margin at both ends.
func draw(lanes []explain.Lane) (out []drawnLane, ticks []drawnSpan, when string) {
	var from, to time.Time
	for _, l := range lanes {
		for _, s := range l.Spans {
			if from.IsZero() || s.From.Before(from) {
				from = s.From
			}
			if s.To.After(to) {
				to = s.To
			}
		}
	}
	if from.IsZero() {
		return nil, nil, ""
	}
	when = from.Format("2 January 2006, 15:04:05") + " to " + to.Format("15:04:05 (UTC-07:00)")
	if from.Format(time.DateOnly) != to.Format(time.DateOnly) {
		when = from.Format("2 January 2006, 15:04") + " to " + to.Format("2 January 2006, 15:04 (UTC-07:00)")
	}
	room := max(to.Sub(from)/16, time.Second)
	axis := chart.Axis{From: from.Add(-room), To: to.Add(room)}
	at := func(t time.Time) float64 { return 100 * axis.Share(t) }
	for _, l := range lanes {
		d := drawnLane{Name: l.Name, Who: strings.Join(l.Nodes, ", ")}
		for _, s := range l.Spans {
			d.Spans = append(d.Spans, drawnSpan{s.State, s.Text, at(s.From), at(s.To) - at(s.From)})
		}
		out = append(out, d)
	}
	const most = 8
	for _, tick := range axis.Ticks(most) {
		if left := 100 * tick.Share; left > 4 && left < 97 { // room for the text
			ticks = append(ticks, drawnSpan{Text: tick.Text, Left: left})
		}
	}
	return out, ticks, when
}
