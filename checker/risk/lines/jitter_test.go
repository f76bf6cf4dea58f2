package lines_test

import (
	"math"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A lossStep is the loss of a line from a time on.
type lossStep struct {
	from time.Duration
	loss float64
}

// followsWithin is the time after which the figure must be that of a new loss.
const followsWithin = 30 * time.Second

// TestLossBesideJitter: a loss that grows has its true figure, however much its line jitters.
func TestLossBesideJitter(t *testing.T) {
	c := readCluster(t, scenario.Cluster{Sites: []int{2, 2}, Links: 2})

	for _, seed := range tier.NewSeries(t, 2, 2, 100) {
		for _, jitter := range []time.Duration{0, 60 * time.Millisecond, 110 * time.Millisecond, 140 * time.Millisecond, 250 * time.Millisecond} {
			checkGrowingLoss(t, c, seed, jitter)
		}
	}
}

// TestLossKeepsItsFigure has two cases of that series in which chance misleads.
func TestLossKeepsItsFigure(t *testing.T) {
	tier.Long(t)
	c := readCluster(t, scenario.Cluster{Sites: []int{2, 2}, Links: 2})

	t.Run("a few seconds without loss", func(t *testing.T) { checkGrowingLoss(t, c, 1799516177, 0) })
	t.Run("jitter that looks like a queue", func(t *testing.T) { checkGrowingLoss(t, c, 1799516181, 250*time.Millisecond) })
}

func checkGrowingLoss(t *testing.T, c whatif.Cluster, seed uint64, jitter time.Duration) {
	t.Helper()
	steps := []lossStep{{2 * time.Minute, 0.02}, {4 * time.Minute, 0.06}, {6 * time.Minute, 0.12}}

	record := jitteryRecord(c, seed, jitter, steps, 8*time.Minute)
	if at, got, want := worstFigure(record, c, steps); !near(got, want) {
		t.Errorf("seed %d, jitter of %v: %+v after %v, want %v", seed, jitter, got, at, want)
	}
}

// TestRecordedJitter has a real agent's record. Link 0 between two sites delayed each packet by 0 to 140 ms, and then also
// lost 2 and 6 % of them.
func TestRecordedJitter(t *testing.T) {
	record, c := recordedLine(t, "jitter-and-loss")

	if at, got, want := worstFigure(record, c, []lossStep{{307 * time.Second, 0.02}, {397 * time.Second, 0.06}}); !near(got, want) {
		t.Errorf("%+v after %v, want %v", got, at, want)
	}
}

// near reports whether a count differs from a loss by no more than a tenth, and chance.
func near(got period.Count, want float64) bool { return got.Sent > 0 && excess(got, want) <= 0 }

// excess returns by how much the relative error of a count exceeds what near allows.
func excess(got period.Count, want float64) float64 {
	const deviations = 4

	if got.Sent == 0 {
		return math.Inf(1)
	}
	return math.Abs(got.Ratio()/want-1) - 0.1 - deviations/math.Sqrt(want*float64(got.Sent))
}

// worstFigure analyzes a record as it grows, and returns the count that is furthest from the truth. The model hardly runs.
func worstFigure(record *trace.Trace, c whatif.Cluster, steps []lossStep) (when time.Duration, worst period.Count, truth float64) {
	var analyzer lines.Analyzer

	_, end := record.Span()
	most := math.Inf(-1)

	for at := 15 * time.Second; at <= record.At(end); at += 15 * time.Second {
		line := analyzer.Analyze(lines.Input{
			Now: record.Start.Add(at), Record: record.Cut(0, record.SlotOf(at)), Periods: period.Of(record.Cut(0, record.SlotOf(at))), Running: c.Cluster,
			Written: func() (whatif.Cluster, error) { return whatif.Cluster{}, os.ErrNotExist }, Rest: func() bool { return false },
		}).Line

		want := lossAfter(steps, at)
		if want == 0 || want != lossAfter(steps, at-followsWithin) {
			continue
		}

		var got period.Count
		if line != nil {
			got = line.Loss
		}
		if by := excess(got, want); by > most {
			when, worst, truth, most = at, got, want, by
		}
	}
	return when, worst, truth
}

func lossAfter(steps []lossStep, at time.Duration) (loss float64) {
	for _, s := range steps {
		if at > s.from {
			loss = s.loss
		}
	}
	return loss
}

// jitteryRecord returns a record of two sites with two nodes each. From the first minute on, link 0 between them has an added
// delay of up to jitter in each direction, which is drawn anew every 100 ms. No packet overtakes another.
func jitteryRecord(c whatif.Cluster, seed uint64, jitter time.Duration, steps []lossStep, lasts time.Duration) *trace.Trace {
	record := &trace.Trace{Start: time.Unix(1e9, 0), Slot: slot, Paths: map[trace.Path]*trace.Series{}}
	losses := rand.New(rand.NewPCG(seed, 0))

	for _, p := range c.Paths() {
		onLine := p.Link == 0 && (p.From > 2) != (p.To > 2)
		delays := rand.New(rand.NewPCG(seed, 1+uint64(p.From-1)/2))
		record.Paths[p] = &trace.Series{}

		var drawn, wait time.Duration
		for at := time.Duration(0); at < lasts; at += slot {
			if onLine && at >= time.Minute && at%(2*slot) == 0 {
				drawn = time.Duration(delays.Float64() * float64(jitter))
			}
			wait = max(drawn, wait-slot)

			v := trace.Sample{State: trace.Arrived, Delay: 2*time.Millisecond + wait}
			if onLine && losses.Float64() < lossAfter(steps, at) {
				v = trace.Sample{State: trace.Lost}
			}
			record.Paths[p].Append(1, v)
		}
	}
	return record
}
