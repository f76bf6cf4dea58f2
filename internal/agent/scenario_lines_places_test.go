package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

var twoAndTwo = scenario.Cluster{Sites: []int{2, 2}, Links: 1}

// networkPart is a part of the network of twoAndTwo.
type networkPart struct {
	name string
	has  func(direction) bool
}

// twoParts draws two different parts. Each is the line between the sites, or the cable of a node.
func twoParts(rng *rand.Rand) (a, b networkPart) {
	line := networkPart{"the line between sites a and b", func(d direction) bool { return (d.from > 2) != (d.to > 2) }}

	var cables []networkPart
	for _, k := range rng.Perm(4)[:2] {
		n := twoAndTwo.Nodes()[k]
		cables = append(cables, networkPart{"the network of " + n.Name, func(d direction) bool { return d.from == n.ID || d.to == n.ID }})
	}

	all, order := append(cables, line), rng.Perm(3)

	return all[order[0]], all[order[1]]
}

// losingAt returns the weather in which each of some parts loses a share of its packets.
func losingAt(share float64, parts ...networkPart) func(direction) simnet.Link {
	return func(d direction) simnet.Link {
		link := simnet.Link{Delay: oneWay}
		for _, p := range parts {
			if p.has(d) {
				link.Loss += share
			}
		}
		return link
	}
}

// TestPartialRepair: two parts lose packets, and one is repaired. All agents then name the other, also after a restart. A cut is
// still announced.
func TestPartialRepair(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 16) {
		rng := rand.New(rand.NewPCG(seed, 20))
		remaining, repaired := twoParts(rng)
		share := 0.008 + 0.015*rng.Float64()

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, twoAndTwo, func(*node) {}, func(w *world) {
				w.moreMessages = 4
				w.setWeather(losingAt(share, remaining, repaired))
				w.t.Logf("%s and %s:\n%v", remaining.name, repaired.name, w.listen(2*time.Minute))

				w.setWeather(losingAt(share, remaining))
				if told := w.listen(4 * time.Minute); len(told.changes) > 0 || len(told.subjects) > 1 {
					w.t.Errorf("after the repair:\n%v", told)
				}
				wantLosses(w, map[string]float64{remaining.name: share})

				w.halt("a2")
				w.revive("a2")
				if told := w.listen(time.Minute); len(told.subjects) > 0 {
					w.t.Errorf("after a restart:\n%v", told)
				}
				wantLosses(w, map[string]float64{remaining.name: share})

				w.SetNetwork([]scenario.Fault{twoAndTwo.Isolate([]uint32{3, 4})})
				w.expectMessage(4*time.Second, "lose quorum")
			})
		})
	}
}

// TestStallsElsewhere: one part loses packets, and another has harmless stalls. Only the first is named.
func TestStallsElsewhere(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 12) {
		rng := rand.New(rand.NewPCG(seed, 21))
		lossy, stalling := twoParts(rng)
		share := 0.004 + 0.01*rng.Float64()
		length := time.Duration(150+rng.IntN(600)) * time.Millisecond
		every := time.Duration(8000+rng.IntN(7000)) * time.Millisecond

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, twoAndTwo, func(*node) {}, func(w *world) {
				w.t.Logf("%s loses, and %s stalls for %v every %v", lossy.name, stalling.name, length, every)

				start := time.Now()
				weather := func(share float64) func(direction) simnet.Link {
					return func(d direction) simnet.Link {
						link := losingAt(share, lossy)(d)
						if stalling.has(d) {
							link.Delay += max(0, length-time.Since(start)%every)
						}
						return link
					}
				}

				w.setWeather(weather(0))
				w.pass(4 * time.Minute)

				w.setWeather(weather(share))
				if told := w.listen(4 * time.Minute); len(told.subjects) != 1 || len(told.changes) != 1 || strings.Contains(told.String(), "delays") {
					w.t.Errorf("want one message about loss, and one change of state:\n%v\n%s", told, timelines(w.Report(1)))
				}
				wantLosses(w, map[string]float64{lossy.name: share})
			})
		})
	}
}

// TestLossAtSwitchOrCable: loss begins on all paths of the cluster, or of one part. One message names that place, with a count.
// In a third of the cases, all paths have lost a stray packet now and then.
func TestLossAtSwitchOrCable(t *testing.T) {
	tier.Nightly(t)

	everywhere := networkPart{"the network of the whole cluster", func(direction) bool { return true }}

	for _, seed := range tier.Series(t, 0, 0, 30) {
		rng := rand.New(rand.NewPCG(seed, 24))
		share := 0.008 + 0.02*rng.Float64()

		lossy, _ := twoParts(rng)
		if seed%4 == 0 {
			lossy = everywhere
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, twoAndTwo, func(*node) {}, func(w *world) {
				time.Sleep(time.Duration(rng.Int64N(int64(5 * time.Second))))

				var stray float64
				if seed%3 == 0 {
					stray = 0.0004 * rng.Float64()
					w.setWeather(losingAt(stray, everywhere))
					w.pass(2 * time.Minute)
				}

				w.setWeather(func(d direction) simnet.Link {
					link := losingAt(share, lossy)(d)
					link.Loss += stray
					return link
				})

				told := w.listen(time.Minute)
				w.t.Logf("%s loses %.1f %%:\n%v", lossy.name, 100*share, told)

				withCount := regexp.MustCompile(lossy.name + ` loses .*\(\d+ of \d+`)
				if len(told.subjects) != 1 || !withCount.MatchString(told.subjects[0]) {
					w.t.Error("want one message with that place and a count")
				}
			})
		})
	}
}
