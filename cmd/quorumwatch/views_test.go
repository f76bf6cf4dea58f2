package main

import (
	"bytes"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/scorecard"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestViewsAgree: once the agents have tested a setting for a recurring delay, all nodes show that one. Status, advise, check
// and page have the same setting, and the figure, place and state of the first message. Once the setting is applied, no view asks for more.
func TestViewsAgree(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	const ms, s = time.Millisecond, time.Second

	// Each fault is cured when the agents have judged its line, and goes on until they may ask for more. Only late packets have a cure.
	for name, f := range map[string]fault.Fault{
		"holds": {What: fault.Holds, Every: 12 * s, For: 2700 * ms, Until: 310 * s},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			f.Nodes, f.Link, f.From = []uint32{3}, fault.AllLinks, 15*s
			c := scorecard.Case{
				Name: name, Seed: 1, Kind: scorecard.CuredLoss, Cluster: scenario.Cluster{Sites: []int{3}, Links: 1},
				Distance: ms, Faults: []fault.Fault{f}, CureAt: f.Until - 130*s,
			}

			w := cureWatch{cureAt: c.CureAt}
			record := scorecard.Watch(t, c, w.look)
			defer func() { t.Log(record.Story(false)) }()

			if len(w.settings) != 1 || len(w.nodes) == 0 {
				t.Fatalf("the settings are %q; %d nodes had one within 5 s of the first", w.settings, len(w.nodes))
			}
			if len(w.afterCure) > 0 {
				t.Errorf("after the cure, agents ask for %q", w.afterCure)
			}
			if w.shown < w.looks*98/100 {
				t.Errorf("the setting was shown in %d of %d reports", w.shown, w.looks)
			}
			t.Logf("%s, in %d of %d reports; compared %v after the message", w.settings[0], w.shown, w.looks, w.comparedAt-w.message.At)

			w.compareNodes(t)
			for _, n := range w.nodes {
				n.compareViews(t, view.Mitigable(n.report))
			}

			if w.beforeCure == nil || w.tolerating == nil {
				t.Fatalf("an agent had the setting just before the cure: %t; tolerated the fault after it: %t", w.beforeCure != nil, w.tolerating != nil)
			}
			w.beforeCure.compareRecord(t, w.settings[0])
			w.tolerating.compareTolerated(t)

			if status, text := w.justCured.ask(t, "advise"); status == 1 {
				t.Errorf("just after the cure, advise asks for more:\n%s", text)
			}
		})
	}
}

// TestViewsOfGeneratedFaults compares the views for the scorecard's slow faults, soon after their first message.
func TestViewsOfGeneratedFaults(t *testing.T) {
	tier.Nightly(t)

	slow := []scorecard.Kind{
		scorecard.SteadyLoss, scorecard.UnevenLoss, scorecard.RecurringLoss, scorecard.Gaps, scorecard.Jitter, scorecard.Queue,
		scorecard.SmallBuffer, scorecard.FlappingLink, scorecard.LossySpare, scorecard.Dropouts,
	}

	var played, compared int
	for _, seed := range tier.Series(t, 0, 0, 30) {
		c := scorecard.Generate(seed)
		if !slices.Contains(slow, c.Kind) {
			continue
		}

		t.Run(c.Name, func(t *testing.T) {
			nodes := nodesAfterMessage(t, c)
			if played++; len(nodes) > 0 {
				compared++
			}

			settings := map[string]bool{}
			for _, n := range nodes {
				i := view.SlowSubject(n.report)
				if n.compareViews(t, i); i.Instruction.Mitigation != nil {
					settings[settingOf(i.Instruction.Mitigation)] = true
				}
			}
			if len(settings) > 1 {
				t.Errorf("%v: the nodes show %v", c, settings)
			}
		})
	}

	if t.Logf("%d of %d cases were compared", compared, played); 2*compared < played {
		t.Error("that is too few")
	}
}

// nodesAfterMessage plays a case. It returns its agents as soon as all lead with the fault, at least 5 s after the first message.
func nodesAfterMessage(t *testing.T, c scorecard.Case) (nodes []frozenAgent) {
	c.Tail = 0
	leadsWithOther := func(a *agent.Agent) bool {
		return view.SlowSubject(a.Report()) == nil || a.Report().Standing.State == checker.Safe
	}

	scorecard.Watch(t, c, func(scene scorecard.Scene) {
		told := len(scene.Messages) > 0 && scene.At-scene.Messages[0].At >= 5*time.Second
		if nodes == nil && told && !slices.ContainsFunc(scene.Agents, leadsWithOther) {
			for _, a := range scene.Agents {
				nodes = append(nodes, freeze(a))
			}
		}
	})

	return nodes
}

// cureWatch notes what the agents of a case say about a cure.
type cureWatch struct {
	cureAt time.Duration

	message             scorecard.Message
	proposedAt          time.Duration // when the first agent had a setting
	settings, afterCure []string
	shown, looks        int

	nodes      []frozenAgent // as soon as all have the setting, at most 5 s after the first
	comparedAt time.Duration

	beforeCure *frozenAgent // one agent, in the last ten seconds before the cure
	justCured  *frozenAgent // the same, three seconds after the cure
	tolerating *frozenAgent // the same, once it calls the fault tolerated
}

