package margin

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestLiveFollowsKnet checks short blackouts of the only link, in which the phases of the heartbeats decide whether knet takes it down. The
// held rings have the gap of the real ring, within 15 % or a retransmit interval; the worst free ring has the possible one.
func TestLiveFollowsKnet(t *testing.T) {
	tier.Nightly(t)

	near, bounded, kept, runs := 0, 0, 0, 0
	for _, token := range []time.Duration{time.Second, 0} {
		for _, share := range []float64{0.05, 0.1, 0.2, 0.3} {
			for seed := range uint64(6) {
				w := newWorld(t, stretched(t, 1, token), seed, "1.25", nil)
				w.complete, w.status.LogSince = true, w.trace.Start
				full := w.cluster.Timeouts.Token
				dark := 40*time.Second + time.Duration(seed)*217*time.Millisecond
				w.weather = func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
					if between(from, to) && at >= dark && at < dark+time.Duration(share*float64(full)) {
						return 0, 1
					}
					return 5 * time.Millisecond, 0
				}
				w.run(65 * time.Second)
				real, got, worst := min(w.worst, full), min(w.median(TenMinutes), full), min(w.window(TenMinutes).WorstGap.Duration(), full)
				slack := max(real*15/100, w.cluster.Timeouts.TokenRetransmit)
				runs++
				if (real - got).Abs() <= slack {
					near++
				} else {
					t.Logf("token %v, %v of it dark, seed %d: the ring's worst gap was %v, that of Live %v", full, share, seed, real, got)
				}
				if real-worst <= slack {
					bounded++
				}
				if (w.losses > 0) == (w.window(TenMinutes).Margin == 0) {
					kept++
				}
			}
		}
	}
	if near*100 < runs*97 || bounded < runs || kept*100 < runs*97 {
		t.Errorf("of %d runs %d are within 15 %% or a retransmit interval, in %d the worst ring bounds the real one, in %d token losses are reported correctly",
			runs, near, bounded, kept)
	}
}

// TestLiveWithoutReports checks that without reports of knet the held rings are like free ones.
func TestLiveWithoutReports(t *testing.T) {
	w := newWorld(t, stretched(t, 1, 0), 4, "1.25", sick{every: 30 * time.Second, length: 1200 * time.Millisecond}.weather)
	w.noReports = true
	w.run(80 * time.Second)
	if m := w.margin; !m.Known || m.Windows[TenMinutes].Margin > 0.1 {
		t.Errorf("%+v", m.Windows[TenMinutes])
	}
}

// TestLiveRefuted checks that a held ring is corrected if it loses the token and the real one does not. That needs a daemon that reports
// its token losses.
func TestLiveRefuted(t *testing.T) {
	for _, silent := range []bool{false, true} {
		w := newWorld(t, stretched(t, 1, 0), 4, "1.25", sick{every: 60 * time.Second, length: 1500 * time.Millisecond}.weather)
		w.run(30 * time.Second)
		w.status.Stale = silent // so that its losses are not reported
		w.run(60 * time.Second)
		full := w.cluster.Timeouts.Token
		if gap, m := w.median(TenMinutes), w.window(TenMinutes); (gap >= full) != silent || m.WorstGap.Duration() < full || gap < full/2 {
			t.Errorf("silent %v: %+v", silent, m)
		}
	}
}

// TestLiveWarned checks held rings with a gap of more than 0.75 of the token timeout, and a real ring that did or did not warn. If its log
// is not followed, the absence of a warning means nothing.
func TestLiveWarned(t *testing.T) {
	for _, c := range []struct {
		name     string
		read     bool // the log is followed
		warned   bool
		downtime time.Duration
		rings    bool    // the median ring has the gap too
		lo, hi   float64 // the gap, of the token
	}{
		{"silent", true, false, 1500 * time.Millisecond, true, 0, 0.75},
		{"not read", false, false, 1500 * time.Millisecond, true, 0.75, 0.95},
		{"warned, and so it was", true, true, 1500 * time.Millisecond, true, 0.75, 0.95},
		{"warned, but no ring had a gap", true, true, 0, false, 0.749, 0.75},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, stretched(t, 1, 0), 4, "1.25", sick{every: 60 * time.Second, length: c.downtime}.weather)
			if c.read {
				w.status.LogSince = w.trace.Start
			}
			w.run(60 * time.Second)
			full := w.cluster.Timeouts.Token
			w.run(full * 3 / 4)
			if c.warned {
				w.status.TokenAt.Warned = w.reality().Now
			}
			w.run(30 * time.Second)
			m := w.window(TenMinutes)
			in := func(d time.Duration) bool {
				return d >= time.Duration(c.lo*float64(full)) && d <= time.Duration(c.hi*float64(full))
			}
			if !in(m.Gap.Duration()) || in(w.median(TenMinutes)) != c.rings || m.TokenWarnings != map[bool]int{true: 1}[c.warned] {
				t.Errorf("token %v: gap %v, median ring %v, Corosync %+v", full, m.Gap, w.median(TenMinutes), m)
			}
		})
	}
}

