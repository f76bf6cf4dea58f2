package kernel

import (
	"net"
	"net/netip"
	"os"
	"reflect"
	"runtime"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// TestRead reads a bridge with a container attached, in its own network namespace.
func TestRead(t *testing.T) {
	namespace(t)
	bridge := &netlink.Bridge{Name: "vmbr0", MTU: 1500}
	must(t, netlink.LinkAdd(bridge))
	veth := &netlink.Veth{Name: "veth101i0", PeerName: "guest"}
	must(t, netlink.LinkAdd(veth))
	must(t, netlink.LinkSetMaster(veth, bridge))
	set(t, bridge, "10.0.0.1/24", 0)
	set(t, bridge, "10.0.1.1/20", 3600) // seconds
	set(t, bridge, "2001:db8::1/64", 0)

	addr, leased, six := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.1.1"), netip.MustParseAddr("2001:db8::1")
	got, err := Read(map[netip.Addr]int{netip.MustParseAddr("192.0.2.1"): 0, addr: 0, leased: 1, six: 2})
	must(t, err)
	want := []nic.Interface{
		{Address: addr, Network: netip.MustParsePrefix("10.0.0.0/24"), Name: "vmbr0", Kind: "bridge", MTU: 1500, Guests: true},
		{Link: 1, Address: leased, Network: netip.MustParsePrefix("10.0.0.0/20"), Leased: true, Name: "vmbr0", Kind: "bridge", MTU: 1500, Guests: true},
		{Link: 2, Address: six, Network: netip.MustParsePrefix("2001:db8::/64"), Name: "vmbr0", Kind: "bridge", MTU: 1500, Guests: true},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// namespace moves the test into a new network namespace, or skips it without the required privileges.
func namespace(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root to make a network namespace")
	}
	runtime.LockOSThread()
	self, err := netns.Get()
	if err != nil {
		t.Skip("no network namespaces here:", err)
	}
	ns, err := netns.New()
	if err != nil {
		t.Skip("no network namespaces here:", err)
	}
	t.Cleanup(func() {
		must(t, netns.Set(self))
		self.Close()
		ns.Close()
		runtime.UnlockOSThread()
	})
}

// set assigns an address to an interface with a lifetime in seconds; 0: permanent.
func set(t *testing.T, l netlink.Link, address string, seconds int) {
	t.Helper()
	a, err := netlink.ParseAddr(address)
	must(t, err)
	a.ValidLft, a.PreferedLft = seconds, seconds
	must(t, netlink.AddrAdd(l, a))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestRoute checks the routes to a neighbour, to a host behind a router, and those that a VPN takes with a policy rule.
func TestRoute(t *testing.T) {
	namespace(t)
	bridge := &netlink.Bridge{Name: "vmbr0", MTU: 1500}
	vpn := &netlink.Tuntap{Name: "tailscale0", Mode: netlink.TUNTAP_MODE_TUN}
	for _, l := range []netlink.Link{bridge, vpn} {
		must(t, netlink.LinkAdd(l))
		must(t, netlink.LinkSetUp(l))
	}
	set(t, bridge, "10.0.0.1/24", 0)
	network := func(text string) *net.IPNet {
		n, err := netlink.ParseIPNet(text)
		must(t, err)
		return n
	}
	must(t, netlink.RouteAdd(&netlink.Route{Dst: network("10.7.0.0/16"), Gw: net.ParseIP("10.0.0.254"), MTU: 1400}))
	check := func(to, want string) {
		t.Helper()
		if r, err := Route(netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr(to)); err != nil || r.String() != want || r.Source != netip.MustParseAddr("10.0.0.1") {
			t.Errorf("%s: %+v, %v", to, r, err)
		}
	}
	check("10.0.0.2", "vmbr0, MTU 1500")
	check("10.7.0.2", "vmbr0 via 10.0.0.254, MTU 1400")
	must(t, netlink.RouteAdd(&netlink.Route{Dst: network("10.0.0.0/8"), LinkIndex: vpn.Index, Table: 52}))
	rule := netlink.NewRule()
	rule.Table, rule.Priority = 52, 100
	must(t, netlink.RuleAdd(rule))
	check("10.0.0.2", "tailscale0 (tunnel: tuntap), MTU 1500")
}

func BenchmarkRoute(b *testing.B) {
	here := netip.MustParseAddr("127.0.0.1")
	for b.Loop() {
		if _, err := Route(here, here); err != nil {
			b.Fatal(err)
		}
	}
}
