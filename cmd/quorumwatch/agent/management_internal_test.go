package agent

import (
	"net/netip"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

func TestManagementAddrs(t *testing.T) {
	addr := netip.MustParseAddr
	ring := []corosync.Address{{Node: 2, Addr: addr("10.0.0.2")}, {Node: 3, Addr: addr("10.0.0.3")}}
	own := []netip.Addr{addr("192.0.2.9")}

	for ip, asked := range map[netip.Addr]bool{
		addr("192.0.2.2"):       true,
		addr("2001:db8::2"):     true,
		{}:                      false,
		addr("10.0.0.2"):        false, // its ring address
		addr("::ffff:10.0.0.3"): false, // that of another node
		addr("192.0.2.3"):       false, // the management address of another node
		addr("192.0.2.9"):       false, // this host
		addr("127.0.1.1"):       false,
	} {
		got := managementAddrs([]uint32{2}, map[uint32]netip.Addr{2: ip.Unmap(), 3: addr("192.0.2.3")}, ring, own)
		if asked && (len(got) != 1 || got[2] != ip) || !asked && len(got) > 0 {
			t.Errorf("%v: asks %v", ip, got)
		}
	}
}

func TestManagementPeers(t *testing.T) {
	addr := netip.MustParseAddr
	p := &plan{local: 1, addresses: []corosync.Address{{Node: 1, Addr: addr("10.0.0.1")}, {Node: 2, Addr: addr("10.0.0.2")}}}
	host := []netip.Addr{addr("10.0.0.1"), addr("192.0.2.1")}

	for name, tt := range map[string]struct {
		own, peer string
		want      int
	}{
		"a separate network":           {"192.0.2.1", "192.0.2.2", 1},
		"Corosync uses that network":   {"10.0.0.1", "10.0.0.2", 0},
		"only the peer's ring address": {"192.0.2.1", "10.0.0.2", 0},
		"an outdated /etc/hosts":       {"192.0.2.9", "192.0.2.2", 0},
		"another version of IP":        {"192.0.2.1", "2001:db8::2", 0},
	} {
		if _, peers := managementPeers(map[uint32]netip.Addr{1: addr(tt.own), 2: addr(tt.peer)}, p, host); len(peers) != tt.want {
			t.Errorf("%s: %v", name, peers)
		}
	}
}
