package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertmanager"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
	"github.com/quorumwatch/quorumwatch/internal/remote"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// monitoring is a real Prometheus and a real Alertmanager with the shipped configuration, and the pager behind them.
type monitoring struct {
	t                        *testing.T
	prometheus, alertmanager string

	// reports has the Report of the only agent of each cluster. It is nil while that agent is down.
	reports map[string]*atomic.Pointer[checker.Report]

	mu    sync.Mutex
	pages map[string][]string // by cluster: the status of each notification
}

func startMonitoring(t *testing.T, clusters ...string) *monitoring {
	m := &monitoring{
		t: t, prometheus: freeAddress(t), alertmanager: freeAddress(t),
		reports: map[string]*atomic.Pointer[checker.Report]{}, pages: map[string][]string{},
	}

	pager := httptest.NewServer(http.HandlerFunc(m.page))
	t.Cleanup(pager.Close)

	var targets []string
	for _, cluster := range clusters {
		targets = append(targets, fmt.Sprintf("{targets: [%q], labels: {cluster: %s}}", m.serveAgent(cluster), cluster))
	}

	examples, err := filepath.Abs("../../examples/prometheus")
	if err != nil {
		t.Fatal(err)
	}
	routes, err := os.ReadFile(filepath.Join(examples, "alertmanager.yaml"))
	if err != nil {
		t.Fatal(err)
	}

	start := func(name, address, config string, storageFlag string, more ...string) {
		file := filepath.Join(t.TempDir(), "config.yml")
		if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		flags := append(more, "--config.file="+file, storageFlag+"="+t.TempDir(), "--web.listen-address="+address)
		alertstest.Start(t, address, alertstest.Find(t, name), flags...)
	}
	start("prometheus-alertmanager", m.alertmanager,
		strings.Replace(string(routes), "- name: pager", fmt.Sprintf("- {name: pager, webhook_configs: [{url: %q}]}", pager.URL), 1),
		"--storage.path", "--cluster.listen-address=")
	start("prometheus", m.prometheus, fmt.Sprintf(`{rule_files: [%q], alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]},
scrape_configs: [{job_name: quorumwatch, scrape_interval: 5s, static_configs: [%s]}]}`,
		filepath.Join(examples, "rules.yaml"), m.alertmanager, strings.Join(targets, ", ")), "--storage.tsdb.path")

	return m
}

// serveAgent serves the metrics of a healthy cluster, and returns their address.
func (m *monitoring) serveAgent(cluster string) string {
	latest := new(atomic.Pointer[checker.Report])
	m.reports[cluster] = latest
	m.set(checker.Safe, nil, cluster)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		stored := latest.Load()
		if stored == nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}

		r := *stored
		r.At = time.Now()
		registry := prometheus.NewRegistry()
		registry.MustRegister(metrics.New(func() *checker.Report { return &r }))
		promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, req)
	}))
	m.t.Cleanup(server.Close)

	return server.Listener.Addr().String()
}

// set gives the agents of some clusters a state. change may be nil.
func (m *monitoring) set(state checker.Safety, change func(*checker.Report), clusters ...string) {
	r := storedReport(m.t, "healthy")
	r.Standing.State = state
	if change != nil {
		change(r)
	}
	for _, cluster := range clusters {
		m.reports[cluster].Store(r)
	}
}

func (m *monitoring) page(_ http.ResponseWriter, r *http.Request) {
	var got struct {
		Status      string
		GroupLabels struct{ Cluster string }
	}
	if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
		m.t.Error(err)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.pages[got.GroupLabels.Cluster] = append(m.pages[got.GroupLabels.Cluster], got.Status)
}

func (m *monitoring) paged(cluster string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Join(m.pages[cluster], " ")
}

// await waits until a condition holds.
func (m *monitoring) await(what string, holds func() bool) {
	m.t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); !holds(); time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			m.t.Fatalf("still waiting for %s", what)
		}
	}
}

func (m *monitoring) awaitQuery(query string) {
	m.t.Helper()
	m.await(query, func() bool { return answers(m.t, m.prometheus, query) })
}

