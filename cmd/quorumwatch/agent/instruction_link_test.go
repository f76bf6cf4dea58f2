package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// linkPhase gives both links of some nodes a loss ratio for some time. A link with the ratio 1 is dead.
type linkPhase struct {
	loss   [2]float64
	length time.Duration
}

// TestInstructionSparesWorkingLink: while one link is dead and the other carries the ring, every instruction that sends
// somebody to the network sends them to the dead link.
func TestInstructionSparesWorkingLink(t *testing.T) {
	const s = time.Second

	t.Run("the link that died first returns first", func(t *testing.T) {
		tier.NoRace(t)
		playLinkPhases(t, "b1 b2", []linkPhase{{[2]float64{0, 1}, 14 * s}, {[2]float64{1, 1}, 15 * s}, {[2]float64{1, 0.03}, 13 * s}})
	})

	for _, seed := range tier.NewSeries(t, 0, 0, 40) {
		random := rand.New(rand.NewPCG(seed, 0))
		ratios := []float64{0, 0, 0.03, 1, 1}

		phases := make([]linkPhase, 8)
		for k := range phases {
			phases[k].length = time.Duration(8+random.IntN(30)) * s
			for link := range 2 {
				phases[k].loss[link] = ratios[random.IntN(len(ratios))]
			}
		}
		phases[len(phases)-1].loss = [][2]float64{{1, 0}, {0, 1}}[random.IntN(2)]
		nodes := []string{"b1 b2", "b1"}[random.IntN(2)]

		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { playLinkPhases(t, nodes, phases) })
	}
}

func playLinkPhases(t *testing.T, nodes string, phases []linkPhase) {
	// An agent needs a moment to see a repair, and the token timeout to call a link dead.
	const seesRepair, seesCut = 2 * time.Second, 7 * time.Second

	inBubble(t, 2, func(c *cluster) {
		t := c.t
		behind := map[uint32]bool{c.nodes["b1"].id: true, c.nodes["b2"].id: nodes != "b1"}

		var changed [2]time.Time // when each link last died or returned
		var before linkPhase
		compared := 0

		for k, phase := range phases {
			c.setWeather(func(d direction) simnet.Link {
				if behind[d.from] == behind[d.to] {
					return simnet.Link{Delay: oneWay}
				}
				return simnet.Link{Delay: oneWay, Loss: phase.loss[d.link], Down: phase.loss[d.link] == 1}
			})
			for link := range changed {
				if (phase.loss[link] == 1) != (before.loss[link] == 1) {
					changed[link] = time.Now()
				}
			}
			before = phase

			dead := slices.Index(phase.loss[:], 1)
			c.watch(phase.length, func(name string, r *checker.Report) {
				if dead < 0 || phase.loss[1-dead] == 1 || time.Since(changed[dead]) < seesCut || time.Since(changed[1-dead]) < seesRepair {
					return
				}

				for _, in := range networkInstructions(r) {
					compared++
					if spares := in.Action == incident.ActionRepairOtherLinks; spares != (in.Target.Link == 1-dead) || in.Target.Link == incident.AllLinks {
						t.Fatalf("phase %d of %v behind %s: link %d is dead, and %s says %s on link %d after %v\n%s: %s",
							k, phases, nodes, dead, name, in.Action, in.Target.Link, time.Since(changed[1-dead]), r.Standing.Headline, r.Standing.Advice)
					}
				}
			})
		}

		if compared == 0 {
			t.Error("no instruction was compared")
		}
	})
}

// networkInstructions returns the instructions of a report that ask for work on paths.
func networkInstructions(r *checker.Report) []incident.Instruction {
	all := []incident.Instruction{r.Standing.Instruction}
	for _, i := range r.Incidents {
		all = append(all, i.Instruction)
	}

	onPaths := []incident.Action{
		incident.ActionRepair, incident.ActionRepairOrDevice, incident.ActionStartOrRepair, incident.ActionRepairOtherLinks,
		incident.ActionStopLoss, incident.ActionRemoveFilter, incident.ActionAlignMTU, incident.ActionRemoveBondMember,
	}
	return slices.DeleteFunc(all, func(in incident.Instruction) bool { return !slices.Contains(onPaths, in.Action) })
}