// TestLiveRefutedAll checks that if all held rings were wrong, the reports of Corosync still limit the gap, and that the free rings, which
// are wrong as well, are not used.
func TestLiveRefutedAll(t *testing.T) {
	for _, c := range []struct {
		name      string
		token     time.Duration
		dark      time.Duration
		noReports bool
		most      float64 // of the token
	}{
		{"a blackout", 0, 1800 * time.Millisecond, false, 0.75},
		{"a blackout, a long token", 10 * time.Second, 10 * time.Second, false, survived}, // too long for rings that are four seconds behind to wait for a warning
		{"probes alone are lost", 0, 30 * time.Second, false, 0.75},
		{"probes alone are lost, and knet reports nothing", 0, 30 * time.Second, true, 0.75},
	} {
		w := newWorld(t, stretched(t, 1, c.token), 1, "1.25", sick{}.weather)
		w.probed = sick{every: 100 * time.Second, length: c.dark}.weather
		w.status.LogSince, w.noReports = w.trace.Start, c.noReports
		full := w.cluster.Timeouts.Token
		w.run(100 * time.Second)
		worst := time.Duration(0)
		for range 90 {
			w.run(time.Second)
			if w.margin.At.Sub(w.trace.Start) > 100*time.Second+hindsight+full { // before that the rings have no results
				worst = max(worst, w.median(TenSeconds))
			}
		}
		most := time.Duration(c.most * float64(full))
		if gap, losses := w.median(TenMinutes), w.window(TenMinutes).Losses; worst > most || gap > most || losses < 0.5 {
			t.Errorf("%s, token %v: gap %v, in ten minutes %v; the free rings lost %v", c.name, full, worst, gap, losses)
		}
	}
}

// TestLiveEarly checks that if Corosync warned, the rings that warned as well replace those that did not.
func TestLiveEarly(t *testing.T) {
	gaps := func(seed uint64, warned bool) (gap, late time.Duration, held []time.Duration) {
		w := newWorld(t, stretched(t, 1, 0), seed, "1.25", sick{every: 60 * time.Second, length: 700 * time.Millisecond}.weather)
		w.run(60 * time.Second)
		full := w.cluster.Timeouts.Token
		w.run(full * 3 / 4)
		if warned {
			w.status.TokenAt.Warned = w.reality().Now
		}
		w.run(20 * time.Second)
		var sum bucket
		w.live.history.recent.add(&sum, w.live.when(w.live.free.at), recentFor+1)
		return w.median(TenMinutes), full * 3 / 4, slices.Sorted(slices.Values(sum.held[:sum.heldSeen]))
	}
	for seed := uint64(16); seed < 50; seed++ { // they seldom differ
		gap, late, held := gaps(seed, false)
		if gap >= late || held[len(held)-1] < late {
			continue
		}
		if gap, _, held = gaps(seed, true); gap < late || held[0] < late {
			t.Errorf("seed %d: gap %v, rings %v", seed, gap, held)
		}
		return
	}
	t.Fatal("in no run did the rings differ")
}

// TestLiveAgain checks that if a new ring has the same members, the last one lost its token, although this node's Corosync did not count
// that. If a node left or joined, that is not certain.
func TestLiveAgain(t *testing.T) {
	nothing := func(*world) {}
	leaves := func(w *world) { w.status.Members[4].Joined = false }
	unvoted := func(w *world) { w.status.Quorum.Votes = w.status.Quorum.Votes[:4] }
	for _, c := range []struct {
		name          string
		before, after func(*world) // changes before and after the new ring is reported
		lost          bool
	}{
		{"all stayed", nothing, nothing, true},
		{"one was away for a moment", func(w *world) { w.status.Members[2].JoinCount++ }, nothing, false},
		{"one left, reported at once", leaves, nothing, false},
		{"one left, reported later", unvoted, leaves, false},
		{"a ring was missed", func(w *world) { w.skip = 1 }, nothing, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, stretched(t, 1, 0), 4, "1.25", sick{}.weather)
			w.run(40 * time.Second)
			c.before(w)
			w.run(200 * time.Millisecond)
			for range 1 + w.skip {
				w.status.RingID = w.status.RingID.Next()
			}
			w.run(200 * time.Millisecond)
			c.after(w)
			w.run(20 * time.Second)
			m := w.margin
			if lost := m.Windows[TenMinutes].Gap.Duration() >= w.cluster.Timeouts.Token; !m.Known || lost != c.lost || m.Windows[TenMinutes].TokenLosses > 0 {
				t.Errorf("%+v", m.Windows[TenMinutes])
			}
		})
	}
}

// TestLateBeforeAnyRingCounts checks that rings which are late while they find out which links work leave no gap, if
// Corosync has not warned. After a join, the reports of the links are some seconds old.
func TestLateBeforeAnyRingCounts(t *testing.T) {
	for seed := range uint64(3) {
		w := newWorld(t, stretched(t, 1, 0), seed, "1.25", func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
			if between(from, to) && at >= 3*time.Second && at < 4500*time.Millisecond {
				return 0, 1
			}
			return 5 * time.Millisecond, 0
		})
		w.status.LogSince = w.trace.Start
		w.run(40 * time.Second)

		if gap := w.median(TenMinutes); gap >= w.cluster.Timeouts.TokenWarning {
			t.Errorf("seed %d: the gap is %v", seed, gap)
		}
	}
}
