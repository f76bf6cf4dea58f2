package preflight

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// An agent sees only the ports of its own node. What shares a port there is taken to share one on all nodes, because
// nodes are mostly cabled alike, and the opposite guess could cost the quorum.

// unplug adds to an action what goes down with the port of its link: other links, and the path to the quorum device.
func (s *State) unplug(a *whatif.Action) {
	link := a.Links[0]
	for _, p := range s.cluster.Ports {
		if slices.Contains(p.Links, link) {
			a.Links = append(a.Links, p.Links...)
		}
	}
	slices.Sort(a.Links)
	a.Links = slices.Compact(a.Links)

	if c := s.cabling(); c != nil {
		a.DevicePath = slices.Contains(c.DeviceLinks, link)
	}
}

// cabling returns what the agent knows about its node's ports; nil: nothing.
func (s *State) cabling() *checker.Cabling {
	if s.report == nil {
		return nil
	}

	return s.report.Standing.Cabling
}

// portDoubt returns a sentence if more may go down with a link than the agent sees, and otherwise "".
func (s *State) portDoubt() string {
	switch cabling := s.cabling(); {
	case cabling == nil:
		return "The agent does not see what else uses this link's port."
	case len(cabling.UnknownLinks) > 0:
		var links []string
		for _, link := range cabling.UnknownLinks {
			links = append(links, fmt.Sprint("link ", link))
		}

		return fmt.Sprintf("The port of %s is unknown on %s. Check that no other link goes down with this one.", units.List(links), s.report.Node.Name)
	case s.cluster.Quorum.Device != nil && !cabling.DeviceKnown:
		return "It is unknown whether the path to the QDevice uses this link's port."
	}

	return ""
}

// checkPorts says what shares a port with the link of an action.
func (s *State) checkPorts(a whatif.Action) Check {
	if len(a.Links) == 0 {
		return Check{}
	}

	var users []string
	for _, link := range a.Links {
		users = append(users, fmt.Sprint("link ", link))
	}
	if a.DevicePath {
		users = append(users, "the path to the QDevice")
	}

	own := s.report.Node

	switch doubt := s.portDoubt(); {
	case len(users) > 1:
		text := fmt.Sprintf("On %s, %s share a port, and go down together.", own.Name, units.List(users))
		if a.At != own.ID {
			text = fmt.Sprintf("On %s, %s share a port. They are taken to go down together, on other nodes too.", own.Name, units.List(users))
		}
		if doubt != "" {
			return Check{"ports", Condition, text + " " + doubt}
		}

		return Check{"ports", Note, text}
	case doubt != "":
		return Check{"ports", Condition, doubt}
	case a.At == own.ID:
		return Check{"ports", Fine, fmt.Sprintf("On %s, nothing else of Corosync uses the port of %s.", own.Name, users[0])}
	}

	text := fmt.Sprintf("On %s, nothing else of Corosync uses the port of %s. Other nodes' ports are not seen.", own.Name, users[0])

	return Check{"ports", Unseen, text}
}
