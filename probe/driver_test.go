package probe_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/udp"
)

// scenario is a fault on the paths between two probers, with a check of what one of them measures. It runs on the simulated network
// in virtual time, and on loopback sockets.
type scenario struct {
	name  string
	out   simnet.Link // from a to b
	back  simnet.Link // from b to a
	lasts time.Duration
	check func(t *testing.T, w stats.Window, o probe.Observation)
}

// scenarios returns the scenarios. Each runs between a few seconds without faults, so that the fate of every probe is decided. If the host
// stalled meanwhile, for up to stall, it sent fewer probes and measured longer gaps.
func scenarios(stall time.Duration) []scenario {
	const blackout = 300 * time.Millisecond
	down, loss := simnet.Link{Down: true}, simnet.Link{Loss: 0.2}
	near := func(g time.Duration) bool { return (g - blackout).Abs() <= interval+20*time.Millisecond+stall }
	missed := uint64((stall + interval - 1) / interval) // probes that were not sent, or whose direction is unknown
	return []scenario{
		{"healthy", simnet.Link{}, simnet.Link{}, 3 * time.Second, func(t *testing.T, w stats.Window, o probe.Observation) {
			if w.Lost > missed || w.Duplicated+w.Corrupt != 0 || w.Received < 80 || !o.Summary.RTT.Known || o.Err != "" {
				t.Errorf("%+v %+v", w, o)
			}
		}},
		{"lost on the way out", loss, simnet.Link{}, 4 * time.Second, func(t *testing.T, w stats.Window, _ probe.Observation) {
			if w.LostForward == 0 || w.LostBackward != 0 || w.Lost > w.LostForward+missed {
				t.Errorf("%+v", w)
			}
		}},
		{"lost on the way back", simnet.Link{}, loss, 4 * time.Second, func(t *testing.T, w stats.Window, _ probe.Observation) {
			if w.LostBackward == 0 || w.LostForward != 0 || w.Lost > w.LostBackward+missed {
				t.Errorf("%+v", w)
			}
		}},
		{"blackout", down, down, blackout, func(t *testing.T, w stats.Window, _ probe.Observation) {
			if !near(w.WorstGap) || w.Lost+missed < 5 || w.Lost > 7+missed {
				t.Errorf("worst gap %v, %+v", w.WorstGap, w.Counters)
			}
		}},
		{"blackout on the way out", down, simnet.Link{}, blackout, func(t *testing.T, w stats.Window, _ probe.Observation) {
			if !near(w.WorstGapForward) || w.WorstGapBackward > 20*time.Millisecond+stall {
				t.Errorf("worst gaps %v %v", w.WorstGapForward, w.WorstGapBackward)
			}
		}},
		{"duplicates", simnet.Link{}, simnet.Link{Duplicate: 0.5}, 3 * time.Second, func(t *testing.T, w stats.Window, _ probe.Observation) {
			if w.Duplicated < 20 || w.Lost > missed || w.Received > w.Sent {
				t.Errorf("%+v", w)
			}
		}},
		{"corruption", simnet.Link{}, simnet.Link{Corrupt: 0.3}, 3 * time.Second, func(t *testing.T, w stats.Window, _ probe.Observation) {
			if w.Corrupt < 10 || w.LostBackward == 0 || w.LostForward != 0 {
				t.Errorf("%+v", w)
			}
		}},
		{"reordering", simnet.Link{}, simnet.Link{Reorder: 0.3, ReorderBy: 120 * time.Millisecond}, 4 * time.Second,
			func(t *testing.T, w stats.Window, _ probe.Observation) {
				if w.Reordered < 5 || w.Lost > missed || w.Duplicated != 0 {
					t.Errorf("%+v", w)
				}
			}},
	}
}

func TestScenariosSimulated(t *testing.T) {
	for _, s := range scenarios(0) {
		t.Run(s.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := newPair(t)
				s.judge(t, s.play(x.p[0], func(out, back simnet.Link) {
					out.Delay, back.Delay = rtt/2, rtt/2
					x.net.Set(addrA, addrB, out)
					x.net.Set(addrB, addrA, back)
				}))
			})
		})
	}
}

func TestScenariosOnLoopback(t *testing.T) {
	tier.Long(t)
	tier.RealTime(t)
	all := scenarios(0)
	seen := make([]played, len(all))
	var wg sync.WaitGroup
	for i, s := range all {
		pid := os.Getpid()
		a := netip.AddrFrom4([4]byte{127, byte(1 + pid>>8%250), byte(pid), byte(2*i + 1)})
		sick := &sickNetwork{Network: udp.Network{}, rng: rand.New(rand.NewPCG(3, uint64(i)))}
		p := loopback(t, sick, a, a.Next())
		wg.Go(func() {
			seen[i] = s.play(p, func(out, back simnet.Link) { sick.set(a, out, back) })
		})
	}
	wg.Wait()
	for i, p := range seen {
		s := scenarios(p.pauses.Longest)[i]
		t.Run(s.name, func(t *testing.T) { s.judge(t, p) })
	}
}

