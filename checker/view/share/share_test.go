package share_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

var at = time.Date(2026, 5, 4, 12, 0, 30, 0, time.FixedZone("", 7200))

// document returns the document of a cluster with a full history, whose hosts have measured everything.
func document(t testing.TB, state checkertest.State, nodes, links int) *share.Document {
	t.Helper()
	r := checkertest.Report(at, state, nodes, links)
	d, err := share.New(r, past{})
	if err != nil {
		t.Fatal(err)
	}
	h := share.Host{
		Node: r.Node,
		Interfaces: []nic.Interface{{
			Address: r.Paths[0].Local, Name: "vmbr0", Kind: "bridge", MTU: 1500,
			Bonds: []nic.Bond{{Name: "bond0", Mode: "802.3ad", Ports: 2, Down: []string{"eno2"}}}, Ports: []nic.Port{{Name: "eno1", Speed: 10000, Driver: "i40e"}, {Name: "eno2"}},
		}},
		Counters: []counters.Counter{{Links: 1, Owner: "eno1 (i40e)", Name: "rx_missed_errors", Value: 812}},
	}
	for _, p := range r.Paths {
		way := share.Peer{
			Node: p.Peer, Link: p.Link, Local: p.Local, Remote: p.Remote, Interface: "vmbr0", Gateway: netip.MustParseAddr("203.0.113.1"), MTU: 1400, MTUOut: 1500,
			Ping: share.Ping{Sent: 10, Received: 9, Least: p.RTT.Min, Median: p.RTT.Smoothed, Most: 2 * p.RTT.Smoothed},
		}
		for ttl := range 8 {
			way.Hops = append(way.Hops, share.Hop{TTL: ttl + 1, Addr: netip.AddrFrom4([4]byte{203, 0, 113, byte(ttl + 1)}), RTT: p.RTT.Smoothed / 8, Name: "router.example.net"})
		}
		h.Peers = append(h.Peers, way)
	}
	d.Hosts, d.Config = []share.Host{h}, "totem {\n    cluster_name: prod\n}\n"
	return d
}

// past has a point for each step.
type past struct{}

func (past) Points(s history.Series, from, to time.Time, step time.Duration) (out []history.Point, err error) {
	for i := 0; from.Before(to); from, i = from.Add(step), i+1 {
		p := history.NewPath(from, stats.Window{Covered: step, Sent: 18000, Lost: uint64(i % 7 * 40), LostForward: uint64(i % 7 * 30)}, stats.Histogram{})
		p.WorstGap = checker.Seconds(time.Duration(150+i%13*90) * time.Millisecond)
		p.Least, p.Median, p.P99, p.Most = 900_000, 1_100_000, checker.Seconds(1_500_000+i%5*300_000), 9_000_000
		if s.Peer == 0 {
			p.Token, p.Quorum = checker.Seconds(3650*time.Millisecond), checker.Yes
		}
		out = append(out, p)
	}
	return out, nil
}

// TestPage writes the page of clusters in all states, and checks its size. With PAGES=DIR in the environment the pages are kept.
func TestPage(t *testing.T) {
	for _, state := range checkertest.States() {
		for _, nodes := range []int{2, 5, 32} {
			d := document(t, state, nodes, 3)
			var page bytes.Buffer
			if err := share.Page(&page, d); err != nil {
				t.Fatal(err)
			}
			if page.Len() > 2<<20 {
				t.Errorf("%s: the page of %d nodes has %d bytes", state, nodes, page.Len())
			}
			text, err := json.Marshal(d)
			t.Logf("%s-%d: page %d KB, JSON %d KB, %v", state, nodes, page.Len()>>10, len(text)>>10, err)
			if dir := os.Getenv("PAGES"); dir != "" {
				_ = os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%d.html", state, nodes)), page.Bytes(), 0o600)
			}
			if strings.Contains(page.String(), "ZgotmplZ") {
				t.Error("a value was refused by the template")
			}
		}
	}
}

// TestRedact checks that no name and no address remains, and that the document stays valid.
func TestRedact(t *testing.T) {
	d := document(t, checkertest.Split, 5, 2)
	d.Report.Cluster.Name = "acme prod"
	d.Report.Silence = &checker.Silence{Reason: "Ms Smith moves the rack"}
	d.Config = "totem {\n    # ask Ms Smith\n    cluster_name: acme prod\n    ring0_addr: a1-ring.acme.example\n    host: vault.acme.example\n}\n"
	nodes := d.Report.Cluster.Nodes
	before := d.Addresses()
	d.Redact()
	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"acme", "Smith", "vault", "a1", "b2", "example.net", `"10.`, "203.0.113"} {
		if i := bytes.Index(text, []byte(secret)); i >= 0 {
			t.Errorf("%q remains: %s", secret, text[max(0, i-100):i+50])
		}
	}
	again, err := share.Decode(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if after := again.Addresses(); len(after) != len(before) || !strings.HasPrefix(after[0].String(), "198.18.0.") {
		t.Errorf("%d addresses became %d: %v", len(before), len(after), after)
	}
	if nodes[0].Name != again.Report.Node.Name || nodes[0].Name != "host-1" {
		t.Errorf("%+v", nodes[0])
	}
}

