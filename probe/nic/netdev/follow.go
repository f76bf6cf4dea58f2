package netdev

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// End is this host's end of a link.
type End struct {
	Link int
	Addr netip.Addr

	// Peers are the other ends. Without them, only what lies below the address itself is found.
	Peers []netip.Addr
}

// AddPath adds a path to the end that has its local address, or a new end.
func AddPath(ends []End, link int, local, remote netip.Addr) []End {
	k := slices.IndexFunc(ends, func(e End) bool { return e.Addr == local })
	if k < 0 {
		return append(ends, End{Link: link, Addr: local, Peers: []netip.Addr{remote}})
	}
	ends[k].Peers = append(ends[k].Peers, remote)

	return ends
}

// Follow returns what carries each end, sorted by link. It leaves out those whose address no device has.
func (s *Snapshot) Follow(ends []End) (out []nic.Interface) {
	t := newTree(s)
	guests := t.belowGuests()
	busy := func(p nic.Port) bool { return hasPort(guests, p.Name) }

	for _, end := range ends {
		if i, found := t.follow(end); found {
			i.GuestsBeside = !i.Guests && slices.ContainsFunc(i.Ports, busy)
			i.GuestsAtSwitch = i.SharesSwitch(guests)
			out = append(out, i)
		}
	}
	slices.SortFunc(out, func(a, b nic.Interface) int { return cmp.Or(cmp.Compare(a.Link, b.Link), a.Address.Compare(b.Address)) })

	return out
}

// Below returns what a packet passes below one device.
func (s *Snapshot) Below(name string, to netip.Addr) nic.Interface {
	w := newTree(s).newWalk(name)
	w.visit(name, to)

	return w.result()
}

// tree is a Snapshot with indexes.
type tree struct {
	*Snapshot
	named   map[string]*Device
	members map[string][]*Device // by master
}

func newTree(s *Snapshot) *tree {
	t := &tree{Snapshot: s, named: map[string]*Device{}, members: map[string][]*Device{}}
	for k := range s.Devices {
		d := &s.Devices[k]
		t.named[d.Name] = d
		t.members[d.Master] = append(t.members[d.Master], d)
	}

	return t
}

// follow walks down from the devices that have the address, where packets arrive, and from those where packets leave.
func (t *tree) follow(end End) (i nic.Interface, found bool) {
	holders, address := t.holders(end.Addr)
	if len(holders) == 0 {
		return i, false
	}

	top := holders[0]
	w := t.newWalk(top.Name)
	w.found.Link, w.found.Address = end.Link, end.Addr
	w.found.Network, w.found.Leased = address.Network, address.Leased
	w.found.Kind, w.found.MTU = top.Kind, top.MTU

	for _, d := range holders[1:] {
		w.found.Also = append(w.found.Also, d.Name)
	}

	peers := end.Peers
	if len(peers) == 0 {
		peers = []netip.Addr{{}}
	}

	var exitMTUs []int
	for _, peer := range peers {
		for _, d := range holders {
			w.visit(d.Name, peer)
		}
		if !peer.IsValid() {
			continue
		}

		for _, name := range t.route(query{from: end.Addr, to: peer}) {
			w.visit(name, peer)
			if exit := t.named[name]; exit != nil {
				exitMTUs = append(exitMTUs, exit.MTU)
			}
		}
	}
	if top.holdsOnly() && len(exitMTUs) > 0 {
		w.found.MTU = slices.Min(exitMTUs)
	}

	return w.result(), true
}

// holders returns the devices that have an address, and that address as the first one has it. A full mesh has the same
// address on each of its ports.
func (t *tree) holders(addr netip.Addr) (devices []*Device, first Address) {
	for k := range t.Devices {
		d := &t.Devices[k]

		n := slices.IndexFunc(d.Addresses, func(a Address) bool { return a.Addr == addr })
		if n < 0 {
			continue
		}
		if devices == nil {
			first = d.Addresses[n]
		}
		devices = append(devices, d)
	}

	return devices, first
}

// belowGuests returns the ports and bonds below the bridges that have guests.
func (t *tree) belowGuests() nic.Interface {
	w := t.newWalk("")
	for k := range t.Devices {
		d := &t.Devices[k]
		if !d.leadsToGuest() || d.Master == "" {
			continue
		}

		if b := t.OVS.bridgeWith(d.Name); b != nil {
			w.ovsBridge(b, netip.Addr{})
		} else {
			w.visit(d.Master, netip.Addr{})
		}
	}

	return w.found
}

func hasPort(i nic.Interface, name string) bool {
	return slices.ContainsFunc(i.Ports, func(p nic.Port) bool { return p.Name == name })
}

// Read takes a Snapshot and follows the ends.
func Read(ends []End) ([]nic.Interface, error) {
	s, err := Take()
	if err != nil {
		return nil, err
	}

	return s.Follow(ends), nil
}
