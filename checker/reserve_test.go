package checker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// loaded returns a cluster whose nodes each have some guests of 4 GiB, and the failure of each node.
func loaded(nodes, guests int, available int64) (*proxmox.Placement, []NextFailure) {
	c := &proxmox.Placement{}
	var next []NextFailure

	for n := range nodes {
		ref := NodeRef{ID: uint32(n + 1), Name: fmt.Sprint("n", n+1)}
		c.Nodes = append(c.Nodes, placement.Node{Name: ref.Name})
		c.Offers = append(c.Offers, placement.Offer{
			Node: ref.Name, CPUs: 8, Memory: &placement.Memory{Available: (available + 1) << 30}, Storages: []placement.Space{{Name: "nas"}},
			Host: &placement.Host{Arch: "x86_64", Bridges: []string{"vmbr0"}, BridgesKnown: true},
		})

		group := placement.Group{Node: ref.Name, State: placement.Started}
		for range guests {
			d := placement.Demand{
				ID: fmt.Sprint("vm:", 100+len(c.Demands)), Memory: 4 << 30, CPUs: 2, Bridges: []string{"vmbr0"}, Volumes: []placement.Volume{{Storage: "nas"}},
			}
			c.Demands, group.IDs = append(c.Demands, d), append(group.IDs, d.ID)
		}
		c.Guests = append(c.Guests, group)

		next = append(next, NextFailure{
			Kind: whatif.ElementNode, Name: "node " + ref.Name, Nodes: []NodeRef{ref}, Now: FailureCost{Managed: guests, Keeps: []NodeRef{{}}},
		})
	}

	return c, next
}

func TestReserves(t *testing.T) {
	const plenty = "they need 8 GiB, and the other nodes have 32 GiB available"

	for name, test := range map[string]struct {
		change func(c *proxmox.Placement, next []NextFailure)
		want   string
	}{
		"room": {func(*proxmox.Placement, []NextFailure) {}, "node n1 yes; " + plenty},
		"room only on both nodes": {
			func(c *proxmox.Placement, _ []NextFailure) {
				c.Demands[2].Memory, c.Demands[3].Memory = 12<<30, 12<<30
			},
			"node n2 yes; they need 24 GiB, and the other nodes have 32 GiB available, which is enough if HA distributes them",
		},
		"the sum suffices, but no node": {
			func(c *proxmox.Placement, _ []NextFailure) { c.Demands[5].Memory = 20 << 30 },
			"node n3 no; they need 24 GiB, and the other nodes have 32 GiB available; " +
				"guest vm:105 cannot restart on another node: it needs 20 GiB of memory, and 16 GiB are left on n1",
		},
		"HA may choose the wrong node": {
			func(c *proxmox.Placement, _ []NextFailure) { c.Offers[2].Host.Bridges = nil },
			"node n1 unknown; " + plenty + "; 2 guests may not restart, such as vm:100: n3 has no bridge vmbr0",
		},
		"a node without an agent": {
			func(c *proxmox.Placement, _ []NextFailure) { c.Offers[2].Host = nil },
			"node n1 unknown; " + plenty + "; not checked: bridges and CPU type",
		},
		"a node that does not report": {
			func(c *proxmox.Placement, _ []NextFailure) { c.Offers[2].Memory = nil },
			"node n1 unknown; not checked: memory",
		},
		"a node that loses quorum takes none, and its guests are lost": {
			func(_ *proxmox.Placement, next []NextFailure) { next[1].Now.Loses = next[2].Nodes },
			"node n2 yes; they need 16 GiB, and the other nodes have 16 GiB available",
		},
		"no node keeps quorum": {
			func(_ *proxmox.Placement, next []NextFailure) { next[0].Now.Keeps = nil },
			"node n2 yes; " + plenty,
		},
	} {
		c, next := loaded(3, 2, 16)
		test.change(c, next)

		r := Reserves(next, c)[0]
		got := fmt.Sprint(r.Name, " ", r.Holds)
		for _, clause := range []string{r.Memory("they"), r.Hindrance(), r.Gaps()} {
			if clause != "" {
				got += "; " + clause
			}
		}
		if got != test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, test.want)
		}
	}
}

func TestFailingReplications(t *testing.T) {
	c, _ := loaded(3, 2, 16)
	c.Nodes[2].Away = true
	for i, r := range []placement.Replica{
		{Failures: 3, Synced: time.Unix(9, 0)}, {Failures: 4}, {Failures: 2}, {Failures: 9, Disabled: true}, {Failures: 9},
	} {
		c.Demands[i].Replicas = []placement.Replica{r}
	}

	if got := FailingReplications(c); len(got) != 1 || got[0].Source != "n1" || got[0].Jobs != 2 || got[0].Guest != "vm:101" {
		t.Errorf("got %+v", got)
	}
}

func TestCaveatsOfRestarts(t *testing.T) {
	cost := ResetCost{Guests: 5, Restarts: 3, Short: 1, FromReplica: 2, ReplicaAge: Seconds(72 * time.Hour)}

	const want = "HA will restart 3; 2 start from replicas that are up to 3 days old; 1 may not find enough memory"
	if got := cost.String(); !strings.HasSuffix(got, want) {
		t.Errorf("got %q", got)
	}
}

// BenchmarkReserves measures what an agent computes after each reading of the guests.
func BenchmarkReserves(b *testing.B) {
	for _, size := range [][2]int{{3, 10}, {32, 156}} {
		b.Run(fmt.Sprintf("%d nodes with %d guests each", size[0], size[1]), func(b *testing.B) {
			c, next := loaded(size[0], size[1], 256)
			for b.Loop() {
				Reserves(next, proxmox.WithInventories(c, nil))
			}
		})
	}
}
