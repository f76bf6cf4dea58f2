package agent_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// TestGuestsWaitForHA fences all nodes. They boot, and stay apart for a while. HA then starts their guests when the old locks
// have expired.
func TestGuestsWaitForHA(t *testing.T) {
	tier.Nightly(t)

	courses := map[string]struct {
		apart time.Duration
		after []simnet.Link
	}{
		"a late repair":      {200 * time.Second, nil},
		"an early repair":    {10 * time.Second, nil},
		"a fault that stays": {10 * time.Second, []simnet.Link{dead}},
	}

	for _, name := range []string{"a late repair", "an early repair", "a fault that stays"} {
		t.Run(name, func(t *testing.T) {
			inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
				w.fenceAll()
				w.idle(courses[name].apart)

				for _, node := range allFour {
					w.Proxmox.Start(node, pvesim.CRM, pvesim.LRM)
				}
				repaired := time.Now()
				w.SetNetwork(nil)
				w.lines(10*time.Second, courses[name].after...)

				w.expectStatus("At risk")
				if len(courses[name].after) == 0 {
					w.expectStatus("8 guests are down, and HA has yet to restart them")
				}

				for w.guestsDown() {
					for _, node := range allFour {
						if s := w.Report(node).Standing; s.State < checker.AtRisk {
							t.Fatalf("%v after the repair, node %d is %v: %s", time.Since(repaired), node, s.State, s.Headline)
						}
					}
					w.idle(time.Second)
				}
				running := time.Now()
				if running.Sub(repaired) < 100*time.Second {
					t.Fatalf("HA has taken only %v", running.Sub(repaired))
				}

				w.idle(20 * time.Second)
				sent := w.sentSince(running.Add(-10 * time.Second))
				if len(sent) != 1 || !strings.Contains(strings.Split(sent[0].Text, "\n")[0], "guests are running again") {
					t.Errorf("the guests run since %v, and the messages are %v", running, sent)
				}
				if s := w.Report(1).Standing; strings.Contains(s.Headline.String(), "wait") {
					t.Errorf("the guests run: %s", s.Headline)
				}
			})
		})
	}
}

// fenceAll cuts all nodes apart until their watchdogs have reset them. They boot without HA's daemons, and stay apart.
func (w badLineWorld) fenceAll() {
	w.SetNetwork([]scenario.Failure{w.layout.CutDevice(allFour), w.layout.Between(allFour, allFour, fault.AllLinks, 1)})

	for fenced := 0; fenced < len(allFour); w.Sleep(250 * time.Millisecond) {
		fenced += len(w.StepHA())
	}
	w.idle(45 * time.Second)

	for _, n := range w.Nodes {
		n.Boot()
	}
}

// guestsDown reports whether some guest of HA does not run.
func (w badLineWorld) guestsDown() bool {
	return slices.ContainsFunc(allFour, func(node uint32) bool { return w.Proxmox.State(node).Down > 0 })
}
