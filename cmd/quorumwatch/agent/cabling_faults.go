package agent

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/nic"
)

// speeds has the highest speed that each port has had. Nothing else tells what a port should have.
type speeds map[string]int

// faults returns the ports of the links that work worse than they should, and notes their speeds.
func (highest speeds) faults(ring []nic.Interface) (faults []checker.PortFault) {
	add := func(link int, f checker.PortFault) {
		k := slices.IndexFunc(faults, func(other checker.PortFault) bool { return other.Port == f.Port })
		if k < 0 {
			k, faults = len(faults), append(faults, f)
		}
		faults[k].Links = slices.Compact(append(faults[k].Links, link))
	}

	for _, i := range ring {
		for _, b := range i.Bonds {
			for _, port := range b.Down {
				f := checker.PortFault{Kind: checker.PortDown, Port: port, Bond: b.Name, Working: b.Ports - len(b.Down)}
				if slices.Contains(b.Outside, port) {
					f.Kind = checker.PortOutside
				}
				add(i.Link, f)
			}
		}

		for _, p := range i.Ports {
			highest[p.Name] = max(highest[p.Name], p.Speed)

			switch {
			case p.HalfDuplex:
				add(i.Link, checker.PortFault{Kind: checker.PortHalfDuplex, Port: p.Name})
			case p.Speed > 0 && p.Speed < highest[p.Name]:
				add(i.Link, checker.PortFault{Kind: checker.PortSlower, Port: p.Name, Speed: p.Speed, Usual: highest[p.Name]})
			}
		}
	}

	return faults
}

// uplinks returns the switches of the links that have only one.
func uplinks(ring []nic.Interface, nodes []corosync.Node) (all []checker.Uplink) {
	const longestName = 24 // Each bulletin has it.

	for _, i := range ring {
		id, name := onlySwitch(i)

		host, _, _ := strings.Cut(name, ".")
		isNode := host != "" && slices.ContainsFunc(nodes, func(n corosync.Node) bool { return n.Name == host })
		if id == "" || isNode {
			continue
		}

		name = cmp.Or(name, id)
		uplink := checker.Uplink{ID: crc32.ChecksumIEEE([]byte(id)), Name: name[:min(len(name), longestName)]}

		k := slices.IndexFunc(all, func(other checker.Uplink) bool { return other.ID == uplink.ID })
		if k < 0 {
			k, all = len(all), append(all, uplink)
		}
		all[k].Links = append(all[k].Links, i.Link)
	}

	return all
}

// onlySwitch returns the switch to which all working ports of an interface lead, or "". LLDP comes first: to LACP, two
// switches with MLAG look like one.
func onlySwitch(i nic.Interface) (id, name string) {
	var chassis, partners []string
	for _, p := range i.Ports {
		var bond nic.Bond
		if k := slices.IndexFunc(i.Bonds, func(b nic.Bond) bool { return slices.Contains(b.Members, p.Name) }); k >= 0 {
			bond = i.Bonds[k]
		}
		if !slices.Contains(bond.Down, p.Name) {
			chassis, partners, name = append(chassis, p.Switch), append(partners, bond.Partner), p.SwitchName
		}
	}

	heard := slices.ContainsFunc(chassis, func(id string) bool { return id != "" })
	switch {
	case heard && len(slices.Compact(chassis)) == 1:
		return chassis[0], name
	case !heard && len(slices.Compact(partners)) == 1:
		return partners[0], ""
	}

	return "", ""
}
