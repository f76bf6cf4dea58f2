package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/month"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const checkConf = `totem {
  version: 2
  cluster_name: c
  config_version: 3
  transport: knet
  secauth: on
  token_coefficient: 125
  interface {
    linknumber: 0
  }
  interface {
    linknumber: 1
  }
}
nodelist {
  node {
    name: a
    nodeid: 1
    ring0_addr: 203.0.113.1
    ring1_addr: 198.51.100.1
  }
  node {
    name: b
    nodeid: 2
    ring0_addr: 203.0.113.2
    ring1_addr: 198.51.100.2
  }
  node {
    name: c
    nodeid: 3
    ring0_addr: 203.0.113.3
    ring1_addr: 198.51.100.3
  }
}
quorum {
  provider: corosync_votequorum
}
`

// anAgent serves the data of an agent on node a after an hour with the given loss in percent.
func anAgent(t *testing.T, loss int, change func(*checker.Report)) string {
	t.Helper()
	return anAgentWith(t, loss, func(*trace.Trace) {}, change)
}

// anAgentWith is anAgent with a change of the record too.
func anAgentWith(t *testing.T, loss int, changeRecord func(*trace.Trace), change func(*checker.Report)) string {
	t.Helper()
	r := checker.Report{Schema: 1, Node: checker.NodeRef{ID: 1, Name: "a"}, Quorum: checker.Quorum{Known: true, Quorate: true, SpareKnown: true, SpareVotes: 1}}
	x := trace.Trace{Start: time.Now().Add(-time.Hour), Slot: 50 * time.Millisecond, Author: 1, Config: []byte(checkConf), Paths: map[trace.Path]*trace.Series{}}
	for id := uint32(1); id <= 3; id++ {
		x.Nodes = append(x.Nodes, trace.Node{ID: id, Name: string(rune('a' + id - 1))})
		for to := uint32(1); to <= 3; to++ {
			for link := range 2 {
				if id == to {
					continue
				}
				s := &trace.Series{}
				for range 720 {
					s.Append(100-loss, trace.Sample{State: trace.Arrived, Delay: 100 * time.Microsecond})
					s.Append(loss, trace.Sample{State: trace.Lost})
				}
				x.Paths[trace.Path{From: id, To: to, Link: link}] = s
			}
		}
	}
	changeRecord(&x)
	r.At = time.Now()
	change(&r)
	age := time.Since(r.At)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/report", func(w http.ResponseWriter, _ *http.Request) {
		renewed := r
		renewed.At = time.Now().Add(-age)
		if err := json.NewEncoder(w).Encode(renewed); err != nil {
			t.Error(err)
		}
	})
	mux.HandleFunc("GET /api/v1/trace", func(w http.ResponseWriter, _ *http.Request) {
		if err := trace.Encode(w, &x); err != nil {
			t.Error(err)
		}
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL
}

// runCommand runs one command line.
func runCommand(t *testing.T, args ...string) (status int, out, err string) {
	t.Helper()
	var o, e bytes.Buffer
	status = run(t.Context(), args, &process{in: strings.NewReader(""), out: &o, err: &e})
	return status, o.String(), e.String()
}

// TestCheckAgent: an hour of an agent's record is judged without sending probes.
func TestCheckAgent(t *testing.T) {
	tier.Long(t)

	url := anAgent(t, 0, func(*checker.Report) {})
	status, out, errs := runCommand(t, "check", "--agent", url, "--json")
	var v whatif.Report
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		t.Fatalf("%v\n%s%s", err, out, errs)
	}
	if status != 0 || v.Answer != whatif.Good || v.Check.Confidence != "medium" || v.Check.Length != checker.Seconds(time.Hour) || len(v.Check.Paths) != 4 {
		t.Errorf("status %d: %s %s: %+v\n%s", status, v.Answer, v.Check.Confidence, v.Check, v.Text)
	}
	url = anAgent(t, 15, func(*checker.Report) {})
	if status, out, _ = runCommand(t, "check", "--agent", url); status != 2 || !strings.Contains(out, "BAD  ") || !strings.Contains(out, "one cluster per site") {
		t.Errorf("status %d\n%s", status, out)
	}
}

// TestCheckRemembersLastNight: a clean hour is not good enough after a night with lost tokens.
func TestCheckRemembersLastNight(t *testing.T) {
	tier.Long(t)

	agent, err := url.Parse(anAgent(t, 0, func(*checker.Report) {}))
	if err != nil {
		t.Fatal(err)
	}

	now := time.Now().UTC()
	yesterday := month.Day{Begin: now.Truncate(24*time.Hour).AddDate(0, 0, -1)}
	yesterday.Hours[2].TokenLosses = 3

	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(agent))
	mux.HandleFunc("GET /api/v1/month", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(month.Month{Made: now, Days: []month.Day{yesterday}})
	})
	s := httptest.NewServer(mux)
	defer s.Close()

	status, out, errs := runCommand(t, "check", "--agent", s.URL)
	want := "The token timed out 3 times in the last 7 days, on " + yesterday.Begin.Format("2 January") + " between 02:00 and 03:00"
	if status != 1 || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("status %d, want 1 and %q:\n%s%s", status, want, out, errs)
	}
	t.Log(out)
}

// TestCheckAgentFullSize: the size of full-size probes includes the headers of their address family. A path without them has no size.
func TestCheckAgentFullSize(t *testing.T) {
	url := anAgent(t, 0, func(r *checker.Report) {
		b := checker.NodeRef{ID: 2}
		r.Paths = []checker.Path{
			{Peer: b, Link: 0, Remote: netip.MustParseAddr("203.0.113.2"), Full: checker.FullSize{Bytes: 1472, Sent: 20, Received: 20}},
			{Peer: b, Link: 1, Remote: netip.MustParseAddr("2001:db8::2"), Full: checker.FullSize{Bytes: 1452, Sent: 20, Received: 20}},
			{Peer: checker.NodeRef{ID: 3}, Remote: netip.MustParseAddr("203.0.113.3")},
		}
	})
	_, out, errs := runCommand(t, "check", "--agent", url, "--json")
	var v whatif.Report
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		t.Fatalf("%v\n%s%s", err, out, errs)
	}
	for i, want := range []int{1500, 1500, 0} {
		if p := v.Check.Paths[i]; p.FullBytes != want {
			t.Errorf("%s link %d: %d bytes, want %d", p.Peer, p.Link, p.FullBytes, want)
		}
	}
}

// TestStatus: the answer is the state in the agent's report.
func TestStatus(t *testing.T) {
	for _, c := range []struct {
		severity checker.Severity
		status   int
		word     string
	}{{checker.OK, 0, "OK - "}, {checker.Info, 0, "OK - "}, {checker.Warning, 1, "WARNING - two links down"}, {checker.Critical, 2, "CRITICAL - two links down"}} {
		url := anAgent(t, 0, func(r *checker.Report) {
			r.Severity = c.severity
			if c.severity > checker.Info {
				r.Findings = []checker.Finding{{Code: "x", Severity: c.severity, Title: format.TextOf("two links down")}}
			}
		})
		status, out, errs := runCommand(t, "status", "--nagios", "--agent", url)
		if status != c.status || !strings.HasPrefix(out, c.word) || errs != "" {
			t.Errorf("%s: status %d\n%s%s", c.severity, status, out, errs)
		}
		if status, out, _ := runCommand(t, "status", "--checkmk", "--agent", url); status != c.status || !strings.HasPrefix(out, fmt.Sprintf("%d quorumwatch token=", c.status)) || strings.Count(out, "\n") != 1 {
			t.Errorf("%s: status %d\n%s", c.severity, status, out)
		}
	}
}
