package margin

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestLiveFollowsMembership checks that a node that is switched off leaves the rings when Corosync has lost it, and then returns.
func TestLiveFollowsMembership(t *testing.T) {
	off := func(at time.Duration) bool { return at > 60*time.Second && at < 180*time.Second }
	w := newWorld(t, stretched(t, 1, 0), 2, "1.32", func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
		if off(at) && (from == 5 || to == 5) {
			return 0, 1
		}
		return 2 * time.Millisecond, 0
	})
	w.run(68 * time.Second)
	lost := w.window(Minute).Losses
	if lost < 1 {
		t.Errorf("the rings lost %v tokens with the node", lost)
	}
	w.status.Members[4].Joined, w.status.RingID.Seq, w.status.SRP.OperationalTokenLost = false, 8, 1
	w.run(time.Second)
	if w.window(Minute).Margin != 0 || w.window(Minute).TokenLosses != 1 {
		t.Errorf("after a real loss there is a margin: %+v", w.window(Minute))
	}
	w.run(80 * time.Second)
	m := w.margin
	if !m.Known || m.Windows[Minute].Margin < 0.75 || m.Windows[Minute].Losses > 0 || m.Windows[TenMinutes].TokenLosses != 1 || m.Coverage != 1 {
		t.Errorf("without the node: %+v", m)
	}
	w.run(40 * time.Second)
	w.status.Members[4].Joined, w.status.RingID.Seq = true, 12
	w.run(80 * time.Second)
	if m = w.margin; !m.Known || m.Windows[Minute].Margin < 0.75 || m.Windows[Minute].Losses > 0 {
		t.Errorf("with it again: %+v", m)
	}
}

// TestLiveSilentAgent checks that losses on the paths of a node whose agent is gone are ignored if Corosync still reaches the node.
func TestLiveSilentAgent(t *testing.T) {
	w := newWorld(t, stretched(t, 1, 0), 2, "1.32", func(uint32, uint32, int, time.Duration) (time.Duration, float64) { return 2 * time.Millisecond, 0 })
	w.probed = func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
		if at > 60*time.Second && (from == 3 || to == 3) {
			return 0, 1
		}
		return 2 * time.Millisecond, 0
	}
	w.run(66 * time.Second)
	if w.window(Minute).Low > 0.2 {
		t.Errorf("no ring sees silence: %+v", w.window(Minute))
	}
	w.run(hindsight)
	if w.window(Minute).Margin > 0.2 {
		t.Errorf("silence is not seen: %+v", w.window(Minute))
	}
	w.silent = map[uint32]time.Time{3: w.trace.Start.Add(59 * time.Second)}
	w.run(30 * time.Second)
	m := w.margin
	if !m.Known || m.Windows[Minute].Margin < 0.75 || m.Windows[TenMinutes].Losses > 0 || m.Windows[TenMinutes].Margin < 0.75 || m.Coverage > 0.61 {
		t.Errorf("%+v", m)
	}
}

// TestLiveCut checks that a cut, which is reported by itself, is not a spell of trouble, but that its gap counts.
func TestLiveCut(t *testing.T) {
	for _, known := range []bool{false, true} {
		w := newWorld(t, stretched(t, 1, 0), 2, "1.32", func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
			if between(from, to) && at > 60*time.Second && at < 66*time.Second {
				return 0, 1
			}
			return 2 * time.Millisecond, 0
		})
		w.run(61 * time.Second)
		w.cut = known
		w.status.SRP.OperationalTokenLost = 1
		w.run(10 * time.Second)
		w.cut = false
		w.run(30 * time.Second)
		m := w.window(TenMinutes)
		if m.Margin != 0 || w.median(TenMinutes) < w.cluster.Timeouts.Token || (m.Spells == 0) != known || (m.Losses == 0) != known {
			t.Errorf("known %v: %+v", known, m)
		}
	}
}

// TestLiveDeadLinks checks that the rings do not use a link that knet has taken down, although its probes pass.
func TestLiveDeadLinks(t *testing.T) {
	for _, known := range []bool{false, true} {
		w := newWorld(t, stretched(t, 2, 0), 2, "1.32", func(from, to uint32, link int, at time.Duration) (time.Duration, float64) {
			if link == 0 && between(from, to) && at > 60*time.Second && at < 64*time.Second {
				return 0, 1
			}
			return 2 * time.Millisecond, 0
		})
		if known {
			for from := uint32(1); from <= 5; from++ {
				for to := uint32(1); to <= 5; to++ {
					if from != to {
						w.dead = append(w.dead, trace.Path{From: from, To: to, Link: 1})
					}
				}
			}
		}
		w.run(80 * time.Second)
		m := w.margin
		if lost := m.Windows[Minute].LossShare == 1; lost != known || !m.Known {
			t.Errorf("knet's report known %v: %+v", known, m.Minute)
		}
	}
}

