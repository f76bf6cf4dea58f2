package lines_test

import (
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const slot = 50 * time.Millisecond

// analyze returns the analysis of a record in which the paths of node 3 lose packets as loss says.
func analyze(t *testing.T, seed uint64, lasts time.Duration, loss func(time.Duration) float64) *incident.LossAnalysis {
	t.Helper()
	c := readCluster(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1})

	return analysisOfPaths(c, seed, lasts, func(p trace.Path, at time.Duration) float64 {
		if p.From != 3 && p.To != 3 {
			return 0
		}
		return loss(at)
	})
}

// analysisOfPaths returns the analysis of a record in which each path has its own loss.
func analysisOfPaths(c whatif.Cluster, seed uint64, lasts time.Duration, loss func(trace.Path, time.Duration) float64) *incident.LossAnalysis {
	rng := rand.New(rand.NewPCG(seed, 1))
	record := &trace.Trace{Start: time.Unix(1e9, 0), Slot: slot, Paths: map[trace.Path]*trace.Series{}}
	for _, p := range c.Paths() {
		s := &trace.Series{}
		for at := time.Duration(0); at < lasts; at += slot {
			v := trace.Sample{State: trace.Arrived, Delay: time.Millisecond}
			if rng.Float64() < loss(p, at) {
				v = trace.Sample{State: trace.Lost}
			}
			s.Append(1, v)
		}
		record.Paths[p] = s
	}

	return new(lines.Analyzer).Analyze(lines.Input{
		Now: record.Start.Add(lasts), Record: record, Periods: period.Of(record), Running: c.Cluster,
		Written: func() (whatif.Cluster, error) { return c, nil }, Rest: func() bool { return true },
	})
}

// TestFigureFollowsChange: the figure is that since the loss last changed, however long it was another before.
func TestFigureFollowsChange(t *testing.T) {
	first := tier.Seed(t, 1)
	for seed := first; seed < first+tier.Pick[uint64](t, 3, 10, 200); seed++ {
		const change = 10 * time.Minute
		line := analyze(t, seed, change+20*time.Second, func(at time.Duration) float64 {
			if at < change {
				return 0.002
			}
			return 0.05
		}).Line

		if r := line.Loss.Ratio(); r < 0.05/1.5 || r > 0.05*1.5 || line.Loss.Over.Duration() > 30*time.Second || line.Judged() {
			t.Errorf("seed %d: %+v", seed, line)
		}
	}
}

// TestEventsAreNoLine: a downtime, a single gap and a loss that has ended leave nothing behind.
func TestEventsAreNoLine(t *testing.T) {
	for name, x := range map[string]struct {
		lasts time.Duration
		loss  float64
	}{"outage": {time.Minute, 1}, "gap": {2 * time.Second, 1}, "loss": {time.Minute, 0.05}} {
		s := analyze(t, 1, 10*time.Minute, func(at time.Duration) float64 {
			if at >= 5*time.Minute && at < 5*time.Minute+x.lasts {
				return x.loss
			}
			return 0
		})
		if s.Line != nil || s.Mitigation != nil {
			t.Errorf("%s: %+v, %+v", name, s.Line, s.Mitigation)
		}
	}
}

// TestHeavyLossLeavesNoGaps: chance puts lost packets in a row. These gaps end with their loss, also for an agent that reads
// its record only afterwards.
func TestHeavyLossLeavesNoGaps(t *testing.T) {
	for _, seed := range tier.Series(t, 3, 10, 100) {
		s := analyze(t, seed, 6*time.Minute, func(at time.Duration) float64 {
			if at < 4*time.Minute && at%(25*time.Second) < 20*time.Second {
				return 0.2
			}
			return 0
		})
		if s.Line != nil {
			t.Errorf("seed %d: %+v", seed, s.Line)
		}
	}
}

// TestBurstIsNoLine: packets that were lost within a second are no steady loss, also in a record that is too young to
// show that as a change.
func TestBurstIsNoLine(t *testing.T) {
	s := analyze(t, 1, 90*time.Second, func(at time.Duration) float64 {
		if at >= 20*time.Second && at < 22*time.Second {
			return 0.35
		}
		return 0
	})
	if s.Line != nil {
		t.Errorf("%+v", s.Line)
	}
}

// TestRareTokenLosses compares with the model itself, which lost the token 40 times in 40 hours at 0.5 %, 4 times in 60
// hours at 0.2 %, and never in 120 hours at 0.05 and 0.02 %.
func TestRareTokenLosses(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	lossy := analyze(t, 1, time.Hour, func(time.Duration) float64 { return 0.002 })
	if rate := lossy.Line.TokenLoss; !lossy.Line.CausesTokenTimeouts() || !rate.Telling() || rate.Low > 0.1 || rate.High < 0.1 {
		t.Errorf("0.2 %%: %+v", rate)
	}
	if lossy.Mitigation != nil {
		t.Errorf("0.2 %%: no setting is a safe cure for packet loss, but the analysis has %+v", lossy.Mitigation)
	}

	if faint := analyze(t, 1, time.Hour, func(time.Duration) float64 { return 0.00015 }); !faint.Line.Tolerated() || faint.Mitigation != nil {
		t.Errorf("0.015 %%: %+v", faint.Line)
	}
}

