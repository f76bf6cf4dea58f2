package netdev

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// A walk collects what lies below some devices.
type walk struct {
	*tree
	found nic.Interface
	seen  map[step]bool

	// lost says that a branch has ended without a port, so that the ports that were found are not all.
	lost bool
}

// A step is a visit to a device, or to a bridge of Open vSwitch.
type step struct {
	name string
	ovs  bool
	to   netip.Addr // Only the way through WireGuard depends on it.
}

func (t *tree) newWalk(top string) *walk {
	return &walk{tree: t, found: nic.Interface{Name: top}, seen: map[step]bool{}}
}

func (w *walk) result() nic.Interface {
	if w.lost {
		w.found.Ports = nil
	}
	slices.SortFunc(w.found.Ports, func(a, b nic.Port) int { return cmp.Compare(a.Name, b.Name) })

	return w.found
}

// enter notes a step, and reports whether it is new.
func (w *walk) enter(s step) bool {
	if w.seen[s] {
		return false
	}
	w.seen[s] = true

	if s.name != w.found.Name && !slices.Contains(w.found.Below, s.name) {
		w.found.Below = append(w.found.Below, s.name)
	}

	return true
}

// visit follows a packet from a device downwards. Its destination may be invalid, and then stands for any.
func (w *walk) visit(name string, to netip.Addr) {
	d := w.named[name]
	if d == nil {
		w.lost = true
		return
	}

	here := step{name: name}
	if d.Kind == "wireguard" {
		here.to = to
	}
	if d.holdsOnly() || !w.enter(here) {
		return
	}

	switch {
	case d.Kind == "bridge":
		w.bridge(d, to)
	case d.Kind == "bond":
		w.bond(d, to)
	case d.Kind == "openvswitch":
		w.ovsBridge(w.OVS.bridgeWith(name), to)
	case d.Kind == "veth":
		w.across(d, to)
	case d.Tunnel != nil:
		w.tunnel(d, to)
	case d.Parent != "":
		w.visit(d.Parent, to)
	case d.Physical:
		w.found.Ports = append(w.found.Ports, d.port())
	default:
		w.lost = true
	}
}

// bridge visits the uplinks of a bridge. One without any may hang on another bridge by a veth, as a VNet of SDN does.
func (w *walk) bridge(d *Device, to netip.Addr) {
	hasUplink := false
	for _, m := range w.members[d.Name] {
		if m.leadsToGuest() {
			w.found.Guests = true
			continue
		}

		hasUplink = true
		w.visit(m.Name, to)
	}
	if hasUplink {
		return
	}

	for _, m := range w.members[d.Name] {
		if other := w.named[m.Parent]; m.Kind == "veth" && other != nil && other.Master != "" {
			w.across(m, to)
		}
	}
}

// across visits the bridge at the other end of a veth.
func (w *walk) across(veth *Device, to netip.Addr) {
	other := w.named[veth.Parent]
	if other == nil {
		w.lost = true
		return
	}

	w.visit(other.Master, to)
}

func (w *walk) bond(d *Device, to netip.Addr) {
	members := w.members[d.Name]

	w.found.Bonds = append(w.found.Bonds, d.bond(members))
	for _, m := range members {
		w.visit(m.Name, to)
	}
}

// tunnel follows the routes to the far ends of a tunnel. Its parent, if it has one, is the only device that it uses.
func (w *walk) tunnel(d *Device, to netip.Addr) {
	w.found.Tunnel = cmp.Or(w.found.Tunnel, d.Kind)

	if d.Parent != "" && !w.named[d.Parent].holdsOnly() {
		w.visit(d.Parent, to)
		return
	}

	remotes := d.Tunnel.toward(to)
	w.lost = w.lost || len(remotes) == 0
	for _, remote := range remotes {
		w.routed(query{from: d.Tunnel.Local, to: remote, mark: d.Tunnel.Mark})
	}
}

// routed visits the devices through which a packet leaves.
func (w *walk) routed(q query) {
	var exits []string
	if q.to.IsValid() {
		exits = w.route(q)
	}

	w.lost = w.lost || len(exits) == 0
	for _, name := range exits {
		w.visit(name, q.to)
	}
}

// toward returns the far ends that may get a packet. WireGuard takes the one with the longest matching prefix.
func (t *Tunnel) toward(to netip.Addr) (remotes []netip.Addr) {
	var best netip.Addr
	longest := -1

	for _, r := range t.Remotes {
		remotes = append(remotes, r.Addr)
		for _, served := range r.Serves {
			if served.Contains(to) && served.Bits() > longest {
				best, longest = r.Addr, served.Bits()
			}
		}
	}
	if longest >= 0 {
		return []netip.Addr{best}
	}

	return remotes
}

// ovsBridge visits the uplinks of a bridge of Open vSwitch, which is nil if its database does not have it.
func (w *walk) ovsBridge(b *OVSBridge, to netip.Addr) {
	if b == nil {
		w.lost = true
		return
	}
	if !w.enter(step{name: b.Name, ovs: true}) {
		return
	}

	for _, p := range b.Ports {
		if len(p.Interfaces) > 1 {
			w.enter(step{name: p.Name, ovs: true})
			w.found.Bonds = append(w.found.Bonds, w.ovsBond(p))
		}
		for _, i := range p.Interfaces {
			w.ovsInterface(i, to)
		}
	}
}

func (w *walk) ovsInterface(i OVSInterface, to netip.Addr) {
	switch d := w.named[i.Name]; {
	case i.Type == "internal":
	case i.Type == "patch":
		w.ovsBridge(w.OVS.bridgeWith(i.Peer), to)
	case i.Remote.IsValid():
		w.found.Tunnel = cmp.Or(w.found.Tunnel, i.Type)
		w.routed(query{to: i.Remote})
	case i.Type != "" && i.Type != "system":
		w.lost = true
	case d == nil: // The database keeps the interfaces of guests that have crashed.
	case d.leadsToGuest():
		w.found.Guests = true
	default:
		w.visit(i.Name, to)
	}
}
