package lines_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestWorstInterruptions has lines on which only the worst interruptions could cost the token. The names have the rates that the model
// gives for 50 hours of each.
func TestWorstInterruptions(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for name, hurts := range map[string]bool{
		"long bursts cost 0.26 an hour": true,
		"short bursts cost nothing":     false,
		"long stalls cost 0.13 an hour": true,
		"short stalls cost nothing":     false,
	} {
		l, stateAt := namedLine(t, name)

		s := analysesOf(t, l, stateAt)(l.Lasts)
		if s.Line.CausesTokenTimeouts() != hurts || (s.Mitigation != nil) != hurts {
			t.Errorf("%s: %+v, cure %+v", name, s.Line.TokenLoss, s.Mitigation)
		}
	}
}

// TestStallsAtTheLimit: stalls of nearly half the token timeout are not expected to grow into cuts. In 60 hours of the model,
// none of these lines has cost a token.
func TestStallsAtTheLimit(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, name := range []string{"frequent stalls at the limit", "rare stalls at the limit"} {
		l, stateAt := namedLine(t, name)

		if line := analysesOf(t, l, stateAt)(l.Lasts).Line; line.TokenLoss.PerHour >= onset.Weekly {
			t.Errorf("%s: %+v", name, line.TokenLoss)
		}
	}
}

// TestManyInterruptionsHideNone: costly gaps still count when hundreds of slight delays have followed them.
func TestManyInterruptionsHideNone(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	l := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Lasts: 30 * time.Minute}

	analysisAt := analysesOf(t, l, func(at time.Duration) (s simnet.Link) {
		switch {
		case at < 10*time.Minute && at%(2*time.Minute) < 600*time.Millisecond:
			s.Loss = 1
		case at%(4*time.Second) < slot:
			s.Delay = 120 * time.Millisecond
		}
		return s
	})

	early, late := analysisAt(10*time.Minute), analysisAt(l.Lasts)
	if !late.Line.CausesTokenTimeouts() || late.Line.TokenLoss.PerHour >= early.Line.TokenLoss.PerHour/2 {
		t.Errorf("first %+v, then %+v", early.Line.TokenLoss, late.Line.TokenLoss)
	}
}

// TestEstimateStays: jitter that costs about two tokens a week is never called tolerated once it was found to cost one.
func TestEstimateStays(t *testing.T) {
	tier.Nightly(t)

	const weekly = 1.0 / (7 * 24)

	l, stateAt := namedLine(t, "jitter costs two tokens a week")
	analysisAt := analysesOf(t, l, stateAt)

	found := false
	for at := 30 * time.Minute; at <= l.Lasts; at += 30 * time.Minute {
		line := analysisAt(at).Line
		if found && line.Tolerated() {
			t.Errorf("after %v: %v", at, line.TokenLoss)
		}
		found = found || line.TokenLoss.PerHour >= weekly
	}
	if !found {
		t.Error("it was never found to cost a token a week")
	}
}

// TestEstimateOfLossStays: a queue makes a lossy line longer, so the model starts anew several times. Its first rough
// estimates take no verdict back.
func TestEstimateOfLossStays(t *testing.T) {
	tier.Nightly(t)

	l, stateAt := namedLine(t, "a backup that loses packets")

	for _, l.Seed = range tier.Series(t, 0, 0, 6) {
		analysisAt := analysesOf(t, l, stateAt)

		found := false
		for at := 20 * time.Minute; at <= 36*time.Minute; at += time.Minute {
			line := analysisAt(at).Line
			if found && line.Tolerated() && line.TokenLoss.High >= onset.Weekly {
				t.Errorf("seed %d after %v: %+v", l.Seed, at, line.TokenLoss)
			}
			found = found || line.CausesTokenTimeouts()
		}
		if !found {
			t.Errorf("seed %d: it was never found to cost a token a week", l.Seed)
		}
	}
}

