package measure_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const from, port, burst = 50000, 5412, 10_000

// conf returns the corosync.conf of a cluster of a1, a2 and b1, b2, or of a1, a2 and b1 with one link.
func conf(nodes []string, links int, device bool) []byte {
	file := conftext.Conf{
		Totem: "cluster_name: c;config_version: 4;transport: knet;secauth: on;token_coefficient: 125",
		Nodes: nodes, Links: links, Interfaces: true,
		Address: func(link, id int) string { return fmt.Sprint(addr(id-1, link)) },
	}
	if device {
		file.Quorum = conftext.Device
	}
	return file.Bytes()
}

func addr(i, link int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(50 + link), 0, byte(i + 1)})
}

// faults are the faults of the network between the first node and those at the other site.
type faults struct {
	nodes     []string
	links     int
	device    bool
	burst     bool
	silent    bool // the other nodes do not answer
	out, back simnet.Link
	stop      time.Duration // stall of the first node's process
	breakOff  time.Duration // time of Ctrl-C

	run func(context.Context, measure.Config) (whatif.Measured, error) // nil: measure.Run
}

// measured runs a check over the simulated network.
func measured(t *testing.T, f faults, seed uint64) *whatif.Report {
	t.Helper()
	var v *whatif.Report
	synctest.Test(t, func(t *testing.T) {
		key, err := stamp.DeriveKey([]byte("a key of at least sixteen bytes"))
		if err != nil {
			t.Fatal(err)
		}
		net := simnet.New(seed)
		ctx, stop := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		c := measure.Config{Key: key, Local: 1, Port: port, From: from, Interval: 50 * time.Millisecond, FullSize: 1472, FullInterval: 500 * time.Millisecond, For: 10 * time.Second}
		c.Rand = rand.New(rand.NewPCG(seed, 0))
		if f.burst {
			c.Interval, c.Burst = time.Millisecond, burst
		}
		sites := map[string]string{}
		for i, name := range f.nodes {
			sites[name] = name[:1]
			var own []netip.Addr
			for l := range f.links {
				own = append(own, addr(i, l))
			}
			host := net.Host(name, own...)
			if i == 0 {
				c.Network, c.NewPacer, c.Wall = host, host.NewPacer, host.Wall
				if f.stop > 0 {
					time.AfterFunc(3*time.Second, host.Stop)
					time.AfterFunc(3*time.Second+f.stop, host.Cont)
				}
				continue
			}
			for l := range f.links {
				out, back := simnet.Link{Delay: 100 * time.Microsecond}, simnet.Link{Delay: 100 * time.Microsecond}
				if name[0] != 'a' {
					out, back = f.out, f.back
				}
				net.Set(addr(0, l), addr(i, l), out)
				net.Set(addr(i, l), addr(0, l), back)
				c.Targets = append(c.Targets, measure.Target{Node: uint32(i + 1), Link: l, Local: addr(0, l), Remote: addr(i, l)})
			}
			if f.silent {
				continue
			}
			r, err := probe.New(probe.Config{
				Network: host, NewPacer: host.NewPacer, Wall: host.Wall, Key: key, Reflect: own, Port: port, Allow: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
				Rand: rand.New(rand.NewPCG(seed, uint64(i))),
			})
			if err != nil {
				t.Fatal(err)
			}
			wg.Go(func() {
				if err := r.Run(ctx); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		running, cancel := context.WithCancel(ctx)
		if f.breakOff > 0 {
			time.AfterFunc(f.breakOff, cancel)
		}
		if f.run == nil {
			f.run = measure.Run
		}
		m, err := f.run(running, c)
		cancel()
		stop()
		wg.Wait()
		if err != nil {
			t.Fatal(err)
		}
		cluster, err := whatif.ReadCluster("corosync.conf", conf(f.nodes, f.links, f.device), sites, "")
		if err != nil {
			t.Fatal(err)
		}
		m.Cluster, m.HA = cluster, "armed"
		v, err = whatif.Check(m)
		if err != nil {
			t.Fatal(err)
		}
	})
	return v
}

// TestRuns: the same network gives the same answer for any random seed, and the limit that fails first is named.
func TestRuns(t *testing.T) {
	two, four := []string{"a1", "a2", "b1"}, []string{"a1", "a2", "b1", "b2"}
	ms := func(n float64) simnet.Link {
		return simnet.Link{Delay: time.Duration(n * float64(time.Millisecond) / 2)}
	}
	lossy := func(loss float64) simnet.Link { return simnet.Link{Delay: time.Millisecond, Loss: loss} }
	for name, c := range map[string]struct {
		faults
		answer whatif.Answer
		first  string
	}{
		"clean, at one place":  {faults{nodes: []string{"a1", "a2", "a3"}, links: 2}, whatif.Good, ""},
		"clean, stretched":     {faults{nodes: four, links: 2, device: true, out: ms(2), back: ms(2)}, whatif.Unknown, ""},
		"burst, clean":         {faults{nodes: four, links: 2, device: true, burst: true, out: ms(2), back: ms(2)}, whatif.Unknown, ""},
		"burst, 40 ms":         {faults{nodes: four, links: 2, device: true, burst: true, out: ms(40), back: ms(40)}, whatif.Change, whatif.LimitDelay},
		"burst, 1 % loss":      {faults{nodes: two, links: 1, burst: true, out: lossy(0.005), back: lossy(0.005)}, whatif.Bad, whatif.LimitLoss},
		"burst, 10 % loss":     {faults{nodes: two, links: 1, burst: true, out: lossy(0.05), back: lossy(0.05)}, whatif.Bad, whatif.LimitLoss},
		"burst, no loss":       {faults{nodes: two, links: 1, burst: true, out: lossy(0), back: lossy(0)}, whatif.Unknown, whatif.LimitVotes},
		"burst, one direction": {faults{nodes: two, links: 1, burst: true, out: lossy(0.1), back: ms(2)}, whatif.Bad, whatif.LimitOneWay},
		"burst, the other one": {faults{nodes: two, links: 1, burst: true, out: ms(40), back: lossy(0.1)}, whatif.Bad, whatif.LimitOneWay},
		"burst, black hole":    {faults{nodes: two, links: 1, burst: true, out: simnet.Link{MTU: 1400, BlackHole: true}, back: ms(2)}, whatif.Change, whatif.LimitMTU},
		"black hole and loss":  {faults{nodes: two, links: 1, burst: true, out: simnet.Link{MTU: 1400, BlackHole: true, Loss: 0.002}, back: ms(2)}, whatif.Change, whatif.LimitMTU},
		"black hole at 1400":   {faults{nodes: two, links: 1, out: simnet.Link{MTU: 1400, BlackHole: true}, back: ms(2)}, whatif.Change, whatif.LimitMTU},
		"the host stalls":      {faults{nodes: []string{"a1", "a2", "a3"}, links: 2, stop: 2800 * time.Millisecond}, whatif.Bad, whatif.LimitPause},
		"nobody answers":       {faults{nodes: two, links: 1, silent: true}, whatif.Unknown, whatif.LimitVotes},
		"broken off after 3 s": {faults{nodes: []string{"a1", "a2", "a3"}, links: 2, breakOff: 3 * time.Second}, whatif.Unknown, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if quick := []string{"burst, 1 % loss", "nobody answers", "broken off after 3 s"}; !slices.Contains(quick, name) {
				tier.Long(t)
			}

			seeds := []uint64{1, 2}
			if tier.IsQuick(t) {
				seeds = seeds[:1]
			}
			for _, seed := range seeds {
				v := measured(t, c.faults, seed)
				if v.Answer != c.answer || v.Check.First != c.first {
					t.Errorf("seed %d: %s, first %q; want %s, %q: %s\n%+v\n%+v", seed, v.Answer, v.Check.First, c.answer, c.first, v.Text, v.Check.Limits, v.Check.Paths)
				}
				if noted := slices.ContainsFunc(v.Reasons, func(r string) bool { return strings.Contains(r, "interrupted") }); noted != (c.breakOff > 0) {
					t.Errorf("broken off: %v", v.Reasons)
				}
				c.faults.compare(t, v)
			}
		})
	}
}

// compare compares the figures of a burst with the faults of the network: there are 10,000 probes of each size, each is
// accounted for, and losses are in the right direction.
func (f faults) compare(t *testing.T, v *whatif.Report) {
	t.Helper()
	if !f.burst {
		return
	}
	for i := range v.Check.Paths {
		p := &v.Check.Paths[i]
		if p.Full == nil {
			t.Fatalf("%s: full-size probes have no figures", p.Peer)
		}
		for name, x := range map[string]*whatif.Probes{"small": &p.Probes, "full": p.Full} {
			hole := f.out.MTU > 0 && name == "full" && p.Peer[0] != 'a'
			if x.Sent < burst*99/100 || x.Sent > burst || hole != (x.Received == 0) || x.LostThere+x.LostBack > x.Lost() {
				t.Errorf("%s, %s: %+v", p.Peer, name, x)
			}
			if p.Peer[0] == 'a' || hole {
				continue
			}
			if f.back.Loss == 0 && x.LostBack > 0 || f.out.Loss == 0 && x.LostThere > 0 || f.out.Loss+f.back.Loss > 0 && x.LostThere+x.LostBack < x.Lost()*9/10 {
				t.Errorf("%s, %s: lost in the wrong direction: %+v", p.Peer, name, x)
			}
			if x.P50.Duration() < f.out.Delay+f.back.Delay || x.Max < x.P99 || x.P99 < x.P50 || (x.Burst > 0) != (x.Lost() > 0) {
				t.Errorf("%s, %s: %+v", p.Peer, name, x)
			}
		}
	}
	way := map[bool]string{true: "from this host to b1", false: "from b1 to this host"}[f.back.Loss == 0]
	if l := v.Check.Limits[2]; l.Status == whatif.Fail && !strings.Contains(l.Text, way) {
		t.Errorf("%q does not contain %q", l.Text, way)
	}
}

// TestTurns: at most eight paths are probed at the same time, and those to one peer together. Each gets all its probes,
// and the trace has all paths.
func TestTurns(t *testing.T) {
	tier.Nightly(t)
	nodes := []string{"a1", "a2", "a3", "a4", "a5", "a6"}
	v := measured(t, faults{nodes: nodes, links: 2, burst: true}, 1)
	if len(v.Check.Paths) != 10 || v.Check.Length.Duration() < 10*time.Second {
		t.Errorf("%+v", v.Check)
	}
	for _, p := range v.Check.Paths {
		if p.Sent < burst*99/100 || p.Full.Sent != burst {
			t.Errorf("%+v", p)
		}
	}
}

// TestLongRun: the result after three hours includes the events of the first hour.
func TestLongRun(t *testing.T) {
	tier.Nightly(t)
	synctest.Test(t, func(t *testing.T) {
		a, b := addr(0, 0), addr(1, 0)
		net := simnet.New(1)
		here, there := net.Host("a", a), net.Host("b", b)
		ctx, stop := context.WithCancel(t.Context())
		r, err := probe.New(probe.Config{Network: there, NewPacer: there.NewPacer, Wall: there.Wall, Reflect: []netip.Addr{b}, Allow: []netip.Prefix{netip.PrefixFrom(a, 32)}})
		if err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		wg.Go(func() {
			if err := r.Run(ctx); err != nil {
				t.Error(err)
			}
		})
		synctest.Wait()
		time.AfterFunc(30*time.Minute, func() { net.SetBoth(a, b, simnet.Link{Down: true}) })
		time.AfterFunc(time.Hour, here.Stop)
		time.AfterFunc(time.Hour+2*time.Second, here.Cont)
		time.AfterFunc(30*time.Minute+4*time.Second, func() { net.SetBoth(a, b, simnet.Link{Delay: time.Millisecond}) })
		m, err := measure.Run(ctx, measure.Config{
			Network: here, NewPacer: here.NewPacer, Wall: here.Wall, Local: 1, Port: port, From: from, Interval: time.Second, For: 3 * time.Hour,
			Targets: []measure.Target{{Node: 2, Local: a, Remote: b}},
		})
		stop()
		wg.Wait()
		series := m.Trace.Paths[trace.Path{From: 1, To: 2}]
		lost := 0
		for slot := range series.Next() {
			if series.At(slot).State == trace.Lost {
				lost++
			}
		}
		if gap := time.Duration(lost) * m.Trace.Slot; err != nil || gap < 3*time.Second || gap > 6*time.Second || m.Trace.At(series.Next()) < 3*time.Hour-2*time.Second || m.Pause < 1900*time.Millisecond {
			t.Errorf("%v: %v lost of %v, pause %v", err, gap, m.Trace.At(series.Next()), m.Pause)
		}
	})
}
