package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// agentStates has the series of an agent in each state that a test can give it. They are 1, and absent in other states.
var agentStates = func() map[rune][]string {
	const (
		safe    = `quorumwatch_standing{state="safe",`
		atRisk  = `quorumwatch_standing{state="at-risk",`
		notSafe = `quorumwatch_standing{state="not-safe",`
		outage  = `quorumwatch_outage{cause="cut",`
		muted   = `quorumwatch_outage_muted{`
		stopped = `quorumwatch_shutting_down{`
		fault   = `quorumwatch_incidents{incident="3@0",cause="loss",severity="critical",`
	)

	return map[rune][]string{
		's': {safe},
		'r': {atRisk},
		'u': {`quorumwatch_standing{state="unknown",`},
		'N': {notSafe, outage},
		'm': {notSafe, outage, muted},
		'c': {atRisk, outage, `quorumwatch_outage_recovered{`}, // The danger is over, and the recovery period lasts.
		'I': {atRisk, fault},
		'i': {atRisk, fault, `quorumwatch_incident_muted{incident="3@0",`},
		'd': {safe, stopped},
		'D': {notSafe, stopped, muted},
		'p': {`quorumwatch_path_up{peer="x",`}, // This is an agent of `quorumwatch mesh`.
		'h': {safe},                            // The agent hangs, and serves an old report.
		'.': nil,                               // The scrape fails.
		'_': nil,                               // The target has disappeared.
	}
}()

// agentSeries returns the input of promtool for an agent with one state for each minute, and a silence until some minute.
func agentSeries(cluster, instance, states string, silentUntil int) (input []map[string]any) {
	const up = `up{job="quorumwatch",`

	values := map[string][]string{}
	for minute, state := range states {
		set := func(series string, value int) {
			if values[series] == nil {
				values[series] = slices.Repeat([]string{"stale"}, 4*len(states))
			}
			for k := range 4 {
				values[series][4*minute+k] = fmt.Sprint(value)
			}
		}

		switch state {
		case '_':
			continue
		case '.':
			set(up, 0)
			continue
		case 'h':
			set("quorumwatch_report_timestamp_seconds{", -60)
		default:
			set("quorumwatch_report_timestamp_seconds{", 60*minute)
		}

		set(up, 1)
		set("quorumwatch_silence_seconds{", 60*max(silentUntil-minute, 0))
		set("quorumwatch_shutting_down{", 0)
		for _, series := range agentStates[state] {
			set(series, 1)
		}
	}

	for _, series := range slices.Sorted(maps.Keys(values)) {
		name := fmt.Sprintf("%scluster=%q,instance=%q}", series, cluster, instance)
		input = append(input, map[string]any{"series": name, "values": strings.Join(values[series], " ")})
	}

	return input
}

