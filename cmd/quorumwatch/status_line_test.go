package main

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// nodeConfig returns --config for a host with an agent at an address, and a corosync.conf at a path.
func nodeConfig(t *testing.T, agent, conf string) string {
	text := "web: {listen: ['" + agent + "']}\ncorosync: {config: '" + conf + "', tools_dir: '" + t.TempDir() + "'}\n"

	return "--config=" + writeTemp(t, "quorumwatch.yaml", text)
}

func TestStatusLine(t *testing.T) {
	conf := writeTemp(t, "corosync.conf", preflightConf)
	agent := func(state checkertest.State, changes ...func(*checker.Report)) string {
		return serving(t, reporting(state, 0, changes...))
	}
	headline := func(state checkertest.State) string {
		return view.New(checkertest.Report(time.Now(), state, 5, 2)).Headline.Title()
	}

	stale := func(r *checker.Report) { r.At = r.At.Add(-time.Minute) }
	noNodes := func(r *checker.Report) { *r = checker.Report{At: r.At} }
	controls := func(r *checker.Report) {
		r.Standing.Headline = format.TextOf("a\n\x1b[2Jb")
	}

	for name, c := range map[string]struct {
		agent, conf string
		status      int
		line        string
	}{
		"safe":                 {agent(checkertest.Healthy), conf, 0, ""},
		"at risk":              {agent(checkertest.Degraded), conf, 1, headline(checkertest.Degraded)},
		"split":                {agent(checkertest.Split), conf, 2, headline(checkertest.Split)},
		"old report":           {agent(checkertest.Healthy, stale), conf, 3, "The agent hangs"},
		"no agent":             {refusing, conf, 2, "systemctl start quorumwatch"},
		"another server":       {serving(t, http.NotFoundHandler()), conf, 2, "404"},
		"control characters":   {agent(checkertest.Degraded, controls), conf, 1, "[2Jb"},
		"no cluster":           {agent(checkertest.Healthy, noNodes), "/nowhere", 0, ""},
		"no cluster, no agent": {refusing, "/nowhere", 0, ""},
		"tunnel":               {agent(checkertest.Split), "/nowhere", 2, headline(checkertest.Split)},
	} {
		status, out, errs := runCommand(t, "status", "--line", patient, nodeConfig(t, c.agent, c.conf))

		lines := min(len(c.line), 1)
		if status != c.status || errs != "" || strings.Count(out, "\n") != lines || !strings.Contains(out, c.line) || strings.Contains(out, "\x1b") {
			t.Errorf("%s: status %d, %q%s; want %d, %q", name, status, out, errs, c.status, c.line)
		}
	}
}

// TestStatusLineFromFile checks that the line in the file needs no agent, and never stands for another agent.
func TestStatusLineFromFile(t *testing.T) {
	at := time.Now().Add(4 * time.Second).Format(time.RFC3339Nano) // That leaves a slow machine nine seconds.
	file := writeTemp(t, "banner.json", `{"at":"`+at+`","text":"At risk. From the file.","status":1}`)
	other := nodeConfig(t, refusing, "/nowhere")

	for name, c := range map[string]struct {
		flag, variable string
		fromFile       bool
	}{
		"own agent":  {flag: "--timeout=1ns", fromFile: true},
		"--agent":    {flag: "--agent=" + refusing},
		"--config":   {flag: other},
		"a variable": {flag: patient, variable: "QUORUMWATCH_CONFIG=" + strings.TrimPrefix(other, "--config=")},
	} {
		var out strings.Builder
		p := &process{out: &out, err: &out, environ: []string{c.variable}, bannerFile: file}

		status := run(t.Context(), []string{"status", "--line", c.flag}, p)
		if got := status == 1 && out.String() == "quorumwatch: At risk. From the file.\n"; got != c.fromFile {
			t.Errorf("%s: status %d, %q", name, status, &out)
		}
	}
}

// TestStatusLineGivesUp checks that the wait is not that of status. BenchmarkStatusLine has the exact time.
func TestStatusLineGivesUp(t *testing.T) {
	tier.RealTime(t)
	config := nodeConfig(t, serving(t, hanging), writeTemp(t, "corosync.conf", preflightConf))

	start := time.Now()
	status, out, _ := runCommand(t, "status", "--line", config)
	if took := time.Since(start); status != 2 || !strings.Contains(out, "did not answer in time") || took > overviewWait {
		t.Errorf("status %d after %v: %s", status, took, out)
	}
}

// BenchmarkStatusLine runs the whole process, and reports its slowest run too.
func BenchmarkStatusLine(b *testing.B) {
	for name, agent := range map[string]http.Handler{"safe": reporting(checkertest.Healthy, 0), "hung": hanging} {
		b.Run(name, func(b *testing.B) {
			address := serving(b, agent)

			var slowest time.Duration
			for b.Loop() {
				start := time.Now()
				out, _ := exec.Command("quorumwatch", "status", "--line", "--agent", address).CombinedOutput()
				slowest = max(slowest, time.Since(start))

				if (len(out) == 0) != (name == "safe") {
					b.Fatalf("it prints %q", out)
				}
			}
			b.ReportMetric(slowest.Seconds(), "s-slowest")
		})
	}
}