// TestRecordedLine has 40 minutes beside real Corosync on a busy host. Its lines lost 0.05 and 0.1 %, and had a gap of
// 120 ms every 5 minutes. That cost two tokens.
func TestRecordedLine(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	record, c := recordedLine(t, "lossy-line")

	_, end := record.Span()
	s := new(lines.Analyzer).Analyze(lines.Input{
		Now: record.Start.Add(record.At(end)), Record: record, Periods: period.Of(record), Running: c.Cluster,
		Written: func() (whatif.Cluster, error) { return c, nil }, Rest: func() bool { return true },
	})

	t.Logf("%+v, %+v, %+v", s.Line, s.Line.TokenLoss, s.Mitigation)
	if loss := s.Line.Loss.Ratio(); !s.Line.CausesTokenTimeouts() || loss < 0.0005 || loss > 0.001 {
		t.Errorf("%+v", s.Line)
	}
}

// TestResultsAreKept: the delays of a real line vary all the time. The model must not begin anew for that.
func TestResultsAreKept(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	record, c := recordedLine(t, "lossy-line")
	first, end := record.Span()

	searches := 0
	written := func() (whatif.Cluster, error) {
		searches++
		return c, nil
	}

	var analyzer lines.Analyzer
	for until := end / 3; until < end; until += record.SlotOf(time.Minute) {
		analyzer.Analyze(lines.Input{
			Now: record.Start.Add(record.At(until)), Record: record.Cut(first, until), Periods: period.Of(record.Cut(first, until)), Running: c.Cluster,
			Written: written, Rest: func() bool { return true },
		})
	}

	if searches != 1 {
		t.Errorf("the cure was sought %d times", searches)
	}
}

// recordedLine returns a real agent's record of a lossy line, and its cluster.
func recordedLine(t *testing.T, name string) (*trace.Trace, whatif.Cluster) {
	t.Helper()

	file, err := os.Open("testdata/" + name + ".trace")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	record, err := trace.Decode(file)
	if err != nil {
		t.Fatal(err)
	}
	c, err := whatif.ReadCluster("corosync.conf", record.Config, nil, record.Libknet)
	if err != nil {
		t.Fatal(err)
	}

	return record, c
}

// TestShortBursts: bursts that take one or two probes of each path are gaps, and no steady loss. As that, they would seem
// to cost a hundredth of their tokens.
func TestShortBursts(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	s := analyze(t, 1, 20*time.Minute, func(at time.Duration) float64 {
		if (at+time.Second)%(30*time.Second) < 2*slot {
			return 1
		}
		return 0
	})

	if l := s.Line; !l.CausesTokenTimeouts() || l.Interruptions.Count < 38 || l.Loss.Lost > 0 {
		t.Errorf("%+v", l)
	}
}

// TestRecurringGaps: gaps that recur are counted and cost the token. No setting is a safe cure for them.
func TestRecurringGaps(t *testing.T) {
	tier.NoRace(t)

	const gap = 600 * time.Millisecond
	s := analyze(t, 1, 20*time.Minute, func(at time.Duration) float64 {
		if (at+time.Minute)%(4*time.Minute) < gap {
			return 1
		}
		return 0
	})

	if l := s.Line; !l.CausesTokenTimeouts() || l.Interruptions.Count != 5 || l.Interruptions.LongestGap.Duration() != gap || len(l.Paths) != 2 || s.Mitigation != nil {
		t.Errorf("%+v, %+v", l, s.Mitigation)
	}
}

// TestPauseOfGaps: a few gaps tell little about their distance, so a pause must be far longer than that to end them.
func TestPauseOfGaps(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	fiveGaps := func(at time.Duration) float64 {
		if at < 10*time.Minute && (at+time.Minute)%(2*time.Minute) < 300*time.Millisecond {
			return 1
		}
		return 0
	}

	if l := analyze(t, 1, 40*time.Minute, fiveGaps).Line; l == nil || l.Interruptions.Count != 5 {
		t.Errorf("after half an hour: %+v", l)
	}
	if l := analyze(t, 1, 75*time.Minute, fiveGaps).Line; l != nil {
		t.Errorf("after an hour: %+v", l)
	}
}

// TestHuddleOfGaps: a few gaps that follow each other closely by chance do not make the earlier ones forgotten.
func TestHuddleOfGaps(t *testing.T) {
	const (
		gap    = 200 * time.Millisecond
		huddle = 25 * time.Minute
	)

	s := analyze(t, 1, huddle+time.Minute, func(at time.Duration) float64 {
		usual := at > time.Minute && at < 20*time.Minute && at%(2*time.Minute) < gap
		if usual || at >= huddle && at < huddle+45*time.Second && at%(10*time.Second) < gap {
			return 1
		}
		return 0
	})
	if s.Line == nil || s.Line.Interruptions.Count != 14 {
		t.Errorf("%+v, want 14 gaps", s.Line)
	}
}
