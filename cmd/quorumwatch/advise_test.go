package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// recordTrace is a script command: "record FILE CONF LENGTH LOSS" writes the trace of a cluster of two nodes at site a
// and one at site b. LOSS is the loss between the sites, CONF the corosync.conf in the trace ("-": none).
func recordTrace(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 4 {
		ts.Fatalf("usage: record file conf length loss")
	}
	length, err := time.ParseDuration(args[2])
	ts.Check(err)
	loss, err := strconv.ParseFloat(args[3], 64)
	ts.Check(err)
	t := lossyTrace(length, loss)
	if args[1] != "-" {
		t.Config = []byte(ts.ReadFile(args[1]))
	}
	var b bytes.Buffer
	ts.Check(trace.Encode(&b, t))
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), b.Bytes(), 0o600))
}

func lossyTrace(length time.Duration, loss float64) *trace.Trace {
	delay := 5 * time.Millisecond
	if loss == 0 { // A healthy network is also within Proxmox's limit for the latency.
		delay = 2 * time.Millisecond
	}

	rng := rand.New(rand.NewPCG(7, 7))
	t := &trace.Trace{
		Start: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Slot: 50 * time.Millisecond, Libknet: "1.25", Author: 1,
		Paths: map[trace.Path]*trace.Series{},
	}
	for id := uint32(1); id <= 3; id++ {
		t.Nodes = append(t.Nodes, trace.Node{ID: id, Name: fmt.Sprintf("n%d", id), Site: map[bool]string{true: "a", false: "b"}[id < 3]})
	}
	for from := uint32(1); from <= 3; from++ {
		for to := uint32(1); to <= 3; to++ {
			if from == to {
				continue
			}
			s := &trace.Series{}
			for range int(length / t.Slot) {
				v := trace.Sample{State: trace.Arrived, Delay: delay}
				if (from == 3 || to == 3) && rng.Float64() < loss {
					v = trace.Sample{State: trace.Lost}
				}
				s.Append(1, v)
			}
			t.Paths[trace.Path{From: from, To: to}] = s
		}
	}
	return t
}

const threeNodes = `totem {
  config_version: 3
  secauth: on
  token_coefficient: 125
  version: 2
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.50.0.1
  }
  node {
    name: n2
    nodeid: 2
    ring0_addr: 10.50.0.2
  }
  node {
    name: n3
    nodeid: 3
    ring0_addr: 10.51.0.3
  }
}
quorum {
  provider: corosync_votequorum
}
`

// slowThreeNodes has a token timeout with which one failure fences all nodes. advise proposes to remove it.
var slowThreeNodes = strings.Replace(threeNodes, "totem {", "totem {\n  token: 30000", 1)

// TestAdviseAgent: without a file, the record of the agent is used.
func TestAdviseAgent(t *testing.T) {
	tr := lossyTrace(10*time.Minute, 0)
	tr.Config = []byte(slowThreeNodes)
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/trace" {
			http.NotFound(w, r)
			return
		}
		_ = trace.Encode(w, tr)
	}))
	defer agent.Close()
	for _, c := range []struct {
		url            string
		status         int
		stdout, stderr string
	}{
		{agent.URL + "/", int(whatif.Change), "-  token: 30000", ""},
		{agent.URL + "/elsewhere", int(whatif.Unknown), "", "404 Not Found"},
		{"http://127.0.0.1:1", int(whatif.Unknown), "", "hint: start the agent"},
		{"http://a b", int(whatif.Unknown), "", "hint: use pve1, pve1:8412"},
	} {
		var out, errs bytes.Buffer
		status := run(t.Context(), []string{"advise", "--diff", "--agent", c.url}, &process{out: &out, err: &errs})
		if status != c.status || !strings.Contains(out.String(), c.stdout) || !strings.Contains(errs.String(), c.stderr) {
			t.Errorf("%s: status %d\n%s%s", c.url, status, &out, &errs)
		}
	}
}

// TestRecordOfLocalAgent: like status and check, replay finds the agent of this node at web.listen.
func TestRecordOfLocalAgent(t *testing.T) {
	url := anAgent(t, 0, func(*checker.Report) {})
	var out, errs bytes.Buffer
	p := &process{out: &out, err: &errs, environ: []string{"QUORUMWATCH_WEB_LISTEN=" + strings.TrimPrefix(url, "http://")}}
	if status := run(t.Context(), []string{"replay"}, p); status != 0 {
		t.Errorf("status %d\n%s%s", status, &out, &errs)
	}
	if status, _, errs := runCommand(t, "replay", "a.trace", "--agent", url); status != int(whatif.Unknown) || !strings.Contains(errs, "cannot be combined") {
		t.Errorf("with a file and an agent: status %d: %s", status, errs)
	}
}

// TestCheckAgentPlan: --plan also applies to the record of an agent.
func TestCheckAgentPlan(t *testing.T) {
	tr := lossyTrace(time.Minute, 0)
	tr.Config = []byte(threeNodes)
	mux := http.NewServeMux()
	mux.HandleFunc("/api/v1/trace", func(w http.ResponseWriter, _ *http.Request) { _ = trace.Encode(w, tr) })
	mux.HandleFunc("/api/v1/report", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"at": %q, "node": {"id": 1}}`, time.Now().Format(time.RFC3339Nano))
	})
	agent := httptest.NewServer(mux)
	defer agent.Close()
	plan := t.TempDir() + "/planned.conf"
	if err := os.WriteFile(plan, []byte(strings.Replace(threeNodes, "totem {", "totem {\n  token: 5000", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, out, errs := runCommand(t, "check", "--agent", agent.URL, "--plan", plan, "--json"); !strings.Contains(out, `"token": 5.125`) {
		t.Errorf("the planned token is missing:\n%s%s", out, errs)
	}
}
