package whatif

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// measuredWorld is a simulated cluster, with the paths from its first node and a measurement on them.
type measuredWorld struct {
	here, away int // numbers of nodes at two places
	links      int
	totem      string // more lines of totem{}
	device     bool
	ha         string
	length     time.Duration // default 10 s
	interval   time.Duration // default 50 ms
	rtt        time.Duration // to the other place, default 2 ms
	out, back  float64       // loss to and from the other place, on link 0
	all        bool          // on every link
	blackout   time.Duration // once, on every link, in the middle of the run
	hole       bool          // full-size probes do not pass
	silent     bool
	busy       bool
	pause      time.Duration
	stalled    float64
}

func (w measuredWorld) text(nodes int) []byte {
	file := conftext.Conf{
		Totem: "cluster_name: c;config_version: 4;transport: knet;secauth: on;" + w.totem, Links: w.links, Interfaces: true,
		Address: func(link, id int) string { return fmt.Sprint(addr(id-1, link)) },
	}
	for i := range nodes {
		file.Nodes = append(file.Nodes, w.name(i))
	}
	if w.device {
		file.Quorum = conftext.Device
	}
	return file.Bytes()
}

func (w measuredWorld) name(i int) string {
	if i < w.here {
		return fmt.Sprintf("a%d", i+1)
	}
	return fmt.Sprintf("b%d", i-w.here+1)
}

func addr(i, link int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(50 + link), 0, byte(i + 1)})
}

// input returns the measurement.
func (w measuredWorld) input(t *testing.T, seed uint64) Measured {
	t.Helper()
	if w.length == 0 {
		w.length = 10 * time.Second
	}
	if w.interval == 0 {
		w.interval = 50 * time.Millisecond
	}
	if w.rtt == 0 {
		w.rtt = 2 * time.Millisecond
	}
	nodes, sites := w.here+w.away, map[string]string{}
	for i := range nodes {
		if w.away > 0 {
			sites[w.name(i)] = w.name(i)[:1]
		}
	}
	c, err := ReadCluster("corosync.conf", w.text(nodes), sites, "")
	if err != nil {
		t.Fatal(err)
	}
	in := Measured{At: time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC), Cluster: c, Source: "own probes", Local: 1, HA: w.ha, Pause: w.pause}
	if w.busy {
		in.Load = []string{"backup of 100 on a1"}
	}
	rng := rand.New(rand.NewPCG(seed, 0))
	in.Trace = &trace.Trace{Slot: min(w.interval, 50*time.Millisecond), Paths: map[trace.Path]*trace.Series{}}
	for i := 1; i < nodes; i++ {
		for l := range w.links {
			w.path(&in, i, l, rng)
		}
	}
	return in
}

// path simulates the probes of one path.
func (w measuredWorld) path(in *Measured, i, link int, rng *rand.Rand) {
	rtt, out, back, node := 200*time.Microsecond, 0.0, 0.0, uint32(i+1)
	if i >= w.here {
		rtt = w.rtt
		if link == 0 || w.all {
			out, back = w.out, w.back
		}
	}
	there, home := &trace.Series{}, &trace.Series{}
	in.Trace.Paths[trace.Path{From: 1, To: node, Link: link}], in.Trace.Paths[trace.Path{From: node, To: 1, Link: link}] = there, home
	slots := max(1, int(w.interval/in.Trace.Slot))
	for n := range int(w.length / w.interval) {
		at := time.Duration(n) * w.interval
		dark := i >= w.here && at >= w.length/2 && at < w.length/2+w.blackout
		lostOut, lostBack := dark || rng.Float64() < out, dark || rng.Float64() < back
		fate := func(lost bool) trace.Sample {
			switch {
			case w.silent, w.stalled > 0 && rng.Float64() < w.stalled:
				return trace.Sample{}
			case lost:
				return trace.Sample{State: trace.Lost}
			}
			return trace.Sample{State: trace.Arrived, Delay: rtt / 2}
		}
		there.Append(slots, fate(lostOut))
		home.Append(slots, fate(lostBack))
	}
	if !w.silent {
		full := FullSize{Node: node, Link: link, Bytes: 1500, Sent: uint64(w.length / (500 * time.Millisecond))}
		if !w.hole {
			full.Received = full.Sent
		}
		in.Full = append(in.Full, full)
	}
}
