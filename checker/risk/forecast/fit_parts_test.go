package forecast

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// The likelihood from powers of matrices equals that of the plain forward recursion.
func TestLikelihoodTwin(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 7))
	for range 50 {
		g := gilbert{p: rng.Float64() * 0.3, q: 0.1 + 0.89*rng.Float64(), every: 1 + 500*rng.Float64(), mean: 0.3 + 30*rng.Float64()}
		var s series
		for range 20 {
			n := 1 + rng.IntN(10)
			if rng.IntN(4) == 0 {
				n = rng.IntN(9000) + 1
			}
			s = append(s, trace.Stretch{Sample: trace.Sample{State: trace.State(rng.IntN(3))}, Until: n})
		}
		bad := g.mean / (g.mean + g.every)
		stay := math.Exp(-1/g.mean - 1/g.every)
		a, b, want := 1-bad, bad, 0.0
		for _, r := range s {
			for range r.Len() {
				a, b = a*(1-bad*(1-stay))+b*(1-bad)*(1-stay), a*bad*(1-stay)+b*(1-(1-bad)*(1-stay))
				switch lostBad := 1 - (1-g.p)*(1-g.q); r.State {
				case trace.Lost:
					a, b = a*g.p, b*lostBad
				case trace.Arrived:
					a, b = a*(1-g.p), b*(1-lostBad)
				}
				want += math.Log(a + b)
				a, b = a/(a+b), b/(a+b)
			}
		}
		var table [3]powers
		if got := g.likelihood(s, &table); math.Abs(got-want) > 1e-6*math.Abs(want) && !math.IsInf(got, -1) {
			t.Fatalf("%+v: %v, want %v", g, got, want)
		}
	}
}

// A record that is added in pieces gives the same digest as one added at once. Another record replaces it.
func TestDigestInPieces(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 2, 1)
	rng := rand.New(rand.NewPCG(9, 9))
	r := record(c, wan(c, model.Process{Loss: 0.05, Delay: model.Delay{Usual: 5 * time.Millisecond}}), 5*time.Minute, all, 0.1, rng)
	_, next := r.Span()
	whole, pieces := NewDigest(), NewDigest()
	whole.Add(r, next)
	for until := 0; until < next; until += 1 + rng.IntN(700) {
		pieces.Add(r, until)
	}
	pieces.Add(r, next)
	for p, want := range whole.paths {
		got := pieces.paths[p]
		if !slices.Equal(slices.Collect(got.deliveries.Between(0, next)), slices.Collect(want.deliveries.Between(0, next))) || got.delays.total != want.delays.total {
			t.Errorf("%v: %d stretches, want %d", p, got.deliveries.Runs(), want.deliveries.Runs())
		}
	}
	if time.Duration(pieces.next-pieces.first)*pieces.slot != 5*time.Minute {
		t.Errorf("window %v", time.Duration(pieces.next-pieces.first)*pieces.slot)
	}
	r.Start = r.Start.Add(time.Hour)
	pieces.Add(r, 200)
	if time.Duration(pieces.next-pieces.first)*pieces.slot != 10*time.Second {
		t.Errorf("window of a new record %v", time.Duration(pieces.next-pieces.first)*pieces.slot)
	}
}

// A digest stays small however many losses there are, and what it has dropped is unknown.
func TestDigestForgets(t *testing.T) {
	s := &trace.Series{}
	for range 20000 {
		s.Append(1, trace.Sample{State: trace.Lost})
		s.Append(1, trace.Sample{State: trace.Arrived})
	}
	r := &trace.Trace{Slot: testSlot, Paths: map[trace.Path]*trace.Series{{From: 1, To: 2}: s}}
	d := NewDigest()
	d.Add(r, s.Next())
	p := d.paths[trace.Path{From: 1, To: 2}]
	if n := p.deliveries.Runs(); n > digestMax || n < digestMax/2 {
		t.Errorf("%d stretches", n)
	}
	if known, _ := p.deliveries.Count(0, p.deliveries.First()); known > 0 || p.deliveries.First() == 0 {
		t.Errorf("%d slots are known before slot %d", known, p.deliveries.First())
	}
}

func TestGammaDraws(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, shape := range []float64{0.5, 1.5, 30} {
		var x []float64
		sum := 0.0
		for range 20000 {
			v := gamma(rng, shape)
			x = append(x, v)
			sum += v
		}
		near(t, "mean", sum/20000, shape, 1.03)
		slices.Sort(x)
		low, high := gammaInterval(shape, shape)
		near(t, "high", high, x[19000], 1.05)
		if math.Abs(low-x[1000]) > 0.05*shape {
			t.Errorf("shape %v: low %v, want %v", shape, low, x[1000])
		}
	}
}

