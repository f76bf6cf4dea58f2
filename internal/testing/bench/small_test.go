//go:build linux

package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// These variables name programs. Without the first, the working tree is built. Without the second, it is measured alone.
const (
	todayVariable   = "QUORUMWATCH_BENCH_TODAY"
	releaseVariable = "QUORUMWATCH_BENCH_RELEASE"
)

// lossVariable has the share of the packets that all paths lose, such as 0.001. Without it they lose none.
// Each version judges a lossy line at other moments of its first minutes, so such a run must last five minutes or more.
const lossVariable = "QUORUMWATCH_BENCH_LOSS"

const (
	smallNodes = 3
	smallLinks = 2

	// smallSettles is how long the agents run before the measurement. They ask Corosync more often at first.
	smallSettles = 15 * time.Second
)

// contender is one version of the agent. It runs on every node, with ports of its own.
type contender struct {
	name    string
	program string
	port    int // It is the port for probes. That of the web server is 3000 higher.
	pids    []int
}

// BenchmarkSmallCluster measures the cost of an agent in the usual cluster: three nodes with two links, a real Corosync and
// nothing wrong. The tools that the agent runs count as its own time. A release, a bare loop and fping run on the same nodes at
// the same time, so that a busy machine affects all alike. The figures are the means of the three nodes.
func BenchmarkSmallCluster(b *testing.B) {
	lab.Require(b)

	contenders, references := contenders(b), references(b)

	nodes := startCluster(b, smallCluster(b)).Nodes()
	for _, n := range nodes {
		for _, c := range contenders {
			c.start(b, n)
		}
		for _, r := range references {
			r.start(b, n, nodes)
		}
	}
	time.Sleep(smallSettles)

	for b.Loop() {
		var measuring sync.WaitGroup
		used, floors := make([]usage, len(contenders)), make([]usage, len(references))
		period := measured(b)
		for i, c := range contenders {
			measuring.Go(func() { used[i] = observe(period, c.pids...) })
		}
		for i, r := range references {
			measuring.Go(func() { floors[i] = observe(period, r.pids()...) })
		}
		measuring.Wait()

		for i, c := range contenders {
			c.requireWorking(b, nodes)
			reportSmall(b, c.name, used[i])
		}
		for i, r := range references {
			reportSmall(b, r.name, floors[i])
		}
		b.ReportMetric(100*used[0].busy, "machine-%")
		b.ReportMetric(0, "ns/op") // The duration of a run is fixed.
	}

	for _, r := range references {
		r.finish(b)
	}
}

// contenders returns today's agent, and a release if one is named.
func contenders(b *testing.B) []*contender {
	all := []*contender{{name: "today", program: todaysProgram(b), port: 5412}}
	if program := os.Getenv(releaseVariable); program != "" {
		all = append(all, &contender{name: "release", program: program, port: 5512})
	}

	return all
}

func todaysProgram(b testing.TB) string {
	if program := os.Getenv(todayVariable); program != "" {
		return program
	}
	return build(b, "../../../cmd/quorumwatch")
}

// build compiles a command, and returns its file.
func build(b testing.TB, folder string) string {
	program := filepath.Join(b.TempDir(), filepath.Base(folder))
	if out, err := exec.Command("go", "build", "-o", program, folder).CombinedOutput(); err != nil {
		b.Fatalf("go build: %v: %s", err, out)
	}
	return program
}

func smallCluster(b *testing.B) lab.Spec {
	spec := lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: smallNodes}}, Links: smallLinks}
	if text := os.Getenv(lossVariable); text != "" {
		loss, err := strconv.ParseFloat(text, 64)
		if err != nil {
			b.Fatal(err)
		}
		spec.Rules = []impair.Rule{{Name: "loss", Inside: true, Loss: loss}}
	}

	return spec
}

// startCluster returns a cluster that has formed.
func startCluster(b *testing.B, spec lab.Spec) *lab.Lab {
	ctx, cancel := context.WithTimeout(b.Context(), 2*time.Minute)
	defer cancel()

	l, err := lab.New(ctx, spec)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = l.Close() })

	if err := l.Start(ctx); err != nil {
		b.Fatal(err)
	}
	if err := l.WaitFormed(ctx); err != nil {
		b.Fatal(err)
	}
	return l
}

func (c *contender) webAddress() string { return fmt.Sprint("127.0.0.1:", c.port+3000) }

// start starts the agent on a node.
func (c *contender) start(b *testing.B, n *lab.Node) {
	process := startAsService(b, n, nil, c.program, "agent",
		"--probe-port", fmt.Sprint(c.port), "--web-listen", c.webAddress(), "--state-dir", agents.StateDir+"-"+c.name)
	c.pids = append(c.pids, process.PID())
}

// startAsService starts a program with the priority, garbage collector and timer slack of examples/quorumwatch.service.
func startAsService(b *testing.B, n *lab.Node, out io.Writer, args ...string) *lab.Process {
	// The agent would refuse the variables of this benchmark as unknown settings.
	const asService = `echo 2000000 >/proc/self/timerslack_ns && exec env -i PATH="$PATH" GOGC=70 "$@"`

	process, err := n.Start(lab.Command{Args: append([]string{"sh", "-c", asService, "sh"}, args...), Stdout: out, Nice: agents.Nice})
	if err != nil {
		b.Fatal(err)
	}
	return process
}

// requireWorking fails unless every agent follows Corosync and has answers on all paths. One that does nothing is cheap.
func (c *contender) requireWorking(b *testing.B, nodes []*lab.Node) {
	linksFlap := os.Getenv(lossVariable) != "" // One lost ping takes a link of knet down for seconds.

	for _, n := range nodes {
		var rep checker.Report
		fetch(b, n.HTTPClient(), "http://"+c.webAddress()+"/api/v1/report", &rep)

		answered := 0
		for _, p := range rep.Paths {
			if p.Total.Received > 0 && (p.Knet == checker.KnetConnected || linksFlap) {
				answered++
			}
		}
		if answered != (smallNodes-1)*smallLinks || !rep.Quorum.Quorate {
			b.Fatalf("%s on %s: %d paths work, quorum %+v", c.name, n.Name(), answered, rep.Quorum)
		}

		for _, f := range rep.Findings {
			if f.Severity > checker.Info {
				b.Logf("%s on %s: %s %s: %s", c.name, n.Name(), f.Severity, f.Key, f.Title)
			}
		}
	}
}

// reportSmall reports what a program used on one node.
func reportSmall(b *testing.B, name string, u usage) {
	seconds := u.elapsed.Seconds() * smallNodes

	b.ReportMetric(100*(u.user+u.system+u.children).Seconds()/seconds, name+"-cpu-%")
	b.ReportMetric(100*u.children.Seconds()/seconds, name+"-children-%")
	b.ReportMetric(float64(u.wakeUps)/seconds, name+"-wakeups/s")
	b.ReportMetric(float64(u.peak)/1024/smallNodes, name+"-peak-MiB")
	b.ReportMetric(float64(u.own)/1024/smallNodes, name+"-own-MiB")
}

// fetch decodes the JSON at a URL.
func fetch(b *testing.B, client *http.Client, url string, v any) {
	b.Helper()

	r, err := client.Get(url)
	if err != nil {
		b.Fatal(err)
	}
	defer r.Body.Close()

	if err := json.NewDecoder(r.Body).Decode(v); err != nil {
		b.Fatalf("%s: %v", url, err)
	}
}
