package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// fixture returns a handler for a cluster on two sites.
func fixture(state checkertest.State, nodes, links int) http.Handler {
	return fixtureOf(checkertest.Cluster{Nodes: nodes, Sites: 2, Links: links}, state)
}

// fixtureOf returns a handler for a cluster with a history of 50 minutes.
func fixtureOf(c checkertest.Cluster, state checkertest.State) http.Handler {
	at := time.Now().Truncate(time.Second)
	rep := c.Report(at, state)
	past := history.New("")
	for t := at.Add(-50 * time.Minute).Truncate(history.Step); t.Before(at); t = t.Add(history.Step) {
		minute := int(at.Sub(t) / time.Minute)
		gap := rep.Timeouts.Token / 4
		if minute == 20 || state != checkertest.Healthy && minute < 3 {
			gap = rep.Timeouts.Token * 7 / 10
		}
		ring := history.Point{At: t, Length: checker.Seconds(history.Step), WorstGap: gap, Token: rep.Timeouts.Token, Quorum: checker.Yes}
		if state == checkertest.Split && minute < 1 {
			ring.TokenLosses = 1
		}
		past.Add(history.Series{}, ring)
		for _, p := range rep.Paths {
			if c.Nodes > 5 && p.Peer.Name != "b1" { // No test looks at the others, and they take long.
				continue
			}
			var trips stats.Histogram
			for i := range 40 {
				trips.Add(p.RTT.Smoothed.Duration() + time.Duration(i*i*(minute%7+1))*time.Microsecond)
			}
			w := stats.Window{Covered: history.Step, Sent: 300}
			if p.State == checker.PathDegraded {
				w.Lost, w.LostForward, w.WorstGap = uint64(minute%9), uint64(minute%5), time.Duration(minute%9)*50*time.Millisecond
			}
			past.Add(history.Series{Peer: p.Peer.ID, Link: p.Link}, history.NewPath(t, w, trips))
		}
	}
	return New(Config{Report: renewed(rep), History: past, WhatIf: whatIf(rep, c.Links), Preflight: refuse})
}

// refuse answers each question with a no that has all parts of a Verdict.
func refuse(_ context.Context, q Question) (*Verdict, error) {
	if q.Site == "nowhere" {
		return nil, errors.New(`no site is named "nowhere"`)
	}

	return &Verdict{
		Mark:     view.Critical,
		Word:     "NO",
		Headline: "Do not do that.",
		Reason:   "Then the others keep quorum only through a link that loses packets.",
		Checks: []Check{
			{view.Critical, "links", "Link 0 is down between sites a and b, and link 1 loses packets there."},
			{view.Fine, "margin", "The margin was at least 97 % in the last 10 min."},
			{"", "guests", "They run 8 guests."},
		},
		Tips: []preflight.Tip{{Text: "Repair first: link 0."}, {Text: "Next", Command: "ha-manager crm-command node-maintenance enable a1"}},
	}, nil
}

// renewed returns a report as if it had just been made.
func renewed(rep *checker.Report) func() *checker.Report {
	return func() *checker.Report {
		r := *rep
		r.At = time.Now()
		r.Mesh = slices.Clone(r.Mesh)
		for i := range r.Mesh {
			r.Mesh[i].At = r.Mesh[i].At.Add(r.At.Sub(rep.At))
		}

		return &r
	}
}

// whatIf answers questions about the cluster of a report.
func whatIf(rep *checker.Report, links int) func(context.Context, whatif.Changes) (*whatif.Report, error) {
	return func(_ context.Context, c whatif.Changes) (*whatif.Report, error) {
		var names []string
		sites := map[string]string{}
		for _, n := range rep.Cluster.Nodes {
			names, sites[n.Name] = append(names, n.Name), n.Site
		}
		cluster, err := whatif.NewCluster(names, sites, links, "")
		if err != nil {
			return nil, err
		}

		in := whatif.Input{Cluster: cluster, Failures: true, Propose: true}
		if c.String() != "" {
			in.Changes = []whatif.Changes{c}
		}
		return whatif.Judge(in)
	}
}

