package agent

import (
	"net/netip"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestMarksOnIPv6: the socket has the option of IPv4 as the file says, and its packets still have no DSCP.
func TestMarksOnIPv6(t *testing.T) {
	for _, test := range []struct {
		address        string
		dscp, warnings int
	}{{"192.0.2.1", 46, 0}, {"2001:db8::1", 46, 1}, {"2001:db8::1", 0, 0}} {
		c := &corosync.Config{DSCP: &test.dscp}
		p := plan{config: c, marks: c, local: 1, addresses: []corosync.Address{{Node: 1, Addr: netip.MustParseAddr(test.address)}}}

		if got := p.unusedMarks(); len(got) != test.warnings {
			t.Errorf("%+v: %v", test, got)
		}
	}
}
