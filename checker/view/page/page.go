// Package page draws HTML: the parts of the pages about a Report, the pages about the past, and the head and style that
// all pages share. The agent serves them (package web), and a document for other people contains them (package share).
package page

import (
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/chart"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Overview is a Report with its history. Its methods compute only what a part of the page uses.
type Overview struct {
	Report *checker.Report
	Past   Past
	WhatIf bool // the page has a link to what-if questions
	File   bool // the page is a file, which has no other pages

	Preflight bool // the page has links that ask whether something may be taken out of service

	// Monthly says that the page has a place for the last 30 days. Month fills it until the script does.
	Monthly bool
	Month   template.HTML
}

// Past returns measurements of the past. Each point covers a step.
type Past interface {
	Points(s history.Series, from, to time.Time, step time.Duration) ([]history.Point, error)
}

// files has the templates and the style sheets. The name of each says which part of the pages it is for.
//
//go:embed *.html *.css
var files embed.FS

// Style returns the style sheet: that of the charts, the base of all pages, and then those of the parts.
func Style() string {
	var b strings.Builder
	b.WriteString(chart.Style)
	b.WriteString(baseStyle)

	names, _ := fs.Glob(files, "*.css") // The pattern is valid, and embedded files can be read.
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "base.css" }) {
		text, _ := files.ReadFile(name)
		b.Write(text)
	}

	return b.String()
}

// maxRows is the largest number of paths in the table of a node's worst paths.
const maxRows = 12

// New parses the templates of a page. They can use the parts now, ring and mesh, whose data is an Overview, and the part charts.
func New(text string) *template.Template {
	t := template.New("").Funcs(template.FuncMap{
		"mark":        func(m view.Mark, size float64) template.HTML { return chart.Mark(m, size, 0) },
		"layout":      layoutOf,
		"quorum":      quorumBar,
		"guests":      guestsBar,
		"total":       totalGuests,
		"timeline":    timelineBar,
		"cut":         view.NewTimeline,
		"margins":     view.Margins,
		"marginBasis": view.MarginBasis,
		"incident":    incidentURL,
		"count":       format.Count,
		"worst":       func(m view.Matrix, node uint32) []view.Path { p := m.From(node); return p[:min(len(p), maxRows)] },
		"device":      view.Device,
		"sentence":    view.Sentence,
		"counting":    counting,
		"ended":       endedIncidents,
		"isSlow":      aboutSlowFault,
		"slow":        slowFaultOf,
		"allUp":       allUp,
		"marks":       marksOf,
		"code":        code,
		"unbroken":    strings.NewReplacer(" %", "\u00a0%").Replace,
		"percent":     func(x float64) string { return fmt.Sprintf("%.1f%%", 100*x) },
		"share":       format.Percent,
		"time":        format.Time,
		"clock":       func(t time.Time) string { return t.Format("15:04:05") },
		"date":        func(t time.Time) string { return t.Format("2 Jan 15:04") },
		"age":         func(now, since time.Time) string { return format.Round(now.Sub(since)) },
	})
	return template.Must(template.Must(t.ParseFS(files, "*.html")).Parse(text))
}

// code formats text between backquotes as code.
func code(text string) template.HTML {
	parts := strings.Split(template.HTMLEscapeString(text), "`")
	for i := 1; i < len(parts)-1; i += 2 {
		parts[i] = "<code>" + parts[i] + "</code>"
	}
	return template.HTML(strings.Join(parts, ""))
}

// marksOf returns the different marks in the table of next failures, for its legend.
func marksOf(rows []view.Next) (marks []view.Mark) {
	for _, row := range rows {
		if row.Mark != "" && !slices.Contains(marks, row.Mark) {
			marks = append(marks, row.Mark)
		}
	}

	return marks
}

// allUp reports whether all paths are known to work.
func allUp(m view.Matrix, r *checker.Report) bool {
	for _, n := range r.Cluster.Nodes {
		if slices.ContainsFunc(m.From(n.ID), func(p view.Path) bool { return p.Mark() != view.Fine }) {
			return false
		}
	}

	return true
}

// counting reports whether time runs out in the headline and the instructions of a report. A page strikes them out when
// it is outdated.
func counting(r *checker.Report) bool { return r.Outcome != nil || view.Resetting(r) }

// View returns the report in the form that people read.
func (o Overview) View() view.View { return view.New(o.Report) }

// Calm reports whether the cluster is safe and has no slow fault, so that the page has room for its past and for advice that can wait.
func (o Overview) Calm() bool {
	r := o.Report

	return r.Clustered() && r.Standing != nil && r.Standing.State == checker.Safe && view.SlowSubject(r) == nil
}

// Improvement returns the first open point of a safe cluster, or nil if there is none or the page has no place for it.
func (o Overview) Improvement() *view.Improvement {
	if !o.Monthly || !o.Calm() {
		return nil
	}
	if list := o.View().Improvements; list != nil && len(list.Open) > 0 {
		return &list.Open[0]
	}

	return nil
}

// WithoutImprovement returns a list without the findings of the Improvement, which has its own place.
func (o Overview) WithoutImprovement(list []view.Trouble) []view.Trouble {
	first := o.Improvement()

	return slices.DeleteFunc(slices.Clone(list), func(t view.Trouble) bool { return first != nil && first.StandsFor(t.Key) })
}

// Matrix returns the state of all paths.
func (o Overview) Matrix() view.Matrix { return view.NewMatrix(o.Report) }

// Picture draws the state of all paths.
func (o Overview) Picture(m view.Matrix) template.HTML { return chart.Matrix(&m, o.URL) }

// endedIncident is an incident that is over. Lasted leaves out its calm period, as all messages and commands do.
type endedIncident struct {
	view.Trouble
	Lasted string
}

func endedIncidents(r *checker.Report) (all []endedIncident) {
	_, past := r.Record()
	for k := range past {
		all = append(all, endedIncident{view.Incident(&past[k]), incident.LastedText(&past[k], format.Time)})
	}

	return all
}

// incidentURL returns the link to the page of an incident; "" for a finding that belongs to none, and in a file.
func incidentURL(file bool, t view.Trouble) string {
	if file || len(t.Timeline) == 0 {
		return ""
	}

	return view.IncidentLink(t.Key, t.Since)
}

// Titled is a chart with its title.
type Titled struct {
	Title string
	SVG   template.HTML
}

// points returns the history of a series for a chart, or nothing if it cannot be read.
func (o Overview) points(s history.Series, a chart.Axis) []history.Point {
	if o.Past == nil {
		return nil
	}

	p, err := o.Past.Points(s, a.From, a.To, a.Step)
	if err != nil {
		return nil
	}
	return p
}