// TestPastHidesNoChange: costly gaps begin after hours of slight delays, and end again while these go on.
func TestPastHidesNoChange(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const begin, end = 3 * time.Hour, 3*time.Hour + 20*time.Minute

	l := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Lasts: end + 40*time.Minute}

	withGapsFrom := func(from time.Duration) func(time.Duration) *incident.LossAnalysis {
		return analysesOf(t, l, func(at time.Duration) (s simnet.Link) {
			switch {
			case at >= from && at < end && at%time.Minute < 600*time.Millisecond:
				s.Loss = 1
			case at%(4*time.Second) < slot:
				s.Delay = 120 * time.Millisecond
			}
			return s
		})
	}

	analysisAt := withGapsFrom(begin)
	found := map[time.Duration]*incident.PersistentFault{}
	for at := 10 * time.Minute; at <= l.Lasts; at += 10 * time.Minute {
		found[at] = analysisAt(at).Line
	}

	withoutPast := withGapsFrom(0)(10 * time.Minute).Line.TokenLoss
	if got := found[end].TokenLoss; got.PerHour < withoutPast.Low || got.PerHour > withoutPast.High {
		t.Errorf("with the gaps %v, want %v", got, withoutPast)
	}
	if !found[begin].Tolerated() || !found[l.Lasts].Tolerated() {
		t.Errorf("before them %v, and after them %v", found[begin].TokenLoss, found[l.Lasts].TokenLoss)
	}
}

// analysesOf records the paths of a line, and returns a function that analyzes the record up to a time.
func analysesOf(t *testing.T, l slowfault.Line, stateAt func(time.Duration) simnet.Link, down ...trace.Path) func(time.Duration) *incident.LossAnalysis {
	t.Helper()

	onLine := func(p trace.Path, at time.Duration) (simnet.Link, bool) {
		if !l.Has(p.From, p.To, p.Link) {
			return simnet.Link{}, false
		}
		return stateAt(at), true
	}

	return analysesOfPaths(t, l, onLine, down)
}

// A pathState returns the loss and the delay of a path at a given time. It returns false for a sound path.
type pathState func(trace.Path, time.Duration) (simnet.Link, bool)

// analysesOfPaths is analysesOf for paths that differ from each other.
func analysesOfPaths(t *testing.T, l slowfault.Line, stateAt pathState, down []trace.Path) func(time.Duration) *incident.LossAnalysis {
	t.Helper()

	c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	return analysesWith(c, l, stateAt, down)
}

// analysesWith is analysesOfPaths for a cluster with other timers.
func analysesWith(c whatif.Cluster, l slowfault.Line, stateAt pathState, down []trace.Path) func(time.Duration) *incident.LossAnalysis {
	rng := rand.New(rand.NewPCG(l.Seed, 1))
	record := &trace.Trace{Start: time.Unix(1e9, 0), Slot: slot, Paths: map[trace.Path]*trace.Series{}}

	for _, p := range c.Paths() {
		record.Paths[p] = &trace.Series{}

		for at := time.Duration(rng.Int64N(int64(slot))); at < l.Lasts; at += slot {
			v := trace.Sample{State: trace.Arrived, Delay: l.Usual(p.From, p.To)}
			if s, impaired := stateAt(p, at); impaired {
				if v.Delay += s.Delay; rng.Float64() < s.Loss || s.Delay > time.Second {
					v = trace.Sample{State: trace.Lost}
				}
			}
			record.Paths[p].Append(1, v)
		}
	}

	var analyzer lines.Analyzer
	var tracker period.Tracker
	var agreed int

	return func(until time.Duration) *incident.LossAnalysis {
		s := analyzer.Analyze(lines.Input{
			Now: record.Start.Add(until), Record: record.Cut(0, record.SlotOf(until)), Periods: tracker.Step(record.Start, record, record.SlotOf(until)),
			Running: c.Cluster, Down: down, Agreed: agreed,
			Written: func() (whatif.Cluster, error) { return c, nil }, Rest: func() bool { return true },
		})
		if s.Line.CausesTokenTimeouts() && s.Mitigation != nil {
			agreed = s.Mitigation.Step
		}
		return s
	}
}
