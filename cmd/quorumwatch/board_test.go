package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestBoardOverview lets Prometheus evaluate the table of clusters on known series.
func TestBoardOverview(t *testing.T) {
	type object = map[string]any

	var input []object
	add := func(cluster, instance, metric, labels, values string) {
		series := fmt.Sprintf(`%s{job="quorumwatch",cluster=%q,instance=%q,%s}`, metric, cluster, instance, labels)
		input = append(input, object{"series": series, "values": values})
	}

	const running, stopped = "0+60x5", "0x5" // These are the times of the reports.
	agent := func(cluster, instance, times, state string, margin float64) {
		add(cluster, instance, "up", "", "1x5")
		add(cluster, instance, "quorumwatch_report_timestamp_seconds", "", times)
		add(cluster, instance, "quorumwatch_margin_ratio", `window="10m"`, fmt.Sprintf("%gx5", margin))

		for _, s := range []string{"safe", "recovering", "unknown", "at-risk", "not-safe"} {
			if state != "" {
				add(cluster, instance, "quorumwatch_standing", fmt.Sprintf("state=%q", s), map[bool]string{true: "1x5", false: "0x5"}[s == state])
			}
		}
	}

	agent("safe", "a", running, "safe", 0.75)
	agent("safe", "b", running, "unknown", 0.5)
	add("safe", "c", "up", "", "0x5")
	agent("recovering", "a", running, "recovering", 0.25)
	agent("risk", "a", running, "safe", 0.75)
	agent("risk", "b", running, "at-risk", 0.125)
	agent("split", "a", running, "not-safe", 0)
	add("split", "a", "quorumwatch_incidents", `incident="1",cause="loss",severity="warning"`, "1x5")
	add("split", "a", "quorumwatch_incidents", `incident="2",cause="cut",severity="critical"`, "1x5")
	agent("hanging", "a", stopped, "safe", 0.75)
	add("silent", "a", "up", "", "0x5")
	input = append(input, object{"series": `cluster:quorumwatch_reporting:count{cluster="gone"}`, "values": "0x5"})
	agent("old", "a", running, "", 1)
	add("old", "a", "quorumwatch_quorate", "", "1x5")
	agent("old-cut", "a", running, "", 0)
	add("old-cut", "a", "quorumwatch_cut_losing_nodes", "", "2x5")
	agent("old-inquorate", "a", running, "", 0)
	add("old-inquorate", "a", "quorumwatch_quorate", "", "0x5")

	byCluster := func(values map[string]float64) (samples []object) {
		for cluster, value := range values {
			samples = append(samples, object{"labels": fmt.Sprintf("{cluster=%q}", cluster), "value": value})
		}
		return samples
	}

	queries := panelQueries(t)
	var tests []object
	for name, want := range map[string][]object{
		"State": byCluster(map[string]float64{
			"safe": 0, "recovering": 1, "hanging": 2, "silent": 2, "gone": 2, "old": 2, "risk": 3, "split": 4, "old-cut": 4, "old-inquorate": 4,
		}),
		"Margin": byCluster(map[string]float64{
			"safe": 0.5, "recovering": 0.25, "old": 1, "risk": 0.125, "split": 0, "old-cut": 0, "old-inquorate": 0,
		}),
		"Silent": byCluster(map[string]float64{
			"safe": 1, "recovering": 0, "hanging": 1, "silent": 1, "old": 0, "risk": 0, "split": 0, "old-cut": 0, "old-inquorate": 0,
		}),
		"Cause": {{"labels": `{cluster="split",cause="cut"}`, "value": 2}},
	} {
		tests = append(tests, object{"expr": queries["Clusters/"+name], "eval_time": "5m", "exp_samples": want})
	}

	evaluate(t, input, tests)
}

// evaluate lets Prometheus check the results of queries on series with a sample each minute.
func evaluate(t *testing.T, input, tests []map[string]any) {
	type object = map[string]any

	promtoolTest(t, object{"tests": []object{{"interval": "1m", "input_series": input, "promql_expr_test": tests}}})
}