func settingOf(cure *incident.Mitigation) string {
	return format.Setting(cure.Set, cure.Failover, cure.FailoverBefore)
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
		if i := view.Mitigable(a.Report()); i != nil {
			showing++
			if setting := settingOf(i.Instruction.Mitigation); !slices.Contains(*seen, setting) {
				*seen = append(*seen, setting)
			}
		}
	}
	if showing > 0 && w.proposedAt == 0 {
		w.proposedAt = scene.At
	}
	if before && w.proposedAt > 0 {
		w.shown, w.looks = w.shown+showing, w.looks+len(scene.Agents)
	}

	switch first := scene.Agents[0]; {
	case w.beforeCure == nil && before && scene.At > w.cureAt-10*time.Second && view.Mitigable(first.Report()) != nil:
		w.beforeCure = new(freeze(first))
	case w.justCured == nil && scene.At > w.cureAt+3*time.Second:
		w.justCured = new(freeze(first))
	case w.tolerating == nil && scene.At > w.cureAt && view.Tolerates(first.Report()) && first.Report().Standing.State == checker.Safe:
		w.tolerating = new(freeze(first))
	}

	if w.nodes == nil && showing == len(scene.Agents) && scene.At-w.proposedAt <= 5*time.Second {
		w.comparedAt = scene.At
		for _, a := range scene.Agents {
			w.nodes = append(w.nodes, freeze(a))
		}
	}
}

// compareNodes compares all nodes with the message. Each counts for itself, so their figures may differ a little.
func (w *cureWatch) compareNodes(t *testing.T) {
	first := w.nodes[0].report
	for _, n := range w.nodes {
		i := view.Mitigable(n.report)
		fault := i.Fault.Text.String()

		samePlace := i.Key == w.message.Key && i.Fault.Where.Kind == view.Mitigable(first).Fault.Where.Kind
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

// ask runs a command on the agent, and returns its exit status and its output.
func (f frozenAgent) ask(t *testing.T, args ...string) (int, string) {
	server := httptest.NewServer(f)
	defer server.Close()

	var out bytes.Buffer
	status := run(t.Context(), append(args, "--agent", server.URL), &process{out: &out, err: &out})

	return status, out.String()
}

// expect checks that a view has all phrases.
func (f frozenAgent) expect(t *testing.T, view, text string, phrases ...string) {
	t.Helper()

	for _, want := range phrases {
		if !strings.Contains(bareWords(text), bareWords(want)) {
			t.Errorf("%s on %s lacks %q:\n%.1500s", view, f.report.Node.Name, want, bareWords(text))
		}
	}
}

// expectOf checks the exit status of a command line, and that its output has all phrases.
func (f frozenAgent) expectOf(t *testing.T, command string, statuses []int, phrases ...string) {
	t.Helper()

	status, text := f.ask(t, strings.Fields(command)...)
	if !slices.Contains(statuses, status) {
		t.Errorf("%s on %s ends with %d:\n%s", command, f.report.Node.Name, status, text)
	}
	f.expect(t, command, text, phrases...)
}

// The exit statuses of a view.
var (
	yellow  = []int{1}
	alarmed = []int{1, 2}
)

// compareViews checks that all views of a node have the state, the place and the figure of an incident, and its setting.
func (f frozenAgent) compareViews(t *testing.T, i *checker.Incident) {
	fault := i.Fault.Text.String()
	want := []string{fault, strings.ReplaceAll(f.report.Standing.State.String(), "-", " ")}

	if cure := i.Instruction.Mitigation; cure != nil {
		want = append(want, settingOf(cure))
		f.expectOf(t, "advise", yellow, settingOf(cure), fault, "+++ b/corosync.conf", "config_version")
	}

	f.expectOf(t, "status", alarmed, want...)
	f.expect(t, "the page", string(f.answers["/"]), want...)

	if figure := view.Figure(i); figure != "" {
		f.expect(t, "the chart", string(f.answers["/"]), "): "+figure)
	} else if i.Instruction.Mitigation != nil {
		t.Errorf("on %s the map has no figure for %q", f.report.Node.Name, fault)
	}
}

// compareRecord checks that the commands which judge the record find the setting of the agents, also in a file.
func (f frozenAgent) compareRecord(t *testing.T, setting string) {
	f.expectOf(t, "check", alarmed, setting, view.Mitigable(f.report).Fault.Text.String())

	file := filepath.Join(t.TempDir(), "agent.trace")
	if err := os.WriteFile(file, f.answers["/api/v1/trace"], 0o600); err != nil {
		t.Fatal(err)
	}

	_, out, errs := runCommand(t, "advise", file)
	f.expect(t, "advise with a file", out+errs, "CHANGE "+setting)
}

// compareTolerated checks that all views call Corosync safe, name the fault, and ask for its repair.
func (f frozenAgent) compareTolerated(t *testing.T) {
	fault := view.Tolerated(f.report)[0].Fault.Text.String()

	f.expect(t, "the page", string(f.answers["/"]), "safe", fault)
	f.expectOf(t, "status", []int{0, 1}, "safe", fault)
	f.expectOf(t, "check", yellow, "Corosync is safe", fault, "repair")
	f.expectOf(t, "advise", yellow, "nothing to change", fault, "repair")
}
