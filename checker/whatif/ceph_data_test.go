package whatif

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// withPool returns five nodes with a monitor each, and one pool.
func withPool(pool proxmox.CephPool, hosts ...string) Cluster {
	c := clusterOf("a1 a2 b1 b2 c1", 2, "")
	c.Ceph = &Ceph{}

	var nodes []Host
	for _, n := range c.Nodes {
		c.Ceph.Monitors = append(c.Ceph.Monitors, Monitor{Name: n.Name, Node: n.Name})
		nodes = append(nodes, Host{Name: n.Name})
	}
	c.Ceph.PlaceData(proxmox.CephData{Hosts: hosts, Pools: []proxmox.CephPool{pool}}, nodes)

	return c
}

func TestPoolsInTheStanding(t *testing.T) {
	pool := proxmox.CephPool{Name: "vm", Fatal: [][]int{{0, 1}, {0, 2}, {1, 2}}}

	p, err := Stand(withPool(pool, "a1.example.org", "a2", "b1"), nil)
	if err != nil || p.SpareNodes != 1 || len(p.Faults) > 0 || p.Unexamined != "" {
		t.Fatalf("%+v, %v", p, err)
	}
	for name, want := range map[string]CephQuorum{"site a": CephBlocked, "site b": CephKept, "node a1": CephKept, "link 0": CephKept} {
		if f := nextOf(t, p, name); f.Now.Ceph != want || f.Worse {
			t.Errorf("%s: Ceph is %q, worse %v: %s", name, f.Now.Ceph, f.Worse, f.Now.Text)
		}
	}

	// An OSD of b1 is down.
	pool.Degraded = [][]int{{0}, {1}}
	p, err = Stand(withPool(pool, "a1", "a2", "b1"), nil)
	if f := nextOf(t, p, "node a1"); err != nil || !f.Worse || p.SpareNodes != 0 || strings.Join(p.Faults, "") != "Ceph's pool vm lacks copies" {
		t.Errorf("degraded: %v, %d spare; a1: %+v; %v", p.Faults, p.SpareNodes, f, err)
	}

	p, err = Stand(withPool(pool, "a1", "a2", "store1"), nil)
	if want := "Ceph's pools were not checked: it has OSDs on store1, which is not a node of this cluster"; err != nil || p.Unexamined != want {
		t.Errorf("got %q, %v; want %q", p.Unexamined, err, want)
	}
}
