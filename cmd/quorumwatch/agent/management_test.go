package agent_test

import (
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// manage gives the nodes a management network, and returns the number of probes on it.
func (w *world) manage(change func(*simulation.ManagementPath)) *atomic.Int64 {
	var probes atomic.Int64

	w.management.Store(new(func(to netip.Addr) simulation.ManagementPath {
		probes.Add(1)
		node := slices.IndexFunc(w.layout.Nodes(), func(n scenario.Node) bool { return scenario.ManagementAddr(n.ID) == to }) + 1
		path := simulation.ManagementPath{Node: uint32(node), RTT: 30 * time.Millisecond}
		change(&path)

		return path
	}))

	return &probes
}

// says returns the headline of a node with its instruction.
func (w badLineWorld) says(node uint32) string {
	s := w.Report(node).Standing

	return s.Headline.String() + ". " + s.Advice.String()
}

func wantWords(t *testing.T, text string, words ...string) {
	t.Helper()

	for _, word := range words {
		if unwanted, found := strings.CutPrefix(word, "!"); found == strings.Contains(text, unwanted) {
			t.Errorf("want %q in: %s", word, text)
		}
	}
}

var linkDown = simnet.Link{Down: true}

func TestOffOrCutOff(t *testing.T) {
	unknown := []string{"Check the power of b1 and b2", "!still running", "!running, but"}

	for name, tt := range map[string]struct {
		network     func(*simulation.ManagementPath)
		page, split []string
	}{
		"they answer": {
			func(*simulation.ManagementPath) {},
			[]string{"lost contact with site b, which is still running", "b1 and b2 are still running", "!power"},
			[]string{"site b is running, but is cut off", "repair the network between sites a and b", "!power", "!down or"},
		},
		"one answers": {
			func(p *simulation.ManagementPath) { p.Node %= 4 },
			[]string{"b1 is still running", "check the power of b2", "!which is still running"},
			[]string{"b1 is running, but is cut off, and b2 is down or cut off", "check the power of b2"},
		},
		"none answers":     {func(p *simulation.ManagementPath) { p.Node = 0 }, unknown, unknown},
		"a router rejects": {func(p *simulation.ManagementPath) { p.Rejected = true }, unknown, unknown},
	} {
		t.Run(name, func(t *testing.T) {
			inBadLineWorld(t, 1, allFour, func(w badLineWorld) {
				w.manage(tt.network)
				w.lines(4*time.Second, linkDown)

				all := w.Messages()
				page := slices.IndexFunc(all, func(m scenario.Message) bool { return m.From <= 2 })
				if page < 0 {
					w.t.Fatalf("site a has sent no page: %v", all)
				}
				wantWords(t, all[page].Text, tt.page...)

				w.lines(10*time.Second, linkDown)
				wantWords(t, w.says(1), tt.split...)
			})
		})
	}
}

// Nodes are asked only during a silence, and their answer ends with their power.
func TestAnswerExpires(t *testing.T) {
	inBadLineWorld(t, 1, nil, func(w badLineWorld) {
		probes := w.manage(func(*simulation.ManagementPath) {})
		w.lines(250*time.Millisecond, linkDown)
		w.lines(5 * time.Second)
		if n := probes.Load(); n > 0 {
			t.Errorf("%d probes without a silence", n)
		}

		w.lines(10*time.Second, linkDown)
		if in := w.Report(1).Standing.Instruction; in.Action != incident.ActionRepair || len(in.Running) != 2 {
			t.Errorf("the instruction is %+v", in)
		}
		wantWords(t, w.says(3), "a1 and a2 are still running", "!power", "pvecm expected")

		w.Driver.Do(func(s *sim.Cluster) { s.PowerOff(3); s.PowerOff(4) })
		w.lines(3*time.Second, linkDown)
		wantWords(t, w.says(1), "site b is down or cut off", "Check the power of b1 and b2", "!still run")

		w.Driver.Do(func(s *sim.Cluster) { s.StartDaemon(3); s.StartDaemon(4) })
		w.lines(2 * time.Second)
		before := probes.Load()
		w.lines(8 * time.Second)
		if n := probes.Load() - before; n > 0 {
			t.Errorf("%d probes after the repair", n)
		}
	})
}