// promtoolTest runs a file of unit tests with this content.
func promtoolTest(t *testing.T, content map[string]any) {
	text, err := json.Marshal(content)
	if err != nil {
		t.Fatal(err)
	}

	file := filepath.Join(t.TempDir(), "overview.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}

	if out, err := exec.CommandContext(t.Context(), program(t, "promtool"), "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// panelQueries returns the queries of the board for all clusters, by "title of the panel/name of the query".
func panelQueries(t *testing.T) map[string]string {
	text, err := os.ReadFile("../../examples/grafana.json")
	if err != nil {
		t.Fatal(err)
	}

	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ RefID, Expr string }
		}
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}

	queries := map[string]string{}
	variables := strings.NewReplacer("$__rate_interval", "4m", "$cluster", ".*")
	for _, panel := range board.Panels {
		for _, target := range panel.Targets {
			queries[panel.Title+"/"+target.RefID] = variables.Replace(target.Expr)
		}
	}

	return queries
}

// TestBoardCharts checks that the charts of gaps and loss have a line in a healthy cluster, that a gap ends at the token
// timeout, and that the countdown is the earliest that any agent reports.
func TestBoardCharts(t *testing.T) {
	type object = map[string]any

	var input []object
	for series, values := range map[string]string{
		`token_timeout_seconds{cluster="fine",instance="a"}`:                                     "4x5",
		`path_worst_gap_seconds{cluster="fine",instance="a",peer="b",window="1m"}`:               "0.0625x5",
		`path_worst_gap_seconds{cluster="fine",instance="a",peer="c",window="1m"}`:               "0.03125x5",
		`path_probes_sent_total{cluster="fine",instance="a",peer="b",link="0"}`:                  "0+1200x5",
		`path_probes_lost_total{cluster="fine",instance="a",peer="b",link="0",direction="back"}`: "0x5",
		`token_timeout_seconds{cluster="cut",instance="a"}`:                                      "4x5",
		`path_worst_gap_seconds{cluster="cut",instance="a",peer="b",window="1m"}`:                "127x5",
		`fence_reset_seconds{cluster="cut",instance="a",node="b",bound="earliest"}`:              "40x5",
		`fence_reset_seconds{cluster="cut",instance="b",node="b",bound="earliest"}`:              "44x5",
		`fence_reset_seconds{cluster="cut",instance="b",node="b",bound="latest"}`:                "46x5",
		`fence_no_return_seconds{cluster="cut",instance="b",node="b",bound="earliest"}`:          "26x5",
	} {
		input = append(input, object{"series": "quorumwatch_" + series, "values": values})
	}

	queries := panelQueries(t)
	var tests []object
	for name, want := range map[string][]object{
		"Worst gap by path, as a share of the token timeout/A": {
			{"labels": `{cluster="fine",instance="a",peer="b",window="1m"}`, "value": 0.015625},
			{"labels": `{cluster="cut",instance="a",peer="b",window="1m"}`, "value": 1},
		},
		"Packet loss by direction/B":    {{"labels": `{cluster="fine"}`, "value": 0}},
		"Time until a node is fenced/A": {{"labels": `{cluster="cut",node="b"}`, "value": 40}},
		"Time left to repair/A":         {{"labels": `{cluster="cut",node="b"}`, "value": 26}},
	} {
		tests = append(tests, object{"expr": queries[name], "eval_time": "5m", "exp_samples": want})
	}

	evaluate(t, input, tests)
}

// TestBoardShowsNoOldFigures checks that a single figure is one of the present. With a range query Grafana would show the last
// value in that range, which is green long after all agents have stopped.
func TestBoardShowsNoOldFigures(t *testing.T) {
	text, err := os.ReadFile("../../examples/grafana.json")
	if err != nil {
		t.Fatal(err)
	}

	var board struct {
		Panels []struct {
			Title, Type string
			Targets     []struct {
				Expr    string
				Instant bool
			}
		}
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}

	var tests []map[string]any
	for _, panel := range board.Panels {
		for _, target := range panel.Targets {
			if panel.Type != "stat" {
				continue
			}
			if !target.Instant {
				t.Errorf("the panel %q has a range query", panel.Title)
			}
			tests = append(tests, map[string]any{"expr": strings.ReplaceAll(target.Expr, "$cluster", ".*"), "eval_time": "5m"})
		}
	}

	// This agent hangs.
	evaluate(t, []map[string]any{
		{"series": `quorumwatch_report_timestamp_seconds{cluster="c",instance="a"}`, "values": "0x5"},
		{"series": `quorumwatch_margin_ratio{cluster="c",instance="a",window="10m"}`, "values": "1x5"},
		{"series": `quorumwatch_votes{cluster="c",instance="a",type="spare"}`, "values": "1x5"},
	}, tests)
}
