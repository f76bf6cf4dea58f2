package tcpprobe_test

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

var (
	server = netip.MustParseAddrPort("192.0.2.1:5403")
	closed = netip.MustParseAddrPort("[2001:db8::1]:5403")
	dark   = netip.MustParseAddrPort("192.0.2.2:5403")
)

// line is a simulated path to server, and what Watch says about it.
type line struct {
	mu     sync.Mutex
	rtt    time.Duration
	loss   float64 // of round trips
	probes int
	cuts   int
	path   tcpprobe.Path
}

func (l *line) with(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

func (l *line) probe(ctx context.Context, to netip.AddrPort) (time.Duration, int, error) {
	l.with(func() { l.probes++ })
	if to == closed {
		return 0, 0, syscall.ECONNREFUSED
	}

	// Probes overlap, so a shared source would give them its numbers in a different order in each run.
	random := rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 2))

	for repeated := 0; ; repeated++ {
		var lost bool
		var wait time.Duration
		l.with(func() { lost, wait = to == dark || random.Float64() < l.loss, l.rtt })
		if lost {
			wait = time.Second << repeated
		}

		select {
		case <-ctx.Done():
			return 0, 0, ctx.Err()
		case <-time.After(wait):
		}
		if !lost {
			return wait, repeated, nil
		}
	}
}

// lose sets the loss, lets time pass, and returns the path.
func (l *line) lose(loss float64, d time.Duration) (path tcpprobe.Path) {
	l.with(func() { l.loss = loss })
	time.Sleep(d) // a bubble's time
	synctest.Wait()
	l.with(func() { path = l.path })

	return path
}

func watched(t *testing.T, rtt time.Duration, addrs []netip.AddrPort, body func(t *testing.T, l *line)) {
	synctest.Test(t, func(t *testing.T) {
		l := &line{rtt: rtt}
		go tcpprobe.Watch(t.Context(), l.probe, addrs, func(p tcpprobe.Path) {
			l.with(func() {
				if p.State == tcpprobe.Silent && l.path.State != tcpprobe.Silent {
					l.cuts++
				}
				l.path = p
			})
		})

		body(t, l)
	})
}

func TestCutIsFoundWithinThreeSeconds(t *testing.T) {
	for _, rtt := range []time.Duration{200 * time.Microsecond, 30 * time.Millisecond, 300 * time.Millisecond} {
		watched(t, rtt, []netip.AddrPort{server}, func(t *testing.T, l *line) {
			for phase := range 20 {
				p := l.lose(0, 5*time.Second+time.Duration(phase)*53*time.Millisecond)
				if p.State != tcpprobe.Open || p.RTT != rtt || p.Loss > 0 {
					t.Fatalf("round trip %v, phase %d: a working path is %+v", rtt, phase, p)
				}

				if p := l.lose(1, 2700*time.Millisecond); p.State != tcpprobe.Silent {
					t.Fatalf("round trip %v, phase %d: a cut path is %+v", rtt, phase, p)
				}
				l.lose(1, 10*time.Second)
			}
		})
	}
}

func TestLossIsNoCut(t *testing.T) {
	watched(t, 300*time.Millisecond, []netip.AddrPort{server}, func(t *testing.T, l *line) {
		l.lose(0, time.Minute)
		if p := l.lose(0.51, 30*time.Second); !p.Lossy {
			t.Errorf("after 30 s of loss: %+v", p)
		}

		p := l.lose(0.51, 10*time.Minute)
		if p.Loss < 0.3 || p.Loss > 0.7 || l.cuts > 1 {
			t.Errorf("%d cuts in ten minutes, and %+v", l.cuts, p)
		}
		if p := l.lose(0, 35*time.Second); p.Lossy {
			t.Errorf("after the repair: %+v", p)
		}
	})
}

func TestShortDowntimeIsNothing(t *testing.T) {
	watched(t, time.Millisecond, []netip.AddrPort{server}, func(t *testing.T, l *line) {
		for range 20 {
			l.lose(0, 20137*time.Millisecond)
			if p := l.lose(1, time.Second); p.Lossy || l.cuts > 0 {
				t.Fatalf("%d cuts, and %+v", l.cuts, p)
			}
		}
	})
}

func TestFewProbes(t *testing.T) {
	watched(t, time.Millisecond, []netip.AddrPort{server}, func(t *testing.T, l *line) {
		l.lose(0, time.Minute)
		healthy := l.probes
		l.lose(1, time.Minute)

		if cut := l.probes - healthy; healthy > 61 || cut > 25 {
			t.Errorf("%d knocks in a healthy minute, %d in the first of a cut", healthy, cut)
		}
	})
}

func TestAddressThatAnswersIsUsed(t *testing.T) {
	watched(t, time.Millisecond, []netip.AddrPort{closed, dark, server}, func(t *testing.T, l *line) {
		first := l.lose(0, 10*time.Second)
		if p := l.lose(0, time.Minute); p.State != tcpprobe.Open || p.Loss > 0 || !p.Since.Equal(first.Since) {
			t.Errorf("first %+v, then %+v", first, p)
		}
	})
}

// TestUnknownRoundTrip checks that answers which a starved process could not time leave the round trip as it is.
func TestUnknownRoundTrip(t *testing.T) {
	const rtt = 30 * time.Millisecond

	watched(t, rtt, []netip.AddrPort{server}, func(t *testing.T, l *line) {
		l.lose(0, 5*time.Second)
		l.with(func() { l.rtt = 0 })

		if p := l.lose(0, time.Minute); p.State != tcpprobe.Open || p.RTT != rtt {
			t.Errorf("the path is %+v", p)
		}
	})
}
