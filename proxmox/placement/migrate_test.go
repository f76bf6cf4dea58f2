package placement

import (
	"cmp"
	"testing"
)

// TestMigrateReasons asks to migrate vm:100 from a to b, for what the generated worlds lack.
func TestMigrateReasons(t *testing.T) {
	prefersSource := func(c *Cluster) {
		c.Affinities = []Affinity{{Guests: []string{"vm:100"}, Nodes: []Rank{{"a", 2}, {"b", 1}}}}
	}

	for want, change := range map[string]func(*Cluster){
		"b":                                      func(*Cluster) {},
		"HA rule":                                prefersSource,
		"b, without failback":                    func(c *Cluster) { prefersSource(c); c.Affinities[0].NoFailback = []string{"vm:100"} },
		"HA is disarmed":                         func(c *Cluster) { c.Disarm = Freeze },
		"HA is moving it":                        func(c *Cluster) { c.Nodes[0].Maintenance = true },
		"its node is not a cluster member":       func(c *Cluster) { c.Nodes[0].Away = true },
		"no live migration":                      func(c *Cluster) { c.Guests[0].Needs = &Needs{Cold: true} },
		"passed-through device":                  func(c *Cluster) { c.Guests[0].Needs = &Needs{Move: Reach{Limit: Device}} },
		"the HA manager or an LRM does not work": func(c *Cluster) { c.Stalled = []string{"b"} },

		"the CPU of b does not match: it needs x86_64":       func(c *Cluster) { c.Offers[1].Host.Arch = "aarch64" },
		"the CPU of b does not match: it needs GenuineIntel": func(c *Cluster) { c.Offers[1].Host.Vendor = "AuthenticAMD" },
		"it needs 8 GiB of memory, and 4 GiB are left on b": func(c *Cluster) {
			c.Guests = append(c.Guests, Group{Situation{Node: "c", Target: "b", State: Started}, []string{"vm:101"}})
			c.Demands = append(c.Demands, Demand{ID: "vm:101", Memory: 12 * gib})
		},

		"QEMU version on b":                     func(c *Cluster) { c.Offers[1].Host.QEMU = "" },
		"the older QEMU on b":                   func(c *Cluster) { c.Demands[0].QEMU, c.Offers[1].Host.QEMU = "", "9.2.0" },
		"disk space on b":                       func(c *Cluster) { c.Demands[0].Volumes = []Volume{{Storage: "local", Local: true, Unsized: true}} },
		"the configuration":                     func(c *Cluster) { c.Demands = nil },
		"an HA rule that names a stopped guest": func(c *Cluster) { c.Apart = [][]string{{"vm:100", "vm:999"}} },
	} {
		c := &Cluster{
			Nodes:   []Node{{Name: "a"}, {Name: "b"}, {Name: "c"}},
			Guests:  []Group{{Situation{Node: "a", State: Started}, []string{"vm:100"}}},
			Demands: []Demand{{ID: "vm:100", Memory: 8 * gib, CPUs: 2, CPU: CPU{Type: "host", Base: HostCPU}, QEMU: "10.0.2"}},
		}
		for _, n := range c.Nodes {
			c.Offers = append(c.Offers, Offer{
				Node: n.Name, Memory: &Memory{Available: 17 * gib}, CPUs: 8, Storages: []Space{{Name: "local", Total: gib, Free: gib}},
				Host: &Host{Arch: "x86_64", Vendor: "GenuineIntel", Flags: []string{"aes"}, QEMU: "10.0.0"},
			})
		}
		change(c)

		m := c.Migrate(Request{From: []string{"a"}, To: []string{"b"}}).Moves[0]
		got := cmp.Or(m.Obstacle.String(), GapWords(m.Gaps), m.To)
		if c.Affinities != nil && c.Affinities[0].NoFailback != nil {
			got += ", without failback"
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
