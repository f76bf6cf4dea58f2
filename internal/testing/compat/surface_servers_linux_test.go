package compat

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorumwatch/quorumwatch/alerts/webhook"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// addJSON adds the keys of an answer. Most keys of a live answer appear only during some fault, so those of a full
// value of its type are added, too. The answer's outermost keys must show that it has this type.
func (s *surface) addJSON(name, answer string, full any) {
	s.t.Helper()

	possible := jsonKeys(s.t, encode(s.t, full))
	for _, key := range jsonKeys(s.t, answer) {
		if !strings.ContainsAny(key, ".[") && !slices.Contains(possible, key) {
			s.t.Errorf("%s has %q, so it is not a %T", name, key, full)
		}
		possible = append(possible, key)
	}

	// A document contains a report, whose keys have their own lines.
	s.add("json-"+name, slices.DeleteFunc(possible, func(key string) bool { return strings.HasPrefix(key, "report.") })...)
}

func (s *surface) addWebhook() {
	s.must(s.program, "alerts", "test", "--config", "quorumwatch.yaml", "--alerts-proxmox", "never")
	s.addJSON("webhook-test", s.cluster.received()[0], filled[webhook.Body]())
}

// addAgent adds the routes, the answers and the metrics of an agent.
func (s *surface) addAgent() {
	s.cluster.start(s.program, s.program, s.program)
	defer s.cluster.stop()

	s.addRoutes("agent", agentURL)
	s.addJSON("report", s.get(agentURL+"/api/v1/report").body, filled[checker.Report]())
	s.addJSON("history", s.get(agentURL+"/api/v1/history").body, filled[share.History]())
	s.addJSON("document", s.get(agentURL+"/api/v1/document").body, filled[share.Document]())
	s.addJSON("check", s.run(s.program, "check", "--json").stdout, filled[whatif.Report]())
	s.addJSON("incidents", s.must(s.program, "incidents", "--json"), filled[struct {
		Open []checker.Incident `json:"open"`
		Past []checker.Incident `json:"past"`
	}]())

	s.addMetrics(s.get(agentURL + "/metrics").body)
	full := filled[checker.Report]()
	full.Margin.Windows = slices.Repeat(full.Margin.Windows, 5) // from 10 s to 24 h
	s.addMetrics(scrape(full))
	for _, state := range checkertest.States() {
		s.addMetrics(scrape(checkertest.Report(time.Now(), state, 5, 2)))
	}
}

func (s *surface) addHub() {
	stop := s.serve(hubURL, s.program, "hub")
	s.addRoutes("hub", hubURL)
	stop()
}

// scrape returns the metrics of a report.
func scrape(r *checker.Report) string {
	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics.New(func() *checker.Report { return r }))

	page := httptest.NewRecorder()
	handler := promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError})
	handler.ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/", nil))
	return page.Body.String()
}

var (
	// metricFamily matches the name, the type and the labels of the first series.
	metricFamily = regexp.MustCompile(`(?m)^# TYPE ((?:quorumwatch|ha_cluster)_\w+) (\w+)\n\w+(\{.*\})? `)
	metricLabel  = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
)

func (s *surface) addMetrics(page string) {
	for _, family := range metricFamily.FindAllStringSubmatch(page, -1) {
		var labels []string
		for _, label := range metricLabel.FindAllStringSubmatch(family[3], -1) {
			if label[1] != "le" {
				labels = append(labels, label[1])
			}
		}

		s.add("metrics", family[1]+" "+family[2]+" {"+strings.Join(labels, ",")+"}")
	}
}

var (
	routePattern = regexp.MustCompile(`"(GET|POST|PUT|DELETE) (/[^" ]*?)(?:\{\$\})?"`)
	routeLine    = regexp.MustCompile(`^routes \w+ (\w+ \S+)$`)
	wildcard     = regexp.MustCompile(`\{[\w.]+\}`)
)

// addRoutes adds the routes that a server knows. It tries those of the last release, and the patterns in the sources.
func (s *surface) addRoutes(name, url string) {
	var candidates []string

	for _, line := range readLines(s.t, lastRelease(s.t).file("surface.txt")) {
		if m := routeLine.FindStringSubmatch(line); m != nil {
			candidates = append(candidates, m[1])
		}
	}
	for _, file := range serverSources(s.t) {
		for _, m := range routePattern.FindAllStringSubmatch(string(readFile(s.t, file)), -1) {
			candidates = append(candidates, m[1]+" "+m[2])
		}
	}

	for _, route := range slices.Compact(slices.Sorted(slices.Values(candidates))) {
		method, path, _ := strings.Cut(route, " ")
		answer := s.request(method, url+wildcard.ReplaceAllString(path, "1"), "")

		noRoute := strings.HasPrefix(answer.body, "404 page not found") || strings.Contains(answer.body, "<h1>this page does not exist")
		unknown := answer.status == http.StatusMethodNotAllowed || noRoute
		if answer.status != 0 && !unknown {
			s.add("routes", name+" "+route)
		}
	}
}

// serverSources returns the files in which routes are registered.
func serverSources(t *testing.T) []string {
	var files []string
	for _, dir := range []string{"checker/view/web", "cmd/quorumwatch/agent", "cmd/quorumwatch/hub"} {
		all, err := filepath.Glob(filepath.Join(root, dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, all...)
	}
	return slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}
