package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/life"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestTwoLosses lets a line lose packets, and then the network of one node far more, on busy hosts. No message may call
// that better, blame a stall, give one place the figure of the other, or repeat the one before.
func TestTwoLosses(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 20) {
		rng := rand.New(rand.NewPCG(seed, 10))

		c := scenario.Cluster{Sites: []int{3, 2}, Links: 1, Unnamed: seed%2 == 0}
		onLine, atNode := 0.06+0.02*rng.Float64(), 0.3+0.15*rng.Float64()
		between := time.Duration(15+rng.IntN(20)) * time.Second

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inLifeWorld(t, life.Life{Setup: life.Setup{Cluster: c}, Stalls: true, Seed: seed}, func(w *lifeWorld) {
				w.moreMessages = 20

				watch := scenario.NewWatch(w, nil, c)
				watch.Strike(c.Between([]uint32{1, 2, 3}, []uint32{4, 5}, scenario.AllLinks, onLine))
				watch.Idle(between)
				watch.Strike(c.Between([]uint32{1}, []uint32{2, 3, 4, 5}, scenario.AllLinks, atNode))
				watch.Idle(40 * time.Second)

				w.t.Logf("%.1f %% on the line, and after %v %.0f %% at node 1", 100*onLine, between, 100*atNode)
				judgeTwoLosses(w.t, w.Messages(), onLine, atNode)

				hasFigure := func(m scenario.Message) bool { return shareOfLine.MatchString(m.Text) }
				if !c.Unnamed && !slices.ContainsFunc(w.Messages(), hasFigure) {
					w.t.Error("no message has the figure of the line")
				}
			})
		})
	}
}

var (
	shareOfLine = regexp.MustCompile(`line between sites a and b loses (?:[\d.]+ % of its )?packets \((\d+ of \d+) in`)
	countOfNode = regexp.MustCompile(`network (?:of|from) a1 (?:to nodes .* )?loses .*\((\d+ of \d+) in`)
)

// shareIn returns the share of lost packets that a pattern finds in a text.
func shareIn(text string, count *regexp.Regexp) (share float64, found bool) {
	match := count.FindStringSubmatch(text)
	if match == nil {
		return 0, false
	}

	var lost, sent float64
	_, err := fmt.Sscanf(match[1], "%f of %f", &lost, &sent)

	return lost / sent, err == nil
}

func judgeTwoLosses(t testing.TB, sent []scenario.Message, onLine, atNode float64) {
	if len(sent) == 0 {
		t.Error("no message was sent")
	}

	last := map[uint32]string{}
	for _, m := range sent {
		t.Logf("%s node %d, %s: %s", m.At.Format(time.TimeOnly), m.From, m.Key, strings.ReplaceAll(m.Text, "\n", " | "))

		if !m.Critical || m.Clear || strings.Contains(m.Text, "stall") {
			t.Error("that message plays the fault down")
		}

		subject, _, _ := strings.Cut(m.Text, "\n")
		if subject == last[m.From] {
			t.Error("that message repeats the one before")
		}
		last[m.From] = subject

		// A count of two seconds is rough, but the line loses less than a third of what the node does.
		if share, found := shareIn(subject, countOfNode); found && share < atNode/2 {
			t.Error("that message has a false figure of the node")
		}
		if share, found := shareIn(m.Text, shareOfLine); found && share > 1.5*onLine {
			t.Error("that message has a false figure of the line")
		}
	}
}

// TestCableBesideLossyLine lets the cable of a node lose several times as much as the line that has long been lossy, and then
// repairs it. Each fault keeps its place and its figure, and is over only when it has ended.
func TestCableBesideLossyLine(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 10) {
		rng := rand.New(rand.NewPCG(seed, 11))

		c := scenario.Cluster{Sites: []int{3, 2}, Links: 1}
		onLine, atNode := 0.005+0.005*rng.Float64(), 0.04+0.025*rng.Float64()

		weather := func(atNode float64) func(direction) simnet.Link {
			return func(d direction) simnet.Link {
				link := simnet.Link{Delay: oneWay}
				if (d.from > 3) != (d.to > 3) {
					link.Loss += onLine
				}
				if d.from == 1 || d.to == 1 {
					link.Loss += atNode
				}
				return link
			}
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, c, func(*node) {}, func(w *world) {
				w.t.Logf("%.2f %% on the line, and %.1f %% at node 1", 100*onLine, 100*atNode)
				w.moreMessages = 4

				w.setWeather(weather(0))
				w.pass(2 * time.Minute)

				w.setWeather(weather(atNode))
				w.pass(2 * time.Minute)
				wantLosses(w, map[string]float64{"the line between sites a and b": onLine, "the network of a1": atNode})

				repaired := time.Now()
				w.setWeather(weather(0))
				w.pass(3 * time.Minute)
				wantLosses(w, map[string]float64{"the line between sites a and b": onLine})

				for _, m := range w.Messages() {
					subject, _, _ := strings.Cut(m.Text, "\n")
					w.t.Logf("%s node %d, %s: %s", m.At.Format(time.TimeOnly), m.From, m.Key, subject)

					ended := m.At.After(repaired) && strings.Contains(subject, "a1")
					if strings.HasPrefix(subject, "[over]") && !ended {
						w.t.Error("that fault is not over")
					}
				}
			})
		})
	}
}

var countOfFault = regexp.MustCompile(`\((\d+ of \d+) in`)

// wantLosses demands that each node has an incident for each of these places, with its loss within a factor of 1.5.
func wantLosses(w *world, want map[string]float64) {
	for _, n := range w.layout.Nodes() {
		open := w.Report(n.ID).Incidents
		if len(open) != len(want) {
			w.t.Errorf("node %d has %d incidents, want %v", n.ID, len(open), want)
		}

		for _, i := range open {
			fault := i.Fault.Text.String()
			place, _, _ := strings.Cut(fault, " loses ")
			if n.ID == 1 {
				w.t.Logf("%s; injected: %.2f %%", fault, 100*want[place])
			}

			if share, found := shareIn(fault, countOfFault); !found || share > 1.5*want[place] || share < want[place]/1.5 {
				w.t.Errorf("node %d says %q, want %v", n.ID, fault, want)
			}
		}
	}
}

// TestOneLossIsNotTwo: loss between two groups of nodes has one incident, whichever paths show it first.
func TestOneLossIsNotTwo(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 200) {
		healthy := time.Duration(rand.New(rand.NewPCG(seed, 11)).Int64N(int64(5 * time.Second)))

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inBubble(t, 1, func(c *cluster) {
				c.pass(healthy)

				c.mu.Lock()
				c.loss = 0.05
				c.mu.Unlock()
				c.pass(15 * time.Second)

				for name, n := range c.nodes {
					if r := n.Report(); len(r.Incidents) != 1 {
						t.Errorf("%s:\n%s", name, timelines(r))
					}
				}
			})
		})
	}
}
