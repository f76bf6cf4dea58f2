package facts

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file follows the guests of a node that went down, until they run again or HA has had the time to start them.

type downGuest struct {
	ID      int
	Managed bool `json:",omitempty"` // by HA
}

// service is an HA service with the name of its guest.
type service struct{ SID, Name string }

// listGuests records the guests and the HA services that run on the node.
func listGuests(f *Facts, r *ResetState) {
	s := &f.In.Proxmox
	names := f.guests[r.Name]
	r.Guests, r.GuestsUnknown = len(names), len(names) == 0 && !s.Known(proxmox.PartGuests)
	r.Names = names[:min(len(names), maxNames)]
	r.Services, r.Down = nil, nil
	if len(names) == 0 {
		return
	}

	for k := range s.Guests {
		g := &s.Guests[k]
		if g.Node != r.Name || !g.MayRun() {
			continue
		}
		v := serviceOf(f, g.SID())
		managed := v != nil && v.Node == r.Name && v.Countable()
		if managed {
			r.Services = append(r.Services, service{v.SID, guestName(g)})
		}
		if slices.Contains(names, guestName(g)) {
			r.Down = append(r.Down, downGuest{g.ID, managed})
		}
	}
}

// serviceOf returns the HA service with that id, or nil.
func serviceOf(f *Facts, sid string) *proxmox.Service {
	all := f.In.Proxmox.Services
	if i := slices.IndexFunc(all, func(v proxmox.Service) bool { return v.SID == sid }); i >= 0 {
		return &all[i]
	}
	return nil
}

// inferGuests lists the guests of a node whose countdown this node has not seen: those that HA wants to run there. Whether other
// guests were running stays unknown.
func inferGuests(f *Facts, r *ResetState) {
	s := &f.In.Proxmox
	readable := s.Known(proxmox.PartHA) && s.Known(proxmox.PartGuests) && hasQuorum(f, r.Name)
	if !r.GuestsUnknown || r.Guests > 0 || !readable {
		return
	}

	var names []string
	complete := true
	for k := range s.Guests {
		g := &s.Guests[k]
		if g.Node != r.Name {
			continue
		}

		switch v := serviceOf(f, g.SID()); {
		case v == nil || v.State == "ignored":
			complete = false
		case v.Countable():
			names, r.Down = append(names, guestName(g)), append(slices.Clip(r.Down), downGuest{g.ID, true})
		}
	}

	r.Guests, r.Names = len(names), names[:min(len(names), maxNames)]
	r.GuestsUnknown = !complete || len(names) == 0
}

// followGuests records the guests of a node that went down as they are seen running again. A node that has not returned
// has only its last report.
func followGuests(f *Facts, r *ResetState) {
	if len(r.Down) == 0 {
		return
	}

	fresh := r.Back && hasReportedSince(f, r)
	down := make(map[int]bool, len(r.Down))
	for _, g := range r.Down {
		down[g.ID] = true
	}
	for k := range f.In.Proxmox.Guests {
		g := &f.In.Proxmox.Guests[k]
		if down[g.ID] && g.Running == checker.Yes && hasQuorum(f, g.Node) && (g.Node != r.Name || fresh) {
			r.Again = append(slices.Clip(r.Again), outage.Restart{Guest: guestName(g), Node: g.Node})
			down[g.ID], r.Delayed = false, f.Now
		}
	}
	r.Down = slices.DeleteFunc(slices.Clone(r.Down), func(g downGuest) bool { return !down[g.ID] })

	r.Awaited = len(r.awaited(f))
}

// hasReportedSince reports whether the status of a node's guests is newer than its fencing. The other nodes keep its last report, so
// the guests of a node that reboots within a minute would otherwise seem to run at once.
func hasReportedSince(f *Facts, r *ResetState) bool {
	const forgottenAfter = 80 * time.Second // A report counts for a minute, and the list is read every 10 s.

	at := instants.Later(r.At, r.Since)

	return f.In.Proxmox.Reported[r.Name] > at.Add(proxmox.LRMRound).Unix() || f.Ago(at) > forgottenAfter
}

// awaitsHA reports whether HA still has time to start the guests of a node that went down. A node that returns keeps its
// guests, and has to wait for its own old lock.
func (r *ResetState) awaitsHA(f *Facts) bool {
	return f.Ago(slices.MaxFunc([]time.Time{r.At, r.Since, r.Delayed, r.backAt}, time.Time.Compare)) < recoveredWithin
}

// awaited returns the services that are down since the reset, and that HA is expected to start.
func (r *ResetState) awaited(f *Facts) (ids []string) {
	if !r.WentDown() || !r.awaitsHA(f) {
		return nil
	}

	for _, g := range r.Down {
		if g.Managed {
			ids = append(ids, strconv.Itoa(g.ID))
		}
	}

	return ids
}

// haIsHeldUp reports whether HA can start no guest now, as far as this node sees: there is no quorum or no settled ring, or
// a new manager waits for the lock of the old one.
func haIsHeldUp(f *Facts) bool {
	awaitsLock := func(w HAWait) bool { return w.Fault == incident.HAManager && w.Lasted >= DoubtedAfter && !w.Stuck }

	return !f.Daemon.Quorate() || f.Ring.Unsettled || slices.ContainsFunc(f.Health.Waits, awaitsLock)
}

// AwaitedGuests counts the guests that went down with their node, and that HA has yet to start. The manager's status also has
// those of a fence that this agent has not seen.
func AwaitedGuests(f *Facts) int {
	var ids []string
	for k := range f.Resets {
		ids = append(ids, f.Resets[k].awaited(f)...)
	}
	for _, w := range f.Health.Waits {
		if w.Urgent && (w.Fault == incident.HAFence || w.Fault == incident.HARecovery) {
			_, id, _ := strings.Cut(w.Guest, ":")
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)

	return len(slices.Compact(ids))
}

// hasQuorum reports whether a node is known to have quorum, without which it starts no guest: this node has it, and
// shares /etc/pve with that one.
func hasQuorum(f *Facts, name string) bool {
	return quorateNow(f, f.Local.Name) == checker.Yes && CanWriteClusterFS(f, name)
}

// followServices records the services of a node that went down as HA starts them on other nodes.
func followServices(f *Facts, r *ResetState, n *nodeFence) {
	back := n != nil && n.in.LRM.State == proxmox.LRMActive && n.in.LRM.Stamp.After(instants.Later(r.At, r.Since).Add(clockSlack))

	var rest []service
	for _, s := range r.Services {
		switch v := serviceOf(f, s.SID); {
		case v != nil && v.Node != r.Name && v.Countable() && !v.Fenced():
			r.Restarted = append(slices.Clip(r.Restarted), outage.Restart{Guest: s.Name, Node: v.Node})
		case v != nil && back && !v.Fenced(): // the node has started it itself
		default:
			rest = append(rest, s)
		}
	}
	r.Services = rest
}
