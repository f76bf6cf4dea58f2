package web

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
)

func TestWhatIf(t *testing.T) {
	rep := checkertest.Report(time.Now(), checkertest.Healthy, 4, 1)
	h := New(Config{
		Report: func() *checker.Report { return rep }, History: history.New(""),
		WhatIf: whatIf(rep, 1), Preflight: refuse, Token: func() time.Duration { return 3 * time.Second },
	})
	for query, want := range map[string][]string{
		"":                                   {"What if?", `href="whatif?fail=site&#43;b"`},
		"fail=site+b":                        {"If this fails: site b", "NO QUORUM (2 votes, 3 needed); a1 a2 are fenced."},
		"fail=site+b&device=192.0.2.9":       {"current: NO QUORUM", "changed: The others keep quorum"},
		"token=8000":                         {"Effective token timeout", "8.25 s", "The same nodes keep quorum", "the cluster waits 18.1 s in place of"},
		"device=192.0.2.9":                   {"less harmful, and none more.", `class="changed"`, "<b>better:</b>", "now none"},
		"fail=node+a1":                       {"4 guests go down, and HA tries to start 3 elsewhere.", `href="preflight?stop=a1"`, "now 3000"},
		"token=%3Cscript%3E":                 {"&lt;script&gt;&#34; is not a number"},
		"token=5":                            {"choose longer timers"},
		"fail=site+nowhere":                  {"What if?"},
		"device=192.0.2.9%0Atotem+%7B%0A%7D": {"critical"},
	} {
		page := get(t, h, "/whatif?"+query)
		for _, text := range want {
			if !strings.Contains(page, text) {
				t.Errorf("%q: %q is missing", query, text)
			}
		}
	}
	if !strings.Contains(get(t, h, "/"), `href="./whatif"`) {
		t.Error("the first page has no link to the questions")
	}
}
