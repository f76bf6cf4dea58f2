package forecast

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Paths that are not measured are assumed to be like measured ones, and the forecast mentions that.
func TestGuessedPaths(t *testing.T) {
	c := fitCluster(3*time.Second, 0, 1, 2, 2)
	rng := rand.New(rand.NewPCG(3, 5))
	r := record(c, wan(c, model.Process{Loss: 0.02, Delay: model.Delay{Usual: 5 * time.Millisecond}}), 10*time.Minute,
		func(p trace.Path) bool { return p.From == 1 && p.To == 3 }, 0, rng)
	s := present(c, r)
	f := Predict(c, s, rng, rounds(1))
	near(t, "loss of the other direction of other nodes", s.Path(trace.Path{From: 4, To: 2}).Loss, 0.02, 1.3)
	if f.Guessed != 7 || f.Blind != 4 {
		t.Errorf("%+v", f)
	}
}

// Paths that are not measured are no evidence of a good network: their packets count as unknown, unless there are similar paths.
func TestForecastWithFewAgents(t *testing.T) {
	sites, one := []int{3, 2}, []int{5}
	for _, tt := range []struct {
		name            string
		sizes           []int
		configured      bool
		probed          func(trace.Path) bool
		known           float64
		guessed, unseen int
		want            string // reason; empty: there is a forecast
	}{
		{"all agents", one, false, all, 1, 0, 0, ""},
		{"one of five in one place", one, false, seenBy(1), 0.4, 0, 12, "no measurements for 60 % of the packets; 12 of 20 paths were not measured"},
		{"two of five in one place", one, false, func(p trace.Path) bool { return seenBy(1)(p) || seenBy(2)(p) }, 0.7, 0, 6, ""},
		{"one of five, two sites", sites, true, seenBy(1), 0.8, 10, 2, ""},
		{"one direction of one path", sites, true, func(p trace.Path) bool { return p == trace.Path{From: 1, To: 4} }, 1.0 / 9, 11, 8, "19 of 20 paths were not measured"},
	} {
		c := fitCluster(3*time.Second, 125*time.Millisecond, 1, tt.sizes...)
		ls := append(model.Lines{{Paths: in(c, all), Process: model.Process{Delay: model.Delay{Usual: 150 * time.Microsecond}}}}, wan(c, model.Process{Delay: model.Delay{Usual: 5 * time.Millisecond}})...)
		r := record(c, ls, 10*time.Minute, tt.probed, 0, rand.New(rand.NewPCG(3, 7)))
		for _, p := range in(c, all) {
			if r.Paths[p] == nil { // the path is known, but not the outcome of its packets
				r.Paths[p] = &trace.Series{}
				r.Paths[p].Append(10*60*20, trace.Sample{})
			}
		}
		for i := range c.Nodes {
			if !tt.configured {
				c.Nodes[i].Site = ""
			}
		}
		s := present(c, r)
		got := Predict(c, s, rand.New(rand.NewPCG(1, 1)), rounds(1))
		if known := evidenceOf(s, c.Paths()).known; math.Abs(known-tt.known) > 1e-3 {
			t.Errorf("%s: known %.3f", tt.name, known)
		}
		if got.Enough != (tt.want == "") || !strings.Contains(got.Reason, tt.want) || got.Guessed != tt.guessed || got.Blind != tt.unseen || got.Paths != 20 {
			t.Errorf("%s: %+v", tt.name, got)
		}
	}
}
