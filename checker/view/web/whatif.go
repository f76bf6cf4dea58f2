package web

import (
	"context"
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
	Try           string // the flags of the recommended change that is tried on top of those; "": none
	TokenNow      string // totem.token in milliseconds; "": unknown
	Error         string // why there is no answer

	answer  *whatif.Report
	reports []*checker.Report // for each setting of the answer, with its next failures and reserves
}

// whatIf handles /whatif?fail=site+b&token=5000&device=192.0.2.9&try=--links+2, with the template of the page or of its part.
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
	q.Try = form.Get("try")

	change, err := q.change()
	if err == nil && q.Try != "" {
		change, err = h.recommended(r.Context(), &q, change)
	}
	if err == nil {
		q.answer, err = h.WhatIf(r.Context(), change)
	}
	if err != nil {
		q.Error, q.Try = explain(err), "" // It may be long, and the links of the page would repeat it.
	} else {
		q.reports = reportsOf(rep, q.answer)
	}

	q.Title = "What if?"
	if h.Token != nil {
		if token := h.Token(); token > 0 {
			q.TokenNow = strconv.FormatInt(token.Milliseconds(), 10)
		}
	}

	return q
}

// recommended adds the recommended change that a question tries to the changes that were entered. The flags only select that
// change, so a visitor cannot ask for an arbitrary cluster.
func (h handler) recommended(ctx context.Context, q *question, entered whatif.Changes) (whatif.Changes, error) {
	if cure := q.Mitigation(); cure != nil && cure.Change == q.Try {
		entered.Set = append(entered.Set, cure.set...)
		return entered, nil
	}

	answer, err := h.WhatIf(ctx, entered)
	if err != nil {
		return entered, err
	}
	for _, p := range answer.Proposals {
		if p.Change == q.Try {
			return p.Following(entered), nil
		}
	}

	return entered, errors.New("this change is not recommended for the cluster in its current state")
}

// mitigation is the setting that the agents recommend against a present fault.
type mitigation struct {
	Text, Change string
	set          []string
}

// Mitigation returns that setting, or nil.
func (q question) Mitigation() *mitigation {
	i := view.Mitigable(q.Report)
	if i == nil {
		return nil
	}
	m := i.Instruction.Mitigation

	return &mitigation{format.Setting(m.Set, m.Failover, m.FailoverBefore), whatif.Changes{Set: m.Set}.String(), m.Set}
}

// Trying returns the query for the same question with a recommended change, or without one for "".
func (q question) Trying(change string) template.URL {
	q.Try = change

	return q.Query(q.Fail)
}

// Query returns the query for the same changes, with a selected failure or "".
func (q question) Query(fail string) template.URL {
	query := url.Values{}
	for name, value := range map[string]string{"fail": fail, "token": q.Token, "device": q.Device, "try": q.Try} {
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
