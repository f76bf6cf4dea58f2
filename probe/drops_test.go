package probe_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// leakyNetwork is a network whose kernel counts datagrams that it dropped.
type leakyNetwork struct {
	probe.Network
	drops atomic.Uint64
}

// Listen implements probe.Network.
func (n *leakyNetwork) Listen(ctx context.Context, c probe.ListenConfig) (probe.Conn, error) {
	conn, err := n.Network.Listen(ctx, c)
	return &leakyConn{Conn: conn, net: n}, err
}

type leakyConn struct {
	probe.Conn
	net *leakyNetwork
}

// Drops implements probe.DropCounter.
func (c *leakyConn) Drops() (uint64, error) {
	return c.net.drops.Load(), nil
}

// TestKernelDrops checks that datagrams dropped by the kernel are counted, but excuse no loss, because anybody can cause them.
func TestKernelDrops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := simnet.New(1)
		x := &pair{t: t, net: n, host: [2]*simnet.Host{n.Host("a", addrA), n.Host("b", addrB)}}
		n.SetBoth(addrA, addrB, healthy)
		leaky := &leakyNetwork{Network: x.host[0]}
		x.start(0, func(c *probe.Config) { c.Network = leaky })
		x.start(1, nil)
		t.Cleanup(x.close)
		watch := func(d time.Duration) {
			for range d / (100 * time.Millisecond) {
				time.Sleep(100 * time.Millisecond)
				leaky.drops.Add(1) // a datagram from a stranger
				x.p[0].Observations(time.Now())
			}
		}
		watch(10 * time.Second)
		n.SetBoth(addrA, addrB, simnet.Link{Down: true})
		watch(time.Second)
		if s := x.summary(0); s.Downtime.For < 900*time.Millisecond || s.Downtime.HostPaused || s.Unanswered < 15 {
			t.Errorf("in the outage: %+v, %d unanswered", s.Downtime, s.Unanswered)
		}
		n.SetBoth(addrA, addrB, healthy)
		watch(5 * time.Second)
		if w := x.summary(0).Windows[2]; w.Lost < 15 || w.HostPaused != 0 || w.WorstGap < 900*time.Millisecond {
			t.Errorf("after it: %+v, worst gap %v", w.Counters, w.WorstGap)
		}
		if got, want := x.dropped(0, probe.KernelDropped), leaky.drops.Load(); got == 0 || want-got > 10 {
			t.Errorf("%d drops, want %d", got, want)
		}
		if x.p[0].Flooded(time.Now()) {
			t.Error("10 drops per second count as a flood")
		}
		leaky.drops.Add(200)
		if time.Sleep(100 * time.Millisecond); !x.p[0].Flooded(time.Now()) {
			t.Error("2000 drops per second do not count as a flood")
		}
		if time.Sleep(4 * time.Second); x.p[0].Flooded(time.Now()) {
			t.Error("the flood does not end")
		}
	})
}

// TestOverrunFlows checks that sick flows are marked while their sockets drop packets, and that the drops do not hide them.
func TestOverrunFlows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leaky []*leakyNetwork
		x := newPairWith(t, func(c *probe.Config) {
			leaky = append(leaky, &leakyNetwork{Network: c.Network})
			c.Network, c.Flows = leaky[len(leaky)-1], probe.Flows
		})
		x.net.SetBoth(addrA, addrB, simnet.Link{Down: true, Flow: member(4, 1)})
		for _, drops := range []uint64{0, 1, 0} {
			time.Sleep(30 * time.Second)
			leaky[0].drops.Add(drops)
			if f := x.observe(0).Flows; f.Faulty != 2 || f.Overrun != (drops > 0) {
				t.Errorf("after %d drops: %+v", drops, f)
			}
		}
	})
}
