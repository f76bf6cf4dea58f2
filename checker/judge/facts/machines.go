package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Each node reports its cabling in its bulletins, so that all nodes make the same predictions.

// cablingKeptFor is how long the cabling of a silent node counts, because its last report often explains the silence. A faulty port
// counts until its node reports the repair.
const cablingKeptFor = 10 * time.Minute

// readMachines returns the nodes whose cabling is known, by id.
func readMachines(f *Facts) (all []checker.Machine) {
	if c := f.In.Cabling; c != nil && f.Local.ID != 0 {
		all = append(all, checker.Machine{Node: f.Ref(f.Local.ID), Ports: f.In.Ports, Cabling: *c})
	}

	for _, v := range f.Views {
		kept := f.Ago(v.At) < cablingKeptFor || len(v.Cabling.Faults) > 0
		if v.Cabling.Known && f.Node(v.Node) != nil && kept {
			all = append(all, statedMachine(f.Ref(v.Node), &v.Cabling))
		}
	}
	slices.SortFunc(all, func(a, b checker.Machine) int { return cmp.Compare(a.Node.ID, b.Node.ID) })

	return all
}

// statedMachine converts the statement in a bulletin.
func statedMachine(node checker.NodeRef, c *mesh.Cabling) checker.Machine {
	m := checker.Machine{Node: node}
	m.Cabling = checker.Cabling{DeviceKnown: c.DeviceKnown, DeviceLinks: linksIn(c.DeviceLinks), UnknownLinks: linksIn(c.UnknownLinks)}

	if u := c.Users; u.Known {
		m.Cabling.Users = &checker.LinkUsers{Guests: linksIn(u.Guests), Storage: linksIn(u.Storage), Switch: linksIn(u.Switch), StorageKnown: u.StorageKnown}
	}
	for _, p := range c.Ports {
		m.Ports = append(m.Ports, whatif.Port{Name: p.Name, Node: node.ID, Links: linksIn(p.Links)})
	}
	for _, s := range c.Switches {
		m.Cabling.Switches = append(m.Cabling.Switches, checker.Uplink{ID: s.ID, Name: s.Name, Links: linksIn(s.Links)})
	}
	for _, p := range c.Faults {
		m.Cabling.Faults = append(m.Cabling.Faults, checker.PortFault{
			Kind: numbered(checker.PortFaultKinds, p.Kind), Port: p.Port, Links: linksIn(p.Links),
			Bond: p.Bond, Working: p.Working, Speed: p.Speed, Usual: p.Usual,
		})
	}

	return m
}

// numbered returns the word with a number from a bulletin, or the first one if a later version has added it.
func numbered[W any](words []W, number uint8) W {
	if int(number) >= len(words) {
		return words[0]
	}

	return words[number]
}

func linksIn(bits uint8) (links []int) {
	for link := 0; bits>>link != 0; link++ {
		if bits>>link&1 != 0 {
			links = append(links, link)
		}
	}

	return links
}
