package scenario_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealDropouts cuts the only link of real daemons for 3 s, again and again, and follows the instruction.
func TestRealDropouts(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	const length = 3 * time.Second

	w := &labLine{labWorld: newLabWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, build(t))}
	defer func() { t.Log(w.lab.Quality()) }()

	w.dropOut(2, length, 150*time.Second)
	if sent, _ := w.dropOut(1, length, 80*time.Second); !strings.Contains(sent, "corosync.conf, set") {
		t.Error("the third dropout has sent no cure")
	}
	if sent, rings := w.dropOut(3, length, 25*time.Second); sent != "" || rings == 0 {
		t.Error("want new rings and no message")
	}

	w.followCure()
	if sent, _ := w.dropOut(1, length, 2*time.Minute); !strings.Contains(sent, "Corosync now tolerates") {
		t.Error("the agents have not confirmed the cure")
	}
	if sent, rings := w.dropOut(4, length, 20*time.Second); sent != "" || rings > 0 || w.Report(1).Standing.State != checker.Safe {
		t.Error("want Safe, no new ring and no message")
	}

	if sent, _ := w.dropOut(1, 6*time.Second, 0); !strings.Contains(sent, "lost contact") {
		t.Error("a longer cut has paged nobody")
	}
}

// dropOut cuts the line between the sites that many times. It returns the messages of that time, and counts its new rings.
func (w *labLine) dropOut(count int, length, pause time.Duration) (sent string, rings uint64) {
	cut := impair.Rule{Name: "dropout", From: []string{"a"}, To: []string{"b"}, Both: true, Blackout: true}
	start, ring, earlier := time.Now(), w.Ring(), len(w.Messages())

	for range count {
		w.must(w.lab.Hub().Set(cut))
		w.Sleep(length)
		w.must(w.lab.Hub().Set())
		w.Sleep(pause)
	}

	rings = w.Ring() - ring
	w.t.Logf("%d dropouts of %v: %d new rings; %s", count, length, rings, w.Report(1).Standing.Headline)

	for _, m := range w.Messages()[earlier:] {
		w.t.Logf("%.1f s: %s", m.At.Sub(start).Seconds(), m.Text)
		sent += m.Text
	}
	return sent, rings
}

// followCure edits corosync.conf as the first node's instruction says.
func (w *labLine) followCure() {
	cure := w.Report(1).Standing.Instruction.Cure
	if cure == nil {
		w.t.Fatal("the instruction has no cure")
	}

	cluster, err := whatif.ReadCluster("corosync.conf", []byte(w.Conf()), nil, w.Libknet())
	w.must(err)
	cured, err := cluster.With(whatif.Changes{Set: cure.Set})
	w.must(err)

	w.Reload(string(cured.Text))
	w.Sleep(5 * time.Second)
}

// TestRealFreezes stops the programs of a node for 3 s, again and again. The agents must not blame the line.
func TestRealFreezes(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	w := newLabWorld(t, scenario.Cluster{Sites: []int{2, 1}, Links: 1}, build(t))
	agent, daemon := w.agents[2], w.lab.Node("b1").Corosync()

	for range 9 {
		w.must(errors.Join(agent.Do(labscenario.Pause), daemon.Pause()))
		w.Sleep(3 * time.Second)
		w.must(errors.Join(agent.Do(labscenario.Resume), daemon.Resume()))
		w.Sleep(12 * time.Second)
	}
	w.Sleep(35 * time.Second)

	for node := range uint32(3) {
		open := w.Report(node + 1).Incidents
		if len(open) == 0 {
			t.Errorf("node %d has no incident", node+1)
		}
		for _, i := range open {
			if t.Log(i.Title); i.Steady {
				t.Errorf("node %d blames the line", node+1)
			}
		}
	}
}
