package forecast

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// rounds returns a function that ends a forecast after n rounds.
func rounds(n int) func() bool {
	return func() bool { n--; return n > 0 }
}

// labRows are results of a real Corosync in four minutes each, with independent loss between two sites in both directions, one link and a round
// trip of 10 ms.
var labRows = []struct {
	loss        float64
	sizes       []int
	token       time.Duration
	coefficient time.Duration
	perMinute   float64 // times the ring re-formed
	downs       float64 // in four minutes
}{
	{0.01, []int{2, 1}, 1000, 0, 7.75, 35},
	{0.01, []int{2, 1}, 3000, 125, 0.75, 22},
	{0.01, []int{3, 2}, 1000, 0, 6.5, 94},
	{0.01, []int{3, 2}, 3000, 125, 0.25, 44},
	{0.05, []int{2, 1}, 1000, 0, 12.5, 78},
	{0.05, []int{2, 1}, 3000, 125, 3.75, 59},
	{0.05, []int{3, 2}, 1000, 0, 13.0, 242},
	{0.05, []int{3, 2}, 3000, 125, 4.25, 150},
	{0.10, []int{2, 1}, 1000, 0, 12.5, 97},
	{0.10, []int{2, 1}, 3000, 125, 4.5, 75},
	{0.10, []int{3, 2}, 1000, 0, 10.25, 289},
	{0.10, []int{3, 2}, 3000, 125, 3.5, 226},
}

// A forecast from twenty minutes of probes with a known loss is within a factor of two of a real Corosync. Two rows rest on three events and on
// one: there the interval must include a quarter or four times the count.
func TestForecastAgainstLab(t *testing.T) {
	tier.Long(t)

	var table strings.Builder
	for i, row := range labRows {
		rng := rand.New(rand.NewPCG(uint64(i), 3))
		c := fitCluster(row.token*time.Millisecond, row.coefficient*time.Millisecond, 1, row.sizes...)
		ls := wan(c, model.Process{Loss: row.loss, Delay: model.Delay{Usual: 5 * time.Millisecond}})
		f := present(c, record(c, ls, 20*time.Minute, seenBy(1), 0.05, rng))
		got := Predict(c, f, rng, rounds(25))
		if !got.Enough {
			t.Fatalf("%v: %s", row, got.Reason)
		}
		loss, flap := got.TokenLoss, got.LinkFlap
		fmt.Fprintf(&table, "%4.0f %% %v %4d: %5.2f per min, forecast %5.2f (%.2f to %.2f); %3.0f downs, %3.0f (%.0f to %.0f)\n", row.loss*100, row.sizes, row.token,
			row.perMinute, loss.PerHour/60, loss.Low/60, loss.High/60, row.downs, flap.PerHour/15, flap.Low/15, flap.High/15)
		room := 2.0
		if row.perMinute < 1 {
			room = 4
		}
		near(t, fmt.Sprint(row, " token losses"), loss.PerHour/60, row.perMinute, room)
		near(t, fmt.Sprint(row, " link downs"), flap.PerHour/15, row.downs, 1.5)
	}
	t.Log("\n" + table.String())
}

