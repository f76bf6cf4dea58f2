package probe_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

// member selects the flows of one of n equal-cost paths. Member 0 has the flow between the main ports.
func member(n, i uint16) func(from, to uint16) bool {
	return func(from, to uint16) bool { return (from+to-2*probe.DefaultPort)%n == i }
}

// flowFault is a fault that affects some flows of a path. The test is the same on the simulated network and on loopback sockets.
type flowFault struct {
	name string
	link simnet.Link
	want stats.FlowLoss
	lost uint64 // probes that may be lost before the sessions of the path avoid the fault
}

func flowFaults() []flowFault {
	return []flowFault{
		{"one of four members is dead", simnet.Link{Down: true, Flow: member(4, 1)}, stats.FlowLoss{Faulty: 2, Of: 8, Loss: 1}, 0},
		{"one of four members, with the main flow", simnet.Link{Down: true, Flow: member(4, 0)}, stats.FlowLoss{Faulty: 2, Of: 8, Loss: 1}, 4},
		{"one of eight members is dead", simnet.Link{Down: true, Flow: member(8, 3)}, stats.FlowLoss{Faulty: 1, Of: 8, Loss: 1}, 0},
		{"one of two members loses 60 %", simnet.Link{Loss: 0.6, Flow: member(2, 0)}, stats.FlowLoss{Faulty: 4, Of: 8, Loss: 0.6}, 12},
		{"a firewall", simnet.Link{Down: true, Flow: func(from, to uint16) bool { return from != to }}, stats.FlowLoss{Faulty: 7, Of: 8, Loss: 1, Filtered: true}, 0},
	}
}

// play sets the fault, waits until it is found, and removes it. On real sockets the host may be busy, so times and single lost probes prove nothing there.
func (f flowFault) play(t *testing.T, p *probe.Prober, real bool, set func(l simnet.Link)) {
	t.Helper()
	var got stats.FlowLoss
	find := func(within time.Duration, found func() bool) {
		t.Helper()
		if real {
			within = time.Minute
		}
		begin := time.Now()
		for !found() && time.Since(begin) <= within {
			time.Sleep(50 * time.Millisecond)
			got = p.Observations(time.Now())[0].Flows
		}
		if took := time.Since(begin); took > within {
			t.Errorf("%+v after %v", got, took)
		} else {
			t.Logf("%+v after %v", got, took)
		}
	}
	before := p.Observations(time.Now())[0].Summary.Total.Lost
	set(f.link)
	find(10*time.Second, func() bool {
		return got.Faulty == f.want.Faulty && got.Of == f.want.Of && got.Filtered == f.want.Filtered && got.Loss > f.want.Loss-0.25
	})
	if s := p.Observations(time.Now())[0].Summary; !real && (s.Total.Lost-before > f.lost || s.Unanswered >= 2 || s.Windows[2].WorstGap > 300*time.Millisecond) {
		t.Errorf("the path: %+v, worst gap %v", s.Total, s.Windows[2].WorstGap)
	}
	set(simnet.Link{})
	find(15*time.Second, func() bool { return got.Faulty == 0 })
}

func TestFlowsSimulated(t *testing.T) {
	for _, f := range flowFaults() {
		t.Run(f.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := newPairWith(t, func(c *probe.Config) { c.Flows = probe.Flows })
				time.Sleep(time.Minute)
				f.play(t, x.p[0], false, func(l simnet.Link) {
					l.Delay = rtt / 2
					x.net.SetBoth(addrA, addrB, l)
				})
			})
		})
	}
}

// TestFlowsInTime: faulty members are found within ten seconds in 95 % of cases, at any phase of the probes.
func TestFlowsInTime(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const runs = 20
	for _, loss := range []float64{0.6, 1} {
		t.Run(fmt.Sprint(loss), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := newPairWith(t, func(c *probe.Config) { c.Flows = probe.Flows })
				var took []time.Duration
				for i := range runs {
					x.net.SetBoth(addrA, addrB, healthy)
					time.Sleep(time.Minute + time.Duration(i)*61*time.Millisecond)
					sick := healthy
					sick.Loss, sick.Flow = loss, member(4, uint16(i%4))
					x.net.SetBoth(addrA, addrB, sick)
					begin := time.Now()
					for x.observe(0).Flows.Faulty == 0 && time.Since(begin) < time.Minute {
						time.Sleep(50 * time.Millisecond)
					}
					took = append(took, time.Since(begin))
				}
				slices.Sort(took)
				t.Logf("median %v, 95 %% within %v, all within %v", took[runs/2], took[runs*95/100-1], took[runs-1])
				if took[runs*95/100-1] > 10*time.Second {
					t.Error(took)
				}
			})
		})
	}
}

