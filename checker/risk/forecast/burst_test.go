package forecast

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// uncut simulates whole bursts, however long.
func uncut(t *testing.T, c model.Cluster, l model.Line, n int, rng *rand.Rand) (s stratum) {
	t.Helper()
	b := l.Process.Bursts[0]
	for range n {
		length := time.Duration(rng.ExpFloat64() * float64(b.Mean))
		net := model.Lines{}.Network(c, rng)
		net.Fail(l.Paths, b.Loss, before, before+length)
		until := before + length + after + 4*c.Timeouts.Token
		out, err := model.Run(c, net, model.Settings{Rand: rng}, until)
		if err != nil {
			t.Fatal(err)
		}
		var sum [events]float64
		for i, x := range eventsOf(out) {
			sum[i] = float64(x)
		}
		s.add(eventsOf(out), sum, until.Hours())
	}
	return s
}

// A long burst gives the same rates as if it were simulated to its end, whether the ring is quiet after a while or not.
func TestLongBurstsTwin(t *testing.T) {
	tier.Nightly(t)
	c := fitCluster(time.Second, 0, 1, 2, 1)
	both := acrossSites2(c)
	for _, tt := range []struct {
		name  string
		paths []trace.Path
		loss  float64
		mean  time.Duration
	}{
		{"outage", both, 1, 5 * time.Minute},
		{"outage of one direction", in(c, func(p trace.Path) bool { return p.To == 3 }), 1, 5 * time.Minute},
		{"outage between two nodes", in(c, func(p trace.Path) bool { return p.From+p.To == 3 }), 1, 5 * time.Minute},
		{"half is lost", both, 0.5, 5 * time.Minute},
		{"some is lost", both, 0.05, 5 * time.Minute},
		{"some is lost, not for long", both, 0.05, 30 * time.Second},
	} {
		l := model.Line{Name: "x", Paths: tt.paths, Process: model.Process{Bursts: []model.Burst{{Every: 1000 * time.Hour, Mean: tt.mean, Loss: tt.loss}}}}
		want := uncut(t, c, l, 100, rand.New(rand.NewPCG(1, 17)))
		e := newEnsemble(c, Fitted{Lines: model.Lines{l}}, rand.New(rand.NewPCG(2, 17)))
		for range 150 {
			if err := e.burst(0); err != nil {
				t.Fatal(err)
			}
		}
		got := &e.rare[0]
		for i := range events {
			a, b := got.sum[i]/got.n, want.sum[i]/want.n
			deviation := math.Sqrt((got.sum2[i]/got.n-a*a)/got.n + (want.sum2[i]/want.n-b*b)/want.n)
			t.Logf("%s, kind %d: %.2f, whole bursts %.2f, standard deviation %.2f", tt.name, i, a, b, deviation)
			if math.Abs(a-b) > 3*deviation+1e-9 || deviation > 0.25*b+0.05 {
				t.Errorf("%s, kind %d: %.2f, whole bursts %.2f, standard deviation %.2f", tt.name, i, a, b, deviation)
			}
		}
		if hours := want.time / want.n; math.Abs(got.time/got.n-hours) > 0.3*hours {
			t.Errorf("%s: stands for %.3f hours, whole bursts %.3f", tt.name, got.time/got.n, hours)
		}
	}
}

// One piece of the forecast is short, however long an outage was, because probes wait for it.
func TestForecastInShortPieces(t *testing.T) {
	c := fitCluster(3*time.Second, 125*time.Millisecond, 1, 3, 2)
	day := model.Burst{Every: 23 * time.Hour, Mean: 44 * time.Minute, Seen: 1, Longest: 44 * time.Minute}
	ls := append(wan(c, model.Process{Delay: model.Delay{Usual: 5 * time.Millisecond}}),
		model.Line{Name: "x", Paths: acrossSites(c), Process: model.Process{Bursts: []model.Burst{day}}})
	e := newEnsemble(c, Fitted{Lines: ls, Window: 24 * time.Hour, Known: 1}, rand.New(rand.NewPCG(1, 15)))
	last, cut := time.Duration(0), 0
	for range 20 {
		if !e.round() {
			t.Fatal(e.err)
		}
		if piece := e.simulated - last; piece > 4*halfTrial {
			t.Errorf("%v in one piece", piece)
		}
		last = e.simulated
		cut += btoi(e.rare[0].time > e.rare[0].n*(4*halfTrial).Hours())
	}
	if cut == 0 {
		t.Error("no burst was long")
	}
}

// Events at the start of a ring that begins within a burst do not count.
func TestBurstsBegunBefore(t *testing.T) {
	tier.Nightly(t)
	c := fitCluster(time.Second, 0, 1, 2, 1)
	ls := model.Lines{{Name: "x", Paths: acrossSites2(c), Process: model.Process{Bursts: []model.Burst{{Every: 10 * time.Minute, Mean: 10 * time.Minute}}}}}
	want := exact(t, c, ls, 20, rand.New(rand.NewPCG(1, 18)))
	f := Fitted{Lines: ls, Known: 1, Window: 1000 * time.Hour, Steady: true}
	got := Predict(c, f, rand.New(rand.NewPCG(2, 18)), rounds(200))
	for i, e := range []Rate{got.LinkFlap, got.TokenLoss, got.Split, got.QuorumLoss} {
		near(t, "kind "+string(rune('0'+i)), e.PerHour, want[i], 2)
	}
}
