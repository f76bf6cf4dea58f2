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
