package checkertest

import "github.com/quorumwatch/quorumwatch/proxmox/placement"

// GiB is in bytes.
const GiB = 1 << 30

// Equip gives each guest 8 GiB, of which it uses 2, and each node 64 GiB for more guests, and 2 for itself. All nodes suit all guests.
func Equip(c *placement.Cluster) {
	c.Demands, c.Offers = nil, nil

	for _, group := range c.Guests {
		for _, id := range group.IDs {
			c.Demands = append(c.Demands, placement.Demand{
				ID: id, Memory: 8 * GiB, Used: 2 * GiB, CPUs: 4, QEMU: "10.0.2", Bridges: []string{"vmbr0"},
				Volumes: []placement.Volume{{Storage: "shared", Size: 32 * GiB}},
			})
		}
	}

	for _, n := range c.Nodes {
		c.Offers = append(c.Offers, placement.Offer{
			Node: n.Name, Memory: &placement.Memory{Total: 128 * GiB, Available: 66 * GiB}, CPUs: 16,
			Storages: []placement.Space{{Name: "local", Total: 500 * GiB, Free: 100 * GiB}, {Name: "shared", Total: 4000 * GiB, Free: 1000 * GiB}},
			Host: &placement.Host{
				Arch: "x86_64", Vendor: "GenuineIntel", Flags: []string{"aes", "avx2"}, QEMU: "10.0.2",
				Bridges: []string{"vmbr0"}, BridgesKnown: true,
			},
		})
	}
}