// played is the result of a scenario.
type played struct {
	seen   []probe.Observation
	pauses probe.Pauses
}

// play runs a scenario and waits until the fate of every probe is decided. Only later answers show in which direction a probe was lost.
func (s scenario) play(p *probe.Prober, set func(out, back simnet.Link)) played {
	time.Sleep(1500 * time.Millisecond)
	set(s.out, s.back)
	time.Sleep(s.lasts)
	set(simnet.Link{}, simnet.Link{})
	time.Sleep(1500 * time.Millisecond)
	seen := p.Observations(time.Now())
	for range 20 { // 2 s: the window of 10 s still covers the scenario
		if c := seen[0].Summary.Windows[1].Counters; c.Lost == c.LostForward+c.LostBackward {
			break
		}
		time.Sleep(100 * time.Millisecond)
		seen = p.Observations(time.Now())
	}
	return played{seen, p.Pauses()}
}

// judge checks the result of a scenario in the window of 10 s.
func (s scenario) judge(t *testing.T, p played) {
	if len(p.seen) != 1 {
		t.Fatalf("%d observations", len(p.seen))
	}
	s.check(t, p.seen[0].Summary.Windows[1], p.seen[0])
}

// loopback starts two probers on two loopback addresses and returns the first.
func loopback(t *testing.T, n probe.Network, addrs ...netip.Addr) *probe.Prober {
	var out []*probe.Prober
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	for _, a := range addrs {
		p, err := probe.New(probe.Config{
			Network: n, Key: master(t), NewPacer: func() (probe.Pacer, error) { return udp.NewPacer() },
			Reflect: []netip.Addr{a}, Flows: probe.Flows,
		})
		if err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			if err := p.Run(ctx); err != nil {
				t.Error(err)
			}
		})
		out = append(out, p)
	}
	time.Sleep(100 * time.Millisecond) // both probers listen, so the first probe is not lost
	for i, p := range out {
		p.SetTargets([]probe.Target{{Local: addrs[i], Remote: addrs[1-i]}})
	}
	return out[0]
}

// sickNetwork is a real network that drops, delays, duplicates or damages the datagrams that are sent.
type sickNetwork struct {
	probe.Network

	mu        sync.Mutex
	rng       *rand.Rand
	a         netip.Addr
	out, back simnet.Link
}

// set sets the faults of datagrams from a, and of those to a.
func (n *sickNetwork) set(a netip.Addr, out, back simnet.Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.a, n.out, n.back = a, out, back
}

// Listen implements probe.Network.
func (n *sickNetwork) Listen(ctx context.Context, c probe.ListenConfig) (probe.Conn, error) {
	conn, err := n.Network.Listen(ctx, c)
	if err != nil {
		return nil, err
	}
	return &sickConn{Conn: conn, net: n}, nil
}

type sickConn struct {
	probe.Conn
	net *sickNetwork
}

// WriteBatch implements probe.Conn.
func (c *sickConn) WriteBatch(ms []probe.Message) (int, error) {
	for i := range ms {
		for range c.copies(&ms[i]) {
			if _, err := c.Conn.WriteBatch(ms[i : i+1]); err != nil {
				return i, err
			}
		}
	}
	return len(ms), nil
}

// copies returns how many copies of a datagram to send now. It may damage the datagram, or send it later.
func (c *sickConn) copies(m *probe.Message) int {
	n := c.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.back
	if c.LocalAddr().Addr() == n.a {
		l = n.out
	}
	if l.Flow != nil && !l.Flow(c.LocalAddr().Port(), m.Addr.Port()) {
		l.Down, l.Loss = false, 0
	}
	switch {
	case l.Down || l.MTU > 0 && m.N+28 > l.MTU || n.rng.Float64() < l.Loss:
		m.Key = ^uint32(0) // no transmit timestamp will have this key
		return 0
	case n.rng.Float64() < l.Duplicate:
		return 2
	case n.rng.Float64() < l.Corrupt:
		m.Buf[n.rng.IntN(m.N)] ^= 4
	case n.rng.Float64() < l.Reorder:
		later := probe.Message{Buf: slices.Clone(m.Buf[:m.N]), N: m.N, Addr: m.Addr}
		time.AfterFunc(l.ReorderBy, func() {
			if _, err := c.Conn.WriteBatch([]probe.Message{later}); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
		})
		m.Key = ^uint32(0)
		return 0
	}
	return 1
}
