package probe_test

import (
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// countingPacer counts how often a Prober wakes up.
type countingPacer struct {
	probe.Pacer
	wakes *atomic.Int64
}

func (p countingPacer) Wait(until time.Time) (time.Time, error) {
	p.wakes.Add(1)
	return p.Pacer.Wait(until)
}

// dozeCase is a path that works for a while, and is then cut.
type dozeCase struct {
	delay        time.Duration
	peerStarts   time.Duration
	peerInterval time.Duration
	cutAt        time.Duration
}

// dozeResult is what the first of two probers did in a dozeCase.
type dozeResult struct {
	wakes   int64
	noticed time.Duration // It is the time from the cut to the signal of trouble.
	peerSaw time.Duration // It is the same for the peer.
}

// play runs the case, and checks that neither end sees anything wrong before the cut.
func (c dozeCase) play(t *testing.T, doze bool) (result dozeResult) {
	synctest.Test(t, func(t *testing.T) {
		x := newPolledPair(t, c.delay)

		var wakes atomic.Int64
		x.start(0, func(cfg *probe.Config) {
			cfg.Doze = doze
			cfg.Flows = probe.Flows
			cfg.NewPacer = func() (probe.Pacer, error) {
				pacer, err := x.host[0].NewPacer()
				return countingPacer{pacer, &wakes}, err
			}
		})

		time.Sleep(c.peerStarts)
		x.start(1, func(cfg *probe.Config) { cfg.Flows = probe.Flows })
		defer x.close()

		target := x.target(1)
		target.Interval = c.peerInterval
		x.p[1].SetTargets([]probe.Target{target})
		time.Sleep(4 * time.Second)

		wakes.Store(0)
		for range 500 {
			time.Sleep(2 * time.Millisecond)
			synctest.Wait()

			for i := range x.p {
				if o := x.observe(i); o.Summary.Downtime.For > 0 || o.Flows.Faulty > 0 || x.p[i].Pauses().Count > 0 {
					t.Fatalf("%+v, doze %v: end %d of a healthy path: %+v", c, doze, i, o)
				}
			}
		}
		result.wakes = wakes.Load()

		time.Sleep(c.cutAt)
		for _, p := range x.p {
			select {
			case <-p.Trouble(): // The start has left a signal.
			default:
			}
		}

		x.net.SetBoth(addrA, addrB, simnet.Link{Down: true})
		cut := time.Now()
		peerSaw := make(chan time.Duration)
		go func() {
			<-x.p[1].Trouble()
			peerSaw <- time.Since(cut)
		}()

		<-x.p[0].Trouble()
		result.noticed = time.Since(cut)
		result.peerSaw = <-peerSaw
	})
	return result
}

// TestDoze compares a Prober that dozes with one that does not. Both ends notice a cut as soon, and it wakes up less.
func TestDoze(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }

	for i := range 24 {
		c := dozeCase{
			delay:        upTo([]time.Duration{time.Millisecond, 40 * time.Millisecond}[i%2]),
			peerStarts:   upTo(probe.DefaultInterval),
			peerInterval: []time.Duration{probe.DefaultInterval, 20 * time.Millisecond, 130 * time.Millisecond}[i/8],
			cutAt:        upTo(probe.DefaultInterval),
		}

		awake := c.play(t, false)
		dozing := c.play(t, true)
		if dozing.noticed > awake.noticed || dozing.peerSaw > awake.peerSaw {
			t.Errorf("%+v: dozing %+v, awake %+v", c, dozing, awake)
		}
		if c.peerInterval == probe.DefaultInterval && dozing.wakes > awake.wakes*65/100 {
			t.Errorf("%+v: %d wake-ups, %d without dozing", c, dozing.wakes, awake.wakes)
		}
	}
}

// TestDozeExcusesStall checks that a stall is not taken for a downtime, at whichever instant of a doze it begins.
func TestDozeExcusesStall(t *testing.T) {
	for after := time.Millisecond; after < probe.DefaultInterval; after += 6 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			x := newDozingPair(t, 2*time.Millisecond)
			defer x.close()

			time.Sleep(3*time.Second + after)
			x.host[0].Suspend()
			time.Sleep(time.Second)
			x.host[0].Cont()
			time.Sleep(3 * time.Second)

			s := x.summary(0)
			if stall := x.p[0].Pauses().Longest; s.Total.Lost > 0 || stall < 960*time.Millisecond {
				t.Errorf("after %v: a stall of %v, probes %+v", after, stall, s.Total)
			}
		})
	}
}

// TestDozeFindsLargestPacket checks that replies which wait in a socket do not keep a search from starting.
func TestDozeFindsLargestPacket(t *testing.T) {
	for delay := time.Millisecond; delay < 30*time.Millisecond; delay += 4 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			x := newDozingPair(t, delay)
			defer x.close()

			time.Sleep(2 * time.Second)
			x.net.SetBoth(addrA, addrB, simnet.Link{Delay: delay, MTU: 1400})
			time.Sleep(4 * time.Second)

			for i := range x.p {
				if got := x.observe(i).Largest; got.Both != 1372 {
					t.Errorf("delay %v, end %d: %+v", delay, i, got)
				}
			}
		})
	}
}

// newDozingPair starts two probers that doze.
func newDozingPair(t *testing.T, delay time.Duration) *pair {
	x := newPolledPair(t, delay)
	for i := range x.p {
		x.start(i, func(cfg *probe.Config) { cfg.Doze = true })
	}
	return x
}

// newPolledPair returns two hosts whose sockets are read as real ones are. Their probers have yet to be started.
func newPolledPair(t *testing.T, delay time.Duration) *pair {
	n := simnet.New(1)
	n.Polled = true
	n.SetBoth(addrA, addrB, simnet.Link{Delay: delay})

	return &pair{t: t, net: n, host: [2]*simnet.Host{n.Host("a", addrA), n.Host("b", addrB)}}
}
