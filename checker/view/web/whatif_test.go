package web

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

var headlineMark = regexp.MustCompile(`<div class="answer">\s*<span class="(\w+)">`)

func TestWhatIf(t *testing.T) {
	rep := checkertest.Report(time.Now(), checkertest.Healthy, 4, 1)
	h := New(Config{
		Report: func() *checker.Report { return rep }, History: history.New(""),
		WhatIf: whatIf(rep, 1), Preflight: refuse, Token: func() time.Duration { return 3 * time.Second },
	})
	for query, want := range map[string][]string{
		"":                             {"<h1>CHANGE. The cluster has weak points.</h1>", "<b>site a</b>: NO QUORUM", "<b>a QDevice at a separate site</b>: fixes", `href="whatif?fail=site&#43;b"`},
		"fail=site+b":                  {"If this fails: site b", "NO QUORUM (2 votes, 3 needed); a1 a2 are fenced.", "CHANGE. The cluster has weak points."},
		"fail=site+b&device=192.0.2.9": {"current: NO QUORUM", "changed: The others keep quorum", "With the current settings, 16 guests go down.", "With the changed settings, 8 guests go down, and HA"},
		"token=8000":                   {"Effective token timeout", "8.25 s", "no failure more or less harmful", "the cluster waits 18.1 s in place of", "quorumwatch plan --set totem.token=8000"},
		"device=192.0.2.9":             {"less harmful, and none more.", `class="changed"`, "<b>better:</b>", "now none"},
		"fail=node+a1":                 {"4 guests go down, and HA tries to start 3 elsewhere.", `href="preflight?stop=a1"`, "now 3000"},
		"fail=node+a1&token=15000":     {"; but a failure stops the cluster for", "<b>worse:</b>"},
		"fail=node+a1&token=30000":     {"; BUT a failure stops the cluster for", "<b>long freeze</b> (new)", "those of the other nodes follow if these are fenced"},
		"token=%3Cscript%3E":           {"&lt;script&gt;&#34; is not a number"},
		"token=5":                      {"choose longer timers"},
		"fail=site+nowhere":            {"CHANGE. The cluster has weak points."},
	} {
		page := get(t, h, "/whatif?"+query)
		for _, text := range want {
			if !strings.Contains(page, text) {
				t.Errorf("%q: %q is missing", query, text)
			}
		}
	}

	for query, want := range map[string]view.Mark{"token=3000": view.Fine, "token=15000": view.Warning, "token=30000": view.Critical} {
		if got := headlineMark.FindStringSubmatch(get(t, h, "/whatif?fail=node+a1&"+query)); got[1] != string(want) {
			t.Errorf("%s: the mark is %s, want %s", query, got[1], want)
		}
	}

	for _, device := range []string{"192.0.2.9%0Atotem+%7B%0A%7D", "a+b", "w:other", "none"} {
		page := get(t, h, "/whatif?device="+device)
		if !strings.Contains(page, "There is no answer.") || strings.Contains(page, "--") {
			t.Errorf("device %s: the page lacks the error, or names a flag", device)
		}
	}

	if !strings.Contains(get(t, h, "/"), `href="./whatif"`) {
		t.Error("the first page has no link to the questions")
	}
}
