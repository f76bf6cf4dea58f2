package corosync_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestFirewall checks that each link gets the port that is really in use, and each family of addresses its own rule.
func TestFirewall(t *testing.T) {
	var addresses []corosync.Address
	for link, pair := range []string{"10.0.0.1 10.0.0.2", "10.1.0.1 10.1.0.2", "10.2.0.1 10.2.0.2", "fe80::1%eno1 fd00::2"} {
		for text := range strings.FieldsSeq(pair) {
			addresses = append(addresses, corosync.Address{Link: link, Addr: netip.MustParseAddr(text)})
		}
	}
	table := corosync.PortTable{}.With(netip.MustParseAddrPort("10.1.0.1:5412")).With(netip.MustParseAddrPort("10.1.0.2:5412"))

	got := table.Firewall(5412, addresses)
	want := []string{
		"IN ACCEPT -source 10.0.0.1,10.0.0.2,10.2.0.1,10.2.0.2 -p udp -dport 5411,5412",
		"IN ACCEPT -source 10.1.0.1,10.1.0.2 -p udp -dport 5411,5420",
		"IN ACCEPT -source fe80::1,fd00::2 -p udp -dport 5411,5412",
	}
	if !slices.Equal(got.In, want) || got.Out[1] != "OUT ACCEPT -dest 10.1.0.1,10.1.0.2 -p udp -dport 5411,5420" {
		t.Errorf("rules %q", got)
	}
}

// TestLongFirewall checks that a large cluster gets rules within the limit of Proxmox VE, with every address once.
func TestLongFirewall(t *testing.T) {
	var addresses []corosync.Address
	for addr := netip.MustParseAddr("2001:db8:1234:5678::1"); len(addresses) < 64; addr = addr.Next() {
		addresses = append(addresses, corosync.Address{Addr: addr})
	}

	var listed []string
	for _, rule := range (corosync.PortTable{}).Firewall(5412, addresses).In {
		list := strings.Fields(rule)[3]
		if len(list) > 512 {
			t.Errorf("%d bytes in %s", len(list), rule)
		}
		listed = append(listed, strings.Split(list, ",")...)
	}

	same := func(text string, a corosync.Address) bool { return text == a.Addr.String() }
	if !slices.EqualFunc(listed, addresses, same) {
		t.Errorf("addresses %q", listed)
	}
}