// exact returns the events per hour of the model on known lines, without forced bursts.
func exact(t *testing.T, c model.Cluster, ls model.Lines, hours int, rng *rand.Rand) (rates [events]float64) {
	t.Helper()
	for range hours {
		out, err := model.Run(c, ls.Network(c, rng), model.Settings{Rand: rng}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		for i, n := range [events]int{out.LinkDowns, out.Disruptions, out.Splits, out.QuorumLosses} {
			rates[i] += float64(n) / float64(hours)
		}
	}
	return rates
}

// acrossSites returns all paths between the sites.
func acrossSites(c model.Cluster) []trace.Path {
	return in(c, func(p trace.Path) bool { return crossing(c)(p) })
}

// Two links over one line of a provider fail together, so there is no redundancy. If the same losses were independent, they would not cost a token
// in years.
func TestSharedDowntimesOfTwoLinks(t *testing.T) {
	tier.Nightly(t)
	c := fitCluster(3*time.Second, 125*time.Millisecond, 2, 3, 2)
	burst := model.Burst{Every: 4 * time.Minute, Mean: 1200 * time.Millisecond}
	shared := append(wan(c, model.Process{Delay: model.Delay{Usual: 5 * time.Millisecond}}), model.Line{Paths: acrossSites(c), Process: model.Process{Bursts: []model.Burst{burst}}})
	apart := wan(c, model.Process{Bursts: []model.Burst{burst}, Delay: model.Delay{Usual: 5 * time.Millisecond}})
	rng := rand.New(rand.NewPCG(1, 12))
	want := exact(t, c, shared, 10, rng)
	f := present(c, record(c, shared, 3*time.Hour, seenBy(1), 0.05, rng))
	got := Predict(c, f, rng, rounds(60))
	t.Logf("%.2f token losses an hour, forecast %+v", want[tokenLoss], got.TokenLoss)
	near(t, "token losses", got.TokenLoss.PerHour, want[tokenLoss], 2)

	g := present(c, record(c, apart, 3*time.Hour, seenBy(1), 0.05, rng))
	without := exact(t, c, apart, 10, rng)
	alone := Predict(c, g, rng, rounds(60))
	t.Logf("independent links: %.2f token losses an hour, forecast %+v", without[tokenLoss], alone.TokenLoss)
	if x := alone.TokenLoss; x.Low > without[tokenLoss]*1.2 || x.High < without[tokenLoss]/1.2 || without[tokenLoss] > want[tokenLoss]/4 {
		t.Errorf("independent links: %+v, want %.2f", x, without[tokenLoss])
	}
}

// The intervals hold the true rate about as often as they should, however short the record.
func TestIntervalsHoldTheTruth(t *testing.T) {
	tier.Nightly(t)
	c := fitCluster(1000*time.Millisecond, 0, 1, 2, 1)
	ls := append(wan(c, model.Process{Loss: 0.001, Delay: model.Delay{Usual: 5 * time.Millisecond}}), model.Line{Paths: acrossSites2(c), Process: model.Process{Bursts: []model.Burst{
		{Every: 90 * time.Second, Mean: 250 * time.Millisecond},
	}}})
	want := exact(t, c, ls, 20, rand.New(rand.NewPCG(1, 13)))
	const records = 24
	var held [2]int
	for seed := range uint64(records) {
		rng := rand.New(rand.NewPCG(seed, 14))
		f := present(c, record(c, ls, 12*time.Minute, all, 0, rng))
		got := Predict(c, f, rng, rounds(12))
		for i, e := range []Rate{got.LinkFlap, got.TokenLoss} {
			if e.Low <= want[i] && want[i] <= e.High {
				held[i]++
			}
		}
	}
	t.Logf("true rates %.2f; held in %d and %d of %d", want[:2], held[0], held[1], records)
	for i, n := range held {
		if n < records*3/4 {
			t.Errorf("kind %d: %d of %d intervals hold the truth", i, n, records)
		}
	}
}

func acrossSites2(c model.Cluster) []trace.Path {
	return in(c, func(p trace.Path) bool { return (p.From == 3) != (p.To == 3) })
}

func TestNotEnoughData(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 2, 1)
	for _, tt := range []struct {
		length        time.Duration
		unknown, loss float64
		want          string
		wait          time.Duration
	}{
		{time.Hour, 1, 0, "no path was measured", 0},
		{time.Hour, 0.7, 0, "no measurements for 70", 0},
		{40 * time.Second, 0, 0, "the probes cover 40 s, and a forecast needs 10 min", 560 * time.Second},
		{90 * time.Second, 0, 0.1, "the probes cover 1.5 min", 510 * time.Second},
		{3 * time.Minute, 0, 0.1, "", 0},
		{11 * time.Minute, 0.1, 0, "", 0},
	} {
		rng := rand.New(rand.NewPCG(1, 1))
		got := Predict(c, present(c, record(c, wan(c, model.Process{Loss: tt.loss}), tt.length, all, tt.unknown, rng)), rng, rounds(1))
		if got.Enough != (tt.want == "") || !strings.Contains(got.Reason, tt.want) || got.Wait.Duration() != tt.wait {
			t.Errorf("%+v: %+v", tt, got)
		}
		if !got.Enough && got.TokenLoss != (Rate{}) {
			t.Errorf("%+v: figures without data: %+v", tt, got)
		}
	}
}

// A rate is never lower than the record can show. With more known data it can be lower. Time without measurements does not count.
func TestRareIsBoundedByTheRecord(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 2, 1)
	ls := wan(c, model.Process{Delay: model.Delay{Usual: 5 * time.Millisecond}})
	for _, tt := range []struct {
		window time.Duration
		known  float64
	}{{10 * time.Minute, 1}, {time.Hour, 1}, {time.Hour, 0.6}, {5 * time.Hour, 1}} {
		rng := rand.New(rand.NewPCG(1, 1))
		got := Predict(c, present(c, record(c, ls, tt.window, all, 1-tt.known, rng)), rng, rounds(100))
		least := got.TokenLoss.Least.Duration()
		if watched := time.Duration(tt.known * float64(tt.window)); !got.TokenLoss.Rare || least > watched*34/100 || least < watched/4 {
			t.Errorf("%v of %v known: %+v", watched, tt.window, got.TokenLoss)
		}
	}
}

