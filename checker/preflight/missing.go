package preflight

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file has the answers for an agent that lacks something of Proxmox VE. DESIGN.md lists all that can be missing.

// missing returns a clause about the first thing that the agent lacks for one of some topics; "" if there is none.
func (s *State) missing(topics ...proxmox.Topic) string {
	if s.report == nil || s.report.Proxmox == nil {
		return ""
	}

	for _, m := range s.report.Proxmox.Missing {
		if slices.Contains(topics, m.Topic) {
			return m.Text
		}
	}

	return ""
}

// guestDoubt returns why the fate of guests cannot be told, or "".
func (s *State) guestDoubt() string {
	return s.missing(proxmox.TopicHA, proxmox.TopicGuests, proxmox.TopicPlacement)
}

// awaited returns a clause if the answer needs something that the agent is about to read, and otherwise "".
func (s *State) awaited(action whatif.Action, guests prospects) string {
	if s.report == nil || len(s.stoppingMembers(action)) == 0 {
		return ""
	}

	if view := s.report.Proxmox; view != nil {
		if i := slices.IndexFunc(view.Missing, func(m proxmox.Missing) bool { return m.Pending }); i >= 0 {
			return view.Missing[i].Text
		}
	}

	if unread := guests.where(func(p placement.Prospect) bool { return p.Unread }); len(unread) > 0 {
		return fmt.Sprintf("the agent has not read the configuration of %v yet", unread)
	}

	return ""
}

// onForeignStorage returns the guests whose fate depends on a storage that the agent does not know. IgnoreGuests leaves
// only those of HA, which may hold up a shutdown.
func (s *State) onForeignStorage(all prospects) prospects {
	return all.where(func(p placement.Prospect) bool {
		return p.Foreign && (!s.IgnoreGuests || p.ByHand == nil)
	})
}

// acceptsUnseen reports whether IgnoreGuests accepts what only the files in /etc/pve show. An agent that does not read
// them will never see it, so a script would wait for ever.
func (s *State) acceptsUnseen() bool {
	ha := s.report.HA
	noGuestFiles := ha == nil || ha.Placement == nil && ha.GuestGroups == nil
	noCephFile := s.report.Proxmox == nil || s.missing(proxmox.TopicCeph) != ""

	return s.IgnoreGuests && noGuestFiles && noCephFile
}

// unseenIf returns the mark for something that the agent does not know.
func unseenIf(accepted bool) Mark {
	if accepted {
		return Unseen
	}

	return Condition
}

// leavesProxmoxAlone reports whether an agent without the files does not even try to read Proxmox VE. One that tries
// misses the placement.
func (s *State) leavesProxmoxAlone() bool { return s.missing(proxmox.TopicPlacement) == "" }

// showsNoHAGuests reports whether the cost of each node's failure shows that HA manages none of its guests.
func (s *State) showsNoHAGuests(nodes []uint32) bool {
	for _, id := range nodes {
		shows := func(f whatif.NextFailure) bool {
			return f.Kind == whatif.ElementNode && len(f.Nodes) == 1 && f.Nodes[0].ID == id && f.Now.Managed == 0
		}
		if s.stakes[id].Guests > 0 && !slices.ContainsFunc(s.report.Standing.Next, shows) {
			return false
		}
	}

	return true
}

// checkHA says if it is unknown whether HA works. For nodes that stop, the line about their guests does.
func (s *State) checkHA(action whatif.Action) Check {
	missing := s.missing(proxmox.TopicHA)
	if missing == "" || len(s.stoppingMembers(action)) > 0 {
		return Check{}
	}

	return Check{"ha", Condition, "It is unknown whether HA works: " + missing + "."}
}

// checkMaintenance says if it is unknown whether maintenance was requested for a node that stays.
func (s *State) checkMaintenance(action whatif.Action) Check {
	missing := s.missing(proxmox.TopicPlacement)
	if missing == "" || len(s.stoppingMembers(action)) == 0 || s.report.HA == nil || s.report.HA.Placement != nil {
		return Check{}
	}

	return Check{"ha", unseenIf(s.acceptsUnseen()), "It is unknown whether another node is about to go into maintenance: " + missing + "."}
}

// checkUnplacedGuests is checkGuests for an agent that cannot tell what HA does with the guests.
func (s *State) checkUnplacedGuests(action whatif.Action) Check {
	stopping := without(action.Stop, s.cluster.Present.Absent)
	if len(stopping) == 0 || !s.runsProxmox() {
		return Check{}
	}

	count, mayBeManaged := 0, s.isDisarmed()
	for _, id := range stopping {
		count += s.stakes[id].Guests
		mayBeManaged = mayBeManaged || s.stakes[id].Armed != checker.No
	}

	nodes := s.names(stopping)
	_, doubt := PlacementOf(s.report, nil)

	switch {
	case !s.knowsGuests():
		mark := unseenIf(s.acceptsUnseen() && s.leavesProxmoxAlone())
		return Check{"guests", mark, fmt.Sprintf("The guests of %s are unknown: %s. Check that no guest is left there before the shutdown.", nodes, doubt)}
	case count == 0 && !mayBeManaged:
		return Check{}
	case count == 0:
		return Check{"guests", unseenIf(s.acceptsUnseen()), fmt.Sprintf("It is unknown whether HA is moving a guest to %s: %s.", nodes, doubt)}
	}

	text := fmt.Sprintf("%s %s on %s. It is unknown whether migration is possible: %s. Check that no guest is left there before the shutdown.",
		format.Count(count, "guest"), format.Plural(count, "is", "are"), nodes, doubt)
	if s.IgnoreGuests && !mayBeManaged {
		return Check{"guests", Note, text}
	}

	// Guests of HA may hold up the shutdown. That condition passes when maintenance has moved them.
	return Check{"guests", unseenIf(s.acceptsUnseen() && s.showsNoHAGuests(stopping)), text}
}

// runsProxmox reports whether the agent has seen any sign of Proxmox VE.
func (s *State) runsProxmox() bool {
	return s.report.Proxmox != nil || s.report.HA != nil && s.report.HA.Known
}

// knowsGuests reports whether a node without guests in the report has none.
func (s *State) knowsGuests() bool {
	return s.report.HA != nil && s.report.Proxmox != nil && s.missing(proxmox.TopicHA, proxmox.TopicGuests) == ""
}

// isDisarmed reports whether HA is known to be disarmed, or on its way there.
func (s *State) isDisarmed() bool {
	if s.report == nil || s.report.HA == nil {
		return false
	}

	state := proxmox.HAState(s.report.HA.State)

	return state == proxmox.HADisarmed || state == proxmox.HADisarming
}
