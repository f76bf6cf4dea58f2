package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestSecondShortGap: after a first short gap, another changes no state, and a cut is still announced within 2 s.
func TestSecondShortGap(t *testing.T) {
	tier.NoRace(t)

	const gap = 400 * time.Millisecond
	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 1}

	inWorld(t, cluster, func(*node) {}, func(w *world) {
		w.cutFor([]uint32{3}, gap)
		w.pass(15 * time.Second)

		staysSafe := func(name string, r *checker.Report) {
			if r.Standing.State != checker.Safe {
				w.t.Fatalf("%s says %v: %v\n%s", name, r.Standing.State, r.Standing.Reason, timelines(r))
			}
		}
		w.SetNetwork([]scenario.Fault{cluster.Isolate([]uint32{3})})
		w.watch(gap, staysSafe)
		w.SetNetwork(nil)
		w.watch(15*time.Second, staysSafe)

		w.SetNetwork([]scenario.Fault{cluster.Isolate([]uint32{3})})
		w.expectMessage(2*time.Second, "b1 lost contact with")
	})
}

// TestFirstShortGap plays one generated gap or stall on a line that has had none. It pages nobody. If it costs the token,
// one warning names it with its cure, and the next gap is no news. That depends on the phase of knet's pings.
func TestFirstShortGap(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 6, 200) {
		g := generateGap(seed)

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, g.line.Cluster, func(*node) {}, func(w *world) {
				w.pass(g.phase)

				if costly := g.play(w); !costly {
					if sent := w.Messages(); len(sent) > 0 {
						w.t.Errorf("%v has cost nothing, but sent %v\n%s", g, sent, timelines(w.Report(1)))
					}
					return
				}

				w.t.Log(g, "has cost the token")
				w.pass(50 * time.Second)
				g.play(w)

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

var gapWithCure = regexp.MustCompile("(?s)had a gap of .*Corosync lost the token.*set `knet_ping_")

// shortGap is a time in which a line loses all packets, or holds them up.
type shortGap struct {
	line          slowfault.Line
	phase, length time.Duration
	holds         bool
}

func generateGap(seed uint64) shortGap {
	rng := rand.New(rand.NewPCG(seed, 1))

	line := slowfault.Generate(seed, time.Minute)
	line.Links, line.AtSender = line.Cluster.Links, false

	return shortGap{
		line:   line,
		phase:  time.Duration(rng.IntN(1000)) * time.Millisecond,
		length: time.Duration(700+rng.IntN(800)) * time.Millisecond,
		holds:  seed%3 == 0,
	}
}

func (g shortGap) String() string {
	return fmt.Sprintf("a gap of %v (holds packets: %v) in %v", g.length, g.holds, g.line.Cluster)
}

// play lets the gap and its effects pass, and reports whether the ring has formed again.
func (g shortGap) play(w *world) (costly bool) {
	ring, end := w.Report(1).Corosync.RingID, time.Now().Add(g.length)

	w.setWeather(func(d direction) simnet.Link {
		switch left := time.Until(end); {
		case left <= 0 || !g.line.Has(d.from, d.to, d.link):
			return simnet.Link{Delay: oneWay}
		case g.holds:
			return simnet.Link{Delay: oneWay + left}
		}
		return simnet.Link{Delay: oneWay, Loss: 1}
	})
	w.pass(20 * time.Second)

	return w.Report(1).Corosync.RingID != ring
}
