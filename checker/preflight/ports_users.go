package preflight

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// checkLinkUsers says whether guests lose their network or their disks with the link of an action.
func (s *State) checkLinkUsers(a whatif.Action) Check {
	if len(a.Links) == 0 {
		return Check{}
	}

	machines, unseen := s.witnesses(a)

	var guests, storage, atSwitch, unknown []string
	silent := s.nameList(unseen)
	for _, m := range machines {
		u, name := m.Cabling.Users, m.Node.Name
		if u == nil {
			silent = append(silent, name)
			continue
		}

		note := func(nodes *[]string, applies bool) {
			if applies {
				*nodes = append(*nodes, name)
			}
		}
		note(&guests, slices.Contains(u.Guests, a.Links[0]))
		note(&storage, slices.Contains(u.Storage, a.Links[0]))
		note(&atSwitch, slices.Contains(u.Switch, a.Links[0]) && a.At == 0) // One cable leaves the switch alone.
		note(&unknown, !u.StorageKnown)
	}

	var clauses []string
	if len(guests) > 0 {
		clauses = append(clauses, "the guests on "+format.Few(guests)+" may lose their network")
	}
	if len(storage) > 0 {
		clauses = append(clauses, "the disks that "+format.Few(storage)+format.Plural(len(storage), " reaches", " reach")+" over it may hang")
	}

	switch link := a.Links[0]; {
	case len(clauses) > 0:
		return Check{"guests", Condition, fmt.Sprintf("The port of link %d also carries other traffic: %s.", link, format.List(clauses))}
	case len(atSwitch) > 0:
		const text = "On %s, guests or their storage use the switch of link %d through another port. They will go down with that switch."
		return Check{"guests", Condition, fmt.Sprintf(text, format.Few(atSwitch), link)}
	case !s.runsProxmox():
		return Check{}
	case len(unknown) > 0:
		return Check{topicUnknown, Unseen, fmt.Sprintf("On %s, the route to a guest storage is unknown. Check that it does not use this port or switch.", format.Few(unknown))}
	case len(silent) > 0:
		return Check{"guests", Unseen, fmt.Sprintf("On %s, it is unknown whether guests or their storage use this port.", format.Few(slices.Sorted(slices.Values(silent))))}
	case a.At != 0:
		return Check{"guests", Fine, "Neither guests nor their storage use this port."}
	}

	return Check{"guests", Fine, "Neither guests nor their storage use this port, or its switch as identified by LACP or LLDP."}
}
