package agent_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestShutdownIsSilent shuts whole clusters down in any order and at any speed, and starts them again. Corosync takes
// up to 2.7 s to answer a new agent.
func TestShutdownIsSilent(t *testing.T) {
	tier.NoRace(t)

	layouts := []scenario.Cluster{
		{Sites: []int{3}, Links: 1},
		{Sites: []int{2}, Links: 1},
		{Sites: []int{2, 2}, Links: 2, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}},
	}

	for _, seed := range tier.Series(t, 2, 12, 100) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := scenario.GenerateShutdown(seed, layouts[seed%3], 12*time.Second)

			pve := s.PVE
			if seed%2 == 1 {
				pve = nil
			}

			firstAnswer := time.Duration(seed%10) * 300 * time.Millisecond
			setUp := func(n *simulation.Node) {
				n.Config.NoWatchdog = pve == nil
				n.Prepare = func(c *agent.Config) { c.Daemon = slowDaemon{c.Daemon, time.Now().Add(firstAnswer)} }
			}

			inProxmoxWorld(t, s.Cluster, pve, setUp, func(w *world) {
				t.Logf("Proxmox VE: %v; %v", pve != nil, s)
				for _, v := range scenario.PlayShutdown(w, w.Proxmox, s, 15*time.Second) {
					t.Error(v)
				}
			})
		})
	}
}

// slowDaemon is a Corosync whose state is unknown at first, as on a node that is busy with its boot.
type slowDaemon struct {
	agent.Daemon
	answersAt time.Time
}

func (d slowDaemon) Status() corosync.Status {
	if time.Now().Before(d.answersAt) {
		return corosync.Status{}
	}

	return d.Daemon.Status()
}
