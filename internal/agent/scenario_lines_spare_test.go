package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/preflight"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestLossySpare: a link that loses much beside a sound one costs no token. The risk that the headline names has an incident.
func TestLossySpare(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 2}

	inWorld(t, cluster, func(*node) {}, func(w *world) {
		w.SetNetwork([]scenario.Fault{cluster.Between([]uint32{1, 2}, []uint32{3}, 1, 0.04)})
		w.pass(150 * time.Second)

		r := w.Report(1)
		if len(r.Incidents) != 1 || r.Standing.State != checker.AtRisk || r.Standing.Instruction.Action != incident.ActionStopLoss {
			w.t.Errorf("%v: %v; %v\n%s", r.Standing.State, r.Standing.Reason, r.Standing.Advice, timelines(r))
		}

		w.SetNetwork(nil)
		w.pass(100 * time.Second)

		if r := w.Report(1); len(r.Incidents) > 0 || r.Standing.State != checker.Safe {
			w.t.Errorf("after the repair %v: %v\n%s", r.Standing.State, r.Standing.Reason, timelines(r))
		}
	})
}

// TestMessagesOfLossySpare: a spare link that loses a little sends nothing until the cluster depends on it. One that loses
// much sends a warning.
func TestMessagesOfLossySpare(t *testing.T) {
	tier.Nightly(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 2}

	for loss, want := range map[float64]int{0.015: 0, 0.025: 0, 0.04: 1} {
		t.Run(fmt.Sprint(loss), func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				lossy := cluster.Between([]uint32{1, 2}, []uint32{3}, 1, loss)
				w.SetNetwork([]scenario.Fault{lossy})
				w.pass(13 * time.Minute)

				if r, sent := w.Report(1), w.Messages(); len(sent) != want || r.Standing.State != checker.AtRisk {
					w.t.Errorf("%v, and sent %v\n%s", r.Standing.State, sent, timelines(r))
				}

				w.SetNetwork([]scenario.Fault{lossy, cluster.Between([]uint32{1, 2}, []uint32{3}, 0, 1)})
				w.expectMessage(15*time.Second, "[critical]")
			})
		})
	}
}

// TestAcceptedLoss: harmless loss on the spare link, or on both, is a risk by default. With a limit above it, the cluster stays
// Safe and silent, until it depends on such a link.
func TestAcceptedLoss(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 2}

	for _, seed := range tier.Series(t, 0, 1, 12) {
		rng := rand.New(rand.NewPCG(seed, 7))

		losses := linkLosses{0, 0.015 + 0.035*rng.Float64()}
		if seed%2 == 1 {
			losses = linkLosses{0.015, 0.015}
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("the links lose %.3f", losses)

			inWorldWith(t, cluster, longLine(linkLosses{}), func(*node) {}, func(w *world) {
				w.pass(time.Duration(rng.IntN(5000)) * time.Millisecond)
				w.setWeather(longLine(losses))
				w.pass(tier.Pick(0, 100*time.Second, 3*time.Minute))

				s := w.Report(1).Standing
				if s.State != checker.AtRisk || !strings.Contains(s.Detail.String(), "% of its packets") {
					w.t.Errorf("by default %v: %v; %v", s.State, s.Reason, s.Detail)
				}
				byDefault, _ := w.ask(1, preflight.Question{Link: "0"})

				for _, n := range cluster.Nodes() {
					settings := w.node(n.ID).Settings()
					settings.FailingLoss = math.Ceil(100*losses[1]+1) / 100
					w.node(n.ID).Reload(settings)
				}
				w.pass(70 * time.Second)
				w.expectSafeAndSilent(tier.Pick(0, 20*time.Second, 12*time.Minute))

				if answer, text := w.ask(1, preflight.Question{Link: "0"}); answer.Verdict >= byDefault.Verdict {
					w.t.Errorf("preflight has not changed its verdict: %s", text)
				}

				w.setWeather(longLine(linkLosses{1, losses[1]}))
				w.expectMessage(30*time.Second, "[critical]")
			})
		})
	}
}

