package probe_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// TestOwnQueue fills the port of a at once. Both ends must measure the wait, and a must never miss an answer.
func TestOwnQueue(t *testing.T) {
	const line = 2 * time.Millisecond

	for _, wait := range []time.Duration{30 * time.Millisecond, 300 * time.Millisecond, 900 * time.Millisecond, 2 * time.Second} {
		t.Run(fmt.Sprint(wait), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				x := newPair(t)
				time.Sleep(2 * time.Second)
				x.net.Set(addrA, addrB, simnet.Link{Delay: line, Queue: wait})

				for range 600 {
					time.Sleep(10 * time.Millisecond)
					if s := x.summary(0); s.Unanswered >= 2 || s.Total.Lost > 0 {
						t.Fatalf("a misses %d answers, and has lost %d probes", s.Unanswered, s.Total.Lost)
					}
				}

				for i, own := range []time.Duration{wait, 0} {
					s := x.summary(i)
					if s.RTT.Latest != wait+2*line || s.PortWait != own || s.Unanswered > 0 || s.Total.Lost > 0 {
						t.Errorf("end %d: round trip %v, %v in its port, %d overdue, %d lost", i, s.RTT.Latest, s.PortWait, s.Unanswered, s.Total.Lost)
					}
				}
			})
		})
	}
}

// TestPortHangs has a port that receives, and keeps all that it should send. That is a downtime, and no wait.
func TestPortHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newPair(t)
		time.Sleep(time.Second)
		x.net.Set(addrA, addrB, simnet.Link{Queue: time.Hour})

		time.Sleep(150 * time.Millisecond)
		if s := x.summary(1); s.Unanswered < 2 {
			t.Errorf("the peer misses %d answers", s.Unanswered)
		}

		time.Sleep(2500 * time.Millisecond)
		if s := x.summary(0); s.Unanswered < 2 || s.Downtime.For < 2500*time.Millisecond || s.PortWait != 0 {
			t.Errorf("a misses %d answers since %v, and its port's wait is %v", s.Unanswered, s.Downtime.For, s.PortWait)
		}
	})
}

// TestSlowSlots checks that the peer's packets are not recorded as missing while they are on their way.
func TestSlowSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newPair(t)
		time.Sleep(time.Second)
		x.net.Set(addrA, addrB, simnet.Link{Queue: 900 * time.Millisecond})
		time.Sleep(2 * time.Second)

		grid := stats.Grid{Begin: time.Now(), Slot: 50 * time.Millisecond}
		time.Sleep(3 * time.Second)

		slots, _ := x.p[1].Incoming(x.target(1).Path, nil, grid, 0, time.Now())
		if len(slots) < 40 {
			t.Errorf("%d slots are decided, want 40", len(slots))
		}
		for i, s := range slots {
			if s.State != stats.SlotArrived {
				t.Fatalf("slot %d: %+v", i, s)
			}
		}
	})
}

// TestOverflow checks that a queue without room loses probes as long as it moves, and is an error once it does not.
func TestOverflow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newPair(t)
		time.Sleep(time.Second)

		x.net.Set(addrA, addrB, simnet.Link{Queue: 300 * time.Millisecond, Overflow: 0.5})
		for range 300 {
			time.Sleep(10 * time.Millisecond)
			if err := x.observe(0).Err; err != "" {
				t.Fatal(err)
			}
		}
		if x.summary(0).Total.Lost == 0 {
			t.Error("no probe was lost")
		}

		x.net.Set(addrA, addrB, simnet.Link{})
		time.Sleep(time.Second)
		x.net.Set(addrA, addrB, simnet.Link{Overflow: 1})
		time.Sleep(600 * time.Millisecond)
		if x.observe(0).Err == "" {
			t.Error("a port that takes nothing has no error")
		}
	})
}
