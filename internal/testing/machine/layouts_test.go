package machine

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// A layout is a function of testdata/layouts.sh, what is done to it, and what an administrator knows about it.
type layout struct {
	name   string
	pulls  []string // Each has the ports whose cables are pulled together: every port alone, and all those of a link.
	events []string

	ports  [2]string // of each link
	guests [2]bool   // use one of them
}

var (
	onePort  = []string{"eno1"}
	twoPorts = []string{"eno1", "eno4"}
	oneBond  = []string{"eno1", "eno2", "eno1 eno2"}

	bondAndPort = []string{"eno1", "eno2", "eno1 eno2", "eno4"}

	together = [2]string{"eno1", "eno1"}
	apart    = [2]string{"eno1", "eno4"}
	bonded   = [2]string{"eno1 eno2", "eno4"}
	sameBond = [2]string{"eno1 eno2", "eno1 eno2"}

	onBoth = [2]bool{true, true}
)

var layouts = []layout{
	{name: "plain", pulls: twoPorts, events: []string{"half_duplex", "slow", "fast"}, ports: apart, guests: [2]bool{true, false}},
	{name: "one_switch", pulls: twoPorts, ports: apart},
	{name: "aware", pulls: onePort, ports: together, guests: onBoth},
	{name: "vnet", pulls: onePort, ports: together, guests: onBoth}, // The veth of a VNet counts as its guests.

	{name: "backup", pulls: bondAndPort, ports: bonded},
	{name: "lacp", pulls: bondAndPort, events: []string{"outside"}, ports: bonded},
	{name: "lacp_alone", ports: bonded},
	{name: "bond_vlans", pulls: oneBond, ports: sameBond, guests: onBoth},

	{name: "wireguard", pulls: onePort, ports: together},
	{name: "wireguard_apart", pulls: twoPorts, ports: apart},
	{name: "vxlan", pulls: onePort, ports: together},
	{name: "gre", pulls: onePort, ports: together},

	{name: "mesh", pulls: []string{"eno1", "eno2", "eno3", "eno2 eno3"}, ports: [2]string{"eno1", "eno2 eno3"}},
	{name: "fabric", pulls: onePort, ports: together},
	{name: "fabric_apart", pulls: twoPorts, ports: apart},

	{name: "ovs", pulls: onePort, ports: together, guests: onBoth},
	{name: "ovs_apart", pulls: twoPorts, ports: apart},
	{name: "ovs_bond", pulls: oneBond, events: []string{"outside"}, ports: sameBond, guests: onBoth},
}

func TestRecordings(t *testing.T) {
	for _, l := range layouts {
		t.Run(l.name, func(t *testing.T) { l.check(t, Recorded(t, l.name)) })
	}
}

// check compares what the product makes of a recording with the layout, and with the packets that have passed.
func (l layout) check(t *testing.T, r Recording) {
	if want := 1 + len(l.pulls) + len(l.events); len(r) != want {
		t.Fatalf("%d scenes, want %d", len(r), want)
	}

	sound := r[0].Interfaces()
	for link, i := range sound {
		if got := strings.Join(portNames(i), " "); got != l.ports[link] {
			t.Errorf("link %d has the ports %q, want %q", link, got, l.ports[link])
		}
		if got := i.Guests || i.GuestsBeside; got != l.guests[link] {
			t.Errorf("link %d has guests: %t", link, got)
		}
	}

	for _, s := range r[1:] {
		var lost []string
		if ports, pulled := strings.CutPrefix(s.Event, "pull "); pulled {
			lost = strings.Fields(ports)
		} else if s.Event == "outside" {
			lost = []string{"eno2"}
		}

		if !s.Noticed {
			t.Errorf("%s: the change was not noticed", s.Event)
		}
		for link, i := range s.Interfaces() {
			if foreseen := breaks(sound[link], lost); foreseen != slices.Contains(s.Broken, link) {
				t.Errorf("%s: link %d should break: %t, and the broken links are %v", s.Event, link, foreseen, s.Broken)
			}
			for _, b := range i.Bonds {
				if want := among(lost, b.Members); !slices.Equal(b.Down, want) || b.Alone {
					t.Errorf("%s: the bond is %+v, and should have lost %v", s.Event, b, want)
				}
			}
		}
	}
}

// breaks reports whether an interface needs one of some ports.
func breaks(i nic.Interface, lost []string) bool {
	for _, b := range i.Bonds {
		if len(among(lost, b.Members)) < b.Ports {
			return false
		}
	}

	return len(among(lost, portNames(i))) > 0
}

func among(names, all []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(all, name) })
}

func portNames(i nic.Interface) (names []string) {
	for _, p := range i.Ports {
		names = append(names, p.Name)
	}

	return names
}