// A forecast is about the network as it is. A loss that was repaired, a cut and a single gap are not expected back.
func TestPastFaultsAreNotExpected(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 2, 1)
	for name, fault := range map[string]struct {
		loss  float64
		lasts time.Duration
	}{"loss": {0.1, 5 * time.Minute}, "cut": {1, time.Minute}, "gap": {1, 2500 * time.Millisecond}} {
		rng := rand.New(rand.NewPCG(1, 1))
		rec := record(c, nil, 30*time.Minute, all, 0, rng)
		for _, p := range acrossSites(c) {
			var lost []trace.Stretch
			for slot := rec.SlotOf(10 * time.Minute); slot < rec.SlotOf(10*time.Minute+fault.lasts); slot++ {
				if rng.Float64() < fault.loss {
					lost = append(lost, trace.Stretch{State: trace.Lost, From: slot, Until: slot + 1})
				}
			}
			rec.Paths[p] = rec.Paths[p].With(lost)
		}

		if got := Predict(c, present(c, rec), rng, rounds(20)); !got.Enough || !got.LinkFlap.Rare || !got.TokenLoss.Rare {
			t.Errorf("%s: %s", name, got.Text)
		}
	}
}

// The whole record keeps a dead link, whose spare may be lossy. It leaves out what makes a cut of all links.
func TestPastKeepsDeadLinks(t *testing.T) {
	const s = time.Second
	type span struct{ from, until time.Duration }

	c := fitCluster(3*s, 0, 2, 2, 1)
	for name, test := range map[string]struct {
		down [2]span
		gaps [2]int
	}{
		"one link":              {[2]span{{60 * s, 160 * s}}, [2]int{1, 0}},
		"both":                  {[2]span{{60 * s, 160 * s}, {60 * s, 160 * s}}, [2]int{0, 0}},
		"the spare for a while": {[2]span{{60 * s, 160 * s}, {100 * s, 120 * s}}, [2]int{1, 0}},
		"overlapping":           {[2]span{{60 * s, 100 * s}, {80 * s, 120 * s}}, [2]int{0, 0}},
		"in turn":               {[2]span{{60 * s, 100 * s}, {120 * s, 160 * s}}, [2]int{1, 1}},
	} {
		rec := record(c, nil, 5*time.Minute, all, 0, rand.New(rand.NewPCG(1, 1)))
		for _, p := range acrossSites(c) {
			if down := test.down[p.Link]; down.until > 0 {
				rec.Paths[p] = rec.Paths[p].With([]trace.Stretch{{State: trace.Lost, From: rec.SlotOf(down.from), Until: rec.SlotOf(down.until)}})
			}
		}

		sample := model.SourceOf(c, rec).Past(c.Paths())
		for _, p := range acrossSites(c) {
			if got := sample.Path(p).Gaps; len(got) != test.gaps[p.Link] {
				t.Errorf("%s: %v has the gaps %v, want %d", name, p, got, test.gaps[p.Link])
			}
		}
	}
}

// The cost of a forecast: one sample, and as many rounds as there is time for. The record has all paths.
func BenchmarkForecast(b *testing.B) {
	for _, loss := range []float64{0, 0.001, 0.05} {
		for _, sizes := range [][]int{{3, 2}, {16, 16}} {
			rng := rand.New(rand.NewPCG(1, 3))
			c := fitCluster(3*time.Second, 125*time.Millisecond, 1, sizes...)
			ls := append(wan(c, model.Process{Loss: loss, Delay: model.Delay{Usual: 5 * time.Millisecond}}),
				model.Line{Paths: acrossSites(c), Process: model.Process{Bursts: []model.Burst{{Every: 2 * time.Minute, Mean: 300 * time.Millisecond}}}})
			source := model.SourceOf(c, record(c, ls, 20*time.Minute, all, 0.02, rng))

			var s *model.Sample
			b.Run(fmt.Sprint("sample/", loss, sizes), func(b *testing.B) {
				for b.Loop() {
					s = source.Present(c.Paths(), time.Hour, 0)
				}
			})
			b.Run(fmt.Sprint("round/", loss, sizes), func(b *testing.B) {
				for b.Loop() {
					Predict(c, s, rng, rounds(1))
				}
			})
		}
	}
}
