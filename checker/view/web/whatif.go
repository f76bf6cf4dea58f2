package web

import (
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// question is a what-if question with its answer.
type question struct {
	frame
	Fail          string // name of the selected failure; "": none
	Token, Device string // the changes, as entered
	TokenNow      string // totem.token in milliseconds; "": unknown
	Error         string // why there is no answer

	answer *whatif.Report
}

// whatIf handles /whatif?fail=site+b&token=5000&device=192.0.2.9, with the template of the page or of its part.
func (h handler) whatIf(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if rep := h.current(w); rep != nil {
			h.execute(w, name, h.askWhatIf(rep, r))
		}
	}
}

// askWhatIf returns the question of a request with its answer.
func (h handler) askWhatIf(rep *checker.Report, r *http.Request) question {
	form := r.URL.Query()
	q := question{frame: h.frame(rep, r), Fail: form.Get("fail"), Token: strings.TrimSpace(form.Get("token")), Device: strings.TrimSpace(form.Get("device"))}
	change, err := q.change()
	if err == nil {
		q.answer, err = h.WhatIf(r.Context(), change)
	}
	if err != nil {
		q.Error = explain(err)
	}

	q.Title = "What if?"
	if h.Token != nil {
		if token := h.Token(); token > 0 {
			q.TokenNow = strconv.FormatInt(token.Milliseconds(), 10)
		}
	}

	return q
}

// Query returns the query for the same changes, with a selected failure or "".
func (q question) Query(fail string) template.URL {
	query := url.Values{}
	for name, value := range map[string]string{"fail": fail, "token": q.Token, "device": q.Device} {
		if value != "" {
			query.Set(name, value)
		}
	}

	return template.URL(query.Encode())
}

// explain returns the message of an error with its hints.
func explain(err error) string {
	var hinted interface{ Hints() []string }
	if errors.As(err, &hinted) {
		return strings.Join(append([]string{err.Error()}, hinted.Hints()...), ". ")
	}

	return err.Error()
}

// Limits of the form.
const (
	longestToken  = 600_000 // milliseconds
	longestDevice = 300     // bytes: a host name and an algorithm
)

func (q *question) change() (c whatif.Changes, err error) {
	if len(q.Device) > longestDevice {
		return c, fmt.Errorf("the address of the QDevice has more than %d bytes", longestDevice)
	}
	c.Device = q.Device
	if q.Token == "" {
		return c, nil
	}
	token, err := strconv.ParseUint(q.Token, 10, 64)
	if err != nil {
		return c, fmt.Errorf("totem.token: %q is not a number of milliseconds", q.Token)
	}
	if token > longestToken {
		return c, fmt.Errorf("totem.token: this page tries up to %d ms, which is ten minutes", longestToken)
	}
	q.Token = strconv.FormatUint(token, 10) // Each link of the page repeats it.
	c.Set = []string{"totem.token=" + q.Token}
	return c, nil
}

// row contains the consequences of a failure, or a figure, for each setting.
type row struct {
	Name    string
	Query   template.URL // selects this failure; "": a figure
	Current bool
	Mark    view.Mark // of the last setting
	Cells   []cell
	Healthy string // the result of the last setting in the healthy cluster; "": the same
}

type cell struct {
	Setting string // "" if there is only one
	Mark    view.Mark
	Text    string
	Same    bool   // It repeats the cell of the current setting.
	Change  string // is better, worse or "", compared with the current setting

	failure *whatif.Failure // nil in the row of a figure, and if the setting lacks what fails
}

// cellOf returns the result of a failure with a setting.
func (q question) cellOf(setting int, name string) cell {
	s := &q.answer.Settings[setting]
	i := slices.IndexFunc(s.Failures, func(f whatif.Failure) bool { return f.Name == name })
	if i < 0 { // It cannot fail in this setting, such as a missing quorum device.
		return cell{Setting: q.head(setting), Text: "–"}
	}

	f := &s.Failures[i]
	c := cell{Setting: q.head(setting), Mark: markOf(f), Text: f.Text, failure: f}
	if f.Impact == whatif.Unstable {
		c.Text += "; " + q.mayReset(f.Unsettled)
	}

	switch weak, fences := s.TimerRisk(f); {
	case fences:
		c.Mark = view.Critical
		c.Text += "; BUT " + weak.Text
	case weak != nil:
		c.Mark = slices.MaxFunc([]view.Mark{c.Mark, view.Warning}, compareMarks)
		c.Text += "; but " + weak.Text
	}

	return c
}

// Rows returns the table: all failures except those of single paths, then figures of the settings.
func (q question) Rows() []row {
	if q.answer == nil {
		return nil
	}
	settings := q.answer.Settings
	figure := func(name string, of func(*whatif.Setting) string) row {
		r := row{Name: name}
		for i := range settings {
			text := of(&settings[i])
			r.Cells = append(r.Cells, cell{Setting: q.head(i), Text: text, Same: i > 0 && text == r.Cells[0].Text})
		}
		return r
	}
	var rows, double []row
	for _, f := range settings[len(settings)-1].Failures {
		if f.Kind == whatif.PathOnLink {
			continue
		}
		r := row{Name: f.Name, Query: q.Query(f.Name), Current: f.Name == q.Fail, Healthy: f.Healthy}
		for i := range settings {
			c := q.cellOf(i, f.Name)
			if i > 0 {
				c.Change, c.Same = changeOf(r.Cells[0], c), c.Text == r.Cells[0].Text
			}
			r.Mark, r.Cells = c.Mark, append(r.Cells, c)
		}
		if settings[len(settings)-1].TakesTwo(&f) {
			r.Name = "double failure: all links of " + r.Name
			double = append(double, r)
		} else {
			rows = append(rows, r)
		}
	}
	return append(slices.Concat(rows, double),
		figure("Effective token timeout", func(s *whatif.Setting) string { return format.Time(s.Timers.Token.Duration()) }),
		figure("A new membership forms after", func(s *whatif.Setting) string { return format.Time(s.Timers.Membership.Duration()) }),
	)
}

// Asked returns the row of the selected failure, or nil.
func (q question) Asked() *row {
	rows := q.Rows()
	if i := slices.IndexFunc(rows, func(r row) bool { return r.Current }); i >= 0 {
		return &rows[i]
	}
	return nil
}

func (q question) head(setting int) string {
	switch {
	case len(q.answer.Settings) == 1:
		return ""
	case setting == 0:
		return "current"
	}
	return "changed"
}

// State says which state the failures start from.
func (q question) State() string {
	if q.answer == nil {
		return ""
	}
	return q.answer.State
}

// Faulty reports whether any failure has another result than in the healthy cluster.
func (q question) Faulty() bool {
	return q.answer != nil && slices.ContainsFunc(q.answer.Last().Failures, func(f whatif.Failure) bool { return f.Healthy != "" })
}

// markOf grades the quorum of the nodes that a failure leaves. A result that is not certain is never fine.
func markOf(f *whatif.Failure) view.Mark {
	switch {
	case f.Ceph.AtStake() && f.Impact <= whatif.Freeze:
		return view.Warning
	case f.Doubt == whatif.DoubtFailing && f.Impact <= whatif.Freeze:
		return view.Warning
	case f.Doubt != "" && f.Impact <= whatif.Freeze:
		return view.Unknown
	case f.Impact <= whatif.Freeze:
		return view.Fine
	case f.Impact == whatif.Partial && !f.Worse:
		return view.Warning
	}
	return view.Critical
}
