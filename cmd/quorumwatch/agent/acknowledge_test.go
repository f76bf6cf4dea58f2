package agent_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/machine"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestFurtherPortEndsAcknowledgement: all faulty ports share one incident, which has no reminders.
func TestFurtherPortEndsAcknowledgement(t *testing.T) {
	tier.Nightly(t)
	tier.NoRace(t)

	backup := machine.Recorded(t, "backup")

	for name, c := range map[string]struct {
		node     uint32
		event    string
		restarts bool // The further port fails while no agent runs.
		want     string
	}{
		"another node":       {2, "pull eno2", false, "eno2 of bond0 on a2"},
		"another port":       {1, "pull eno1", false, "eno1 of bond0 on a1"},
		"while no agent ran": {3, "pull eno2", true, "eno2 of bond0 on a3"},
	} {
		t.Run(name, func(t *testing.T) {
			hosts := replaying(backup[0])
			inWorld(t, oneRoom, hosts.prepare, func(w *world) {
				restart := func(meanwhile func()) {
					for _, n := range w.Nodes {
						n.StopAgent()
						n.AwaitAgent()
					}
					meanwhile()
					for _, n := range w.Nodes {
						n.StartAgent()
					}
				}
				expect := func(acknowledged bool) {
					w.t.Helper()
					for node := range uint32(3) {
						if all := w.Report(node + 1).Incidents; len(all) != 1 || (all[0].Muted != "") != acknowledged {
							w.t.Fatalf("node %d has %d incidents, or they are not acknowledged: %v", node+1, len(all), acknowledged)
						}
					}
				}

				hosts.show(1, backup.After(t, "pull eno2"))
				w.Sleep(10*time.Minute + 15*time.Second)
				if err := w.agent(2).Acknowledge("host/port", "ticket-1"); err != nil {
					w.t.Fatal(err)
				}
				w.Sleep(3 * time.Second)
				restart(func() {})
				w.Sleep(30 * time.Second)
				expect(true)

				if fail := func() { hosts.show(c.node, backup.After(t, c.event)) }; c.restarts {
					restart(fail)
				} else {
					fail()
				}
				w.Sleep(30 * time.Second)
				expect(false)

				if sent := w.Messages(); len(sent) != 2 || !strings.Contains(sent[1].Text, c.want) {
					w.t.Errorf("want a second message about %s: %+v", c.want, sent)
				}
			})
		})
	}
}
