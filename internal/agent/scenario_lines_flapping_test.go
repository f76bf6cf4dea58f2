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
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// flappingLink is one of several links that goes down again and again at node 3.
type flappingLink struct {
	cluster scenario.Cluster
	link    int
	loss    float64 // The link loses this share between its outages.
	outages []linkOutage
}

type linkOutage struct{ from, to time.Duration }

// generateFlapping returns outages of 3 to 40 s that go on for at least that long. Their pauses differ by a factor of up to two.
func generateFlapping(seed uint64, lasts time.Duration) flappingLink {
	rng := rand.New(rand.NewPCG(seed, 17))
	between := func(least, most time.Duration) time.Duration {
		return time.Duration(float64(least) * math.Pow(float64(most)/float64(least), rng.Float64()))
	}

	l := flappingLink{
		cluster: scenario.Cluster{Sites: [][]int{{2, 1}, {3}, {2, 2}}[seed%3], Links: 2 + rng.IntN(4)/3},
		link:    rng.IntN(2),
		loss:    []float64{0, 0.001, 0.012}[rng.IntN(3)],
	}

	pause := between(10*time.Second, 2*time.Minute)
	for from := time.Second; ; {
		to := from + between(3*time.Second, 40*time.Second)
		l.outages = append(l.outages, linkOutage{from, to})
		if from > lasts {
			return l
		}
		from = to + between(pause, 2*pause)
	}
}

func (l flappingLink) weather() func(direction) simnet.Link {
	began := time.Now()

	return func(d direction) simnet.Link {
		if !d.touches(3) || d.link != l.link {
			return calmWeather(d)
		}

		at := time.Since(began)
		if slices.ContainsFunc(l.outages, func(o linkOutage) bool { return o.from <= at && at < o.to }) {
			return simnet.Link{Loss: 1}
		}
		return simnet.Link{Delay: oneWay, Loss: l.loss}
	}
}

// TestFlappingLink: from its third outage on, a link has a steady state. It sends one warning, and one message after its repair.
func TestFlappingLink(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 24) {
		t.Run(fmt.Sprint(seed), generateFlapping(seed, 11*time.Minute).play)
	}
}

func (l flappingLink) play(t *testing.T) {
	inWorld(t, l.cluster, func(*node) {}, func(w *world) {
		third, last := l.outages[2], l.outages[len(l.outages)-1]

		w.setWeather(l.weather())
		w.pass(third.to + 5*time.Second)
		told := w.listen(last.to - third.to)
		w.t.Logf("%v, link %d, loss %v, %d outages:\n%v", l.cluster, l.link, l.loss, len(l.outages), told)

		if sent := w.Messages(); len(sent) != 1 || !strings.Contains(sent[0].Text, "is flapping") || len(told.changes) > 0 {
			w.t.Errorf("want one warning and a steady state\n%s", timelines(w.Report(1)))
		}
		w.expectFlapping(l.cluster, len(l.outages))

		w.setWeather(calmWeather)
		w.expectMessage(2*l.longestPause()+70*time.Second, "[over]")
		if s := w.Report(1).Standing; s.State != checker.Safe {
			w.t.Errorf("after the repair: %s", s.Headline)
		}
	})
}

func (l flappingLink) longestPause() (longest time.Duration) {
	for k, next := range l.outages[1:] {
		longest = max(longest, next.from-l.outages[k].to)
	}
	return longest
}

// expectFlapping checks that every agent has counted the outages, and asks for a repair.
func (w *world) expectFlapping(cluster scenario.Cluster, outages int) {
	w.t.Helper()

	for _, n := range cluster.Nodes() {
		r := w.Report(n.ID)
		if len(r.Incidents) != 1 {
			w.t.Fatalf("%s has %d incidents\n%s", n.Name, len(r.Incidents), timelines(r))
		}

		if i := r.Incidents[0]; i.Outages.Count != outages || i.Instruction.Action != incident.ActionRepair {
			w.t.Errorf("%s after %d outages: %s: %s", n.Name, outages, i.Title, i.Advice)
		}
		if atRisk := r.Standing.State == checker.AtRisk; atRisk != (cluster.Links == 2) {
			w.t.Errorf("%s is %s with %d links", n.Name, r.Standing.Word(), cluster.Links)
		}
	}
}

// TestAfterFlapping: the open incident of a flapping link does not hide what happens next.
func TestAfterFlapping(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	cluster := scenario.Cluster{Sites: []int{2, 1}, Links: 2}
	flaps := bouts{every: 80 * time.Second, lasts: 5 * time.Second, loss: 1}

	next := []struct {
		name string
		play func(*world)
	}{
		{"the agents restart", func(w *world) {
			w.halt("a1", "a2", "b1")
			w.revive("a1", "a2", "b1")
			w.pass(flaps.every)
			w.expectFlapping(cluster, 4)
		}},
		{"the line is cut", func(w *world) {
			w.setWeather(lossyLine(1))
			w.expectMessage(3*time.Second, "b1 lost contact with")
			w.expectMessage(10*time.Second, "b1 has no quorum")
			w.setWeather(calmWeather)
			w.expectMessage(20*time.Second, "The cluster is whole again")
		}},
		{"the other link dies", func(w *world) {
			w.cut("a1 a2", "b1", 1, true)
			w.expectMessage(10*time.Second, "it is the last working link")
			w.cut("a1 a2", "b1", 1, false)

			if told := w.listen(2 * flaps.every); len(told.subjects)+len(told.changes) > 0 {
				w.t.Errorf("after its repair:\n%v", told)
			}
		}},
		{"the link dies", func(w *world) {
			w.expectMessage(8*time.Minute, "is flapping")
			w.setWeather(bouts{every: time.Hour, lasts: time.Hour, loss: 1}.weather())
			w.expectMessage(11*time.Minute, "is down")
		}},
		{"it was work on the cable", func(w *world) {
			w.setWeather(calmWeather)
			w.pass(3 * time.Minute)

			if s := w.Report(1).Standing; s.State != checker.Safe || len(w.Messages()) > 0 {
				w.t.Errorf("%s: %v", s.Headline, w.Messages())
			}
		}},
	}

	for _, x := range next[:tier.Pick(0, 1, len(next))] {
		t.Run(x.name, func(t *testing.T) {
			inWorld(t, cluster, func(*node) {}, func(w *world) {
				w.setWeather(flaps.weather())
				w.pass(2*flaps.every + 30*time.Second)
				w.expectFlapping(cluster, 3)

				x.play(w)
			})
		})
	}
}

// TestDeadLinkDoesNotFlap: planned work interrupts the signs of a dead link, but it has still gone down only once.
func TestDeadLinkDoesNotFlap(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, work := range tier.Sample(1, plannedWork) {
		t.Run(work.name, func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 2}, func(*node) {}, func(w *world) {
				w.cut("a1 b1", "a2", 1, true)
				w.pass(20 * time.Second)

				for range 3 {
					work.do(w)
					w.pass(20 * time.Second)
				}

				for node := uint32(1); node <= 3; node++ {
					if open := w.Report(node).Incidents; len(open) != 1 || open[0].Outages.Count != 1 {
						w.t.Errorf("node %d: want one incident with one outage\n%s", node, timelines(w.Report(node)))
					}
				}
			})
		})
	}
}
