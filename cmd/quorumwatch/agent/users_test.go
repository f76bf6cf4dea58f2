package agent

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestLinkUsers has a node with the address 10.N.0.1 on each port ethN. Links 0 and 1 use the first two, and eth2 leads to
// the switch of link 1.
func TestLinkUsers(t *testing.T) {
	h := &hostFacts{host: &Host{Source: func(to netip.Addr) (netip.Addr, error) {
		if to.As4()[1] > 3 {
			return netip.Addr{}, errors.New("no route")
		}

		return netip.AddrFrom4([4]byte{10, to.As4()[1], 0, 1}), nil
	}}}
	follow := func(ends ...netdev.End) (all []nic.Interface) {
		for _, end := range ends {
			if end.Addr.IsValid() {
				n := end.Addr.As4()[1]
				port := nic.Port{Name: fmt.Sprint("eth", n), Switch: []string{"", "x", "x", "y"}[n]}
				all = append(all, nic.Interface{Link: end.Link, Address: end.Addr, Name: port.Name, Ports: []nic.Port{port}})
			}
		}

		return all
	}
	ring := follow(netdev.End{Addr: netip.MustParseAddr("10.0.0.1")}, netdev.End{Link: 1, Addr: netip.MustParseAddr("10.1.0.1")})
	ring[0].GuestsBeside = true

	for _, test := range []struct {
		name, guestOn, kind string
		servers             []string
		want                string
	}{
		{"on the port of a link", "n1", "nfs", []string{"10.1.0.9"}, "[0] [1] [1] true"},
		{"on its switch", "n1", "iscsi", []string{"10.2.0.9"}, "[0] [] [1] true"},
		{"apart", "n1", "nfs", []string{"10.3.0.9"}, "[0] [] [] true"},
		{"used on another node only", "n2", "nfs", []string{"10.1.0.9"}, "[0] [] [] true"},
		{"served by this node", "n2", "nfs", []string{"10.0.0.1"}, "[0] [0] [] true"},
		{"the cluster's Ceph", "n1", "rbd", nil, "[0] [] [] true"},
		{"without a server", "n1", "lvm", nil, "[0] [] [] false"},
		{"without a route", "n1", "nfs", []string{"10.3.0.9", "10.9.0.9"}, "[0] [] [] false"},
		{"a name without an address", "n1", "nfs", []string{"nas"}, "[0] [] [] false"},
	} {
		c := &proxmox.Placement{
			Guests:   []placement.Group{{Node: test.guestOn, IDs: []string{"vm:100"}}},
			Demands:  []placement.Demand{{ID: "vm:100", Volumes: []placement.Volume{{Storage: "nas"}}}},
			Storages: []placement.SharedStorage{{Name: "backup", Kind: "pbs", Servers: []string{"10.0.0.9"}}, {Name: "nas", Kind: test.kind, Servers: test.servers}},
		}

		ends := h.storageEnds(t.Context(), storageUseOf(c, "n1"))
		if u := linkUsers(ring, follow(ends...), ends); fmt.Sprint(u.Guests, u.Storage, u.Switch, u.StorageKnown) != test.want {
			t.Errorf("%s: got %+v, want %s", test.name, u, test.want)
		}
	}

	if ends := h.storageEnds(t.Context(), storageUseOf(nil, "n1")); linkUsers(ring, nil, ends).StorageKnown {
		t.Error("the storage is known without /etc/pve")
	}
}
