package preflight

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// guests is some guests, of which the first few have names.
type guests struct {
	count int
	names []string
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

// hasTiedGuests reports whether HA has a guest on a node that not every other node could start. It may block maintenance.
func (s *State) hasTiedGuests(node string) bool {
	isTied := func(g proxmox.GuestGroup) bool { return g.Node == node && g.Managed && g.Tie != "" }

	return s.report != nil && s.report.HA != nil && slices.ContainsFunc(s.report.HA.GuestGroups, isTied)
}
