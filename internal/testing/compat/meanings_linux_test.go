package compat

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// results has what a script gets from one version, by case. The values have the types that JSON is decoded into.
type results map[string]any

// TestMeanings: exit statuses, JSON values and label values are those of the last release, unless its corrected.txt
// says why that was wrong.
func TestMeanings(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	last := lastRelease(t)
	versions := []string{last.sources(t), root}
	kinds := []struct {
		name    string
		results func(t *testing.T, sources string) results
	}{{"commands", commandResults}, {"metrics", metricResults}, {"agents", agentResults}}

	// The functions run side by side, each in a subtest, so that it can fail or skip.
	got := make([][2]results, len(kinds))
	var running sync.WaitGroup
	for k, kind := range kinds {
		for v, name := range []string{last.name, "today"} {
			running.Go(func() {
				t.Run(kind.name+" of "+name, func(t *testing.T) { got[k][v] = kind.results(t, versions[v]) })
			})
		}
	}
	running.Wait()

	var found []string
	for _, pair := range got {
		old, today := pair[0], pair[1]
		if old == nil || today == nil {
			t.Skip("a version has not run")
		}

		for name := range old {
			for _, difference := range differences("", old[name], today[name]) {
				found = append(found, name+" | "+difference)
			}
		}
	}
	slices.Sort(found)

	for _, objection := range objections(found, readLines(t, last.file("corrected.txt"))) {
		t.Errorf("%s: %s", last.file("corrected.txt"), objection)
	}
}

// commandResults runs the command lines in testdata/meanings.txt.
func commandResults(t *testing.T, sources string) results {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/inputs")); err != nil {
		t.Fatal(err)
	}

	h := newHost(t, dir)
	agent := newRecordedAgent(h)
	program := build(t, sources)
	all := results{}

	for _, line := range readLines(t, "testdata/meanings.txt") {
		agents, command, _ := strings.Cut(line, ": ")
		args := strings.Fields(command)

		for name := range strings.FieldsSeq(agents) {
			var r recording
			if name != "none" {
				r = readRecording(t, name)
			}
			r.current = args[0] != "status" && args[0] != "incidents"
			agent.replay(r)

			out := h.run(program, args...)
			if r.current && r.report != "" {
				out.stdout = timeInLink.ReplaceAllString(timeInJSON.ReplaceAllString(out.stdout, "TIME"), "?at=TIME")
			}
			all[strings.TrimPrefix(name+": "+command, "none: ")] = meaningOf(t, args, out)
		}
	}
	return all
}

// timeInLink matches the time in the link to an incident. Like all times, it moves with a current recording.
var timeInLink = regexp.MustCompile(`\?at=\d+`)

// nagiosValue and checkmkValue match a name and its figures in the output for monitoring.
var (
	nagiosValue  = regexp.MustCompile(`'([^']+)'=(\S+)`)
	checkmkValue = regexp.MustCompile(`([^|=]+)=([^|]+)`)
)

// meaningOf returns what a script reads of the result of a command.
func meaningOf(t *testing.T, args []string, r result) map[string]any {
	meaning := map[string]any{}

	switch {
	case r.stdout == "":
	case slices.Contains(args, "--json"):
		meaning = decode[map[string]any](t, r.stdout)
		if _, several := meaning["clusters"]; several {
			delete(meaning, "at") // It is the time of the run.
		}
	case slices.Contains(args, "--nagios"):
		meaning["first word"], _, _ = strings.Cut(r.stdout, " ")
		for _, m := range nagiosValue.FindAllStringSubmatch(r.stdout, -1) {
			meaning[m[1]] = m[2]
		}
	case slices.Contains(args, "--checkmk"):
		for line := range strings.Lines(r.stdout) {
			fields := strings.Fields(line) // the status, the service, its values, and text
			meaning[fields[1]] = fields[0]
			for _, m := range checkmkValue.FindAllStringSubmatch(fields[2], -1) {
				meaning[fields[1]+" "+m[1]] = m[2]
			}
		}
	}

	meaning["exit status"] = r.status
	return meaning
}

