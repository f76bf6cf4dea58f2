// Package nic describes what carries an address of this host: the interface, the VLANs, bridges and bonds below it, and the
// physical ports at the bottom. Package kernel reads it.
package nic

import (
	"net/netip"
	"slices"
)

// Interface is a network interface with one of this node's ring addresses.
type Interface struct {
	Link    int          `json:"link"` // of Corosync
	Address netip.Addr   `json:"address"`
	Network netip.Prefix `json:"network,omitzero"` // of the address; invalid: unknown
	Leased  bool         `json:"leased,omitempty"` // from DHCP or a router advertisement: the address expires unless it is renewed
	Name    string       `json:"name"`
	Kind    string       `json:"kind"` // device, bond, bridge, vlan, tuntap, wireguard, ... as named by the kernel
	MTU     int          `json:"mtu"`
	Below   []string     `json:"below,omitempty"`  // names of all interfaces below this one
	Bonds   []Bond       `json:"bonds,omitempty"`  // at or below this interface
	Ports   []Port       `json:"ports,omitempty"`  // physical ones, ascending by name; none unless all are known
	Guests  bool         `json:"guests,omitempty"` // virtual machines or containers are attached to a bridge at or below this interface
	Tunnel  string       `json:"tunnel,omitempty"` // type of the tunnel at or below this interface, "" if none

	Also         []string `json:"also,omitempty"`          // further interfaces with this address, as in a full mesh
	GuestsBeside bool     `json:"guests_beside,omitempty"` // Guests is false, but the bridge of some guests uses one of the ports

	// GuestsAtSwitch says that the bridge of some guests leads to one of its switches.
	GuestsAtSwitch bool `json:"guests_at_switch,omitempty"`
}

// SharesSwitch reports whether LLDP or LACP names one switch for both interfaces.
func (i Interface) SharesSwitch(other Interface) bool {
	theirs := other.switches()

	return slices.ContainsFunc(i.switches(), func(id string) bool { return id != "" && slices.Contains(theirs, id) })
}

func (i Interface) switches() (ids []string) {
	for _, p := range i.Ports {
		ids = append(ids, p.Switch)
	}
	for _, b := range i.Bonds {
		ids = append(ids, b.Partner)
	}

	return ids
}

// Bond is a bonding device.
type Bond struct {
	Name     string   `json:"name"`
	Mode     string   `json:"mode"`                // 802.3ad, active-backup, balance-rr, ...
	SlowLACP bool     `json:"slow_lacp,omitempty"` // LACP frames every 30 s
	Alone    bool     `json:"alone,omitempty"`     // 802.3ad, but the switch does not use LACP: only one port is active
	Ports    int      `json:"ports"`
	Down     []string `json:"down,omitempty"` // ports without a carrier or outside the active aggregate

	Members []string `json:"members,omitempty"` // names of all its ports
	Outside []string `json:"outside,omitempty"` // those of Down that have a carrier
	Partner string   `json:"partner,omitempty"` // system id of the switch according to LACP; "": unknown
}

// Port is a physical port.
type Port struct {
	Name       string `json:"name"`
	MTU        int    `json:"mtu"`
	Speed      int    `json:"speed,omitempty"` // Mbit/s; 0: unknown
	HalfDuplex bool   `json:"half_duplex,omitempty"`
	Driver     string `json:"driver,omitempty"` // kernel module; "": unknown

	Switch     string `json:"switch,omitempty"`      // chassis id according to LLDP; "": unknown
	SwitchName string `json:"switch_name,omitempty"` // that switch's name for itself
}

// Chains returns the names of all interfaces that carry a link, each with a bit mask of its links.
func Chains(interfaces []Interface) map[string]uint8 {
	out := map[string]uint8{}
	for _, i := range interfaces {
		for _, name := range append([]string{i.Name}, i.Below...) {
			out[name] |= 1 << i.Link
		}
	}
	return out
}