func get(t testing.TB, h http.Handler, path string) string {
	t.Helper()
	w := httptest.NewRecorder()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	r.Host = "127.0.0.1:8412"
	h.ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		t.Fatalf("%s: %d %s", path, w.Code, w.Body)
	}
	return w.Body.String()
}

// external matches references to other servers, and everything that the content security policy forbids.
var external = regexp.MustCompile(`(?i)(src|href|action)="(https?:)?//|url\(|@import|\sstyle="|\son[a-z]+="|<script>|<style`)

// TestPage checks that every page is complete and refers to no other server, and that the main heading shows whether the cluster is safe.
func TestPage(t *testing.T) {
	for state, want := range map[checkertest.State]string{checkertest.Healthy: "<h1>Safe", checkertest.Degraded: "<h1>At risk", checkertest.Split: `<h1 class="countdown">Not safe`} {
		for _, nodes := range []int{2, 5, 32} {
			t.Run(fmt.Sprintf("%s-%d", state, nodes), func(t *testing.T) {
				h := fixture(state, nodes, 3)
				text := get(t, h, "/")
				if !strings.Contains(text, want) {
					t.Errorf("the first page lacks %q", want)
				}
				for _, path := range []string{"/", "/path?from=a1&to=b1", "/path?from=b1&to=a1&last=1h", "/whatif?fail=node+a1&token=8000", "/part/now", "/part/ring", "/part/mesh", "/part/path?from=a1&to=b1&last=720h"} {
					text := get(t, h, path)
					if found := external.FindString(runbookLink.ReplaceAllString(text, "")); found != "" {
						t.Errorf("%s has %q", path, found)
					}
					if i := strings.Index(text, "ZgotmplZ"); i >= 0 {
						t.Errorf("%s: a value was refused by the template: %s", path, text[max(0, i-80):i])
					}
				}
			})
		}
	}
}

// TestHistory requests the history of the ring, of one path and of all paths, and checks the errors for invalid parameters.
func TestHistory(t *testing.T) {
	h := fixture(checkertest.Degraded, 5, 2)
	for _, test := range []struct {
		query        string
		code, series int
		points       int
		problem      string
	}{
		{"", 200, 1, 200, ""},
		{"last=10m&peer=b1&link=1", 200, 1, 40, ""},
		{"last=10m&peer=4", 200, 2, 40, ""},
		{"last=10m&step=1m&peer=*", 200, 8, 10, ""},
		{"last=720h", 200, 1, 1, ""},
		{"last=1s", 400, 0, 0, `last: invalid duration "1s"`},
		{"last=24h&step=1s", 400, 0, 0, `step: invalid duration "1s"`},
		{"peer=b9", 404, 0, 0, `no path from a1 to "b9"`},
	} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/api/v1/history?"+test.query, nil))
		if w.Code != test.code || !strings.Contains(w.Body.String(), test.problem) {
			t.Errorf("%s: %d %.200s", test.query, w.Code, w.Body)
			continue
		}
		if test.code != http.StatusOK {
			continue
		}
		var got share.History
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		if n := len(got.Series[0].Points); len(got.Series) != test.series || n < test.points-1 || n > test.points+1 {
			t.Errorf("%s: %d series, %d points in the first, want %d and %d", test.query, len(got.Series), n, test.series, test.points)
		}
	}
}

// TestOthers checks that a page that is requested over the network has links to the pages of the other nodes.
func TestOthers(t *testing.T) {
	rep := checkertest.Report(time.Now(), checkertest.Healthy, 2, 1)
	peer := rep.Paths[0]
	for host, want := range map[string]string{
		"localhost:8412": "", "127.0.0.1:8412": "", "[::1]:8412": "",
		rep.Node.Name + ".example.org:8412": "http://" + peer.Peer.Name + ".example.org:8412/",
		rep.Node.Name:                       "http://" + peer.Peer.Name + "/",
		peer.Local.String() + ":8412":       "http://" + peer.Remote.String() + ":8412/",
	} {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Host = host
		got := ""
		for _, o := range others(rep, r) {
			got += o.URL
		}
		if got != want {
			t.Errorf("%s: %q, want %q", host, got, want)
		}
	}
}

