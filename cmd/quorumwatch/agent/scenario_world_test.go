package agent_test

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// world is a simulated cluster of some layout.
type world struct {
	*player.World
	t      *testing.T
	layout scenario.Cluster

	// management is the network of Proxmox VE's own addresses. With nil, nothing answers there.
	management atomic.Pointer[func(to netip.Addr) simulation.ManagementPath]

	// managementAddr returns the address of a host there. With nil, the agents exchange no bulletins there.
	managementAddr func(node uint32) netip.Addr

	moreMessages int // than maxMessages are no storm
}

// maxMessages is far more than any scenario should send.
const maxMessages = 100

// inWorld runs body with a healthy cluster whose agents have run for ten seconds. prepare may change each node, or be nil.
// The test runs in parallel with others.
func inWorld(t *testing.T, layout scenario.Cluster, prepare func(*simulation.Node), body func(*world)) {
	t.Helper()
	inProxmoxWorld(t, layout, nil, prepare, body)
}

// inProxmoxWorld is inWorld for nodes with the Proxmox VE that pve returns. Both may be nil.
func inProxmoxWorld(t *testing.T, layout scenario.Cluster, pve func(time.Time) *pvesim.Cluster, prepare func(*simulation.Node), body func(*world)) {
	t.Helper()
	(&world{layout: layout}).play(t, pve, prepare, body)
}

// inManagedWorld is inProxmoxWorld for agents that have their addresses on a management network, which works at first.
func inManagedWorld(t *testing.T, layout scenario.Cluster, pve func(time.Time) *pvesim.Cluster, prepare func(*simulation.Node), body func(*world)) {
	t.Helper()

	w := &world{layout: layout, managementAddr: scenario.ManagementAddr}
	w.manage(func(*simulation.ManagementPath) {})
	w.play(t, pve, prepare, body)
}

func (w *world) play(t *testing.T, pve func(time.Time) *pvesim.Cluster, prepare func(*simulation.Node), body func(*world)) {
	t.Helper()
	t.Parallel()

	layout := w.layout
	config := player.Config{
		Conf: layout.Conf(), Sites: layout.SitesByNode(), Seed: 1, Proxmox: pve, ManagementAddr: w.managementAddr,
		Delay: func(uint32, uint32) time.Duration { return oneWay },
		Management: func(_ uint32, to netip.Addr) simulation.ManagementPath {
			if path := w.management.Load(); path != nil {
				return (*path)(to)
			}
			return simulation.ManagementPath{}
		},
		Prepare: func(n *simulation.Node) {
			s := &n.Config.Settings
			s.Interval, s.FullSize, s.FullSizeInterval, s.Receivers[0].MinSeverity = interval, 1472, 500*time.Millisecond, checker.OK
			if prepare != nil {
				prepare(n)
			}
		},
	}

	err := player.Play(t, config, func(t *testing.T, p *player.Player) {
		w.World, w.t = player.NewWorld(p), t
		w.Sleep(10 * time.Second)
		body(w)

		if sent := len(w.Sent()); sent > maxMessages+w.moreMessages {
			t.Errorf("a storm of %d messages", sent)
		}
	})
	if err != nil {
		t.Error(err)
	}
}

// agent returns the agent of a node.
func (w *world) agent(node uint32) *agent.Agent { return w.Node(node).Agent() }

// setWeather replaces the state of all paths.
func (w *world) setWeather(weather func(direction) simnet.Link) {
	w.SetPaths(fault.Script(func(l *simnet.Link, from, to uint32, link int, _ time.Duration) {
		*l = weather(direction{from, to, link})
	}))
}

// watch lets time pass, and calls look with the report of every node every 25 ms.
func (w *world) watch(d time.Duration, look func(name string, r *checker.Report)) {
	for range d / (25 * time.Millisecond) {
		w.Sleep(25 * time.Millisecond)
		for _, n := range w.Nodes {
			if r := w.Report(n.ID); r != nil {
				look(n.Name, r)
			}
		}
	}
}
