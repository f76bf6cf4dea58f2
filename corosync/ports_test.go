package corosync

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
)

// link describes one link of two nodes.
type link struct {
	number int
	port   uint16 // Without a port the link has its default.
	addr   string // This is a format with a verb for the node.
}

func parse(t *testing.T, transport string, links ...link) *Config {
	t.Helper()

	var b strings.Builder
	fmt.Fprintf(&b, "totem {\nversion: 2\ncluster_name: c\ntransport: %s\n", transport)
	for _, l := range links {
		if l.port != 0 {
			fmt.Fprintf(&b, "interface {\nlinknumber: %d\nmcastport: %d\n}\n", l.number, l.port)
		}
	}

	b.WriteString("}\nnodelist {\n")
	for node := 1; node <= 2; node++ {
		fmt.Fprintf(&b, "node {\nname: n%d\nnodeid: %d\n", node, node)
		for _, l := range links {
			fmt.Fprintf(&b, "ring%d_addr: %s\n", l.number, fmt.Sprintf(l.addr, node))
		}
		b.WriteString("}\n")
	}
	b.WriteString("}\n")

	c, err := Parse("corosync.conf", strings.NewReader(b.String()))
	if err != nil {
		t.Fatalf("%v\n%s", err, &b)
	}
	return c
}

// TestChoice fixes the ports between 10.0.0.1 and 10.0.0.2. Agents of different versions must agree on them.
func TestChoice(t *testing.T) {
	const here, there = "10.0.0.%d", "10.0.7.%d"

	for _, test := range []struct {
		name, transport string
		links           []link
		want            string
	}{
		{"default", "knet", []link{{0, 0, here}, {1, 0, there}}, "5412 without 00000000, traces 5410 to 5411"},
		{"link 7", "knet", []link{{0, 0, there}, {7, 0, here}}, "5420 without 00000000, traces 5410 to 5411"},
		{"beside link 7", "knet", []link{{0, 0, here}, {7, 0, there}}, "5412 without 00000000, traces 5410 to 5411"},
		{"link 7 by name", "knet", []link{{0, 0, here}, {7, 0, "n%d.lan"}}, "5420 without 00000000, traces 5410 to 5411"},
		{"port of a flow", "knet", []link{{0, 5415, here}}, "5412 without 00001000, traces 5410 to 5411"},
		{"links 5 and 6", "knet", []link{{5, 0, here}, {6, 0, there}}, "5412 without 00000000, traces 5408 to 5409"},
		{"two blocks", "knet", []link{{0, 5412, here}, {1, 5420, "n%d.lan"}}, "5428 without 00000000, traces 5410 to 5411"},
		{"multicast", "udp", []link{{0, 5413, here}}, "5420 without 00000000, traces 5410 to 5411"},
	} {
		table := PortsOf(parse(t, test.transport, test.links...))
		port := table.Between(netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2"), 5412)
		from, to := table.Trace(5412)

		if got := fmt.Sprintf("%d without %08b, traces %d to %d", port, table.Skipped(port), from, to); got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

// TestNeverCorosyncs checks on random files that no chosen port is one of Corosync, and that both ends agree.
func TestNeverCorosyncs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))

	for range 500 {
		configured := []uint16{5412, 5405, 2, 65530}[random.IntN(4)]
		var links []link
		used := map[uint16]bool{0: true}
		for _, number := range random.Perm(8)[:1+random.IntN(8)] {
			port := configured + uint16(random.IntN(20)) - 4
			if !used[port] {
				used[port] = true
				links = append(links, link{number, port, fmt.Sprintf("10.0.%d.%%d", number)})
			}
		}
		if len(links) == 0 {
			continue
		}
		table := PortsOf(parse(t, "knet", links...))

		if from, to := table.Trace(configured); used[from] || used[to] || from == to {
			t.Fatalf("%v: traceroutes from %d to %d", links, from, to)
		}

		for _, l := range links {
			a, b := netip.MustParseAddr(fmt.Sprintf(l.addr, 1)), netip.MustParseAddr(fmt.Sprintf(l.addr, 2))
			port := table.Between(a, b, configured)
			moved := port != configured
			if port == l.port || port == 0 || port != table.Between(b, a, configured) || moved != (l.port == configured) {
				t.Fatalf("%v: port %d on link %d, configured %d", links, port, l.number, configured)
			}

			for i := uint16(1); i < FirewallBlock && port+i != 0; i++ {
				if skipped := table.Skipped(port)>>i&1 == 1; skipped != used[port+i] {
					t.Fatalf("%v: port %d is skipped: %v", links, port+i, skipped)
				}
			}
		}
	}
}
