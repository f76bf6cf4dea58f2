package demo

import (
	"bytes"
	"encoding/json"
	"html"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// frozenAgent has the answers of the shown agent at one instant, by path, so that check can ask it outside of virtual time.
type frozenAgent struct {
	at      time.Time
	answers map[string]string
}

// freeze must be called while the other goroutines of the demo wait.
func freeze(d *Demo) frozenAgent {
	f := frozenAgent{time.Now(), map[string]string{}}
	for _, path := range []string{"/", "/api/v1/report", "/api/v1/document", "/api/v1/month", "/api/v1/migration", "/api/v1/trace"} {
		f.answers[path] = ask(d, path)
	}

	return f
}

func (f frozenAgent) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Date", f.at.UTC().Format(http.TimeFormat))
	_, _ = w.Write([]byte(f.answers[r.URL.Path]))
}

// listWatch freezes the shown agent whenever it has just published a list with other points.
type listWatch struct {
	seen   []string
	frozen []frozenAgent
}

func (w *listWatch) look(d *Demo) {
	r := reportOf(d.shown)
	if r == nil || r.Improvements == nil || r.Improvements.Outdated || r.Standing.State == checker.NotSafe || time.Since(r.Improvements.At) > 2*time.Second {
		return
	}

	if points := namesOf(r.Improvements.Open); !slices.Contains(w.seen, points) {
		w.seen, w.frozen = append(w.seen, points), append(w.frozen, freeze(d))
	}
}

func (w *listWatch) compare(t *testing.T) {
	if t.Logf("the lists were %q", w.seen); len(w.frozen) == 0 {
		t.Error("the agent never had a list")
	}
	for _, f := range w.frozen {
		f.compareLists(t)
	}
}

func namesOf(points []whatif.Todo) string {
	var names []string
	for _, p := range points {
		names = append(names, p.Name)
	}

	return strings.Join(names, ", ")
}

var markup = regexp.MustCompile("<[^>]*>|`")

// plainWords returns a text without markup, line breaks and capitals.
func plainWords(text string) string {
	return strings.ToLower(strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(text, ""))), " "))
}

// check returns the answer of the command check about the agent, and the agent's report.
func (f frozenAgent) check(t *testing.T) (*whatif.Report, *checker.Report) {
	server := httptest.NewServer(f)
	defer server.Close()

	rec := source.Record{}
	var err error
	if rec.Agent, err = agentapi.New(server.URL, agentapi.Login{}); err != nil {
		t.Fatal(err)
	}
	if rec.Reading, err = rec.Agent.Read(t.Context(), agentapi.Slow); err != nil {
		t.Fatal(err)
	}
	if rec.Trace, err = rec.Agent.Trace(t.Context(), 0); err != nil {
		t.Fatal(err)
	}

	in, _, err := rec.Measured(t.Context(), source.Loader{}, false)
	if err != nil {
		t.Fatal(err)
	}
	in.At = f.at

	answer, err := whatif.Check(in)
	if err != nil {
		t.Fatal(err)
	}

	return answer, rec.Reading.Report
}

// compareLists checks that check, status, the page and the report file have the same counts, and the same points in one order.
func (f frozenAgent) compareLists(t *testing.T) {
	answer, r := f.check(t)
	list := r.Improvements
	if !reflect.DeepEqual(answer.Check.Todo, list.Open) || !reflect.DeepEqual(answer.Check.Accepted, list.Accepted) {
		t.Errorf("check has\n%+v\nthe agent has\n%+v", answer.Check.Improvements(), list)
	}

	var doc share.Document
	var summary, check, brief, status, file bytes.Buffer
	for _, err := range []error{
		text.Summary(&summary, answer, 100, ""), text.WhatIf(&check, answer, 100, false), top.PrintBrief(&brief, r, 100), top.Print(&status, r, 100),
		json.Unmarshal([]byte(f.answers["/api/v1/document"]), &doc), share.Page(&file, &doc),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}

	counts := list.Counts()
	if !strings.Contains(plainWords(summary.String()), counts) || !strings.Contains(brief.String(), counts) {
		t.Errorf("check or status lacks %q:\n%s\n%s", counts, &summary, &brief)
	}

	for name, view := range map[string]string{
		"check --all": "To improve: " + counts + check.String(), "status --all": status.String(), "the page": f.answers["/"], "the file": file.String(),
	} {
		_, rest, found := strings.Cut(plainWords(view), "to improve: "+counts)
		for _, p := range slices.Concat(list.Open, list.Accepted) {
			for _, want := range []string{p.Text, p.AcceptanceText()} {
				if found {
					_, rest, found = strings.Cut(rest, plainWords(want))
				}
			}
		}
		if !found {
			t.Errorf("%s lacks a part of %+v, or has another order:\n%s", name, list, plainWords(view))
		}
	}
}

// TestAcceptedPoints follows the list of a healthy cluster from the start of its agent until the list is empty.
func TestAcceptedPoints(t *testing.T) {
	tier.Long(t)

	var frozen frozenAgent

	withDemo(t, Config{Room: true}, func(t *testing.T, d *Demo) {
		time.Sleep(2 * time.Second)
		if page := ask(d, "/"); d.Report().Improvements != nil || !strings.Contains(page, "To improve: not computed yet") {
			t.Errorf("a new agent has the list %+v:\n%s", d.Report().Improvements, plainWords(page))
		}

		time.Sleep(9 * time.Second)
		before := d.Report()
		if got := namesOf(before.Improvements.Open); got != "links, corosync-version, low-reserve, sites" {
			t.Fatalf("the points are %s", got)
		}

		settings := d.shown.Agent().Settings()
		for _, p := range before.Improvements.Open {
			settings.Accepted = append(settings.Accepted, whatif.Acceptance{Point: p.Name, Level: p.Level, Until: "2999-01-01", Reason: "R&D knows"})
		}
		d.shown.Agent().Reload(settings)
		time.Sleep(2 * time.Second)

		after := d.Report()
		if list := after.Improvements; list.Counts() != "nothing left to change, 4 accepted" || !list.At.Equal(before.Improvements.At) {
			t.Errorf("want the same computation with all points accepted: %+v", list)
		}
		if codes(after) != codes(before) || after.Standing.Headline.String() != before.Standing.Headline.String() {
			t.Errorf("an acceptance has changed the findings or the headline: %s; %s", codes(after), after.Standing.Headline)
		}

		frozen = freeze(d)
	})

	if strings.Contains(frozen.answers["/"], "R&D") {
		t.Error("the page takes a reason for markup")
	}

	var doc share.Document
	if err := json.Unmarshal([]byte(frozen.answers["/api/v1/document"]), &doc); err != nil {
		t.Fatal(err)
	}
	doc.Redact()
	if list := doc.Report.Improvements; namesOf(list.Accepted) != "links, corosync-version, low-reserve, sites" ||
		list.Accepted[0].AcceptanceText() != "accepted until 2999-01-01" || strings.Contains(list.Accepted[0].Text, "pve1") {
		t.Errorf("the redacted list is %+v: %s", list, list.Accepted[0].AcceptanceText())
	}

	frozen.compareLists(t)
}
