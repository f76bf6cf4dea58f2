package agent_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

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
						found := life.Observe(w, w.pve, l.Setup, s)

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
				r := life.Play(w, w.pve, l, func(s life.Step) life.Fresh { return fresh[key(l, s)] })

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
	drillWorld
	life   life.Life
	noise  *rand.Rand
	clocks map[uint32]time.Duration
}

// inLifeWorld runs body with the healthy cluster of a life.
func inLifeWorld(t *testing.T, l life.Life, body func(*lifeWorld)) {
	t.Helper()
	pve := sync.OnceValue(func() *scenario.PVE { return l.PVE(time.Now()) })

	inWorld(t, l.Cluster, func(n *node) {
		n.config.NoWatchdog = pve() == nil
		if pve() != nil {
			readPVE(n, pve())
		}
	}, func(w *world) {
		if pve() != nil {
			defer pve().Close()
		}
		w.moreMessages = 8 * len(l.Steps)

		lived := &lifeWorld{drillWorld: drillWorld{w, pve()}, life: l, noise: rand.New(rand.NewPCG(l.Seed, 53)), clocks: map[uint32]time.Duration{}}
		lived.SetNetwork(nil)
		lived.removeAgents()
		body(lived)
	})
}

// removeAgents ends the agents that the life does not have, and replaces the others by ones that have never heard them.
func (w *lifeWorld) removeAgents() {
	if len(w.life.NoAgent) == 0 {
		return
	}

	for _, n := range w.layout.Nodes() {
		w.Reinstall(n.ID)
	}
	for _, n := range w.layout.Nodes() {
		w.StartAgent(n.ID)
	}
	scenario.NewWatch(w, w.pve, w.layout).Idle(12 * time.Second)
}

// Sleep lets one of the hosts stall about every five seconds, for up to 150 ms.
func (w *lifeWorld) Sleep(d time.Duration) {
	if w.life.Stalls && w.noise.Float64() < d.Seconds()/5 {
		host := w.node(uint32(1 + w.noise.IntN(len(w.nodes)))).host
		stall := min(d, time.Duration(40+w.noise.IntN(110))*time.Millisecond)

		host.Stop()
		time.Sleep(stall)
		host.Cont()
		d -= stall
	}
	w.world.Sleep(d)
}

func (w *lifeWorld) SetNetwork(faults []scenario.Fault) {
	var all []uint32
	for _, n := range w.layout.Nodes() {
		all = append(all, n.ID)
	}

	w.world.SetNetwork(append(slices.Clip(faults), w.layout.Between(all, all, scenario.AllLinks, w.life.Loss)))
}

func (w *lifeWorld) Start(s scenario.Stoppage) {
	if s.What == scenario.Power && slices.Contains(w.life.NoAgent, s.Node) {
		s.What = scenario.CorosyncStopped
	}
	w.drillWorld.Start(s)
}

func (w *lifeWorld) StopAgent(node uint32) {
	n := w.node(node)
	n.stop()
	n.ended <- <-n.ended // It has ended, and others may wait for that, too.
	w.off[node] = true
}

func (w *lifeWorld) StartAgent(node uint32) {
	if slices.Contains(w.life.NoAgent, node) {
		return
	}

	n := w.node(node)
	if w.pve != nil {
		readPVE(n, w.pve)
	}
	n.rebuild()
	w.start(n)
	w.off[node] = false
}

func (w *lifeWorld) Reinstall(node uint32) {
	w.StopAgent(node)
	w.stored[node] = nil

	if err := os.RemoveAll(w.node(node).config.StateDir); err != nil {
		w.t.Fatal(err)
	}
}

func (w *lifeWorld) StepClock(node uint32, by time.Duration) {
	w.clocks[node] += by
	w.node(node).host.SetClock(w.clocks[node])
}

func (w *lifeWorld) SetConf(node uint32, text string) { w.node(node).setConf(text, nil) }
