package forecast

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// measuredLosses are results of a real Corosync with independent loss between two sites (corosync/totem/DESIGN.md, "Independent loss").
var measuredLosses = []struct {
	loss      float64
	sizes     []int
	links     int
	token     time.Duration // as configured, with a coefficient of 125 ms if it is 3 s
	perMinute float64
}{
	{0.01, []int{2, 1}, 1, time.Second, 9.33}, {0.03, []int{2, 1}, 1, time.Second, 12}, {0.1, []int{2, 1}, 1, time.Second, 10.67},
	{0.2, []int{2, 1}, 1, time.Second, 8.67}, {0.3, []int{2, 1}, 1, time.Second, 5},
	{0.01, []int{3, 2}, 1, time.Second, 7.33}, {0.03, []int{3, 2}, 1, time.Second, 11.33}, {0.1, []int{3, 2}, 1, time.Second, 14},
	{0.03, []int{2, 1}, 1, 3 * time.Second, 2}, {0.1, []int{2, 1}, 1, 3 * time.Second, 4.67}, {0.2, []int{2, 1}, 1, 3 * time.Second, 2.27},
	{0.03, []int{3, 2}, 1, 3 * time.Second, 2.4}, {0.1, []int{3, 2}, 1, 3 * time.Second, 2.6},
	{0.1, []int{2, 1}, 2, time.Second, 2.67}, {0.2, []int{2, 1}, 2, time.Second, 6.3}, {0.2, []int{2, 1}, 2, 3 * time.Second, 3.56},
}

// crossing selects the paths between sites.
func crossing(c model.Cluster) func(p trace.Path) bool {
	return func(p trace.Path) bool { return c.Nodes[c.Index(p.From)].Site != c.Nodes[c.Index(p.To)].Site }
}

// degrading returns a record of five minutes in which the paths between the sites begin to lose packets shortly before the end.
func degrading(c model.Cluster, ls model.Lines, since time.Duration, rng *rand.Rand) *trace.Trace {
	t := record(c, ls, since, crossing(c), 0, rng)
	for p, impaired := range t.Paths {
		s := &trace.Series{}
		s.Append(int(5*time.Minute/testSlot)-impaired.Next(), trace.Sample{State: trace.Arrived, Delay: 5 * time.Millisecond})
		for slot := range impaired.Next() {
			s.Append(1, impaired.At(slot))
		}
		t.Paths[p] = s
	}
	return t
}

// soonOf makes a forecast for the paths between the sites, some time after the loss began.
func soonOf(c model.Cluster, ls model.Lines, since time.Duration, seed uint64) Forecast {
	return Soon(c, model.SourceOf(c, degrading(c, ls, since, rand.New(rand.NewPCG(seed, 3)))), in(c, crossing(c)), seed)
}

// Two and ten seconds after a loss begins, the mean forecast of token losses is within a factor of two of a real Corosync, and most intervals
// include it. A light loss has no period after two seconds, so it has no incident that asks for a forecast.
func TestSoonAgainstCorosync(t *testing.T) {
	tier.Nightly(t)

	const n = 10
	all, hold := 0, 0
	for _, row := range measuredLosses {
		coefficient := time.Duration(0)
		if row.token > time.Second {
			coefficient = 125 * time.Millisecond
		}
		c := fitCluster(row.token, coefficient, row.links, row.sizes...)
		ls := wan(c, model.Process{Loss: row.loss, Delay: model.Delay{Usual: 5 * time.Millisecond}})
		for _, since := range []time.Duration{2 * time.Second, 10 * time.Second} {
			if row.loss < 0.1 && since < 10*time.Second {
				continue
			}

			mean := 0.0
			for seed := range uint64(n) {
				f := soonOf(c, ls, since, seed)
				e := f.TokenLoss
				mean += e.PerHour / 60 / n
				all++
				if e.Low/60 <= row.perMinute && row.perMinute <= e.High/60 {
					hold++
				}
			}
			name := fmt.Sprintf("%3.0f %% between %v, %d links, token %v, after %v", 100*row.loss, row.sizes, row.links, row.token, since)
			t.Logf("%s: measured %.2f a minute, expected %.2f", name, row.perMinute, mean)
			near(t, name, mean, row.perMinute, 2)
		}
	}
	if hold < all*85/100 {
		t.Errorf("%d of %d intervals hold the measured rate", hold, all)
	}
}

// TestSoonDecides: within 10 s of the beginning of a loss of 5 %, the whole interval predicts a token loss within a minute. In
// four cases of five that takes 3.5 s. For a loss of 1 % it hardly ever does.
func TestSoonDecides(t *testing.T) {
	seeds, slow, wrong := tier.Series(t, 5, 10, 60), 0, 0
	for _, sizes := range [][]int{{2, 1}, {3, 2}} {
		c := fitCluster(3*time.Second, 125*time.Millisecond, 1, sizes...)
		for _, loss := range []float64{0.01, 0.05} {
			ls := wan(c, model.Process{Loss: loss, Delay: model.Delay{Usual: 5 * time.Millisecond}})
			for _, seed := range seeds {
				whole := degrading(c, ls, time.Minute, rand.New(rand.NewPCG(seed, 7)))
				decided := time.Duration(0)
				for since := time.Second; since < time.Minute && decided == 0; since += max(500*time.Millisecond, since/4) {
					end := whole.SlotOf(4*time.Minute + since)
					f := Soon(c, model.SourceOf(c, whole.Cut(end-whole.SlotOf(time.Minute), end)), in(c, crossing(c)), seed+uint64(since))
					if most := f.TokenLoss.Most.Duration(); most > 0 && most <= time.Minute {
						decided = since
					}
				}
				switch {
				case loss == 0.01 && decided > 0:
					wrong++
				case loss == 0.05 && (decided == 0 || decided > 10*time.Second):
					t.Errorf("%v, %d: a token loss within a minute is certain after %v", sizes, seed, decided)
				case decided > 3500*time.Millisecond:
					slow++
				}
			}
		}
	}

	if n := 2 * len(seeds); slow > tier.MostMisses(n, 0.2) || wrong > tier.MostMisses(n, 0.02) {
		t.Errorf("of %d cases each, %d with 5 %% were slow, and %d with 1 %% were taken for worse", n, slow, wrong)
	}
}

