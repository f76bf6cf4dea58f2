package margin

import (
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// sick is the fault in a test: loss and blackouts between the sites, on the first link or on all.
type sick struct {
	loss   float64
	every  time.Duration // between blackouts; zero: none
	length time.Duration
	both   bool // links
}

func (s sick) weather(from, to uint32, link int, at time.Duration) (time.Duration, float64) {
	switch {
	case !between(from, to):
		return 200 * time.Microsecond, 0
	case link > 0 && !s.both:
		return 6 * time.Millisecond, 0
	case s.every > 0 && at > s.every && at%s.every < s.length:
		return 0, 1
	}
	return 5 * time.Millisecond, s.loss
}

// TestLiveAgainstRing compares the worst gap of Live with that of a ring with other phases and other random losses: within 15 % or one retransmit
// interval in most runs. Gaps beyond the token timeout are token losses in both. The other runs have short blackouts of the only link, where the
// result depends on unknown phases.
func TestLiveAgainstRing(t *testing.T) {
	tier.Long(t)

	close, runs, seeds := 0, 0, uint64(3)
	for _, c := range []struct {
		links int
		token time.Duration
		sick  sick
	}{
		{1, time.Second, sick{loss: 0.01}},
		{1, 0, sick{loss: 0.01}},
		{1, 0, sick{loss: 0.05}},
		{2, time.Second, sick{loss: 0.02}},
		{2, 0, sick{loss: 0.1}},
		{2, 0, sick{loss: 0.2, both: true}},
		{1, 0, sick{every: 50 * time.Second, length: 300 * time.Millisecond}},
		{1, 0, sick{every: 50 * time.Second, length: 1200 * time.Millisecond}},
		{1, time.Second, sick{every: 50 * time.Second, length: 150 * time.Millisecond}},
		{2, 0, sick{every: 50 * time.Second, length: 5 * time.Second}},
	} {
		for seed := range seeds {
			w := newWorld(t, stretched(t, c.links, c.token), seed, "1.32", c.sick.weather)
			w.run(3 * time.Minute)
			if !w.margin.Known {
				t.Fatalf("unknown: %s", w.margin.Reason)
			}
			token := w.cluster.Timeouts.Token
			real, got := min(w.worst, token), min(w.median(TenMinutes), token)
			runs++
			if math.Abs(float64(real-got)) <= max(0.15*float64(real), float64(w.cluster.Timeouts.TokenRetransmit)+5e6) {
				close++
			} else {
				t.Logf("%d links, token %v, %+v, seed %d: the ring's worst gap was %v, that of Live %v (worst ring %v)", c.links, token, c.sick, seed, real, got, w.window(TenMinutes).WorstGap)
			}
		}
	}
	if close*100 < runs*85 {
		t.Errorf("%d of %d runs are within 15 %% or a retransmit interval", close, runs)
	}
}

// TestLiveHealthy checks that an idle ring only waits for its hold time.
func TestLiveHealthy(t *testing.T) {
	w := newWorld(t, stretched(t, 2, 0), 1, "", sick{}.weather)
	w.run(9 * time.Second)
	if w.margin.Known {
		t.Error("known before the rings have settled")
	}
	w.run(time.Minute)
	m := w.margin
	if !m.Known || m.Coverage != 1 || m.Rings != maxFree || len(m.Unlinked) > 0 {
		t.Errorf("%+v", m)
	}
	if r := m.Windows[Minute].Low; r < 0.75 || m.Windows[Minute].Losses > 0 || m.Windows[Minute].LinkDowns > 0 || m.Windows[Minute].Cause != none {
		t.Errorf("margin %v, %+v", r, m.Minute)
	}
}

// TestLiveBlackout checks one downtime of the only link between the sites, with its path and time, and how it ages.
func TestLiveBlackout(t *testing.T) {
	dark := 60 * time.Second
	w := newWorld(t, stretched(t, 1, 0), 3, "1.32", func(from, to uint32, link int, at time.Duration) (time.Duration, float64) {
		if between(from, to) && at >= dark && at < dark+1500*time.Millisecond {
			return 0, 1
		}
		return 2 * time.Millisecond, 0
	})
	w.run(dark + 1400*time.Millisecond)
	if len(w.margin.Unlinked) == 0 {
		t.Error("in the outage the virtual knet is not mute")
	}
	w.run(8 * time.Second)
	m := w.margin
	if len(m.Unlinked) > 0 {
		t.Errorf("8 s later it still is: %v", m.Unlinked)
	}
	n := m.Windows[TenSeconds]
	if n.Margin > 0.35 || n.LinkDowns < 8 || n.Spells > 1 || n.At.Before(w.trace.Start.Add(dark)) || n.At.After(w.trace.Start.Add(dark+8*time.Second)) {
		t.Errorf("%+v", n)
	}
	if !between(n.From.ID, n.To.ID) || n.Cause == none {
		t.Errorf("%s from %v to %v", n.Cause, n.From, n.To)
	}
	w.run(90 * time.Second)
	m = w.margin
	if m.Windows[Minute].Margin < 0.75 || m.Windows[TenMinutes].Gap != n.Gap || m.Windows[Hour].Gap != n.Gap || m.Windows[Day].WorstGap != n.WorstGap || m.Windows[TenMinutes].At != n.At {
		t.Errorf("after it: %+v", m)
	}
	w.run(10 * time.Minute)
	if m = w.margin; m.Windows[TenMinutes].Margin < 0.75 || m.Windows[Hour].WorstGap != n.WorstGap {
		t.Errorf("ten minutes later: %+v", m)
	}
}

// TestLiveSettles checks that a ring that begins while a link is dead does not count the time until it has detected that.
func TestLiveSettles(t *testing.T) {
	w := newWorld(t, stretched(t, 2, 0), 5, "1.32", func(from, to uint32, link int, at time.Duration) (time.Duration, float64) {
		if link == 0 && between(from, to) {
			return 0, 1
		}
		return 2 * time.Millisecond, 0
	})
	w.run(2 * time.Minute)
	if r := w.window(TenMinutes).Low; !w.margin.Known || r < 0.7 {
		t.Errorf("margin %v, %+v", r, w.window(TenMinutes))
	}
}

// TestLiveSkips checks that Live skips what it cannot catch up with, and that the work of a Step stays bounded.
func TestLiveSkips(t *testing.T) {
	tier.Long(t)

	w := newWorld(t, stretched(t, 2, 0), 1, "", sick{loss: 0.1, both: true}.weather)
	w.run(30 * time.Second)
	for range int(4 * time.Hour / slot) {
		w.probe()
	}
	before := w.live.free.record.Packets
	w.margin = w.live.Step(w.trace, w.slots, w.reality())
	if n := w.live.free.record.Packets - before; n > 2*maxWork || w.live.skipped != 1 {
		t.Errorf("%d packets in a Step, skipped %d times", n, w.live.skipped)
	}
	w.run(time.Minute)
	if !w.margin.Known || w.live.skipped != 1 {
		t.Errorf("not back: %+v", w.margin)
	}
}

// TestLiveStalled checks that reports of Corosync are kept after a long time without a Step.
func TestLiveStalled(t *testing.T) {
	for _, stall := range []time.Duration{20 * time.Second, 31 * time.Second, 61 * time.Second, 62 * time.Second, 122 * time.Second} {
		w := newWorld(t, stretched(t, 1, 0), 1, "", sick{}.weather)
		w.run(30 * time.Second)
		for range int(stall / slot) {
			w.probe()
		}
		w.status.SRP.OperationalTokenLost++
		w.margin = w.live.Step(w.trace, w.slots, w.reality())
		if n := w.window(TenMinutes).TokenLosses; n != 1 {
			t.Errorf("after %v: %d losses", stall, n)
		}
		w.run(2 * time.Minute)
		if n := w.window(TenMinutes).TokenLosses; n != 1 {
			t.Errorf("two minutes after %v: %d losses", stall, n)
		}
	}
}

// TestLiveRepeats checks that equal input gives equal margins.
func TestLiveRepeats(t *testing.T) {
	var last [2]Margin
	for i := range last {
		w := newWorld(t, stretched(t, 1, 0), 7, "1.25", sick{loss: 0.03}.weather)
		w.run(2 * time.Minute)
		last[i] = w.margin
	}
	if !reflect.DeepEqual(last[0], last[1]) {
		t.Errorf("%+v\n%+v", last[0], last[1])
	}
}

// TestRecordedCursor checks that the cursor returns the same as the trace, in any order of slots.
func TestRecordedCursor(t *testing.T) {
	w := newWorld(t, stretched(t, 1, 0), 9, "", sick{loss: 0.3}.weather)
	for range 400 {
		w.probe()
	}
	net := model.NewRecorded(w.cluster, w.trace)
	for range 5000 {
		p := totem.Packet{From: w.draw.IntN(5), At: time.Duration(w.draw.Int64N(int64(25 * time.Second)))}
		p.To = (p.From + 1 + w.draw.IntN(4)) % 5
		want := w.trace.Paths[trace.Path{From: uint32(p.From + 1), To: uint32(p.To + 1)}].At(w.trace.SlotOf(p.At))
		if after, ok := net.Deliver(p); ok == (want.State == trace.Lost) || want.State == trace.Arrived && after != want.Delay {
			t.Fatalf("%+v: %v %v, the trace has %+v", p, after, ok, want)
		}
	}
}
