package agent_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/machine"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
)

var oneRoom = scenario.Cluster{Sites: []int{3}, Links: 2}

// replayed gives each node the network of a recorded scene.
type replayed struct {
	mu      sync.Mutex
	scenes  map[uint32]machine.Scene
	changed map[uint32]bool
}

func replaying(s machine.Scene) *replayed {
	return &replayed{scenes: map[uint32]machine.Scene{1: s, 2: s, 3: s}, changed: map[uint32]bool{}}
}

func (r *replayed) show(node uint32, s machine.Scene) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scenes[node], r.changed[node] = s, true
}

func (r *replayed) prepare(n *simulation.Node) {
	h := dropping(time.Now())
	h.Interfaces = func([]netdev.End) ([]nic.Interface, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.changed[n.ID] = false

		return r.scenes[n.ID].Interfaces(), nil
	}
	h.PortsChanged = func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()

		return r.changed[n.ID]
	}
	n.Config.Host = h
}

// ask returns what preflight answers on a node.
func (w *world) ask(node uint32, q preflight.Question) (*preflight.Answer, string) {
	c, err := whatif.ReadCluster("corosync.conf", []byte(w.layout.Conf()), nil, "")
	if err != nil {
		w.t.Fatal(err)
	}
	state, err := preflight.FromReport(c, w.Report(node), time.Now())
	if err != nil {
		w.t.Fatal(err)
	}
	answer, err := state.Ask(q)
	if err != nil {
		w.t.Fatal(err)
	}

	return answer, fmt.Sprint(answer.Verdict, answer.Reason, answer.Checks)
}

// TestPreflightOnRecordedLayouts gives a1 each layout. All nodes must refuse to unplug a link there if, and only if, the
// real kernel lost both links with its cables.
func TestPreflightOnRecordedLayouts(t *testing.T) {
	tier.NoRace(t)

	hosts := replaying(machine.Recorded(t, "plain")[0])
	inWorld(t, oneRoom, hosts.prepare, func(w *world) {
		w.Sleep(10 * time.Second)

		for _, layout := range machine.Layouts() {
			recording := machine.Recorded(t, layout)
			hosts.show(1, recording[0])
			w.Sleep(2 * time.Second)

			for link, i := range recording[0].Interfaces() {
				pull := "pull"
				for _, p := range i.Ports {
					pull += " " + p.Name
				}
				k := slices.IndexFunc(recording, func(s machine.Scene) bool { return s.Event == pull })
				if k < 0 {
					continue
				}

				q := preflight.Question{Link: fmt.Sprint(link), At: "a1"}
				answer, text := w.ask(1, q)
				if cutOff := len(recording[k].Broken) == 2; (answer.Verdict == preflight.No) != cutOff || answer.Verdict == preflight.Unknown {
					t.Errorf("%s: %q broke the links %v, and the answer is: %s", layout, pull, recording[k].Broken, text)
				}

				const guests = "the guests on a1 may lose their network"
				told := strings.Contains(text, guests)
				if told != (i.Guests || i.GuestsBeside) {
					t.Errorf("%s: link %d is on %+v, and the answer is: %s", layout, link, i, text)
				}

				for _, node := range []uint32{2, 3} {
					if other, words := w.ask(node, q); other.Verdict != answer.Verdict || other.Reason != answer.Reason || strings.Contains(words, guests) != told {
						t.Errorf("%s: a1 says %s, and node %d %s", layout, text, node, words)
					}
				}
			}

			if answer, text := w.ask(1, preflight.Question{Link: "0", At: "a2"}); answer.Verdict >= preflight.No {
				t.Errorf("%s: a2 has two ports, and the answer is: %s", layout, text)
			}
		}
	})
}

func TestOneSwitch(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	hosts := replaying(machine.Recorded(t, "plain")[0])
	inWorld(t, oneRoom, hosts.prepare, func(w *world) {
		w.Sleep(5 * time.Second)

		for _, tt := range [][2]string{
			{"one_switch", "switch sw1"},
			{"lacp", ""},
			{"bond_vlans", "switch 02:00:00:00:00:aa"},
			{"ovs_bond", "switch 02:00:00:00:00:aa"},
		} {
			for node := range uint32(3) {
				hosts.show(node+1, machine.Recorded(t, tt[0])[0])
			}
			w.Sleep(2 * time.Second)

			for node := range uint32(3) {
				if s := w.Report(node + 1).Standing; strings.Join(s.SinglePoints, ", ") != tt[1] || !strings.Contains(s.Reason.String(), tt[1]) {
					t.Errorf("%s: node %d has the single points %q: %s", tt[0], node+1, s.SinglePoints, s.Reason)
				}
			}
		}
	})
}

