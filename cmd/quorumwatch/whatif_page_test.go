package main

import (
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var tryLink = regexp.MustCompile(`href="(whatif\?[^"]*)">Try it`)

// TestPageHasRowsOfPlan asks one agent through its page and through plan, also for the change that both recommend.
func TestPageHasRowsOfPlan(t *testing.T) {
	tier.Nightly(t)

	playDemo(t, func(agent virtualDemo) {
		server := httptest.NewServer(agent)
		defer server.Close()
		agent.advanceTo(6 * time.Second)

		compare := func(path string, flags ...string) (page string, plan *whatif.Report) {
			answer, err := http.Get(server.URL + "/" + path)
			if err != nil {
				t.Error(err)
				return "", nil
			}
			defer answer.Body.Close()
			body, _ := io.ReadAll(answer.Body)

			plan = answerTo(t, append([]string{"plan", "--agent", server.URL}, flags...)...)
			words := bareWords(strings.ReplaceAll(string(body), "<td", " <td"))
			for _, row := range rowsOfPlan(plan) {
				if !strings.Contains(words, bareWords(row)) {
					t.Errorf("%s lacks %q", path, row)
				}
			}
			if t.Failed() {
				t.Log(words)
			}
			return string(body), plan
		}

		compare("whatif")

		page, plan := compare("whatif?token=20000", "--set", "totem.token=20000")
		link := tryLink.FindStringSubmatch(page)
		if link == nil || len(plan.Proposals) == 0 {
			t.Error("the page cannot try a recommended change")
			return
		}
		compare(html.UnescapeString(link[1]), strings.Fields(plan.Proposals[0].Change)...)
	})
}

// rowsOfPlan returns the rows that plan --all prints for an answer, without their layout.
func rowsOfPlan(r *whatif.Report) []string {
	rows := append([]string{r.Text, r.Recommendation.Text, "packet loss tolerated on one link about"}, r.Reasons...)

	for _, row := range text.Figures(r)[1:] {
		rows = append(rows, strings.Join(row[:1+len(r.Settings)], " "))
	}
	for _, row := range append(text.Basis(r), text.FailurePairs(r, false)...) {
		rows = append(rows, row[0]+" "+row[1])
	}
	for _, f := range r.Last().Failures {
		rows = append(rows, f.Text)
	}
	for _, w := range r.Last().Weak {
		rows = append(rows, w.Text)
	}
	for _, p := range r.Proposals {
		rows = append(rows, p.Text, p.Effect.Words())
	}

	return rows
}
