package netdev

import (
	"slices"
	"strconv"

	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// The files of Device.State. The netlink library does not decode a bond's aggregate, so all of them come from sysfs.
const (
	fileOperState = "operstate"
	fileSpeed     = "speed"
	fileDuplex    = "duplex"

	fileMemberLink      = "bonding_slave/mii_status"
	fileMemberAggregate = "bonding_slave/ad_aggregator_id"
	fileMemberPartner   = "bonding_slave/ad_partner_oper_port_state"

	fileMode      = "bonding/mode"
	fileMembers   = "bonding/slaves"
	fileLACPRate  = "bonding/lacp_rate"
	fileAggregate = "bonding/ad_aggregator"
	filePartner   = "bonding/ad_partner_mac" // It is empty without CAP_NET_ADMIN.
)

const (
	modeLACP  = "802.3ad"
	noPartner = "00:00:00:00:00:00"

	// inSync is the bit of LACP's port state with which the switch accepts a port.
	inSync = 0x08
)

func (d *Device) port() nic.Port {
	speed, _ := strconv.Atoi(d.State[fileSpeed]) // A port without a carrier has none, or -1.

	p := nic.Port{Name: d.Name, MTU: d.MTU, Driver: d.Driver}
	if !d.down() {
		p.Speed, p.HalfDuplex = max(speed, 0), d.State[fileDuplex] == "half"
	}
	if n := d.Neighbour; n != nil {
		p.Switch, p.SwitchName = n.Chassis, n.Name
	}

	return p
}

// down reports whether a port has no carrier, or has failed its bond's own test. An unknown state counts as up.
func (d *Device) down() bool {
	return slices.Contains([]string{"down", "lowerlayerdown"}, d.State[fileOperState]) || d.State[fileMemberLink] == "down"
}

// bond describes a bond of Linux.
func (d *Device) bond(ports []*Device) nic.Bond {
	b := nic.Bond{Name: d.Name, Mode: firstWord(d.State[fileMode]), SlowLACP: firstWord(d.State[fileLACPRate]) == "slow"}
	if b.Mode == modeLACP {
		b.Partner = d.State[filePartner]
	}

	return withPorts(b, ports, func(p *Device) bool {
		partner, err := strconv.Atoi(p.State[fileMemberPartner])
		refused := err == nil && partner&inSync == 0

		return p.State[fileMemberAggregate] == d.State[fileAggregate] && !refused
	})
}

// withPorts completes a bond whose Partner is as LACP has it. aggregated reports whether LACP uses a port.
func withPorts(b nic.Bond, ports []*Device, aggregated func(*Device) bool) nic.Bond {
	for _, p := range ports {
		b.Members = append(b.Members, p.Name)

		switch {
		case p.down():
			b.Down = append(b.Down, p.Name)
		case b.Mode == modeLACP && b.Partner != noPartner && !aggregated(p):
			b.Down = append(b.Down, p.Name)
			b.Outside = append(b.Outside, p.Name)
		}
	}

	b.Ports = len(ports)
	if b.Partner == noPartner {
		b.Partner, b.Alone = "", len(b.Down) < b.Ports
	}
	slices.Sort(b.Members)
	slices.Sort(b.Down)
	slices.Sort(b.Outside)

	return b
}
