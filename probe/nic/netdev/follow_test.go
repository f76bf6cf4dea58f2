package netdev

import (
	"net/netip"
	"testing"
)

// TestGuestsAtSwitch has a link on eno1, and the bridge of a guest on eno2.
func TestGuestsAtSwitch(t *testing.T) {
	addr := netip.MustParseAddr("10.0.0.1")

	for _, test := range []struct {
		link, guests *Neighbour
		want         bool
	}{
		{&Neighbour{Chassis: "x"}, &Neighbour{Chassis: "x"}, true},
		{&Neighbour{Chassis: "x"}, &Neighbour{Chassis: "y"}, false},
		{nil, nil, false},
	} {
		s := &Snapshot{Devices: []Device{
			{Name: "eno1", Kind: "device", Physical: true, Neighbour: test.link, Addresses: []Address{{Addr: addr}}},
			{Name: "eno2", Kind: "device", Physical: true, Neighbour: test.guests, Master: "vmbr0"},
			{Name: "vmbr0", Kind: "bridge"},
			{Name: "tap100i0", Kind: "tuntap", Master: "vmbr0"},
		}}

		if i := s.Follow([]End{{Addr: addr}})[0]; i.GuestsAtSwitch != test.want || i.Guests || i.GuestsBeside {
			t.Errorf("%v and %v: got %+v", test.link, test.guests, i)
		}
	}
}