func TestFlowsOnLoopback(t *testing.T) {
	tier.Nightly(t)
	pid := os.Getpid()
	for i, f := range flowFaults() {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			a := netip.AddrFrom4([4]byte{127, byte(1 + pid>>8%250), byte(pid), byte(2*i + 151)})
			sick := &sickNetwork{Network: udp.Network{}, rng: rand.New(rand.NewPCG(3, uint64(i)))}
			p := loopback(t, sick, a, a.Next())
			time.Sleep(10 * time.Second)
			f.play(t, p, true, func(l simnet.Link) { sick.set(a, l, l) })
		})
	}
}

// TestEqualFlows: what affects all flows is not a difference between them.
func TestEqualFlows(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for name, l := range map[string]simnet.Link{
		"loss":   {Loss: 0.2},
		"light":  {Loss: 0.02},
		"late":   {Reorder: 0.05, ReorderBy: 400 * time.Millisecond},
		"heavy":  {Loss: 0.6},
		"bursts": {Bursts: simnet.Bursts{Enter: 0.01, Leave: 0.1, Loss: 1}},
		"jitter": {Jitter: 800 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := newPairWith(t, func(c *probe.Config) { c.Flows = probe.Flows })
				x.net.SetBoth(addrA, addrB, l)
				for i := range 3000 {
					time.Sleep(100 * time.Millisecond)
					if i%100 == 50 { // short downtimes
						x.net.SetBoth(addrA, addrB, simnet.Link{Down: true})
					} else if i%100 == 55 {
						x.net.SetBoth(addrA, addrB, l)
					}
					if o := x.observe(0); o.Flows.Faulty > 0 {
						t.Fatalf("%+v after %d", o.Flows, i)
					}
				}
			})
		})
	}
}

// TestOvertaking: a small packet that overtakes a large one is counted, although it is only just behind.
func TestOvertaking(t *testing.T) {
	bubble(t, func(t *testing.T, x *pair) {
		l := healthy
		l.Reorder, l.ReorderBy = 0.3, time.Millisecond
		x.net.Set(addrA, addrB, l)
		time.Sleep(time.Minute)
		if w := x.summary(0).Windows[2]; w.Reordered < 15 || w.Reordered > 40 { // of 120 pairs the large packet is late and the small one is not: 21 %
			t.Errorf("%+v", w.Counters)
		}
		if w := x.summary(1).Windows[2]; w.Reordered < 15 || w.Reordered > 40 { // on the way back
			t.Errorf("%+v", w.Counters)
		}
	})
}

// TestLargeIsLate: a device that delays large packets shows in their round trip only.
func TestLargeIsLate(t *testing.T) {
	bubble(t, func(t *testing.T, x *pair) {
		near := func(d, want time.Duration) bool { return (d - want).Abs() <= time.Millisecond }
		if s := x.summary(0); !near(s.Full.RTT, rtt) {
			t.Errorf("healthy: %v", s.Full.RTT)
		}
		l := healthy
		l.Large = 300 * time.Millisecond
		x.net.Set(addrA, addrB, l)
		time.Sleep(6 * time.Second)
		if s := x.summary(0); !near(s.Full.RTT, rtt+l.Large) || !near(s.RTT.Smoothed, rtt) || s.Windows[1].Lost > 0 {
			t.Errorf("%v for large packets, %v for small ones", s.Full.RTT, s.RTT.Smoothed)
		}
	})
}

// TestWeakMember: a member that loses a little is found, stays found, and is forgotten after its repair.
func TestWeakMember(t *testing.T) {
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 1, 4, 40) {
		rng := rand.New(rand.NewPCG(seed, 5))

		sick := healthy
		sick.Loss, sick.Flow = 0.01*math.Pow(20, rng.Float64()), member(2, uint16(1-seed%2))

		// In this time, the regular probes of four flows lose about 40 round trips.
		within := time.Duration(12 / sick.Loss * float64(time.Second))

		synctest.Test(t, func(t *testing.T) {
			x := newPairWith(t, func(c *probe.Config) { c.Flows = probe.Flows })
			time.Sleep(time.Duration(rng.Int64N(int64(time.Minute))))

			waitFor := func(faulty bool) (waited time.Duration) {
				for ; waited < within && x.observe(0).Flows.Faulty > 0 != faulty; waited += time.Second {
					time.Sleep(time.Second)
				}
				return waited
			}

			x.net.SetBoth(addrA, addrB, sick)
			found := waitFor(true)
			if ownFlowShowsIt := x.summary(0).Total.Lost > 200; found >= within && ownFlowShowsIt {
				t.Logf("seed %d: the path's own probes show the loss", seed)
				return
			}

			stayed, flows := waitFor(false), x.observe(0).Flows

			x.net.SetBoth(addrA, addrB, healthy)
			forgotten := waitFor(false)

			t.Logf("seed %d: %.1f %% found after %v as %+v, forgotten after %v", seed, 100*sick.Loss, found, flows, forgotten)
			if found >= within || stayed < within || forgotten >= within {
				t.Errorf("seed %d: it stayed found for %v of %v", seed, stayed, within)
			}
		})
	}
}
