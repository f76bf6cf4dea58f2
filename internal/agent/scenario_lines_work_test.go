package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// These tests stop agents and nodes while the line between the sites has a slow fault. Site a has the nodes 1 and 2.

// onLine returns the weather in which all links between the sites do that.
func onLine(link func() simnet.Link) func(direction) simnet.Link {
	return func(d direction) simnet.Link {
		if (d.from > 2) == (d.to > 2) {
			return calmWeather(d)
		}
		return link()
	}
}

func lossyLine(loss float64) func(direction) simnet.Link {
	return onLine(func() simnet.Link { return simnet.Link{Delay: oneWay, Loss: loss} })
}

// fullLine has a queue that traffic fills from half of that wait each way up to all of it, again and again.
func fullLine(wait time.Duration) func(direction) simnet.Link {
	const period = 3 * time.Second

	began := time.Now()

	return onLine(func() simnet.Link {
		filled := float64(time.Since(began)%period) / float64(period)
		return simnet.Link{Delay: time.Duration(float64(wait) * (1 + filled) / 2)}
	})
}

// plannedWork lists what an update does to a cluster.
var plannedWork = []struct {
	name string
	do   func(*world)
}{
	{"all agents restart", func(w *world) {
		w.halt("a1", "a2", "b1")
		w.pass(3 * time.Second)
		w.revive("a1", "a2", "b1")
	}},
	{"one agent pauses", func(w *world) {
		w.halt("a2")
		w.pass(40 * time.Second)
		w.revive("a2")
	}},
	{"a node reboots", func(w *world) {
		corosync := scenario.Stoppage{What: scenario.CorosyncStopped, Node: 2}

		w.Stop(corosync)
		w.pass(3 * time.Second)
		w.halt("a2")
		w.pass(time.Minute)
		w.Start(corosync)
		w.revive("a2")
	}},
}

// TestWorkBesideSlowFault: planned work sends no message about a fault that was announced, and does not end it.
func TestWorkBesideSlowFault(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 24) {
		rng := rand.New(rand.NewPCG(seed, 15))

		work := plannedWork[seed%3]
		wait, loss := time.Duration(170+rng.IntN(100))*time.Millisecond, 0.007+0.015*rng.Float64()

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
				weather, toldIn := fullLine(wait), 30*time.Second
				if seed%2 == 1 {
					weather, toldIn = lossyLine(loss), 4*time.Minute
				}
				w.setWeather(weather)
				w.pass(toldIn + time.Duration(rng.IntN(10_000))*time.Millisecond)

				before := len(w.Messages())
				work.do(w)
				w.pass(5 * time.Second)
				told := w.listen(80 * time.Second)

				if sent := w.Messages(); before == 0 || len(sent) > before {
					w.t.Errorf("%s: %d messages before, and then %v\n%s", work.name, before, sent[before:], timelines(w.Report(1)))
				}
				if r := w.Report(1); r.Standing.State != checker.AtRisk || len(told.changes) > 1 {
					w.t.Errorf("%s: %s\n%v\n%s", work.name, r.Standing.Headline, told, timelines(r))
				}
			})
		})
	}
}

// TestLossWithoutAgent: knet's flaps on the way to a node without an agent are not cuts. On the only link they send one message.
func TestLossWithoutAgent(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 24) {
		rng := rand.New(rand.NewPCG(seed, 16))

		far, links, neverRan := 1+int(seed%2), 1+int(seed/2%2), seed/4%2 == 1
		loss := tier.Pick(0, 0.01, 0.003*math.Pow(3, rng.Float64()))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, far}, Links: links}, func(*node) {}, func(w *world) {
				absent := fmt.Sprint("b", far)

				w.halt(absent)
				defer w.revive(absent)
				if neverRan {
					w.reinstallAllBut(absent)
				}
				w.pass(10 * time.Second)

				w.setWeather(lossyLine(loss))
				told := w.listen(tier.Pick(0, 5*time.Minute, 20*time.Minute))
				w.t.Logf("%d links, %.2f %%, without %s:\n%v", links, 100*loss, absent, told)

				otherFault := slices.ContainsFunc(told.subjects, func(s string) bool { return !strings.Contains(s, " loses ") })
				if otherFault || len(told.subjects) > 1 || len(told.changes) > 3 {
					w.t.Errorf("it is noisy\n%s", timelines(w.Report(1)))
				}
				if links == 1 && len(told.subjects) == 0 {
					w.t.Error("it is not announced")
				}
			})
		})
	}
}

// reinstallAllBut starts the other agents anew, without their stored state.
func (w *world) reinstallAllBut(absent string) {
	for name, n := range w.nodes {
		if name == absent {
			continue
		}

		w.halt(name)
		if err := os.RemoveAll(n.config.StateDir); err != nil {
			w.t.Fatal(err)
		}
		w.revive(name)
	}
}

// TestQueueOutOfSight: the last message about a queue that nobody measures does not claim its end.
func TestQueueOutOfSight(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
		w.setWeather(fullLine(200 * time.Millisecond))
		w.expectMessage(30*time.Second, "is full")

		w.halt("b1")
		defer w.revive("b1")
		w.expectMessage(80*time.Second, "may still be")
	})
}

// TestCutWithoutAgent: the wait for a flapping link does not hide its cut.
func TestCutWithoutAgent(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
		w.halt("b1")
		defer w.revive("b1")

		w.setWeather(lossyLine(0.01))
		w.expectMessage(5*time.Minute, "loses packets")

		w.cut("a1 a2", "b1", 0, true)
		w.expectMessage(12*time.Second, "b1 is down or cut off")
		w.pass(10 * time.Second)

		w.setWeather(calmWeather)
		w.cut("a1 a2", "b1", 0, false)
		w.expectMessage(90*time.Second, "[over]")
	})
}
