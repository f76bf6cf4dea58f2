package agent_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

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
			pve := sync.OnceValue(func() *scenario.PVE {
				if seed%2 == 0 {
					return s.PVE(time.Now())
				}
				return nil
			})

			inWorld(t, s.Cluster, func(n *node) {
				n.config.NoWatchdog = pve() == nil
				if pve() != nil {
					readPVE(n, pve())
				}
			}, func(w *world) {
				if pve() != nil {
					defer pve().Close()
				}

				t.Logf("Proxmox VE: %v; %v", pve() != nil, s)
				for _, v := range scenario.PlayShutdown(shutdownWorld{w, pve()}, pve(), s, 15*time.Second) {
					t.Error(v)
				}
			})
		})
	}
}

// shutdownWorld is a world whose nodes boot. pve may be nil.
type shutdownWorld struct {
	*world
	pve *scenario.PVE
}

func (w shutdownWorld) StopAgent(node uint32) { w.node(node).stop() }

func (w shutdownWorld) Boot(node uint32) {
	if w.pve != nil {
		readPVE(w.node(node), w.pve)
	}
	w.powerOn(w.node(node))
}
