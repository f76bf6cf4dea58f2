package whatif

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// world is a cluster of two sites with a network to record.
type world struct {
	sites  []int // nodes per site
	links  int
	totem  string // lines of totem{}
	length time.Duration
	loss   []float64 // between the sites, by link
	burst  func(link int, at time.Duration) bool
	near   bool    // The sites are within Proxmox's limit for the latency.
	local  float64 // loss inside the sites
	seed   uint64
}

func (w world) nodes() (n int) {
	for _, s := range w.sites {
		n += s
	}
	return n
}

func (w world) site(node int) int {
	for i, s := range w.sites {
		if node < s {
			return i
		}
		node -= s
	}
	panic("no such node")
}

// conf returns the file as pvecm writes it.
func (w world) conf() []byte {
	var b strings.Builder
	b.WriteString("logging {\n  debug: off\n  to_syslog: yes\n}\n\nnodelist {\n")
	for i := range w.nodes() {
		fmt.Fprintf(&b, "  node {\n    name: n%d\n    nodeid: %d\n    quorum_votes: 1\n", i+1, i+1)
		for l := range w.links {
			fmt.Fprintf(&b, "    ring%d_addr: 10.%d.%d.%d\n", l, 50+l, w.site(i), i+1)
		}
		b.WriteString("  }\n")
	}
	b.WriteString("}\n\nquorum {\n  provider: corosync_votequorum\n}\n\ntotem {\n  cluster_name: stretched\n  config_version: 7\n")
	for l := range w.links {
		fmt.Fprintf(&b, "  interface {\n    linknumber: %d\n  }\n", l)
	}
	b.WriteString("  ip_version: ipv4-6\n  link_mode: passive\n  secauth: on\n" + w.totem + "  version: 2\n}\n")
	return []byte(b.String())
}

// record simulates probes on the network.
func (w world) record() *trace.Trace {
	rng := rand.New(rand.NewPCG(w.seed, 99))
	t := &trace.Trace{Start: time.Unix(1e9, 0).UTC(), Slot: 50 * time.Millisecond, Libknet: "1.25", Author: 1, Paths: map[trace.Path]*trace.Series{}}
	for i := range w.nodes() {
		t.Nodes = append(t.Nodes, trace.Node{ID: uint32(i + 1), Name: fmt.Sprintf("n%d", i+1), Site: string(rune('a' + w.site(i)))})
	}
	for from := range w.nodes() {
		for to := range w.nodes() {
			for l := range w.links {
				if from != to {
					t.Paths[trace.Path{From: uint32(from + 1), To: uint32(to + 1), Link: l}] = w.series(t, from, to, l, rng)
				}
			}
		}
	}
	return t
}

func (w world) series(t *trace.Trace, from, to, link int, rng *rand.Rand) *trace.Series {
	s := &trace.Series{}
	wan := w.site(from) != w.site(to)
	delay, loss := 200*time.Microsecond, w.local
	if wan {
		delay, loss = 5*time.Millisecond, w.loss[link]
	}
	if wan && w.near {
		delay = 2 * time.Millisecond
	}
	for slot := range int(w.length / t.Slot) {
		switch {
		case rng.Float64() < loss, wan && w.burst != nil && w.burst(link, t.At(slot)):
			s.Append(1, trace.Sample{State: trace.Lost})
		default:
			s.Append(1, trace.Sample{State: trace.Arrived, Delay: delay})
		}
	}
	return s
}

func (w world) advise(t *testing.T) *Report {
	t.Helper()
	a, err := advise(w.conf(), w.record())
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// advise returns a report with settings that help on a record.
func advise(conf []byte, t *trace.Trace) (*Report, error) {
	sites := map[string]string{}
	for _, n := range t.Nodes {
		sites[fmt.Sprint(n.ID)] = n.Site
	}
	c, err := ReadCluster("corosync.conf", conf, sites, t.Libknet)
	if err != nil {
		return nil, err
	}
	return Judge(Input{Cluster: c, Trace: t, Propose: true})
}

func (r *Report) String() string {
	text, _ := json.MarshalIndent(r, "", " ")
	return string(text)
}