// TestLiveUnknown checks that the margin is unknown, with a reason, if there is no ring.
func TestLiveUnknown(t *testing.T) {
	live := NewLive(1)
	tr := &trace.Trace{Start: time.Unix(1e9, 0), Slot: slot, Paths: map[trace.Path]*trace.Series{}}
	running := corosync.Status{Daemon: corosync.DaemonRunning}
	if m := live.Step(tr, 10, Input{Status: running}); m.Known || m.Reason != "there is no corosync.conf with a ring over knet" {
		t.Errorf("%+v", m)
	}
	c, err := model.FromConfig(stretched(t, 1, 0), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	live.Configure(c)
	alone := running
	alone.Members = []corosync.Member{{ID: 1, Joined: true}, {ID: 2}}
	for _, step := range []struct {
		status corosync.Status
		reason string
	}{
		{corosync.Status{}, "the membership is still unknown"},
		{running, "the membership is still unknown"},
		{alone, "this node is the only member"},
		{corosync.Status{Daemon: corosync.DaemonStopped}, "Corosync is not running on this node"},
	} {
		if m := live.Step(tr, 20, Input{Status: step.status}); m.Known || m.Reason != step.reason {
			t.Errorf("%+v, want %q", m, step.reason)
		}
	}
	live.Configure(model.Cluster{})
	if m := live.Step(tr, 20, Input{Status: alone}); m.Known || m.Reason != "there is no corosync.conf with a ring over knet" {
		t.Errorf("after a reload to another transport: %+v", m)
	}
}

// TestInputGap checks that the present time without the token counts, unless the ring has just formed.
func TestInputGap(t *testing.T) {
	var d daemon
	ring := corosync.RingID{Rep: 1, Seq: 4}
	for i, step := range []struct {
		ring corosync.RingID
		gap  time.Duration
		want time.Duration
	}{
		{ring, 970 * time.Millisecond, 0},
		{ring, 300 * time.Millisecond, 300 * time.Millisecond},
		{corosync.RingID{Rep: 1, Seq: 8}, 2 * time.Second, 0},
		{corosync.RingID{Rep: 1, Seq: 8}, 200 * time.Millisecond, 200 * time.Millisecond},
	} {
		s := corosync.Status{Daemon: corosync.DaemonRunning, RingID: step.ring, SRP: corosync.SRPStats{Known: true, TimeSinceToken: step.gap}}
		if n := d.read(&s); n.gap != step.want {
			t.Errorf("step %d: %v, want %v", i, n.gap, step.want)
		}
	}
}

// TestTokenLog checks the conclusions from the absence of reports.
func TestTokenLog(t *testing.T) {
	start := time.Unix(1e9, 0)
	st := corosync.Status{Daemon: corosync.DaemonRunning, SRP: corosync.SRPStats{Known: true}, LogSince: start.Add(-time.Minute)}
	st.TokenAt.Warned = start.Add(20 * time.Second)
	var l tokenLog
	l.add(start.Add(20*time.Second), start, &st, changes{warnings: 1})
	l.add(start.Add(40*time.Second), start, &st, changes{losses: 1})
	l.add(start.Add(60*time.Second), start, &st, changes{})
	const token, slack = 3 * time.Second, 2 * time.Second
	for _, c := range []struct {
		at          time.Duration
		kept, quiet bool
	}{
		{10 * time.Second, true, true},
		{19 * time.Second, true, false},
		{22 * time.Second, true, false},
		{23 * time.Second, true, true},
		{37 * time.Second, false, true},
		{42 * time.Second, false, true},
		{50 * time.Second, true, true},
		{59 * time.Second, false, true}, // a loss at this time may not be reported yet
		{61 * time.Second, false, false},
	} {
		if l.kept(c.at, token) != c.kept || l.quiet(c.at, slack) != c.quiet {
			t.Errorf("%v: kept %v, quiet %v", c.at, l.kept(c.at, token), l.quiet(c.at, slack))
		}
	}
	st.TokenAt.Warned = start.Add(-time.Hour) // from a clock that has been set since
	other := tokenLog{}
	other.add(start.Add(20*time.Second), start, &st, changes{warnings: 1})
	if at, is := other.due(20 * time.Second); !is || at != 20*time.Second {
		t.Errorf("of another clock: %v %v", at, is)
	}
	if _, is := l.due(19 * time.Second); is {
		t.Error("compared with a warning before it came")
	}
	if at, is := l.due(20 * time.Second); !is || at != 20*time.Second {
		t.Errorf("due %v %v", at, is)
	}
	if _, is := l.due(time.Hour); is {
		t.Error("compared with one warning twice")
	}
	for i := range 2 * maxRecent {
		st.TokenAt.Warned = start.Add(time.Minute + time.Duration(i)*time.Second)
		l.add(start.Add(2*time.Minute), start, &st, changes{warnings: 1})
	}
	n := 0
	for _, is := l.due(time.Hour); is; _, is = l.due(time.Hour) {
		n++
	}
	if n != maxRecent || len(l.warned) != maxRecent {
		t.Errorf("%d of the last %d warnings, %d kept", n, maxRecent, len(l.warned))
	}
}

// TestGuests checks that running rings take on the traffic of new guests.
func TestGuests(t *testing.T) {
	live, tr, status := benchCluster(t, 3, 0)
	known := 0
	minute := func() (packets uint64) {
		for range 300 {
			known += 4
			live.Step(tr, known, Input{Status: status})
		}
		return live.free.record.Packets
	}
	before, first := minute(), live.free.rings[0]
	live.Configure(live.cluster.WithGuests(map[string]int{"n1": 80, "n2": 80, "n3": 80}))
	if after := minute() - before; after < before*11/10 || live.free.rings[0] != first {
		t.Errorf("%d packets before, %d after; same ring: %v", before, after, live.free.rings[0] == first)
	}
}