// TestRulesOverTime plays the states of two agents, a letter for each minute, and checks which alerts fire at the end of each
// minute: QuorumwatchNotSafe (N), QuorumwatchClusterDown (D), both (B), a critical QuorumwatchIncident (I), or none (-).
func TestRulesOverTime(t *testing.T) {
	type object = map[string]any

	long := func(state string) string { return strings.Repeat(state, 18) }
	cases := map[string]struct {
		a, b, want  string
		silentUntil int
	}{
		"all nodes are fenced":                {a: "sN" + long(".") + "uus", b: "sN" + long(".") + "..u", want: "-N" + long("N") + "NN-"},
		"the targets disappear in an outage":  {a: "sN" + long("_"), b: "ss" + long("_"), want: "-N" + long("N")},
		"an old report is no evidence":        {a: "sNhhhs", b: "sN....", want: "-NNNN-"},
		"one agent still sees the danger":     {a: "sNsss", b: "sNNNs", want: "-NNN-"},
		"the all-clear ends it":               {a: "sNccs", b: "sNNcs", want: "-NN--"},
		"the power fails":                     {a: "ss...uuNNs", b: "ss....uNNs", want: "---DDDDDD-"},
		"all targets disappear":               {a: "ss" + long("_"), b: "ss" + long("_"), want: "---" + long("D")[1:]},
		"all agents hang":                     {a: "sshhs", b: "sshhs", want: "---D-"},
		"one agent is enough":                 {a: "sssss", b: "s....", want: "-----"},
		"the power fails late in an outage":   {a: "s" + long("N") + "...s", b: "s" + long(".") + "...s", want: "-" + long("N") + "NBB-"},
		"mesh":                                {a: "pp..pp", b: "pp...p", want: "---D--"},
		"a critical incident outlasts agents": {a: "sIuus", b: "sI..s", want: "-III-"},
		"an acknowledged incident":            {a: "siis", b: "siis", want: "----"},
		"a muted outage":                      {a: "smmms", b: "sm..s", want: "-----", silentUntil: 9},
		"a lost quorum in a silence":          {a: "smmms", b: "smN.s", want: "--NN-", silentUntil: 9},
		"a silence resolves nothing":          {a: "sNmms", b: "sN..s", want: "-NNN-", silentUntil: 9},
		"a silence outlasts its agents":       {a: "ss......", b: "ss......", want: "------DD", silentUntil: 6},
		"a silence ends during a fault":       {a: "sIIII", b: "sIIII", want: "---II", silentUntil: 3},
		"a shutdown, then a power failure":    {a: "sdD" + long(".") + "uDss..", b: "sd." + long(".") + ".uss..", want: "---" + long("-") + "-----D"},
		"a fence during a shutdown":           {a: "sdN..", b: "sd...", want: "--NNN"},
		"one node is shut down":               {a: "ss...", b: "sd...", want: "---DD"},
	}

	alerts := map[rune][]string{'N': {"NotSafe"}, 'D': {"ClusterDown"}, 'B': {"NotSafe", "ClusterDown"}, 'I': {"Incident"}}

	var input, tests []object
	expect := func(cluster, selector, states string, names map[rune][]string) {
		for minute, state := range states {
			var samples []object
			for _, name := range names[state] {
				samples = append(samples, object{"labels": fmt.Sprintf(`{alertname="Quorumwatch%s"}`, name), "value": 1})
			}
			query := fmt.Sprintf(`count by (alertname) (ALERTS{cluster=%q,alertstate="firing",%s})`, cluster, selector)
			tests = append(tests, object{"expr": query, "eval_time": fmt.Sprintf("%dm45s", minute), "exp_samples": samples})
		}
	}
	for name, c := range cases {
		input = slices.Concat(input, agentSeries(name, "a", c.a, c.silentUntil), agentSeries(name, "b", c.b, c.silentUntil))
		expect(name, `severity="critical"`, c.want, alerts)
	}

	// A silence delays a warning, and agents that no longer know the state do not resolve it.
	input = append(input, agentSeries("warning", "a", "srrrrruus", 3)...)
	expect("warning", `severity="warning"`, "----RRRR-", map[rune][]string{'R': {"AtRisk"}})

	// The rule that retires a cluster ends its alert, which does not return when that rule is deleted.
	input = append(input, agentSeries("retired", "a", "sN_", 0)...)
	input = append(input, object{"series": `cluster:quorumwatch_retired:info{cluster="retired"}`, "values": "_x12 1x80"})
	expect("retired", `severity="critical"`, "-NN"+long("-"), alerts)

	evaluateRules(t, "15s", input, tests)
}

// TestRulesAfterRestart evaluates the rules only every 12 hours, as if Prometheus had been stopped in between.
func TestRulesAfterRestart(t *testing.T) {
	evaluateRules(t, "12h", agentSeries("c", "a", "N_", 0), []map[string]any{{
		"expr": `count(ALERTS{alertname="QuorumwatchNotSafe"})`, "eval_time": "10d", "exp_samples": []map[string]any{{"labels": "{}", "value": 1}},
	}})
}

// evaluateRules lets Prometheus evaluate the shipped rules at an interval, on series with a sample every 15 s.
func evaluateRules(t *testing.T, interval string, input, tests []map[string]any) {
	rules, err := filepath.Abs("../../examples/prometheus/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}

	promtoolTest(t, map[string]any{
		"rule_files": []string{rules}, "evaluation_interval": interval,
		"tests": []map[string]any{{"interval": "15s", "input_series": input, "promql_expr_test": tests}},
	})
}
