package demo

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

const (
	// unmanaged is the number of a node's guests that HA does not manage.
	unmanaged = 2

	// bootTime is how long a node that is fenced stays away.
	bootTime = 45 * time.Second
)

// newProxmox returns the Proxmox VE of a stage. The first node is the manager.
func newProxmox(nodes []corosync.Node, s *stage) *pvesim.Cluster {
	config := pvesim.Config{Name: "demo", Manager: nodes[0].ID, Start: time.Now(), Rand: rand.New(rand.NewPCG(1, 1))}

	for _, n := range nodes {
		// Without an address, a question about a migration would ask this machine's resolver.
		config.Nodes = append(config.Nodes, pvesim.Node{ID: n.ID, Name: n.Name, Addr: addrOf(n, 0)})
		for k := range s.guests[n.Name] {
			config.Guests = append(config.Guests, pvesim.Guest{ID: 100 + len(config.Guests), Name: guestName(len(config.Guests)), Node: n.ID, HA: k >= unmanaged})
		}
	}
	return pvesim.New(config)
}

// pve reads the files of the simulated Proxmox VE, and adds what these lack: sizes, rules, jobs and the settings for migrations.
type pve struct {
	proxmox.Reader
	nodes []corosync.Node
	stage *stage
}

// Read implements proxmox.Reader.
func (p *pve) Read(ctx context.Context) proxmox.Snapshot {
	s := p.Reader.Read(ctx)
	s.Origins[proxmox.PartTasks] = s.Origins[proxmox.PartWatchdog] // No job runs.

	s.Migration = proxmox.MigrationConfig{Known: true, Network: p.stage.migration}
	if !p.stage.migration.IsValid() {
		s.Migration.Limit = int64(migrationLimit)
	}

	rule, affinity := p.hostsOnly(s.Services)
	s.Rules, s.Inventory, s.HAVersion, s.GuestGroups = []proxmox.Rule{rule}, inventory, "5.2.0", nil
	s.Placement, s.PlacedAt = p.placementOf(&s), s.At
	s.Placement.Affinities = []placement.Affinity{affinity}
	return s
}

// placementOf returns the guests of a Snapshot with their sizes, and what the nodes have left.
func (p *pve) placementOf(s *proxmox.Snapshot) *proxmox.Placement {
	c := &proxmox.Placement{Policy: placement.Conditional, Workers: 2}
	for _, n := range s.Nodes {
		c.Nodes = append(c.Nodes, placement.Node{Name: n.Name, Away: n.Online == proxmox.No && s.Quorate == proxmox.Yes})
	}

	var grouper placement.Grouper
	used := map[string]int64{}
	for _, g := range s.Guests {
		sid, situation := g.SID(), placement.Situation{Node: g.Node}
		if slices.ContainsFunc(s.Services, func(v proxmox.Service) bool { return v.SID == sid }) {
			situation.State = placement.Started
		}
		grouper.Add(sid, situation)

		demand := demandOf(g)
		c.Demands = append(c.Demands, demand)
		used[g.Node] += demand.Used
	}
	c.Guests = grouper.Groups

	for _, n := range s.Nodes {
		c.Offers = append(c.Offers, p.offerOf(n.Name, used[n.Name]))
	}

	return c
}