func TestDecode(t *testing.T) {
	long := func(element string) string {
		return `{"schema":1,"report":{"paths":[` + strings.Repeat(element+",", 200_000) + element + `]}}`
	}
	for text, want := range map[string]string{
		"":                             "document: unexpected end",
		`[]`:                           "document: json: cannot",
		`{"schema":2,"report":{}}`:     "schema: unknown version 2",
		`{"schema":1}`:                 "report: missing",
		`{"schema":1,"report":"text"}`: "report: json: cannot",
		`{"schema":1,"report":{"paths":[{"local":"10.0.0"}]}}`: "document: ParseAddr",
		long("{}"):   "document: lists with 200001 elements",
		long("null"): "document: lists with 200001 elements",
		`{"schema":1,"x":` + strings.Repeat("[", 100_000):                                          "document: lists with",
		`{"schema":1,"report":{"cluster":{"nodes":[{}` + strings.Repeat(",{}", 128) + "]}}}":       "report.cluster.nodes: 129 elements",
		`{"schema":1,"report":{"cluster":{"nodes":[{"id":1},{"id":1}]}}}`:                          "report.cluster.nodes: node 1 appears twice",
		`{"schema":1,"report":{"cluster":{"name":"` + strings.Repeat("x", share.MaxBytes) + `"}}}`: "document: larger than 16 MB",
	} {
		_, err := share.Decode(strings.NewReader(text))
		refused, ok := errors.AsType[*share.DecodeError](err)
		if !ok || !strings.HasPrefix(err.Error(), want) || refused.Hint == "" {
			t.Errorf("%.60s: %v, want %s", text, err, want)
		}
	}
}

// TestDamaged draws and redacts documents in which one value is missing or extreme. Whoever uploads a document can write anything in it.
func TestDamaged(t *testing.T) {
	d := document(t, checkertest.Split, 3, 1)
	for i := range d.History {
		for k := range d.History[i].Series {
			d.History[i].Series[k].Points = d.History[i].Series[k].Points[:2]
		}
	}
	text, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	places := regexp.MustCompile(`:("[^"]*"|-?[0-9.e-]+|true|false|null|\[[0-9,]*\])`).FindAllIndex(text, -1)
	accepted, every := 0, tier.Pick(t, 200, 20, 20)
	for i, place := range places {
		for k, value := range []string{"null", "-9e9", "9e9", "1e-300", "4294967295", `"</style><script>"`, `"0001-01-01T00:00:00Z"`, `"9999-01-01T00:00:00Z"`, "[]"} {
			if (i+k)%every != 0 {
				continue
			}
			changed := slices.Concat(text[:place[0]+1], []byte(value), text[place[1]:])
			d, err := share.Decode(bytes.NewReader(changed))
			if err != nil {
				continue
			}
			accepted++
			begin := time.Now()
			where := changed[max(0, place[0]-60):min(len(changed), place[0]+60)]
			d.Addresses()
			if _, err := json.Marshal(d); err != nil {
				t.Errorf("%s: cannot be stored again: %v", where, err)
			}
			for range 2 {
				var page bytes.Buffer
				if err := share.Page(&page, d); err != nil || strings.Contains(page.String(), "<script") {
					t.Errorf("%s: %v", where, err)
				}
				d.Redact()
			}
			if time.Since(begin) > time.Minute {
				t.Errorf("%s: takes %v", where, time.Since(begin))
			}
		}
	}
	t.Logf("%d values, %d documents accepted", len(places), accepted)
}

// FuzzDecode draws and redacts everything that can be decoded.
func FuzzDecode(f *testing.F) {
	for _, state := range checkertest.States() {
		d := document(f, state, 2, 1)
		d.History = nil
		text, err := json.Marshal(d)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add([]byte(`{"schema":1,"report":{}}`))
	f.Add([]byte(`{"schema":1,"report":{"outcome":{}}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		d, err := share.Decode(bytes.NewReader(text))
		if err != nil {
			return
		}
		d.Addresses()
		if _, err := json.Marshal(d); err != nil {
			t.Fatal("cannot be stored again: ", err)
		}
		if err := share.Page(io.Discard, d); err != nil {
			t.Fatal(err)
		}
		d.Redact()
		if err := share.Page(io.Discard, d); err != nil {
			t.Fatal(err)
		}
	})
}
