package agent_test

import (
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestRecordSurvivesFence lets a bad line fence a node. All nodes then lose what they had not written, and stay off for
// longer than they had run.
func TestRecordSurvivesFence(t *testing.T) {
	tier.Nightly(t)

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		for _, n := range w.Nodes {
			n.Config.Trace.Dir = filepath.Join(n.Config.StateDir, "traces")
			n.StartAgent()
		}

		w.lines(80*time.Second, jittery(0.06))
		if stored, _ := filepath.Glob(filepath.Join(w.Node(1).Config.Trace.Dir, "*")); len(stored) > 0 {
			t.Errorf("a line that has cost no token has written %v", stored)
		}

		w.lines(time.Second, jittery(0.15), simnet.Link{Down: true})
		fenced, at := w.awaitFence()
		w.resetAll(5 * time.Minute)
		w.lines(30 * time.Second)

		// advise asks for the trace at the time of the fence.
		r := w.Report(fenced)
		i := slices.IndexFunc(slices.Concat(r.Incidents, r.Past), func(i incident.Incident) bool {
			return slices.ContainsFunc(i.Resets, func(r outage.Reset) bool { return r.Fenced() && r.At.Sub(at).Abs() < 20*time.Second })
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
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); w.Sleep(250 * time.Millisecond) {
		if fenced := w.StepHA(); len(fenced) > 0 {
			return fenced[0].ID, time.Now()
		}
	}

	w.t.Fatal("no node was fenced")
	return 0, time.Time{}
}

// resetAll switches all nodes off for some time, and repairs the links.
func (w badLineWorld) resetAll(away time.Duration) {
	for _, n := range w.Nodes {
		n.PowerOff()
	}

	w.Sleep(away)
	w.Repair()
	for _, n := range w.Nodes {
		n.Boot()
	}
}

func (w badLineWorld) traceAt(node uint32, query string) *trace.Trace {
	answer := httptest.NewRecorder()
	w.agent(node).Handler().ServeHTTP(answer, httptest.NewRequestWithContext(w.t.Context(), "GET", "/api/v1/trace"+query, nil))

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
