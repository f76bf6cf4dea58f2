package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestFirstShortGap plays one generated gap or stall on a line that has had none. It pages nobody. If it costs the token,
// the agents send one warning with the cure, and nothing for the next gap. The phase of knet's pings decides whether it does.
func TestFirstShortGap(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	var anyCostly atomic.Bool
	t.Cleanup(func() {
		if !anyCostly.Load() && !tier.IsNightly() { // At night, SEEDS may select a single gap.
			t.Error("no gap has cost the token")
		}
	})

	for _, seed := range tier.Series(t, 0, 6, 200) {
		g := generateGap(seed, 700*time.Millisecond)

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, g.line.Cluster, func(*node) {}, func(w *world) {
				w.pass(g.phase)

				if costly := g.play(w, func(string, *checker.Report) {}); !costly {
					if sent := w.Messages(); len(sent) > 0 {
						w.t.Errorf("%v has cost nothing, but sent %v\n%s", g, sent, timelines(w.Report(1)))
					}
					return
				}

				anyCostly.Store(true)
				w.t.Log(g, "has cost the token")
				w.pass(50 * time.Second)
				g.play(w, func(string, *checker.Report) {})

				sent := w.Messages()
				if len(sent) != 1 || sent[0].Critical || !gapWithCure.MatchString(sent[0].Text) {
					w.t.Errorf("%v has cost the token, and sent %v\n%s", g, sent, timelines(w.Report(1)))
				}
				if s := w.Report(1).Standing; s.State == checker.NotSafe {
					w.t.Errorf("%v has left the state %v", g, s.Reason)
				}
			})
		})
	}
}

// TestSecondShortGap: after a first short gap, another that costs nothing changes no state, and a cut is still announced
// within 2 s.
func TestSecondShortGap(t *testing.T) {
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 1, 6, 200) {
		g := generateGap(seed, 300*time.Millisecond)

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, g.line.Cluster, func(*node) {}, func(w *world) {
				w.pass(g.phase)
				g.play(w, func(string, *checker.Report) {})

				var restless string
				costly := g.play(w, func(name string, r *checker.Report) {
					if s := r.Standing; s.State != checker.Safe && restless == "" {
						restless = fmt.Sprintf("%s says %v: %v\n%s", name, s.State, s.Reason, timelines(r))
					}
				})
				if !costly && restless != "" {
					w.t.Errorf("after %v, %s", g, restless)
				}

				last := uint32(len(g.line.Cluster.Nodes()))
				w.SetNetwork([]scenario.Fault{g.line.Cluster.Isolate([]uint32{last})})
				w.expectMessage(2*time.Second, "lost contact with")
			})
		})
	}
}