// TestSoonKinds checks the time to the token loss for other kinds of trouble, in a cluster of 2+1 nodes with a token of 3.125 s.
func TestSoonKinds(t *testing.T) {
	ms := time.Millisecond
	both := func(model.Cluster) func(trace.Path) bool { return all }
	link0 := func(model.Cluster) func(trace.Path) bool { return func(p trace.Path) bool { return p.Link == 0 } }
	for _, tt := range []struct {
		name        string
		links       int
		paths       func(model.Cluster) func(trace.Path) bool // of those between the sites
		process     model.Process
		least, most time.Duration // of the time to the next token loss; zero: none is expected
	}{
		{"nothing", 1, both, model.Process{}, 0, 0},
		{"a cut is left out", 1, both, model.Process{Loss: 1}, 0, 0},
		{"one of two links is dead", 2, link0, model.Process{Loss: 1}, 0, 0},
		{"one of two links loses 60 %, and flaps", 2, link0, model.Process{Loss: 0.6}, 30 * time.Second, 5 * time.Minute},
		{"60 %", 1, both, model.Process{Loss: 0.6}, 3 * time.Second, 5 * time.Second},
		{"5 %", 1, both, model.Process{Loss: 0.05}, 8 * time.Second, 40 * time.Second},
		{"1 %", 1, both, model.Process{Loss: 0.01}, time.Minute, 10 * time.Minute},
		{"bursts", 1, both, model.Process{Bursts: []model.Burst{{Every: 5 * time.Second, Mean: 600 * ms}}}, 5 * time.Second, time.Minute},
		{"jitter too short for any timer", 1, both, model.Process{Delay: model.Delay{Usual: 5 * ms, P99: 100 * ms, P999: 150 * ms, Max: 200 * ms}}, 0, 0},
		{"a queue longer than the ping timeout", 1, both, model.Process{Delay: model.Delay{Usual: 2 * time.Second}}, 3 * time.Second, 4 * time.Second},
	} {
		c := fitCluster(3*time.Second, 125*ms, tt.links, 2, 1)
		if tt.process.Delay.Usual == 0 {
			tt.process.Delay.Usual = 5 * ms
		}
		ls := model.Lines{{Name: tt.name, Process: tt.process}}
		for _, p := range in(c, crossing(c)) {
			if tt.paths(c)(p) {
				ls[0].Paths = append(ls[0].Paths, p)
			}
		}
		var next []time.Duration
		rare := 0
		for seed := range uint64(9) {
			f := Soon(c, model.SourceOf(c, degrading(c, ls, 40*time.Second, rand.New(rand.NewPCG(seed, 3)))), ls[0].Paths, seed)
			mean, least, most := f.TokenLoss.Every.Duration(), f.TokenLoss.Least.Duration(), f.TokenLoss.Most.Duration()
			if !f.Enough || mean > 0 && (least > mean || most > 0 && most < mean) {
				t.Errorf("%s: %+v", tt.name, f)
			}
			if f.TokenLoss.Rare {
				rare, mean = rare+1, time.Hour
			}
			next = append(next, mean)
		}
		slices.Sort(next)
		if median := next[len(next)/2]; tt.most == 0 && rare < len(next)-1 || tt.most > 0 && (median < tt.least || median > tt.most) {
			t.Errorf("%s: the next token loss is expected after %v (%d of %d: none)", tt.name, next, rare, len(next))
		}
	}
}

func TestSoonWithoutData(t *testing.T) {
	c := fitCluster(time.Second, 0, 1, 2, 1)
	if f := Soon(c, model.SourceOf(c, &trace.Trace{Slot: testSlot}), in(c, crossing(c)), 1); f.Enough || f.Reason == "" {
		t.Errorf("%+v", f)
	}
}

func BenchmarkSoon(b *testing.B) {
	for _, size := range []struct {
		name  string
		links int
		sizes []int
	}{{"5x1", 1, []int{3, 2}}, {"32x3", 3, []int{16, 16}}} {
		c := fitCluster(3*time.Second, 125*time.Millisecond, size.links, size.sizes...)
		rec := degrading(c, wan(c, model.Process{Loss: 0.2}), 3*time.Second, rand.New(rand.NewPCG(1, 3)))
		b.Run(size.name, func(b *testing.B) {
			for b.Loop() {
				Soon(c, model.SourceOf(c, rec), in(c, crossing(c)), 1)
			}
		})
	}
}
