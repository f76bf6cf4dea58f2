package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// program returns the path of a program of Prometheus. If it is missing the test is skipped, or fails in CI.
func program(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil && os.Getenv("CI") == "true" && os.Geteuid() == 0 {
		t.Fatal(err)
	} else if err != nil {
		t.Skipf("%s is not installed (Debian: prometheus)", name)
	}
	return path
}

// TestRules runs the tests of the alert rules.
func TestRules(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), program(t, "promtool"), "test", "rules", "../../examples/prometheus/rules_test.yaml")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestBoard lets a real Prometheus scrape the demo while a link fails, and runs all queries of the board and of the
// recording rules.
func TestBoard(t *testing.T) {
	tier.Nightly(t)
	tier.RealTime(t)
	server := program(t, "prometheus")
	demo, withDevice, listen := freeAddress(t), freeAddress(t), freeAddress(t)
	ctx, cancel := context.WithCancel(t.Context())
	shown := make(chan int)
	go func() {
		shown <- run(ctx, []string{"demo", "--plain", "--listen", demo}, &process{out: io.Discard, err: io.Discard})
	}()
	go func() {
		shown <- run(ctx, []string{"demo", "--device", "--plain", "--listen", withDevice}, &process{out: io.Discard, err: io.Discard})
	}()
	defer func() { cancel(); <-shown; <-shown }()

	dir := t.TempDir()
	rules, err := filepath.Abs("../../examples/prometheus/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf(`{global: {evaluation_interval: 1s}, rule_files: [%q],
scrape_configs: [{job_name: quorumwatch, scrape_interval: 1s, static_configs: [{targets: [%q, %q], labels: {cluster: demo}}]}]}`, rules, demo, withDevice)
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	prometheus := exec.CommandContext(ctx, server, "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+listen)
	prometheus.Dir, prometheus.Stderr = dir, t.Output()
	if err := prometheus.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { cancel(); _ = prometheus.Wait() }()

	open := boardQueries(t)
	open = append(open, recorded(t, rules)...)

	// The demo is neither muted nor shut down, and its agents keep running. TestPager has those cases.
	open = slices.DeleteFunc(open, func(q string) bool {
		return q == "cluster:quorumwatch_muted:info" || q == "cluster:quorumwatch_vanished:info"
	})
	for deadline := time.Now().Add(100 * time.Second); len(open) > 0 && time.Now().Before(deadline); time.Sleep(time.Second) {
		var empty []string
		for _, q := range open {
			if !answers(t, listen, q) {
				empty = append(empty, q)
			}
		}
		open = empty
	}
	for _, q := range open {
		t.Errorf("no data: %s", q)
	}
}

func freeAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// boardQueries returns all queries of the board, with values for its variables.
func boardQueries(t *testing.T) []string {
	text, err := os.ReadFile("../../examples/grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels      []struct{ Targets []struct{ Expr string } }
		Annotations struct{ List []struct{ Expr string } }
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	var list []string
	variables := strings.NewReplacer("$__rate_interval", "10s", "$cluster", ".*")
	for _, a := range board.Annotations.List {
		list = append(list, variables.Replace(a.Expr))
	}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			list = append(list, variables.Replace(target.Expr))
		}
	}
	return list
}

// recorded returns the names of the recording rules.
func recorded(t *testing.T, file string) []string {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var rules struct {
		Groups []struct{ Rules []struct{ Record string } }
	}
	if err := yaml.Unmarshal(text, &rules); err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, r := range rules.Groups[0].Rules {
		if r.Record != "" {
			list = append(list, r.Record)
		}
	}
	return list
}

// answers reports whether Prometheus has data for a query. It may not have started yet.
func answers(t *testing.T, server, query string) bool {
	resp, err := http.Get("http://" + server + "/api/v1/query?query=" + url.QueryEscape(query))
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusServiceUnavailable {
		return false
	}
	var a struct {
		Error string
		Data  struct{ Result []any }
	}
	if err := json.NewDecoder(resp.Body).Decode(&a); err != nil || a.Error != "" {
		t.Fatalf("%s: %v %s", query, err, a.Error)
	}
	return len(a.Data.Result) > 0
}
