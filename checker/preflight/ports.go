package preflight

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Each agent tells the others about its ports. A node that does not is taken to share what any other node shares,
// because nodes are mostly cabled alike, and the opposite guess could cost the quorum.

// machines returns the nodes whose ports are known.
func (s *State) machines() []checker.Machine {
	if s.report == nil {
		return nil
	}

	return s.report.Standing.Machines
}

// witnesses returns the machines whose cabling counts for an action on a link, and the nodes of the action whose ports
// are not seen.
func (s *State) witnesses(a whatif.Action) (machines []checker.Machine, unseen []uint32) {
	all := s.machines()

	for _, node := range s.unplugged(a) {
		if k := slices.IndexFunc(all, func(m checker.Machine) bool { return m.Node.ID == node }); k >= 0 {
			machines = append(machines, all[k])
		} else {
			unseen = append(unseen, node)
		}
	}
	if len(unseen) > 0 {
		return all, unseen
	}

	return machines, nil
}

// unplugged returns the nodes at which the link of an action goes down.
func (s *State) unplugged(a whatif.Action) (nodes []uint32) {
	if a.At != 0 {
		return []uint32{a.At}
	}

	for _, n := range s.cluster.Nodes {
		if s.cluster.Present == nil || !slices.Contains(s.cluster.Present.Absent, n.ID) {
			nodes = append(nodes, n.ID)
		}
	}

	return nodes
}

// sharing returns what goes down with the port of a link on any of some machines, and the machines where that is more.
func sharing(link int, machines ...checker.Machine) (with whatif.Unplugged, where []string) {
	for _, m := range machines {
		device := slices.Contains(m.Cabling.DeviceLinks, link)
		before := len(with.Links)

		for _, p := range m.Ports {
			if slices.Contains(p.Links, link) {
				with.Links = append(with.Links, p.Links...)
			}
		}
		if device || len(with.Links) > before {
			where = append(where, m.Node.Name)
		}
		with.DevicePath = with.DevicePath || device
	}

	with.Links = slices.Compact(slices.Sorted(slices.Values(append(with.Links, link))))

	return with, where
}

// unplug adds to an action what goes down with the port of its link: other links, and the path to the QDevice.
func (s *State) unplug(a *whatif.Action) {
	machines, _ := s.witnesses(*a)

	for _, node := range s.unplugged(*a) {
		like := machines
		if k := slices.IndexFunc(machines, func(m checker.Machine) bool { return m.Node.ID == node }); k >= 0 {
			like = machines[k : k+1]
		}

		if with, where := sharing(a.Links[0], like...); len(where) > 0 {
			with.Node = node
			a.Also = append(a.Also, with)
		}
	}
}

// portDoubt returns a sentence if more may go down with a link than the machines show, and otherwise "".
func (s *State) portDoubt(machines []checker.Machine) string {
	var unknown []int
	var where []string
	deviceKnown := true

	for _, m := range machines {
		if len(m.Cabling.UnknownLinks) > 0 {
			unknown, where = append(unknown, m.Cabling.UnknownLinks...), append(where, m.Node.Name)
		}
		deviceKnown = deviceKnown && m.Cabling.DeviceKnown
	}

	switch {
	case len(machines) == 0:
		return "The agent cannot see what else uses this link's port."
	case len(unknown) > 0:
		links := linkNames(slices.Compact(slices.Sorted(slices.Values(unknown))))

		return fmt.Sprintf("The port of %s is unknown on %s. Check that no other link goes down with this one.", format.List(links), format.Few(where))
	case s.cluster.Quorum.Device != nil && !deviceKnown:
		return "It is unknown whether the path to the QDevice uses this link's port."
	}

	return ""
}

func linkNames(links []int) (names []string) {
	for _, link := range links {
		names = append(names, fmt.Sprint("link ", link))
	}

	return names
}

// checkPorts says what shares a port with the link of an action.
func (s *State) checkPorts(a whatif.Action) Check {
	if len(a.Links) == 0 {
		return Check{}
	}

	machines, unseen := s.witnesses(a)
	with, where := sharing(a.Links[0], machines...)

	users := linkNames(with.Links)
	if with.DevicePath {
		users = append(users, "the path to the QDevice")
	}

	var seen []string
	for _, m := range machines {
		seen = append(seen, m.Node.Name)
	}

	switch doubt := s.portDoubt(machines); {
	case len(where) > 0:
		text := fmt.Sprintf("On %s, %s share a port, and will go down together.", format.Few(where), format.List(users))
		if len(unseen) > 0 {
			text = fmt.Sprintf("On %s, %s share a port. This answer assumes that they go down together, on the other nodes too.", format.Few(where), format.List(users))
		}
		if doubt != "" {
			return Check{"ports", Condition, text + " " + doubt}
		}

		return Check{"ports", Note, text}
	case doubt != "":
		return Check{"ports", Condition, doubt}
	case len(unseen) > 0:
		text := fmt.Sprintf("On %s, no other Corosync traffic uses the port of %s. The ports of the other nodes are unknown.", format.Few(seen), users[0])

		return Check{"ports", Unseen, text}
	case a.At == 0:
		return Check{"ports", Fine, fmt.Sprintf("On all members, no other Corosync traffic uses the port of %s.", users[0])}
	}

	return Check{"ports", Fine, fmt.Sprintf("On %s, no other Corosync traffic uses the port of %s.", seen[0], users[0])}
}

// checkCables names the faulty ports on which the cluster depends while an action lasts.
func (s *State) checkCables(a whatif.Action) Check {
	var faults []string
	for _, m := range s.machines() {
		for _, f := range m.Cabling.Faults {
			unplugged := len(a.Links) > 0 && (a.At == 0 || a.At == m.Node.ID) && slices.Contains(f.Links, a.Links[0])
			if !unplugged && !slices.Contains(a.Stop, m.Node.ID) {
				faults = append(faults, f.On(m.Node.Name))
			}
		}
	}
	if len(faults) == 0 {
		return Check{}
	}

	return Check{"cables", Condition, sentence(format.Few(faults))}
}
