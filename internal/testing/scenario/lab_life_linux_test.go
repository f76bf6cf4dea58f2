package scenario_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// newLifeWorld returns four real nodes with a QDevice.
func newLifeWorld(t *testing.T) (scenario.Cluster, *labWorld) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	c := scenario.Cluster{Sites: []int{4}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}

	return c, newLabWorld(t, c, build(t))
}

// during returns the messages that a part of a life has sent.
func (w *labWorld) during(name string, part func()) []scenario.Message {
	began, before := time.Now(), len(w.Messages())
	part()

	sent := w.Messages()[before:]
	for _, m := range sent {
		w.t.Logf("%s, %.1f s, node %d, %s: %s", name, m.At.Sub(began).Seconds(), m.From, m.Key, m.Text)
	}
	return sent
}

// TestRealSecondCut cuts one node off twice. A third alarm would make the cluster unstable.
func TestRealSecondCut(t *testing.T) {
	c, w := newLifeWorld(t)

	for _, name := range []string{"first cut", "second cut"} {
		began := time.Now()
		sent := w.during(name, func() {
			w.SetNetwork([]scenario.Failure{c.Isolate([]uint32{2})})
			w.Sleep(15 * time.Second)
			w.SetNetwork(nil)
			w.Sleep(24 * time.Second)
		})

		clears := slices.DeleteFunc(slices.Clone(sent), func(m scenario.Message) bool { return !m.Clear })
		if len(clears) != 1 || sent[0].At.Sub(began) > 5*time.Second || !sent[len(sent)-1].Clear {
			t.Errorf("%s: want a page within 5 s, and one all-clear at the end", name)
		}
	}
}

// TestRealLife takes the agents through the loss and the removal of a node, and the shutdown and start of the whole cluster.
func TestRealLife(t *testing.T) {
	c, w := newLifeWorld(t)

	sent := w.during("removal", func() {
		w.SetNetwork([]scenario.Failure{c.PowerOff([]uint32{4})})
		w.Stop(scenario.Stoppage{What: fault.PowerOff, Node: 4})
		w.Sleep(15 * time.Second)
		w.removeNode(4)
		w.Sleep(12 * time.Second)
	})

	closes := func(m scenario.Message) bool { return m.Resolved && strings.Contains(m.Text, "a4 was removed") }
	if r := w.Report(1); !slices.ContainsFunc(sent, closes) || r.Standing.State == checker.NotSafe || r.Standing.State == checker.AtRisk {
		t.Errorf("after the removal: %v: %v", r.Standing.State, r.Standing.Reason)
	}

	sent = w.during("shutdown and start", func() {
		for _, node := range []uint32{3, 2, 1} {
			w.must(w.agents[node-1].Do(labscenario.Stop))
			w.Stop(scenario.Stoppage{What: fault.CorosyncStopped, Node: node})
			w.Sleep(9 * time.Second)
		}
		for _, node := range []uint32{1, 2, 3} {
			w.Start(scenario.Stoppage{What: fault.PowerOff, Node: node})
			w.Sleep(8 * time.Second)
		}
		w.Sleep(8 * time.Second)
	})

	r := w.Report(1)
	t.Logf("at the end: %v: %v; %v", r.Standing.State, r.Standing.Reason, w.lab.Quality())
	if slices.ContainsFunc(sent, func(m scenario.Message) bool { return !m.Resolved }) || r.Standing.State == checker.NotSafe {
		t.Error("the shutdown and the start were not silent, or did not end well")
	}
}

// removeNode takes a node out of corosync.conf on all nodes, and reloads that, as `pvecm delnode` does.
func (w *labWorld) removeNode(id uint32) {
	entry := regexp.MustCompile(`(?m)^ *node \{[^}]*name: ` + w.node(id).Name() + `\n[^}]*\}\n`)
	conf := strings.Replace(entry.ReplaceAllString(w.lab.Conf(), ""), "config_version: ", "config_version: 1", 1)

	for _, n := range w.lab.Nodes() {
		w.must(os.WriteFile(filepath.Join(n.Dir(), "etc/corosync.conf"), []byte(conf), 0o644))
	}

	_, err := w.node(1).Run(w.t.Context(), "corosync-cfgtool", "-R")
	w.must(err)
}