func TestDelays(t *testing.T) {
	var h delays
	for i := range 40000 {
		d := 5 * time.Millisecond
		if i%2000 < 10 { // half a second in which a queue stands at 80 ms: 0.5 %
			d = 80 * time.Millisecond
		}
		h.add(d, 1)
	}
	d := h.delay(testSlot)
	near(t, "usual", d.Usual.Seconds(), 0.005, 1.1)
	near(t, "99 %", d.P99.Seconds(), 0.005, 1.1)
	near(t, "99.9 %", d.P999.Seconds(), 0.080, 1.1)
	near(t, "most", d.Max.Seconds(), 0.080, 1.01)
	near(t, "queue", d.Step.Seconds(), 0.25, 1.1) // half a slot for each of ten slow packets: the certain part
}

// If the network gets worse, the fit uses only the time afterwards.
func TestChangeShortensTheWindow(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 2, 1)
	rng := rand.New(rand.NewPCG(3, 9))
	good := record(c, wan(c, model.Process{Loss: 0.001, Delay: model.Delay{Usual: 5 * time.Millisecond}}), 40*time.Minute, all, 0, rng)
	bad := record(c, wan(c, model.Process{Loss: 0.03, Delay: model.Delay{Usual: 5 * time.Millisecond}}), 20*time.Minute, all, 0, rng)
	for p, s := range bad.Paths {
		for slot := 0; slot < s.Next(); {
			v, until := s.Run(slot)
			good.Paths[p].Append(until-slot, v)
			slot = until
		}
	}
	f := fitOf(c, good)
	if f.Window > 30*time.Minute || f.Window < 14*time.Minute {
		t.Errorf("window %v, steady %v", f.Window, f.Steady)
	}
	near(t, "loss", lossOf(f.Lines, trace.Path{From: 1, To: 3}), 0.03, 1.5)
}

// A node that is off for minutes is not a fault of the network, but a path that fails for as long is.
func TestAbsenceIsNoOutage(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 2, 3)
	off := func(paths []trace.Path) Fitted {
		rng := rand.New(rand.NewPCG(3, 4))
		r := record(c, model.Lines{{Paths: in(c, all), Process: model.Process{Delay: model.Delay{Usual: time.Millisecond}}}}, 10*time.Minute, all, 0, rng)
		for _, p := range paths {
			r.Paths[p].Append(100*20, trace.Sample{State: trace.Lost})
		}
		for _, s := range r.Paths {
			s.AppendTo(700*20, trace.Sample{State: trace.Arrived, Delay: time.Millisecond})
			s.Append(10*60*20, trace.Sample{State: trace.Arrived, Delay: time.Millisecond})
		}
		return fitOf(c, r)
	}
	if f := off(in(c, seenBy(2))); len(withBursts(f.Lines)) > 0 {
		t.Errorf("a node that was off:\n%s", describe(withBursts(f.Lines)))
	}
	f := off([]trace.Path{{From: 1, To: 2}, {From: 2, To: 1}})
	b := withBursts(f.Lines)
	if len(b) != 1 || b[0].Name != "a1 - a2, link 0" || b[0].Process.Bursts[0].Seen != 1 {
		t.Errorf("a path that was dead:\n%s", describe(b))
	}
	near(t, "length", b[0].Process.Bursts[0].Mean.Seconds(), 100, 1.3)
}

// Rare outages and short bursts are two kinds.
func TestKindsOfBursts(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 3, 2)
	rng := rand.New(rand.NewPCG(3, 6))
	paths := in(c, func(p trace.Path) bool { return siteA(p.From) != siteA(p.To) })
	ls := append(wan(c, model.Process{Loss: 0.002, Delay: model.Delay{Usual: 5 * time.Millisecond}}), model.Line{Paths: paths, Process: model.Process{Bursts: []model.Burst{
		{Every: 30 * time.Second, Mean: 120 * time.Millisecond}, {Every: 40 * time.Minute, Mean: 20 * time.Second},
	}}})
	f := fitOf(c, record(c, ls, 2*time.Hour, seenBy(1), 0, rng))
	found, rest := mainBursts(f.Lines)
	if found.Name != "a - b, link 0" || rest > 0.1 || len(found.Process.Bursts) != 2 {
		t.Fatalf("got\n%s", describe(withBursts(f.Lines)))
	}
	near(t, "short ones every", found.Process.Bursts[0].Every.Seconds(), 30, 1.3)
	near(t, "short ones last", found.Process.Bursts[0].Mean.Seconds(), 0.12, 1.3)
	near(t, "outages last", found.Process.Bursts[1].Mean.Seconds(), 20, 3)
}