// metricResults gives each recorded report to the package metrics of a version.
func metricResults(t *testing.T, sources string) results {
	// The overlay adds a command to the sources without changing them.
	tree, _ := filepath.Abs(sources)
	text, err := os.ReadFile("testdata/scrape/main.go")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(tree, "checker/metrics")); err == nil { // Release 0.6 has the package there.
		text = bytes.ReplaceAll(text, []byte("checker/view/metrics"), []byte("checker/metrics"))
	}

	main := filepath.Join(t.TempDir(), "main.go")
	writeFile(t, main, string(text))
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	writeFile(t, overlay, encode(t, map[string]any{"Replace": map[string]string{filepath.Join(tree, "cmd/scrape/main.go"): main}}))

	h := newHost(t, t.TempDir())
	program := buildCommand(t, sources, "scrape", "-overlay", overlay)

	agents, err := os.ReadDir("testdata/agents")
	if err != nil {
		t.Fatal(err)
	}

	all := results{}
	for _, agent := range agents {
		if agent.IsDir() {
			writeFile(t, h.file("report.json"), readRecording(t, agent.Name()).report)
			all[agent.Name()+": metrics"] = seriesOf(t, h.must(program, "report.json"))
		}
	}
	return all
}

var seriesLine = regexp.MustCompile(`(?m)^((?:quorumwatch|ha_cluster)_.*) (\S+)$`)

// seriesOf returns the values on a page of metrics, by name and labels.
func seriesOf(t *testing.T, page string) map[string]any {
	series := map[string]any{}
	for _, m := range seriesLine.FindAllStringSubmatch(page, -1) {
		series[m[1]] = json.Number(m[2])
	}

	if len(series) == 0 {
		t.Fatalf("no metrics in\n%s", page)
	}
	return series
}

// byChance matches the series that exist only after something has happened, such as a stall of a busy machine, or after
// some time. The recorded reports have them.
var byChance = regexp.MustCompile(`^quorumwatch_(build_info|finding|incident|forecast|margin|probe_drop|probes_drop)`)

// agentResults runs a cluster of one version, for the names and labels that only an agent makes.
func agentResults(t *testing.T, sources string) results {
	program := build(t, sources)
	c := newCluster(t, "testdata/cluster")
	c.start(program, program, program)
	pve1 := c.nodes[0]

	labels := seriesOf(t, pve1.get(agentURL+"/metrics").body)
	for series := range labels {
		labels[series] = "present"
		if byChance.MatchString(series) {
			delete(labels, series)
		}
	}

	report := decode[map[string]any](t, pve1.get(agentURL+"/api/v1/report").body)
	all := results{
		"agent: labels": labels,
		"agent: report": pick(report, "schema", "node", "timeouts"),
	}

	// check takes the name of this host from its addresses.
	stop := pve1.serve("", program, "reflect", "--open", "--listen", "127.0.0.1", "--port", "7412")
	defer stop()
	check := pve1.run(program, strings.Fields("check --json --for 2s --config corosync.conf --peer new=127.0.0.1 --port 7412 --open")...)
	all["agent: check --peer"] = decode[any](t, encode(t, decode[checkedNames](t, check.stdout)))

	c.cutOffThird()
	awaitReports(c.nodes[:1], "reports the cut", func(r *checker.Report) bool { return thirdIsCutOff(r.Incidents) })
	pve1.await("the cut has been sent", func() bool { return c.messagesAboutCut() > 0 })
	for _, body := range c.received() {
		if message := decode[map[string]any](t, body); message["key"] == "rec/3" && message["reason"] == "new" {
			all["agent: webhook"] = pick(message, "key", "cluster", "status", "reason")
		}
	}
	return all
}

// checkedNames are the parts of an answer of check that do not depend on the measurement.
type checkedNames struct {
	Settings []struct {
		Layout any `json:"layout"`
	} `json:"settings"`
}

// pick returns some keys of an object.
func pick(object map[string]any, keys ...string) map[string]any {
	picked := map[string]any{}
	for _, key := range keys {
		picked[key] = object[key]
	}
	return picked
}