// everyNodeSays checks the title of the only incident on each node.
func (w *world) everyNodeSays(state checker.Safety, title string) {
	w.t.Helper()

	for node := range uint32(3) {
		r := w.Report(node + 1)
		if len(r.Incidents) != 1 || !strings.Contains(r.Incidents[0].Title.String(), title) || r.Standing.State != state {
			w.t.Errorf("node %d is %v with %d incidents, want %v and %q: %v", node+1, r.Standing.State, len(r.Incidents), state, title, r.Findings)
		}
	}
}

func TestFaultyPorts(t *testing.T) {
	tier.NoRace(t)

	hosts := replaying(machine.Recorded(t, "plain")[0])
	inWorld(t, oneRoom, hosts.prepare, func(w *world) {
		w.Sleep(10 * time.Second)

		for _, tt := range []struct {
			layout, event string
			state         checker.Safety
			title         string
		}{
			{"plain", "slow", checker.Safe, "port eno4 on a1 has dropped from 1000 to 100 Mbit/s"},
			{"plain", "half_duplex", checker.Safe, "port eno4 on a1 runs at half duplex"},
			{"backup", "pull eno2", checker.Safe, "port eno2 of bond0 on a1 is down; if one more cable fails, link 0 will go down"},
			{"backup", "pull eno1", checker.Safe, "port eno1 of bond0 on a1 is down"},
			{"lacp", "outside", checker.Safe, "port eno2 of bond0 on a1 is outside the LACP aggregate"},
			{"ovs_bond", "outside", checker.AtRisk, "aggregate; if one more cable fails, a1 will be cut off"},
		} {
			hosts.show(1, machine.Recorded(t, tt.layout).After(t, tt.event))
			w.Sleep(2 * time.Second)
			w.everyNodeSays(tt.state, tt.title)

			if answer, text := w.ask(2, preflight.Question{Nodes: []string{"a3"}}); answer.Verdict != preflight.Conditional || !strings.Contains(text, "ort eno") {
				t.Errorf("%s %s: %s", tt.layout, tt.event, text)
			}
		}

		if tier.IsNightly() {
			w.Sleep(11 * time.Minute)
			if sent := w.Messages(); len(sent) != 1 {
				t.Errorf("want one message: %+v", sent)
			}
		}

		w.SetNetwork([]scenario.Failure{oneRoom.Between([]uint32{1}, []uint32{2, 3}, -1, 1)})
		w.Sleep(8 * time.Second)
		for node := range uint32(3) {
			if i := w.Report(node + 1).Incidents[0]; i.Traits().Condition || !strings.Contains(i.Title.String(), "port eno2 of bond0 on a1") {
				t.Errorf("node %d: %s", node+1, i.Title)
			}
		}
	})
}

func TestSystemDisk(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const size, reserve = 100 << 30, 5 << 30

	var forRoot atomic.Uint64
	var frozen atomic.Bool
	forRoot.Store(size / 2)

	hosts := replaying(machine.Recorded(t, "plain")[0])
	prepare := func(n *simulation.Node) {
		hosts.prepare(n)
		if n.ID != 3 {
			return
		}

		n.Config.OnProxmox = true
		n.Config.Host.Space = func() (host.Space, error) {
			return host.Space{Size: size, Free: max(forRoot.Load(), reserve) - reserve, ForRoot: forRoot.Load()}, nil
		}
		n.Config.Host.Touch = func(string, bool) {
			for frozen.Load() {
				time.Sleep(time.Second)
			}
		}
	}

	inWorld(t, oneRoom, prepare, func(w *world) {
		w.Sleep(5 * time.Second)

		forRoot.Store(reserve + 1<<30)
		w.Sleep(4 * time.Second)
		w.everyNodeSays(checker.Safe, "the system disk of a3 is nearly full, with 1024 MiB free")

		forRoot.Store(16 << 20)
		w.Sleep(4 * time.Second)
		w.everyNodeSays(checker.AtRisk, "the system disk of a3 is full")

		frozen.Store(true)
		w.Sleep(12 * time.Second)
		w.everyNodeSays(checker.AtRisk, "the system disk of a3 is frozen")

		frozen.Store(false)
		w.Sleep(2 * time.Second)
		if sent := w.Messages(); len(sent) != 1 || !sent[0].Critical {
			t.Errorf("want one critical message: %+v", sent)
		}
	})
}
