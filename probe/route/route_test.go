package route

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

// trace returns a Trace to 10.0.0.9 from its hops; "x" at the end stands for a refusal.
func trace(hops string) Trace {
	t := Trace{At: time.Unix(1, 0), To: netip.MustParseAddr("10.0.0.9")}
	for s := range strings.FieldsSeq(hops) {
		if s == "x" {
			t.Refused = "no route to host"
			break
		}
		a, _ := netip.ParseAddr(s) // "*" gives the zero Addr
		t.Hops = append(t.Hops, Hop{Addr: a})
		t.Reached = a == t.To
	}
	return t
}

func TestDifference(t *testing.T) {
	const usual = "10.0.0.1 10.0.0.2 * 10.0.0.4 10.0.0.9"
	for _, tt := range []struct{ before, now, want string }{
		{usual, usual, ""},
		{usual, "* 10.0.0.2 10.0.0.3 10.0.0.4 10.0.0.9", ""},
		{usual, "10.0.0.1 10.0.0.7 * 10.0.0.4 10.0.0.9", "hop 2 is 10.0.0.7 instead of 10.0.0.2"},
		{usual, "10.0.0.1 10.0.0.9", "hop 2 is 10.0.0.9 instead of 10.0.0.2"},
		{usual, "10.0.0.1 10.0.0.2", "hop 4, 10.0.0.4, and all later hops no longer answer"},
		{usual, "10.0.0.1 10.0.0.2 * 10.0.0.4", "hop 5, 10.0.0.9, no longer answers"},
		{usual, "", "hop 1, 10.0.0.1, and all later hops no longer answer"},
		{usual, "10.0.0.1 10.0.0.2 x", "hop 2, 10.0.0.2, reports: no route to host"},
		{"10.0.0.9", "10.0.0.1 10.0.0.9", "hop 1 is 10.0.0.1 instead of 10.0.0.9"},
		{"10.0.0.1", "10.0.0.1 10.0.0.9", ""},
		{"", usual, ""},
	} {
		if got := (Routing{Usual: trace(tt.before), Now: trace(tt.now)}).Difference(); got != tt.want {
			t.Errorf("%s, then %s: %q, want %q", tt.before, tt.now, got, tt.want)
		}
	}
	own := trace("10.0.0.7 x")
	own.From = own.Hops[0].Addr
	if got := (Routing{Usual: trace(usual), Now: own}).Difference(); got != "the next hop does not answer (no route to host)" {
		t.Error(got)
	}
	own.Refused = "network is unreachable"
	if got := (Routing{Usual: trace(usual), Now: own}).Difference(); got != "the packets do not leave this node: network is unreachable" {
		t.Error(got)
	}
	large := trace("10.0.0.1 10.0.0.2")
	large.Bytes = 1472
	if got := (Routing{Usual: trace(usual), Now: large}).Difference(); got != "large packets are lost before hop 4, 10.0.0.4" {
		t.Error(got)
	}
}