// TestPathSizes checks that the page of a path shows what happens to large packets.
func TestPathSizes(t *testing.T) {
	for want, full := range map[string]checker.FullSize{
		"Up to 1472 bytes reach the other node, and up to 1372 also return": {Bytes: 1472, PassesOut: 1472, Passes: 1372},
		"1472 bytes of UDP payload take 810 ms":                             {Bytes: 1472, Received: 20, RTT: checker.Seconds(810 * time.Millisecond)},
	} {
		rep := checkertest.Report(time.Now(), checkertest.Healthy, 5, 1)
		for i := range rep.Paths {
			rep.Paths[i].Full = full
		}
		h := New(Config{Report: func() *checker.Report { return rep }, History: history.New("")})
		if !strings.Contains(get(t, h, "/path?from=a1&to=b1"), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestLinksToIPv6Nodes(t *testing.T) {
	rep := checkertest.Report(time.Now(), checkertest.Healthy, 2, 1)
	rep.Paths[0].Remote = netip.MustParseAddr("2001:db8::2")
	for host, want := range map[string]string{
		"[2001:db8::1]":      "http://[2001:db8::2]/",
		"[2001:db8::1]:8412": "http://[2001:db8::2]:8412/",
		"192.0.2.1":          "http://[2001:db8::2]/",
	} {
		if got := others(rep, &http.Request{Host: host}); len(got) != 1 || got[0].URL != want {
			t.Errorf("%s: links %v, want %s", host, got, want)
		}
	}
}

// runbookLink matches a link to the manual. It loads nothing.
var runbookLink = regexp.MustCompile(`<a class="runbook" href="https://github.com/quorumwatch/quorumwatch/blob/main/docs/\w+\.md#[\w-]+">`)

// TestOneInstruction: in trouble the page has its instruction once, and a link to the runbook.
func TestOneInstruction(t *testing.T) {
	r := checkertest.Report(time.Now(), checkertest.Degraded, 5, 2)
	const advice = "repair the QDevice. `corosync-qdevice-tool -s` shows its state"

	i, s := &r.Incidents[0], r.Standing
	i.Instruction, i.Advice = incident.Instruction{Action: incident.ActionRepairDevice}, format.TextOf(advice)
	s.Instruction, s.Advice, s.Incident = i.Instruction, i.Advice, i.Key

	text := get(t, New(Config{Report: func() *checker.Report { return r }}), "/part/now")
	if strings.Count(text, "epair the QDevice") != 1 || !strings.Contains(text, `<p class="action">Repair the QDevice.</p>`) {
		t.Errorf("the action does not stand once, on a line of its own:\n%s", text)
	}
	if !runbookLink.MatchString(text) {
		t.Error("the page has no link to a runbook")
	}
}

// TestMonthOnFrontPage: only a safe cluster waits for the month, and one that cannot be read costs nothing else.
func TestMonthOnFrontPage(t *testing.T) {
	for state, want := range map[checkertest.State]bool{checkertest.Healthy: true, checkertest.Split: false} {
		r := checkertest.Report(time.Now(), state, 5, 2)
		h := New(Config{
			Report: func() *checker.Report { return r }, History: history.New(""),
			Month: func(context.Context) (template.HTML, error) { return "", errors.New("the disk is <gone>") },
		})
		if text := get(t, h, "/"); strings.Contains(text, "cannot be read: the disk is &lt;gone&gt;") != want {
			t.Errorf("%s: the page has the month: %v, want %v", state, !want, want)
		}
	}
}
