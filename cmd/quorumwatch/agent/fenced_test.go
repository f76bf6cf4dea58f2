package agent_test

import (
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestRecordSurvivesFence lets a bad line fence a node. All nodes then lose what they had not written, and stay off for
// longer than they had run.
func TestRecordSurvivesFence(t *testing.T) {
	tier.Long(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		for _, n := range w.nodes {
			n.stop()
			<-n.ended
			n.config.Trace.Dir = filepath.Join(n.config.StateDir, "traces")
			w.Boot(n.id)
		}

		w.lines(80*time.Second, jittery(0.06))
		if stored, _ := filepath.Glob(filepath.Join(w.node(1).config.Trace.Dir, "*")); len(stored) > 0 {
			t.Errorf("a line that has cost no token has written %v", stored)
		}

		w.lines(time.Second, jittery(0.15), simnet.Link{Down: true})
		fenced, at := w.awaitFence()
		w.resetAll(5 * time.Minute)
		w.lines(30 * time.Second)

		// advise asks for the trace at the time of the fence.
		r := w.Report(fenced)
		i := slices.IndexFunc(slices.Concat(r.Incidents, r.Past), func(i incident.Incident) bool {
			return slices.ContainsFunc(i.Resets, func(r incident.Reset) bool { return r.Fenced() && r.At.Sub(at).Abs() < 20*time.Second })
		})
		if i < 0 {
			t.Errorf("node %d does not know its fence at %v", fenced, at)
		}

		for _, node := range allFour {
			for _, query := range []string{"", "?at=" + at.UTC().Format(time.RFC3339)} {
				record := w.traceAt(node, query)
				last := states(record, trace.Path{From: (node+1)%4 + 1, To: node, Link: 1}, at.Add(-25*time.Second), at)
				if last[trace.Lost] == 0 {
					t.Errorf("node %d%s: the dead link is missing in the last seconds: %v", node, query, last)
				}
				if node == fenced && query != "" {
					expectAdviceOnLink0(t, record)
				}
			}
		}
	})
}

// awaitFence returns the first node that its watchdog resets.
func (w badLineWorld) awaitFence() (node uint32, at time.Time) {
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); w.pass(250 * time.Millisecond) {
		w.driver.Look(func(c *sim.Cluster) {
			for _, n := range allFour {
				w.pve.Delivered(n, c.Delivered(n))
			}
		})

		reset := w.pve.Step(time.Now(), func(node uint32) (scenario.Daemon, bool) { return w.Daemon(node), false })
		if len(reset) > 0 {
			return reset[0], time.Now()
		}
	}

	w.t.Fatal("no node was fenced")
	return 0, time.Time{}
}

// resetAll ends all nodes for some time. They start with the files that they had before their agents were told to end.
func (w badLineWorld) resetAll(away time.Duration) {
	disks := w.t.TempDir()
	for name, n := range w.nodes {
		if err := os.CopyFS(filepath.Join(disks, name), os.DirFS(n.config.StateDir)); err != nil {
			w.t.Fatal(err)
		}
		n.Mute()
		w.Stop(scenario.Stoppage{What: scenario.Power, Node: n.id})
	}

	w.pass(away)
	w.setWeather(nil)

	for name, n := range w.nodes {
		if err := errors.Join(<-n.ended, os.RemoveAll(n.config.StateDir), os.Rename(filepath.Join(disks, name), n.config.StateDir)); err != nil {
			w.t.Fatal(err)
		}
		w.pve.Restart(n.id)
		w.Boot(n.id)
		w.Start(scenario.Stoppage{What: scenario.CorosyncStopped, Node: n.id})
	}
}

func (w badLineWorld) traceAt(node uint32, query string) *trace.Trace {
	answer := httptest.NewRecorder()
	w.node(node).Handler().ServeHTTP(answer, httptest.NewRequestWithContext(w.t.Context(), "GET", "/api/v1/trace"+query, nil))

	record, err := trace.Decode(answer.Body)
	if err != nil {
		w.t.Fatalf("node %d%s: status %d, %v", node, query, answer.Code, err)
	}
	return record
}

// expectAdviceOnLink0 asks what advise asks.
func expectAdviceOnLink0(t *testing.T, record *trace.Trace) {
	t.Helper()

	cluster, err := whatif.ReadCluster("corosync.conf", record.Config, nil, record.Libknet)
	if err != nil {
		t.Fatal(err)
	}
	r, err := whatif.Judge(whatif.Input{Cluster: cluster, Trace: record, Propose: true, Runs: 2})
	if err != nil {
		t.Fatal(err)
	}

	t.Logf("%v: %s: %v", r.Answer, r.Text, r.Reasons)
	if r.Answer != whatif.Change && r.Answer != whatif.Bad || !strings.Contains(strings.Join(r.Reasons, "\n"), "link 0") {
		t.Error("that is no advice about link 0")
	}
}
