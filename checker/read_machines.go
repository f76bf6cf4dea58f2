package checker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// A node tells its peers about its cabling, so that all of them give the same answers.

// cablingKeptFor is how long the cabling of a silent node counts. Its last word often explains the silence.
const cablingKeptFor = 10 * time.Minute

// portFaultKinds are the kinds by their number in a bulletin. New ones are appended.
var portFaultKinds = []PortFaultKind{"", PortDown, PortOutside, PortHalfDuplex, PortSlower}

// readMachines returns the nodes whose cabling is known, by id.
func readMachines(f *facts) (all []Machine) {
	if c := f.in.Cabling; c != nil && f.local.ID != 0 {
		all = append(all, Machine{Node: f.ref(f.local.ID), Ports: f.in.Ports, Cabling: *c})
	}

	for _, v := range f.views {
		if v.Cabling.Known && f.node(v.Node) != nil && f.ago(v.At) < cablingKeptFor {
			all = append(all, statedMachine(f.ref(v.Node), &v.Cabling))
		}
	}
	slices.SortFunc(all, func(a, b Machine) int { return cmp.Compare(a.Node.ID, b.Node.ID) })

	return all
}

// statedMachine converts the statement in a bulletin.
func statedMachine(node NodeRef, c *mesh.Cabling) Machine {
	m := Machine{Node: node}
	m.Cabling = Cabling{DeviceKnown: c.DeviceKnown, DeviceLinks: linksIn(c.DeviceLinks), UnknownLinks: linksIn(c.UnknownLinks)}

	for _, p := range c.Ports {
		m.Ports = append(m.Ports, whatif.Port{Name: p.Name, Node: node.ID, Links: linksIn(p.Links)})
	}
	for _, s := range c.Switches {
		m.Cabling.Switches = append(m.Cabling.Switches, Uplink{ID: s.ID, Name: s.Name, Links: linksIn(s.Links)})
	}
	for _, p := range c.Faults {
		m.Cabling.Faults = append(m.Cabling.Faults, PortFault{
			Kind: numbered(portFaultKinds, p.Kind), Port: p.Port, Links: linksIn(p.Links),
			Bond: p.Bond, Working: p.Working, Speed: p.Speed, Usual: p.Usual,
		})
	}

	return m
}

// CablingBulletin returns what the reporting node tells its peers about its ports.
func (r *Report) CablingBulletin() mesh.Cabling {
	if r.Standing == nil || r.Standing.Cabling == nil {
		return mesh.Cabling{}
	}

	own := r.Standing.Cabling
	c := mesh.Cabling{Known: true, DeviceKnown: own.DeviceKnown, DeviceLinks: linkBits(own.DeviceLinks), UnknownLinks: linkBits(own.UnknownLinks)}

	for _, p := range r.Standing.Ports {
		c.Ports = append(c.Ports, mesh.Part{Name: p.Name, Links: linkBits(p.Links)})
	}
	for _, s := range own.Switches {
		c.Switches = append(c.Switches, mesh.Part{ID: s.ID, Name: s.Name, Links: linkBits(s.Links)})
	}
	for _, p := range own.Faults {
		c.Faults = append(c.Faults, mesh.PortFault{
			Kind: numberOf(portFaultKinds, p.Kind), Port: p.Port, Links: linkBits(p.Links),
			Bond: p.Bond, Working: p.Working, Speed: p.Speed, Usual: p.Usual,
		})
	}

	return c
}

// numbered returns the word with a number from a bulletin, or the first one if a later version has added it.
func numbered[W any](words []W, number uint8) W {
	if int(number) >= len(words) {
		return words[0]
	}

	return words[number]
}

func numberOf[W comparable](words []W, word W) uint8 { return uint8(max(slices.Index(words, word), 0)) }

func linksIn(bits uint8) (links []int) {
	for link := 0; bits>>link != 0; link++ {
		if bits>>link&1 != 0 {
			links = append(links, link)
		}
	}

	return links
}

func linkBits(links []int) (bits uint8) {
	for _, link := range links {
		bits |= 1 << uint(link)
	}

	return bits
}

// Hardware returns the ports and switches that several links or nodes depend on, as far as the agent knows them.
func (s *Standing) Hardware() ([]whatif.Port, []whatif.Switch) {
	return hardwareOf(s.Ports, s.Machines)
}

// hardwareOf joins the cabling of all nodes. own are this node's ports, which an older agent has without any machines.
func hardwareOf(own []whatif.Port, machines []Machine) (ports []whatif.Port, switches []whatif.Switch) {
	if len(machines) == 0 {
		return own, nil
	}

	var ids []uint32
	for k := range machines {
		m := &machines[k]
		ports = append(ports, m.Ports...)

		for _, uplink := range m.Cabling.Switches {
			n := slices.Index(ids, uplink.ID)
			if n < 0 {
				n, ids = len(ids), append(ids, uplink.ID)
				switches = append(switches, whatif.Switch{Name: switchName(switches, uplink.Name, m.Node)})
			}
			switches[n].Ports = append(switches[n].Ports, whatif.Port{Node: m.Node.ID, Links: uplink.Links})
		}
	}

	return ports, switches
}

// switchName tells apart switches that still have the name from their factory.
func switchName(others []whatif.Switch, name string, at NodeRef) string {
	taken := func(name string) bool {
		return slices.ContainsFunc(others, func(s whatif.Switch) bool { return s.Name == name })
	}

	unique := name
	for n := 2; taken(unique); n++ {
		unique = fmt.Sprintf("%s (no. %d, at %s)", name, n, at.Name)
	}

	return unique
}

// UnknownLinks returns the links whose ports this node or another does not know.
func (s *Standing) UnknownLinks() []int { return unknownLinks(s.Cabling, s.Machines) }

func unknownLinks(own *Cabling, machines []Machine) (links []int) {
	if own != nil {
		links = slices.Clone(own.UnknownLinks)
	}
	for k := range machines {
		links = append(links, machines[k].Cabling.UnknownLinks...)
	}
	slices.Sort(links)

	return slices.Compact(links)
}