// TestLastOfLossyLinks: Corosync tolerates loss on two links only while it has both. If one fails, that is paged at
// once. Its repair pages nobody.
func TestLastOfLossyLinks(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 2}

	for _, seed := range tier.Series(t, 0, 1, 12) {
		rng := rand.New(rand.NewPCG(seed, 8))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorldWith(t, cluster, longLine(linkLosses{}), func(*node) {}, func(w *world) {
				loss := 0.01 + 0.005*rng.Float64()
				losses := linkLosses{loss, loss}
				w.setWeather(longLine(losses))
				w.pass(2*time.Minute + time.Duration(rng.IntN(30))*time.Second)

				losses[seed%2] = 1
				w.setWeather(longLine(losses))
				w.expectMessage(15*time.Second, "repair the link that is down")
				w.pass(tier.Pick(0, time.Minute, 3*time.Minute))

				w.setWeather(longLine(linkLosses{loss, loss}))
				w.pass(tier.Pick(0, 10*time.Second, 8*time.Minute))

				sent := w.Messages()
				pages := slices.DeleteFunc(slices.Clone(sent), func(m scenario.Message) bool { return !strings.HasPrefix(m.Text, "[critical]") })
				if len(pages) != 1 || len(sent) != tier.Pick(0, 1, 2) {
					w.t.Errorf("sent %v\n%s", sent, timelines(w.Report(1)))
				}
			})
		})
	}
}

// TestCostlyLineLosesLink: the page about a line that was announced on both links asks for the link that has failed.
func TestCostlyLineLosesLink(t *testing.T) {
	tier.Nightly(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 2}

	inWorldWith(t, cluster, longLine(linkLosses{}), func(*node) {}, func(w *world) {
		w.setWeather(longLine(linkLosses{0.035, 0.035}))
		w.expectMessage(3*time.Minute, "[warning]")

		w.setWeather(longLine(linkLosses{0.035, 1}))
		w.expectMessage(15*time.Second, "repair the link that is down. Do not work on link 0")
	})
}

// linkLosses has the share of the packets that each link loses.
type linkLosses [2]float64

// longLine puts node 3 at a distance of 11 ms, and lets its links lose packets.
func longLine(losses linkLosses) func(direction) simnet.Link {
	return func(d direction) simnet.Link {
		if d.from != 3 && d.to != 3 {
			return simnet.Link{Delay: oneWay}
		}
		return simnet.Link{Delay: 11 * time.Millisecond, Loss: losses[d.link]}
	}
}

// expectSafeAndSilent lets some time pass, of which 99 % must be Safe. By then no message may have been sent.
func (w *world) expectSafeAndSilent(lasts time.Duration) {
	var notSafe time.Duration
	for range lasts / time.Second {
		if w.pass(time.Second); w.Report(1).Standing.State != checker.Safe {
			notSafe += time.Second
		}
	}

	if sent := w.Messages(); notSafe > lasts/100 || len(sent) > 0 {
		w.t.Errorf("not Safe for %v, and sent %v\n%s", notSafe, sent, timelines(w.Report(1)))
	}
}

// TestRoughEstimateBesideSpare: one of three links loses 1 %, which costs less than a token in two weeks. The first
// estimates of that rate are several times too high now and then, and must not put the cluster at risk.
func TestRoughEstimateBesideSpare(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playLine(t, slowfault.Generate(1290006, 100*time.Second).Shifted(seed), time.Minute, func(r *slowfault.Result) {
				if len(r.Changes)+len(r.Subjects) > 0 {
					t.Error("want a safe and silent cluster")
				}
			})
		})
	}
}

// TestSpareNearTheLimit: the estimate for a harmless lossy link is above a token a week for a while. That sends no warning.
func TestSpareNearTheLimit(t *testing.T) {
	tier.Nightly(t)

	line := slowfault.Generate(1314008, time.Hour).Shifted(1314008)
	healthy := func(d direction) simnet.Link { return simnet.Link{Delay: line.Usual(d.from, d.to)} }

	inLineWorld(t, line.Cluster, healthy, func(w *lineWorld) {
		w.Sleep(line.Begins)
		w.SetLine(line)

		if told := w.listen(line.Lasts); len(told.subjects) > 0 {
			w.t.Errorf("want no message\n%v\n%s", told, timelines(w.Report(1)))
		}
	})
}
