package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// NewProxmox returns a Proxmox VE in which the armed nodes have an active LRM, and one node is the manager. Each armed node
// has two running services and a stopped one, and each node a running and a stopped guest outside of HA.
func NewProxmox(c Cluster, armed []uint32, manager uint32, now time.Time, random *rand.Rand) *pvesim.Cluster {
	config := pvesim.Config{Name: "scenario", Manager: manager, Start: now, Rand: random}

	for _, n := range c.Nodes() {
		config.Nodes = append(config.Nodes, pvesim.Node{ID: n.ID, Name: n.Name, Addr: ManagementAddr(n.ID)})

		for k := range 5 {
			id := 100*int(n.ID) + k
			if g := (pvesim.Guest{ID: id, Name: fmt.Sprint("guest", id), Node: n.ID, HA: k < 3, Stopped: k == 2 || k == 4}); !g.HA || slices.Contains(armed, n.ID) {
				config.Guests = append(config.Guests, g)
			}
		}
	}
	return pvesim.New(config)
}

// Ring returns what pmxcfs learns from the daemon. Writes take no time, unless the ring is stalled.
func (d Daemon) Ring(stalled bool) pvesim.Ring {
	return pvesim.Ring{Running: d.Running, Quorate: d.Quorate, Members: d.Members, Stalled: stalled}
}
