package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/life"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestLives plays the short lives in which the past of real agents has leaked into the present; package life has the rules.
// The night adds two generated lives of 15 steps. `NIGHTLY=17 SEEDS=1 go test -v -run TestLives` plays another one.
func TestLives(t *testing.T) {
	tier.Long(t)

	lives := tier.Sample(t, 2, life.Known())
	for _, seed := range tier.Series(t, 0, 0, 2) {
		lives = append(lives, life.Generate(seed, 15))
	}
	playLives(t, lives)
}

// playLives plays each fault on fresh agents, and then the lives side by side.
func playLives(t *testing.T, lives []life.Life) {
	var mu sync.Mutex
	fresh := map[string]life.Fresh{}
	key := func(l life.Life, s life.Step) string { return fmt.Sprintf("%v: %v", l.Setup, s) }

	t.Run("fresh", func(t *testing.T) {
		asked := map[string]bool{}
		for _, l := range lives {
			for _, s := range l.Steps {
				if !s.IsFault() || asked[key(l, s)] {
					continue
				}
				asked[key(l, s)] = true

				t.Run("", func(t *testing.T) {
					inLifeWorld(t, life.Life{Setup: l.Setup}, func(w *lifeWorld) {
						found := life.Observe(w, w.Proxmox, l.Setup, s)

						mu.Lock()
						defer mu.Unlock()
						fresh[key(l, s)] = found
					})
				})
			}
		}
	})

	var all life.Tally
	t.Cleanup(func() {
		t.Logf("tally: %+v", all)
		if err := all.Err(); err != nil && all.Lives == len(lives) {
			t.Error(err)
		}
	})

	for _, l := range lives {
		t.Run(l.Name, func(t *testing.T) {
			inLifeWorld(t, l, func(w *lifeWorld) {
				r := life.Play(w, w.Proxmox, l, func(s life.Step) life.Fresh { return fresh[key(l, s)] })

				t.Logf("%v, stalls: %v, loss: %v\n%+v\n%s", l.Setup, l.Stalls, l.Loss, r.Tally, strings.Join(r.Story, "\n"))
				for _, m := range w.Messages() {
					t.Logf("%s node %d, %s: %s", m.At.Format(time.TimeOnly), m.From, m.Key, strings.ReplaceAll(m.Text, "\n", " | "))
				}
				for _, d := range r.Differences {
					t.Log("DIFFERENT: ", d)
				}
				for _, v := range r.Violations {
					t.Error("VIOLATION: ", v)
				}

				mu.Lock()
				defer mu.Unlock()
				all.Add(r.Tally)
			})
		})
	}
}

// lifeWorld is a world with the noise of a life.
type lifeWorld struct {
	*world
	life  life.Life
	noise *rand.Rand
}

// inLifeWorld runs body with the healthy cluster of a life.
func inLifeWorld(t *testing.T, l life.Life, body func(*lifeWorld)) {
	t.Helper()

	prepare := func(n *simulation.Node) { n.Config.NoWatchdog, n.NoAgent = !l.HA, slices.Contains(l.NoAgent, n.ID) }
	inProxmoxWorld(t, l.Cluster, l.PVE, prepare, func(w *world) {
		w.moreMessages = 8 * len(l.Steps)

		lived := &lifeWorld{world: w, life: l, noise: rand.New(rand.NewPCG(l.Seed, 53))}
		lived.SetNetwork(nil)
		body(lived)
	})
}

// Sleep lets one of the hosts stall about every five seconds, for up to 150 ms.
func (w *lifeWorld) Sleep(d time.Duration) {
	if w.life.Stalls && w.noise.Float64() < d.Seconds()/5 {
		host := w.Nodes[w.noise.IntN(len(w.Nodes))].Host
		stall := min(d, time.Duration(40+w.noise.IntN(110))*time.Millisecond)

		host.Stop()
		time.Sleep(stall)
		host.Cont()
		d -= stall
	}
	w.world.Sleep(d)
}

func (w *lifeWorld) SetNetwork(faults []scenario.Failure) {
	var all []uint32
	for _, n := range w.layout.Nodes() {
		all = append(all, n.ID)
	}

	w.world.SetNetwork(append(slices.Clip(faults), w.layout.Between(all, all, scenario.AllLinks, w.life.Loss)))
}
