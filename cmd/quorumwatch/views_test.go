package main

import (
	"bytes"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/agent"
	"github.com/quorumwatch/quorumwatch/internal/base/phrase"
	"github.com/quorumwatch/quorumwatch/internal/reports/story"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/scorecard"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestViewsAgree: from the first message on, all nodes show one setting for a slow fault. Message, status, advise and
// page have the same setting, figure, place and state. Once the setting is applied, no agent asks for more.
func TestViewsAgree(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const ms, s = time.Millisecond, time.Second

	// Each fault is cured when the agents have judged its line, and goes on until they may ask for more.
	for name, fault := range map[string]scorecard.Fault{
		"loss":  {What: scorecard.Loses, Loss: 0.01, Until: 210 * s},
		"gaps":  {What: scorecard.Silent, Every: 14 * s, For: 2400 * ms, Until: 310 * s},
		"holds": {What: scorecard.Holds, Every: 12 * s, For: 2700 * ms, Until: 310 * s},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "loss" {
				tier.Nightly(t)
			}
			t.Parallel()

			fault.Nodes, fault.Link, fault.From = []uint32{3}, scorecard.AllLinks, 15*s
			c := scorecard.Case{
				Name: name, Seed: 1, Kind: scorecard.CuredLoss, Cluster: scenario.Cluster{Sites: []int{3}, Links: 1},
				Distance: ms, Faults: []scorecard.Fault{fault}, CureAt: fault.Until - 130*s,
			}

			w := cureWatch{cureAt: c.CureAt}
			record := scorecard.Watch(t, c, w.look)
			defer func() { t.Log(record.Story(false)) }()

			if len(w.settings) != 1 || len(w.nodes) == 0 {
				t.Fatalf("the settings are %q; %d nodes had one when the message was sent", w.settings, len(w.nodes))
			}
			if len(w.afterCure) > 0 {
				t.Errorf("after the cure, agents ask for %q", w.afterCure)
			}
			if w.shown < w.looks*9/10 {
				t.Errorf("the setting was shown in %d of %d reports", w.shown, w.looks)
			}
			t.Logf("%s, in %d of %d reports; compared %v after the message", w.settings[0], w.shown, w.looks, w.comparedAt-w.message.At)

			w.compareNodes(t)
			for _, n := range w.nodes {
				n.compareViews(t, w.settings[0])
			}
		})
	}
}

// cureWatch notes what the agents of a case say about a cure.
type cureWatch struct {
	cureAt time.Duration

	message             scorecard.Message
	settings, afterCure []string
	shown, looks        int

	nodes      []frozenAgent // as soon as all have the setting, at most 5 s after the message
	comparedAt time.Duration
}

func settingOf(cure *incident.Cure) string {
	return phrase.Setting(cure.Set, cure.Failover, cure.FailoverBefore)
}

func (w *cureWatch) look(scene scorecard.Scene) {
	if len(scene.Messages) == 0 {
		return
	}
	w.message = scene.Messages[0]

	seen, before := &w.settings, scene.At < w.cureAt
	if scene.At > w.cureAt+time.Second {
		seen = &w.afterCure
	}

	showing := 0
	for _, a := range scene.Agents {
		if i := story.Curable(a.Report()); i != nil {
			showing++
			if setting := settingOf(i.Instruction.Cure); !slices.Contains(*seen, setting) {
				*seen = append(*seen, setting)
			}
		}
	}
	if before {
		w.shown, w.looks = w.shown+showing, w.looks+len(scene.Agents)
	}

	if w.nodes == nil && showing == len(scene.Agents) && scene.At-w.message.At <= 5*time.Second {
		w.comparedAt = scene.At
		for _, a := range scene.Agents {
			w.nodes = append(w.nodes, freeze(a))
		}
	}
}

// compareNodes compares all nodes with the message. Each counts for itself, so their figures may differ a little.
func (w *cureWatch) compareNodes(t *testing.T) {
	if !strings.Contains(w.message.Text, w.settings[0]) {
		t.Errorf("the message lacks %q:\n%s", w.settings[0], w.message.Text)
	}

	first := w.nodes[0].report
	for _, n := range w.nodes {
		i := story.Curable(n.report)
		fault := i.Fault.Text.String()

		samePlace := i.Key == w.message.Key && i.Fault.Where.Kind == story.Curable(first).Fault.Where.Kind
		if !samePlace || !scorecard.SameFigure(fault, w.message.Subject) || n.report.Standing.State != first.Standing.State {
			t.Errorf("%s is %v, and has %s: %s\nthe message has %s: %s", n.report.Node.Name, n.report.Standing.State, i.Key, fault, w.message.Key, w.message.Subject)
		}
	}
}

// frozenAgent has the answers of an agent at one instant, so that commands can ask it outside of simulated time.
type frozenAgent struct {
	report  *checker.Report
	answers map[string][]byte
}

func freeze(a *agent.Agent) frozenAgent {
	f := frozenAgent{report: a.Report(), answers: map[string][]byte{}}
	for _, path := range []string{"/api/v1/report", "/", "/api/v1/trace"} {
		answer := httptest.NewRecorder()
		a.Handler().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "http://127.0.0.1"+path, nil))
		f.answers[path] = answer.Body.Bytes()
	}

	return f
}

func (f frozenAgent) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Date", f.report.At.UTC().Format(http.TimeFormat))
	_, _ = w.Write(f.answers[r.URL.Path])
}

var markup = regexp.MustCompile("<[^>]*>|`")

// bareWords returns a text without markup, line breaks and capitals.
func bareWords(text string) string {
	return strings.ToLower(strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(text, ""))), " "))
}

func (f frozenAgent) compareViews(t *testing.T, setting string) {
	server := httptest.NewServer(f)
	defer server.Close()

	ask := func(command string) string {
		var out bytes.Buffer
		if status := run(t.Context(), []string{command, "--agent", server.URL}, &process{out: &out, err: &out}); status == 0 || status == 3 {
			t.Errorf("%s ends with %d:\n%s", command, status, &out)
		}
		return out.String()
	}

	fault := story.Curable(f.report).Fault.Text.String()
	state := strings.ReplaceAll(f.report.Standing.State.String(), "-", " ")

	for view, x := range map[string]struct {
		text string
		want []string
	}{
		"status": {ask("status"), []string{setting, fault, state}},
		"page":   {string(f.answers["/"]), []string{setting, fault, state}},
		"advise": {ask("advise"), []string{setting, fault, "+++ b/corosync.conf", "config_version"}},
	} {
		for _, want := range x.want {
			if !strings.Contains(bareWords(x.text), bareWords(want)) {
				t.Errorf("%s on %s lacks %q:\n%.1500s", view, f.report.Node.Name, want, bareWords(x.text))
			}
		}
	}
}
