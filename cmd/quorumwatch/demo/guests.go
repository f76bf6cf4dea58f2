package demo

import (
	"fmt"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

const (
	gib = 1 << 30

	// largeGuest runs on the first node, which has twice the memory of the others. It fits on none of these.
	largeGuest = 104

	qemu = "10.0.2"
)

// demandOf returns the size of a guest. All have their disks on shared storage.
func demandOf(g proxmox.Guest) placement.Demand {
	sizes := []int64{2 * gib, 4 * gib, 8 * gib, 4 * gib, 16 * gib}

	d := placement.Demand{
		ID: g.SID(), Name: g.Name, Memory: sizes[g.ID%len(sizes)], CPUs: 4, QEMU: qemu,
		CPU:     placement.CPU{Type: "host", Base: placement.HostCPU},
		Volumes: []placement.Volume{{Storage: "shared", Size: 64 * gib}},
		Bridges: []string{"vmbr0"},
	}
	if g.ID == largeGuest {
		d.Memory, d.CPUs = 128*gib, 16
	}
	d.Used = d.Memory * 3 / 4

	return d
}

// offerOf returns what a node has left while its guests use some memory. One without guests is a small machine that only votes.
func (p *pve) offerOf(node string, used int64) placement.Offer {
	const forHost = 2 * gib

	total, cpus := int64(128*gib), 32
	switch {
	case node == p.nodes[0].Name:
		total *= 2
	case p.stage.guests[node] == 0:
		total, cpus = 4*gib, 2
	}

	return placement.Offer{
		Node: node, CPUs: cpus, Memory: &placement.Memory{Total: total, Available: total - forHost - used},
		Storages: []placement.Space{{Name: "shared", Total: 8192 * gib, Free: 5120 * gib}},
	}
}

// inventory is that of each node. The agents exchange it as real ones do.
var inventory = &proxmox.Inventory{Host: placement.Host{
	Arch: "x86_64", Vendor: "GenuineIntel", Flags: strings.Fields("aes avx avx2 pni popcnt sse4_1 sse4_2 ssse3"),
	QEMU: qemu, Bridges: []string{"vmbr0"}, BridgesKnown: true,
}}

// hostsOnly returns the rule that keeps HA's guests off the nodes that only vote.
func (p *pve) hostsOnly(services []proxmox.Service) (proxmox.Rule, placement.Affinity) {
	affinity := placement.Affinity{Strict: true}
	for _, v := range services {
		affinity.Guests = append(affinity.Guests, v.SID)
	}

	rule := proxmox.Rule{ID: "hosts", Kind: proxmox.NodeAffinity, Services: affinity.Guests, Nodes: map[string]int{}, Strict: true}
	for _, n := range p.nodes {
		if p.stage.guests[n.Name] > 0 {
			rule.Nodes[n.Name] = 0
			affinity.Nodes = append(affinity.Nodes, placement.Rank{Node: n.Name})
		}
	}

	return rule, affinity
}

// guestName returns the name of the guest with an index.
func guestName(index int) string {
	roles := []string{"web", "mail", "wiki", "dns", "db"}

	return fmt.Sprint(roles[index%len(roles)], 1+index/len(roles))
}
