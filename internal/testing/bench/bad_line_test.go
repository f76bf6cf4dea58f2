//go:build linux

package bench

import (
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// BenchmarkBadLine measures the cost of an agent in two sites of two nodes with a real Corosync: for one period on a healthy line,
// and then for two periods in which their only link loses 15 % of its packets, with up to 70 ms of jitter. The figures are the means
// of the four nodes, and include the tools that the agent runs.
func BenchmarkBadLine(b *testing.B) {
	lab.Require(b)

	healthy := impair.Rule{Name: "line", From: []string{"a"}, To: []string{"b"}, Both: true, Delay: 3 * time.Millisecond}
	bad := healthy
	bad.Loss, bad.Jitter = 0.15, 70*time.Millisecond

	contenders := contenders(b)
	l := startCluster(b, lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 2}}, Links: 1, Rules: []impair.Rule{healthy}})
	for _, n := range l.Nodes() {
		for _, c := range contenders {
			c.start(b, n)
		}
	}
	time.Sleep(smallSettles)

	// cost returns the share of a core of each contender, in per cent.
	cost := func(line impair.Rule) []float64 {
		if err := l.Hub().Set(line); err != nil {
			b.Fatal(err)
		}

		var measuring sync.WaitGroup
		shares, period := make([]float64, len(contenders)), measured(b)
		for i, c := range contenders {
			measuring.Go(func() {
				u := observe(period, c.pids...)
				shares[i] = 100 * (u.user + u.system + u.children).Seconds() / u.elapsed.Seconds() / float64(len(c.pids))
			})
		}
		measuring.Wait()

		return shares
	}

	for b.Loop() {
		before, atFirst, later := cost(healthy), cost(bad), cost(bad)
		for i, c := range contenders {
			var rep checker.Report
			if fetch(b, l.Nodes()[0].HTTPClient(), "http://"+c.webAddress()+"/api/v1/report", &rep); len(rep.Incidents) == 0 {
				b.Fatalf("%s has not noticed the line", c.name)
			}

			b.ReportMetric(before[i], c.name+"-healthy-cpu-%")
			b.ReportMetric(atFirst[i], c.name+"-at-first-cpu-%")
			b.ReportMetric(later[i], c.name+"-later-cpu-%")
		}
		b.ReportMetric(0, "ns/op") // The duration of a run is fixed.
	}
}
