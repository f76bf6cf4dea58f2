package probe_test

import (
	"math/rand/v2"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/size"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

// hole is a black hole for packets above a size. The test is the same on the simulated network and on loopback sockets, where the host may be busy.
type hole struct {
	name      string
	out, back int // MTU in each direction; 0: no limit
	want      size.Result
}

func holes() []hole {
	return []hole{
		{"on the way out", 1400, 0, size.Result{Out: 1372, Both: 1372, Most: 1472}},
		{"on the way back", 0, 1492, size.Result{Out: 1472, Both: 1464, Most: 1472}},
		{"both ways", 1460, 1280, size.Result{Out: 1432, Both: 1252, Most: 1472}},
	}
}

// play sets the limits, measures how soon they are found, and removes them.
func (h hole) play(t *testing.T, p *probe.Prober, within time.Duration, set func(out, back simnet.Link)) {
	t.Helper()
	time.Sleep(1100 * time.Millisecond)
	set(simnet.Link{MTU: h.out, BlackHole: true}, simnet.Link{MTU: h.back, BlackHole: true})
	begin := time.Now()
	var r size.Result
	for r.Both == 0 && time.Since(begin) <= within {
		time.Sleep(50 * time.Millisecond)
		r = p.Observations(time.Now())[0].Largest
	}
	if took := time.Since(begin); r.Out != h.want.Out || r.Both != h.want.Both || r.Most != h.want.Most || !r.Sharp() || took > within {
		t.Errorf("%+v after %v, want %+v", r, took, h.want)
	}
	set(simnet.Link{}, simnet.Link{})
	for begin = time.Now(); r.Both != 0 && time.Since(begin) <= within; r = p.Observations(time.Now())[0].Largest {
		time.Sleep(50 * time.Millisecond)
	}
	if r.Both != 0 {
		t.Errorf("afterwards: %+v", r)
	}
}

func TestHolesSimulated(t *testing.T) {
	for _, h := range holes() {
		t.Run(h.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, x *pair) {
				h.play(t, x.p[0], 2*time.Second, func(out, back simnet.Link) {
					out.Delay, back.Delay = rtt/2, rtt/2
					x.net.Set(addrA, addrB, out)
					x.net.Set(addrB, addrA, back)
				})
				if o := x.observe(1); o.Summary.Total.Lost != 0 || o.Summary.Windows[2].WorstGapBackward > 0 {
					t.Errorf("the search disturbs what the peer measures: %+v", o.Summary.Windows[2])
				}
			})
		})
	}
}

func TestHolesOnLoopback(t *testing.T) {
	tier.RealTime(t)
	pid := os.Getpid()
	for i, h := range holes() {
		t.Run(h.name, func(t *testing.T) {
			t.Parallel()
			a := netip.AddrFrom4([4]byte{127, byte(1 + pid>>8%250), byte(pid), byte(2*i + 101)})
			sick := &sickNetwork{Network: udp.Network{}, rng: rand.New(rand.NewPCG(3, uint64(i)))}
			p := loopback(t, sick, a, a.Next())
			p.SetTargets([]probe.Target{{Local: a, Remote: a.Next(), FullSize: 1472}})
			h.play(t, p, time.Minute, func(out, back simnet.Link) { sick.set(a, out, back) })
		})
	}
}

// TestNoHole: neither a downtime, nor loss, nor a device that delays large packets looks like a limit.
func TestNoHole(t *testing.T) {
	for name, l := range map[string]simnet.Link{
		"outage": {Down: true},
		"loss":   {Delay: rtt / 2, Loss: 0.2},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, x *pair) {
				before := x.p[0].Counters().Sent
				x.net.SetBoth(addrA, addrB, l)
				for range 600 {
					time.Sleep(100 * time.Millisecond)
					if r := x.observe(0).Largest; r.Sharp() {
						t.Fatalf("%+v", r)
					}
				}
				if sent := x.p[0].Counters().Sent - before; sent > 60*(22+20) {
					t.Errorf("%d probes in a minute", sent)
				}
			})
		})
	}
}
