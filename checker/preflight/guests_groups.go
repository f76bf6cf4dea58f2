package preflight

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// guests is some guests, of which the first few have names.
type guests struct {
	count int
	names []string
}

func (g *guests) add(group proxmox.GuestGroup) {
	g.count += group.Count
	g.names = append(g.names, group.First...)
}

// String returns "vm:100 and ct:101", or "vm:100, vm:101 and 7 more".
func (g guests) String() string {
	const most = 3
	if g.count <= most && g.count == len(g.names) {
		return format.List(g.names)
	}

	named := g.names[:min(len(g.names), most-1)]

	return format.AndMore(named, g.count-len(named))
}

// checkGuestGroups is checkGuests for an older agent. Its report says where guests could start, but not what HA does.
func (s *State) checkGuestGroups(action whatif.Action) Check {
	ha := s.report.HA

	var stopping, remaining []string
	for _, n := range s.cluster.Nodes {
		switch {
		case slices.Contains(s.cluster.Present.Absent, n.ID):
		case slices.Contains(action.Stop, n.ID):
			stopping = append(stopping, n.Name)
		default:
			remaining = append(remaining, n.Name)
		}
	}

	var all, managed, manual guests
	stuck := map[placement.Reason]guests{}
	mayBlock := false

	for _, group := range ha.GuestGroups {
		if !slices.Contains(stopping, group.Node) {
			continue
		}
		all.add(group)
		mayBlock = mayBlock || group.Managed

		hasHost := slices.ContainsFunc(group.Elsewhere, func(node string) bool { return slices.Contains(remaining, node) })
		switch {
		case group.Tie != "" && !hasHost:
			same := stuck[placement.Reason(group.Tie)]
			same.add(group)
			stuck[placement.Reason(group.Tie)] = same
		case group.Managed && !s.isDisarmed():
			managed.add(group)
		default:
			manual.add(group)
		}
	}
	if all.count == 0 {
		return Check{}
	}

	text := fmt.Sprintf("%s on %s.", format.Count(all.count, "guest"), format.Few(stopping))
	if managed.count > 0 {
		text += fmt.Sprintf(" HA manages %d, but this agent does not see whether it can move them.", managed.count)
	}
	if manual.count > 0 {
		text += fmt.Sprintf(" Migrate %v yourself.", manual)
	}

	cannot := all.count - managed.count - manual.count
	if cannot > 0 {
		text += fmt.Sprintf(" %d cannot start elsewhere: %s.", cannot, byReason(stuck))
	}
	if !mayBlock && (cannot == 0 || s.IgnoreGuests) {
		return Check{"guests", Note, text}
	}

	return Check{"guests", Condition, text}
}

// hasTiedGuests reports whether HA has a guest on a node that not every other node could start. It may block maintenance.
func (s *State) hasTiedGuests(node string) bool {
	isTied := func(g proxmox.GuestGroup) bool { return g.Node == node && g.Managed && g.Tie != "" }

	return s.report != nil && s.report.HA != nil && slices.ContainsFunc(s.report.HA.GuestGroups, isTied)
}