// TestPairOfGaps: a route that fails and soon returns makes two gaps. They page nobody, and send at most one warning.
func TestPairOfGaps(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 4, 40) {
		g := generateGap(seed, 900*time.Millisecond)
		apart := time.Duration(5000+rand.New(rand.NewPCG(seed, 2)).IntN(7000)) * time.Millisecond

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, g.line.Cluster, func(*node) {}, func(w *world) {
				w.pass(g.phase)
				g.begin(w)
				w.pass(apart)
				g.play(w, func(string, *checker.Report) {})

				if sent := w.Messages(); len(sent) > 1 || len(sent) == 1 && sent[0].Critical {
					w.t.Errorf("%v came again after %v, and sent %v\n%s", g, apart, sent, timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestGapsInSuccession: gaps that cost the token again and again are critical, and that message has the cure as well.
func TestGapsInSuccession(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}
	g := shortGap{line: slowfault.Line{Cluster: cluster, Links: 1}, length: 1400 * time.Millisecond}

	inWorld(t, cluster, func(*node) {}, func(w *world) {
		if costly := g.play(w, func(string, *checker.Report) {}); !costly {
			w.t.Fatal("the first gap has cost nothing")
		}
		w.pass(50 * time.Second)

		for range 4 { // Two are a pair, and knet's pings miss the third.
			g.begin(w)
			w.pass(8 * time.Second)
		}

		sent := w.Messages()
		if len(sent) != 2 || !sent[1].Critical || !strings.Contains(sent[1].Text, "set `knet_ping_") {
			w.t.Errorf("sent %v\n%s", sent, timelines(w.Report(1)))
		}
	})
}

// TestRecurringGaps: from the second gap that costs the token, the cluster stays at risk, and the headline has the cure.
func TestRecurringGaps(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}
	g := shortGap{line: slowfault.Line{Cluster: cluster, Links: 1}, length: 1400 * time.Millisecond}

	inWorld(t, cluster, func(*node) {}, func(w *world) {
		for range 2 {
			if costly := g.play(w, func(string, *checker.Report) {}); !costly {
				w.t.Fatal("a gap has cost nothing")
			}
			w.pass(40 * time.Second)
		}

		var restless string
		g.play(w, func(name string, r *checker.Report) {
			if s := r.Standing; s.State != checker.AtRisk && restless == "" {
				restless = fmt.Sprintf("%s says %v: %v; %v\n%s", name, s.State, s.Reason, s.Advice, timelines(r))
			}
		})
		if restless != "" {
			w.t.Error(restless)
		}
		if s := w.Report(1).Standing; s.Instruction.Cure == nil {
			w.t.Errorf("after the gap the instruction is %q", s.Advice)
		}
	})
}

// TestFrequentGaps: a long line with a harmless gap every 15 s, as Starlink has, is not told as one that loses packets.
func TestFrequentGaps(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}
	g := shortGap{line: slowfault.Line{Cluster: cluster, Links: 1, Distance: 50 * time.Millisecond}, length: 550 * time.Millisecond}
	healthy := func(d direction) simnet.Link { return simnet.Link{Delay: g.usual(d)} }

	inWorldWith(t, cluster, healthy, func(*node) {}, func(w *world) {
		for range 8 {
			g.begin(w)
			w.pass(15 * time.Second)
		}

		if sent, s := w.Messages(), w.Report(1).Standing; len(sent) > 0 || s.State != checker.Safe {
			w.t.Errorf("sent %v, and says %v: %v\n%s", sent, s.State, s.Reason, timelines(w.Report(1)))
		}
	})
}

var gapWithCure = regexp.MustCompile("(?s)had a gap of .*Corosync lost the token.*set `knet_ping_")

// shortGap is a time in which a line loses all packets, or holds them up.
type shortGap struct {
	line          slowfault.Line
	phase, length time.Duration
	holds         bool
}

func generateGap(seed uint64, shortest time.Duration) shortGap {
	const longest = 1500 * time.Millisecond

	rng := rand.New(rand.NewPCG(seed, 1))

	line := slowfault.Generate(seed, time.Minute)
	line.Links, line.AtSender, line.Distance = line.Cluster.Links, false, 0

	return shortGap{
		line:   line,
		phase:  time.Duration(rng.IntN(1000)) * time.Millisecond,
		length: (shortest + time.Duration(rng.Int64N(int64(longest-shortest)))).Round(time.Millisecond),
		holds:  seed%3 == 0,
	}
}

func (g shortGap) String() string {
	return fmt.Sprintf("a gap of %v (holds packets: %v) in %v", g.length, g.holds, g.line.Cluster)
}

// play lets the gap and its effects pass, and reports whether the ring has formed again.
func (g shortGap) play(w *world, look func(name string, r *checker.Report)) (costly bool) {
	ring := w.Report(1).Corosync.RingID

	g.begin(w)
	w.watch(20*time.Second, look)

	return w.Report(1).Corosync.RingID != ring
}

// usual returns the delay of a path outside the gap.
func (g shortGap) usual(d direction) time.Duration {
	if g.line.Distance == 0 {
		return oneWay
	}
	return g.line.Usual(d.from, d.to)
}

func (g shortGap) begin(w *world) {
	end := time.Now().Add(g.length)

	w.setWeather(func(d direction) simnet.Link {
		switch left := time.Until(end); {
		case left <= 0 || !g.line.Has(d.from, d.to, d.link):
			return simnet.Link{Delay: g.usual(d)}
		case g.holds:
			return simnet.Link{Delay: g.usual(d) + left}
		}
		return simnet.Link{Delay: g.usual(d), Loss: 1}
	})
}
