package agent_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// bouts are a queue or loss that comes at regular times, on link 0 of the line to node 3.
type bouts struct {
	links        int
	every, lasts time.Duration
	wait         time.Duration // It is that of a round trip, and zero for mere loss.
	loss         float64
}

func generateBouts(seed uint64) bouts {
	rng := rand.New(rand.NewPCG(seed, 14))

	b := bouts{links: 1 + int(seed/2%2), lasts: time.Duration(30+rng.IntN(60)) * time.Second}
	b.every = b.lasts + time.Duration(150+rng.IntN(150))*time.Second

	if seed%2 == 0 {
		b.wait, b.loss = time.Duration(200+rng.IntN(600))*time.Millisecond, 0.005*float64(rng.IntN(3))
	} else {
		b.loss = 0.01 * math.Pow(5, rng.Float64())
	}
	return b
}

func (b bouts) String() string {
	return fmt.Sprintf("%d links: a wait of %v and %.1f %% loss, for %v every %v", b.links, b.wait, 100*b.loss, b.lasts, b.every)
}

// weather begins with a bout.
func (b bouts) weather() func(direction) simnet.Link {
	began := time.Now()

	return func(d direction) simnet.Link {
		if !d.touches(3) || d.link != 0 || time.Since(began)%b.every >= b.lasts {
			return calmWeather(d)
		}
		return simnet.Link{Delay: oneWay + b.wait/2, Loss: b.loss}
	}
}

func calmWeather(direction) simnet.Link { return simnet.Link{Delay: oneWay} }

// TestBouts: only the first bouts of a fault are news. The test then follows the instruction, and must hear that it has helped.
func TestBouts(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 24) {
		t.Run(fmt.Sprint(seed), generateBouts(seed).play)
	}
}

func (b bouts) play(t *testing.T) {
	const (
		mostMessages = 4 // They are the first bout, its end, the second bout, and one worsening.
		mostChanges  = 6
	)

	inLineWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: b.links}, calmWeather, func(w *lineWorld) {
		w.setWeather(b.weather())

		told := w.listen(6*b.every - 20*time.Second)
		w.t.Logf("%v\n%v", b, told)

		if len(told.subjects) > mostMessages || len(told.changes) > mostChanges {
			w.t.Error("it is noisy")
		}
		if len(told.subjects) == 0 {
			if b.wait > 0 || b.links == 1 {
				w.t.Error("it is not announced")
			}
			return
		}

		w.follow(w.Report(1).Standing.Instruction)

		told = w.listen(4 * b.every)
		w.t.Logf("after the cure:\n%v", told)

		says := func(words string) bool { return len(told.subjects) == 1 && strings.Contains(told.subjects[0], words) }
		over := says("[over]") && w.Report(1).Standing.State == checker.Safe

		if !over && !says("the new setting has helped") || len(told.changes) > 2 {
			w.t.Errorf("want one message that the cure has helped\n%s", timelines(w.Report(1)))
		}
	})
}

// follow changes the setting that an instruction names, or else ends the fault that it names.
func (w *lineWorld) follow(in incident.Instruction) {
	switch {
	case in.Cure != nil:
		cured, err := w.readCluster().With(whatif.Changes{Set: in.Cure.Set})
		if err != nil {
			w.t.Fatal(err)
		}
		w.Reload(string(cured.Text))
	case in.Action == incident.ActionLimitTraffic, in.Action == incident.ActionStopLoss:
		w.setWeather(calmWeather)
	default:
		w.t.Fatalf("the instruction is %q", in.Action)
	}
}

// TestReplication: a queue that has come three times keeps its alert open. That must not hide what happens next.
func TestReplication(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	replication := bouts{links: 1, every: 130 * time.Second, lasts: 40 * time.Second, wait: 300 * time.Millisecond}

	next := []struct {
		name string
		play func(*world)
	}{
		{"cut", func(w *world) {
			w.cut("a1 a2", "b1", 0, true)
			w.expectMessage(3*time.Second, "b1 lost contact with")
			w.expectMessage(10*time.Second, "b1 has no quorum")
			w.cut("a1 a2", "b1", 0, false)
			w.expectMessage(20*time.Second, "The cluster is whole again")
		}},
		{"longer wait", func(w *world) {
			w.setWeather(bouts{every: time.Hour, lasts: time.Hour, wait: time.Second}.weather())
			w.expectMessage(30*time.Second, "[critical]")
		}},
		{"loss", func(w *world) {
			w.setWeather(bouts{every: time.Hour, lasts: time.Hour, loss: 0.015}.weather())
			w.expectMessage(30*time.Second, "knet_ping_interval")
		}},
		{"restart", func(w *world) {
			w.halt("a1", "a2", "b1")
			w.revive("a1", "a2", "b1")
			w.pass(10 * time.Second)

			if told := w.listen(2 * replication.every); len(told.subjects)+len(told.changes) > 0 {
				w.t.Errorf("after the restart:\n%v", told)
			}
		}},
	}

	for _, x := range next[:tier.Pick(0, 1, len(next))] {
		t.Run(x.name, func(t *testing.T) {
			inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
				w.setWeather(replication.weather())

				told := w.listen(3*replication.every - 20*time.Second)
				standing := w.Report(1).Standing
				if len(told.subjects) != 3 || standing.State != checker.AtRisk || standing.Instruction.Action != incident.ActionLimitTraffic {
					w.t.Fatalf("%v\n%v", told, standing.Advice)
				}

				x.play(w)
			})
		})
	}
}

// TestBackupOfSeveralGuests: only the first pause between two guests changes the state.
func TestBackupOfSeveralGuests(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	backup := bouts{every: 45 * time.Second, lasts: 30 * time.Second, wait: 300 * time.Millisecond}

	inWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, func(*node) {}, func(w *world) {
		w.setWeather(backup.weather())

		if told := w.listen(3 * backup.every); len(told.subjects) != 1 || len(told.changes) != 3 {
			w.t.Errorf("want one message and three changes:\n%v", told)
		}

		w.setWeather(calmWeather)
		w.expectMessage(70*time.Second, "[over]")
	})
}