// notify posts a notification as the agent of a cluster does.
func (m *monitoring) notify(cluster string, note alerts.Notification) {
	n, err := alertmanager.New(alertmanager.Config{URLs: []remote.Secret{remote.Secret("http://" + m.alertmanager)}, Timeout: time.Minute})
	if err != nil {
		m.t.Fatal(err)
	}

	note.Key, note.Report.Cluster.Name = cluster+"/4,5", cluster
	if _, err := n.Notify(m.t.Context(), note); err != nil {
		m.t.Fatal(err)
	}
}

// expire ends the agent's alert of a cluster, with the command that docs/alerts.md gives for that.
func (m *monitoring) expire(cluster string) {
	const past = "2000-01-01T00:00:00Z"

	cmd := exec.CommandContext(m.t.Context(), program(m.t, "amtool"), "--alertmanager.url=http://"+m.alertmanager, "alert", "add",
		"Quorumwatch", "cluster="+cluster, `incident="`+cluster+`/4,5"`, "severity=critical", "--start="+past, "--end="+past)
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Fatalf("%v\n%s", err, out)
	}
}

// TestPager lets all agents of several clusters vanish, return without knowing the state, and then report a healthy cluster.
// It checks every notification that reaches the pager through real Prometheus and Alertmanager.
func TestPager(t *testing.T) {
	tier.Nightly(t)
	tier.RealTime(t)

	// The alert of the rules is the only one for the first cluster. The agents of the next two also post their own.
	fenced := []string{"fenced", "both", "expired"}
	all := slices.Concat(fenced, []string{"unpowered", "silenced", "shutdown"})
	m := startMonitoring(t, all...)

	inOutage := func(phase outage.Phase) func(*checker.Report) {
		return func(r *checker.Report) {
			r.Alerts.Open = []checker.Alert{{Incident: &checker.Incident{}, Outage: &outage.Outage{}, Phase: phase}}
		}
	}
	expect := func(when string, want map[string]string) {
		for _, cluster := range all {
			m.await(fmt.Sprintf("%q of %s %s", want[cluster], cluster, when), func() bool { return len(m.paged(cluster)) >= len(want[cluster]) })
		}
		for _, cluster := range all {
			if got := m.paged(cluster); got != want[cluster] {
				t.Fatalf("%s, the pager has %q for the cluster %s, want %q", when, got, cluster, want[cluster])
			}
		}
	}

	m.set(checker.AtRisk, func(r *checker.Report) { r.Silence = &checker.Silence{Left: checker.Seconds(time.Hour)} }, "silenced")
	m.set(checker.Safe, func(r *checker.Report) { r.Alerts.ShuttingDown = true }, "shutdown")
	m.notify("both", alertstest.Firing())
	m.notify("expired", alertstest.Firing())
	m.set(checker.NotSafe, inOutage(outage.PhaseDanger), fenced...)
	m.awaitQuery(`count(ALERTS{alertname="QuorumwatchNotSafe"}) == 3 and count(cluster:quorumwatch_muted:info) == 2`)

	for _, cluster := range all {
		m.reports[cluster].Store(nil)
	}
	m.awaitQuery(`count(cluster:quorumwatch_vanished:info) == 6`)
	firing := map[string]string{"fenced": "firing", "both": "firing", "expired": "firing", "unpowered": "firing"}
	expect("while the agents are away", firing)

	// The alert of the rules takes the place of the agent's. That updates the group, and does not resolve it.
	m.expire("expired")
	firing["expired"] = "firing firing"
	m.set(checker.SafetyUnknown, nil, all[:4]...)
	m.awaitQuery(`count(min_over_time(cluster:quorumwatch_reporting:count[40s]) == 1) == 4`)
	expect("while the state is unknown", firing)

	m.set(checker.Recovering, inOutage(outage.PhaseRecovered), all[:4]...)
	const over = "firing resolved"
	want := map[string]string{"fenced": over, "both": "firing", "expired": "firing " + over, "unpowered": over}
	expect("in the recovery period", want)

	m.notify("both", alertstest.Resolved())
	want["both"] = over
	expect("at the end", want)
}
