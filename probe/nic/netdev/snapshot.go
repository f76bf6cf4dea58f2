// Package netdev follows an address of this host down to its physical ports: through VLANs, bridges, bonds, Open vSwitch,
// tunnels and routes.
//
// Take reads a Snapshot from the kernel, and everything else works on that value alone. So a Snapshot can be stored as
// JSON, and gives the same answers later.
package netdev

import (
	"fmt"
	"net/netip"
)

// Snapshot is the network of one host at one moment.
type Snapshot struct {
	Devices []Device `json:"devices"`
	OVS     *OVS     `json:"ovs,omitempty"` // nil: there is none, or it does not answer

	// Routes has the outgoing devices for each query that was made of this Snapshot.
	Routes map[string][]string `json:"routes,omitempty"`

	// lookUp asks the kernel for a route. A stored Snapshot has none.
	lookUp func(query) []string
}

// Device is a network interface.
type Device struct {
	Name      string    `json:"name"`
	Kind      string    `json:"kind"` // as the kernel names it
	MTU       int       `json:"mtu"`
	Loopback  bool      `json:"loopback,omitempty"`
	Master    string    `json:"master,omitempty"`
	Parent    string    `json:"parent,omitempty"` // For a veth it is the other end, if that is in the same namespace.
	Addresses []Address `json:"addresses,omitempty"`

	Physical bool   `json:"physical,omitempty"`
	Driver   string `json:"driver,omitempty"`

	// State has the files in sysfs that show whether a port or a bond works, by their names.
	State map[string]string `json:"state,omitempty"`

	Tunnel    *Tunnel    `json:"tunnel,omitempty"`
	Neighbour *Neighbour `json:"neighbour,omitempty"`
}

// Address is an address of a Device.
type Address struct {
	Addr    netip.Addr   `json:"addr"`
	Network netip.Prefix `json:"network,omitzero"`
	Leased  bool         `json:"leased,omitempty"`
}

// Tunnel says where a Device sends its packets. It has no Remotes if the kernel does not know them, as with Tailscale.
type Tunnel struct {
	Local   netip.Addr `json:"local,omitzero"`
	Mark    uint32     `json:"mark,omitempty"`
	Remotes []Remote   `json:"remotes,omitempty"`
}

// Remote is a far end of a Tunnel.
type Remote struct {
	Addr netip.Addr `json:"addr,omitzero"` // invalid: a peer of WireGuard that has not called yet

	// Serves has the destinations that WireGuard sends there.
	Serves []netip.Prefix `json:"serves,omitempty"`
}

// query asks for the route of a packet. from may be invalid.
type query struct {
	from, to netip.Addr
	mark     uint32
}

func (q query) String() string {
	text := q.to.String()
	if q.from.IsValid() {
		text += " from " + q.from.String()
	}
	if q.mark != 0 {
		text += fmt.Sprint(" mark ", q.mark)
	}

	return text
}

// route returns the devices through which a packet may leave: several for equal-cost paths, and none without a route.
func (s *Snapshot) route(q query) []string {
	devices, known := s.Routes[q.String()]
	if !known && s.lookUp != nil {
		devices = s.lookUp(q)
		s.Routes[q.String()] = devices
	}

	return devices
}

// holdsOnly reports whether a device only holds addresses, and routes decide where their packets leave.
func (d *Device) holdsOnly() bool { return d.Loopback || d.Kind == "dummy" }

// leadsToGuest reports whether a member of a bridge is a guest, or its firewall.
func (d *Device) leadsToGuest() bool { return d.Kind == "tuntap" || d.Kind == "veth" }
