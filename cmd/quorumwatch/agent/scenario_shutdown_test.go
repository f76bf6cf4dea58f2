package agent_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestShutdownIsSilent shuts whole clusters down in any order and at any speed, and starts them again.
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

			inProxmoxWorld(t, s.Cluster, pve, func(n *simulation.Node) { n.Config.NoWatchdog = pve == nil }, func(w *world) {
				t.Logf("Proxmox VE: %v; %v", pve != nil, s)
				for _, v := range scenario.PlayShutdown(w, w.Proxmox, s, 15*time.Second) {
					t.Error(v)
				}
			})
		})
	}
}
