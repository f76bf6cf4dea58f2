package facts

import (
	"cmp"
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

// service is an HA service with the name of its guest.
type service struct{ SID, Name string }

// listGuests records the guests and the HA services that run on the node.
func listGuests(f *Facts, r *ResetState) {
	r.setGuests(guestsOn(f, r.Name))
	r.GuestsUnknown = r.Guests == 0 && !f.In.Proxmox.Known(proxmox.PartGuests)

	r.Services = nil
	for _, g := range r.Down {
		if found := guestWithID(f, g.ID); g.Managed && found != nil {
			r.Services = append(r.Services, service{found.SID(), g.Name})
		}
	}
}

func (r *ResetState) setGuests(guests []outage.Guest) {
	r.Guests, r.Down, r.Names = len(guests), guests, nil
	for _, g := range guests[:min(len(guests), maxNames)] {
		r.Names = append(r.Names, g.Name)
	}
}

// guestsOn returns the guests that run or may run on a node.
func guestsOn(f *Facts, node string) (all []outage.Guest) {
	for k := range f.In.Proxmox.Guests {
		g := &f.In.Proxmox.Guests[k]
		if g.Node != node || !g.MayRun() || !slices.Contains(f.guests[node], guestName(g)) {
			continue
		}

		v := serviceOf(f, g.SID())
		all = append(all, outage.Guest{ID: g.ID, Name: guestName(g), Managed: v != nil && v.Node == node && v.Countable()})
	}

	return all
}

// guestWithID returns a guest of the present Snapshot, or nil.
func guestWithID(f *Facts, id int) *proxmox.Guest {
	all := f.In.Proxmox.Guests
	if k, found := slices.BinarySearchFunc(all, id, func(g proxmox.Guest, id int) int { return cmp.Compare(g.ID, id) }); found {
		return &all[k]
	}

	return nil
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

	var guests []outage.Guest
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
			guests = append(guests, outage.Guest{ID: g.ID, Name: guestName(g), Managed: true})
		}
	}

	r.setGuests(guests)
	r.GuestsUnknown = !complete || len(guests) == 0
}

// followGuests records the guests of a node that went down as they are seen running again, and where they run afterwards.
func followGuests(f *Facts, r *ResetState) {
	r.Again = slices.Clone(r.Again)
	for k, again := range r.Again {
		if g := guestWithID(f, again.ID); g != nil && g.Running == checker.Yes && g.Node != again.Node && hasQuorum(f, g.Node) {
			r.Again[k].Node = g.Node // HA moves a guest back when its node has returned.
		}
	}

	r.Down = slices.DeleteFunc(slices.Clone(r.Down), func(down outage.Guest) bool {
		g := guestWithID(f, down.ID)
		if g == nil {
			return false
		}

		started, runs := runsAgain(f, r, g)
		if runs {
			r.Again, r.Delayed = append(r.Again, outage.Restart{Guest: guestName(g), Node: g.Node, ID: g.ID, At: started}), f.Now
		}
		return runs
	})

	r.Awaited = len(r.awaited(f))
}

// reportForgottenAfter is how long after a node went down its last report may still be read. A report counts for a minute, and the
// list is read every 10 s.
const reportForgottenAfter = 80 * time.Second

// runsAgain reports whether a guest of a node that went down is running, and when it was started. That time is zero if it is unknown.
//
// HA's state "started" only means that it has been told to start the guest. The evidence is pvestatd's report, whose uptime also gives
// the time of the start to a node that reads it much later. The nodes keep the last report from before the reset, and it does not name
// a node, so it also seems to apply to a guest that HA has just moved.
func runsAgain(f *Facts, r *ResetState, g *proxmox.Guest) (started time.Time, runs bool) {
	if g.Running != checker.Yes || !hasQuorum(f, g.Node) {
		return time.Time{}, false
	}

	down, _ := r.DownSince()
	reset := instants.Later(r.At, r.Since)
	forgotten := f.Ago(reset) > reportForgottenAfter
	reported := r.Back && (forgotten || f.In.Proxmox.Reported[r.Name] > reset.Add(proxmox.LRMRound).Unix())

	switch {
	case g.Started.After(down):
		return instants.Earlier(g.Started, f.Now), true
	case g.Started.IsZero(): // The API is the only source.
		return f.Now, g.Node != r.Name || reported
	}

	// Either this is still the old report, or the clock of the guest's node is far behind.
	return time.Time{}, forgotten && (g.Node != r.Name || r.Back)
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

// GuestsDown counts the guests that went down with their node and have not run since, whether HA manages them or not.
func GuestsDown(f *Facts) int {
	var resets []outage.Reset
	for k := range f.Resets {
		resets = append(resets, f.Resets[k].Reset)
	}

	return max(len(outage.DowntimesOf(resets).StillDown()), AwaitedGuests(f))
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
