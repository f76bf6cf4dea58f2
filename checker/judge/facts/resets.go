package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file follows each fencing countdown to its end: a renewal of the watchdog, or the reset of the node.

// ResetState is a fencing countdown with its working state. It is stored, so that a node can record its own fencing after the
// reboot.
type ResetState struct {
	outage.Reset
	Latest   time.Time // the latest time of the reset
	Written  time.Time // the LRM's last write before the countdown
	Services []service // The HA services that ran on the node, and have not been seen elsewhere yet.

	// Superseded says that the node has had another countdown since. Only the guests of this one are still followed.
	Superseded bool `json:",omitempty"`

	// Back says that the node has been heard since it went down.
	Back   bool `json:",omitempty"`
	backAt time.Time

	// Delayed is when HA last could not start guests, or has last started one of them.
	Delayed time.Time `json:",omitzero"`
}

const (
	// recoveredWithin is how long after a reset, or after the return of the quorum, HA is expected to start the node's
	// services: its lock must expire first.
	recoveredWithin = proxmox.LockLifetime + proxmox.WatchdogTimeout

	// startingUp is how long a new agent needs to read files and log, and bootingUp how long a node needs to start
	// watchdog-mux.
	startingUp = 3 * time.Second
	bootingUp  = time.Minute

	// clockSlack allows for times in whole seconds, and for those from bulletins.
	clockSlack = 2 * time.Second
)

// TimeLeft is how long a countdown has yet to run, probably and at most.
type TimeLeft struct{ likely, latest time.Duration }

// CountdownsAt returns the time that each countdown has left at an instant.
func (s *State) CountdownsAt(now time.Time) (all []TimeLeft) {
	until := func(end time.Time) time.Duration { return min(max(end.Sub(now), 0), maxWithoutQuorum) }
	for _, r := range s.HA.Resets {
		all = append(all, TimeLeft{until(r.At), until(r.Latest)})
	}

	return all
}

// Prolong moves the end of each countdown by what CountdownsAt has returned for it.
func (s *State) Prolong(left []TimeLeft) {
	for k := range s.HA.Resets {
		r := &s.HA.Resets[k]
		r.At, r.Latest = r.At.Add(left[k].likely), r.Latest.Add(left[k].latest)
	}
}

// readResets advances the known countdowns, and adds new ones.
func readResets(f *Facts, prev *haState, roster guestRoster, incidents *incident.State) []ResetState {
	var all []ResetState
	for _, r := range prev.Resets {
		removed := len(f.Nodes) > 0 && f.Node(r.Node) == nil
		if !removed && (r.Running() || incidents.Open.Holder(&r.Reset) != nil) {
			followReset(f, &r)
			all = append(all, r)
		}
	}

	for k := range f.fences {
		n := &f.fences[k]
		id := f.NodeID(n.in.Node)
		known := slices.ContainsFunc(all, func(r ResetState) bool {
			// The predicted times in the last bulletins of a node differ a little, and must not begin a second countdown.
			same := r.WentDown() && n.out.Reset.Likely.Sub(r.At).Abs() < proxmox.LRMRound
			return r.Node == id && (r.Running() || same)
		})
		if n.out.Counting != checker.Yes || id == 0 || known || n.over(f.Now) {
			continue
		}

		for k := range all {
			all[k].Superseded = all[k].Superseded || all[k].Node == id
		}
		all = slices.DeleteFunc(all, func(r ResetState) bool { return r.Node == id && !prev.changed(&r) && len(r.Down) == 0 })
		all = append(all, beginReset(f, id, n, prev.foreseen[n.in.Node]))
	}
	return append(all, reportedFences(f, roster, incidents, all)...)
}

// reportedFences returns the fencing during an open alarm that this node learns of only from the bulletins of the returning nodes.
// This node may have been down itself at that time.
func reportedFences(f *Facts, roster guestRoster, incidents *incident.State, known []ResetState) (fences []ResetState) {
	for _, p := range f.Peers {
		r := ResetState{Node: p.Node.ID, Name: p.Node.Name, Observed: true, GuestsUnknown: true}
		w := ResetWitness(f, &r)
		if w.reset.IsZero() || incidents.Open.Alarmed(w.reset) == nil {
			continue
		}

		same := func(x outage.Reset) bool {
			return x.Node == r.Node && (x.Running() || (x.WentDown() && x.At.Sub(w.reset).Abs() < proxmox.WatchdogTimeout))
		}
		recorded := slices.ContainsFunc(incidents.Open, func(i checker.Incident) bool { return slices.ContainsFunc(i.Resets, same) })
		if recorded || slices.ContainsFunc(known, func(x ResetState) bool { return same(x.Reset) }) {
			continue
		}

		r.Since = w.reset.Add(-proxmox.WatchdogTimeout)
		r.Foreseen, r.State = r.Since, outage.ResetPresumed
		r.Cause, r.Why = string(proxmox.FenceUnrenewed), checker.CauseWords(proxmox.FenceUnrenewed).Past
		if roster.Guests != nil && roster.Alarm.Before(w.reset) {
			r.setGuests(roster.Guests[r.Name])
			r.GuestsUnknown = false
		}
		followReset(f, &r)
		fences = append(fences, r)
	}
	return fences
}

// changed reports whether a countdown has ended since this state, so that its incident has yet to learn how.
func (m *haState) changed(r *ResetState) bool {
	return slices.ContainsFunc(m.Resets, func(old ResetState) bool {
		return old.Node == r.Node && old.Since.Equal(r.Since) && old.State != r.State
	})
}

// beginReset returns the record of a new countdown. predicted is when an Outcome first announced it, or zero.
func beginReset(f *Facts, id uint32, n *nodeFence, predicted time.Time) ResetState {
	r := ResetState{Written: lastWrite(&n.in),
		Node:     id,
		Name:     n.in.Node,
		Since:    f.Now,
		Foreseen: f.Now}
	if id != f.Local.ID {
		r.Silent = n.in.Cut.Likely
	}

	switch cause := n.out.Cause; {
	case cause != proxmox.FenceNoQuorum && cause != proxmox.FenceRepaired:
	case f.Ago(predicted) >= bulletinAge:
		r.Foreseen = predicted
	case id != f.Local.ID && n.out.Reset.Known():
		// The peer has been counting down out of sight, and its own side has already notified of that.
		r.Foreseen = n.out.Reset.Earliest.Add(-proxmox.ResetLatest)
	}

	countOn(f, &r, n)
	return r
}

// countOn updates the record of a countdown that runs.
func countOn(f *Facts, r *ResetState, n *nodeFence) {
	fence := &n.out

	// Keep the recorded cause if the new one is vague or transient. For example, a restarted daemon has no quorum for a moment,
	// which must not replace the daemon as the cause.
	wasOwnFault := checker.CauseWords(proxmox.FenceCause(r.Cause)).Fault != incident.Unknown
	passing := wasOwnFault && checker.CauseWords(fence.Cause).Fault == incident.Unknown
	passing = passing && !(f.Unrest.Explains && proxmox.FenceCause(r.Cause).WaitsForRing())
	passing = passing || partOfRepair(proxmox.FenceCause(r.Cause), fence.Cause)
	vague := fence.Cause == proxmox.FenceRepaired || fence.Cause == proxmox.FenceUnrenewed || passing
	if r.Cause == "" || (!vague && r.State != outage.ResetCertain) {
		r.Cause = string(fence.Cause)
		r.Why = checker.CauseWords(fence.Cause).Past
	}

	r.State = outage.ResetExpected
	if fence.Expired {
		r.State = outage.ResetCertain
	}
	r.Observed = r.Observed || r.Node == f.Local.ID || fence.From == fromBulletin || RunsCutOff(f, r.Node)

	if fence.Reset.Known() {
		if r.At.Sub(fence.Reset.Latest) > proxmox.LRMRound {
			// The node will be fenced much sooner than was announced, which is worth a new notification.
			r.Foreseen = f.Now
		}
		r.At = fence.Reset.Likely
		r.Latest = fence.Reset.Latest
	}

	if r.Guests == 0 {
		listGuests(f, r)
	}
}

// partOfRepair reports whether the present cause of a countdown is a passing state of the repair of the recorded one.
// The repair stops a daemon, which pmxcfs may need 10 s for, and at its end the LRM has yet to renew.
func partOfRepair(recorded, present proxmox.FenceCause) bool {
	switch recorded {
	case proxmox.FenceCorosyncHung, proxmox.FenceCorosyncStopped:
		return present == proxmox.FenceCorosyncStopped || present == proxmox.FenceLRMBlocked
	case proxmox.FencePmxcfsHung, proxmox.FencePmxcfsStopped:
		return present == proxmox.FencePmxcfsStopped || present == proxmox.FenceLRMBlocked
	case proxmox.FenceLRMBlocked, proxmox.FenceCRMBlocked:
		return present.OfPmxcfs() && present != proxmox.FenceDiskFrozen
	case proxmox.FenceDiskFull, proxmox.FenceDiskFailed:
		return present.OfPmxcfs() || present == proxmox.FenceLRMBlocked || present == proxmox.FenceDiskFailed
	}

	return false
}

// witness is what a node itself says at present: this node, or a peer in a current bulletin.
type witness struct {
	Speaks  bool
	listens bool      // its watchdog-mux runs
	Booted  time.Time // It is zero if unknown.
	reset   time.Time // The time of the reset that it has recorded, or zero.
	certain bool      // That reset is certain.
}

// ResetWitness returns what the agent of a node with a countdown says about its own watchdog and its last boot.
func ResetWitness(f *Facts, r *ResetState) witness {
	if r.Node == f.Local.ID {
		return witness{Speaks: true, listens: f.HA != nil && f.HA.Mux != checker.No, Booted: f.Booted}
	}

	v, current := watchdogStatement(f, r.Name)
	if !current {
		return witness{}
	}

	w := witness{Speaks: true, listens: v.Watchdog.Listens, certain: v.Watchdog.WasReset}
	if up := v.Watchdog.Up; up > 0 {
		w.Booted = v.At.Add(-up)
	}
	if ago := v.Watchdog.ResetAgo; ago > 0 {
		w.reset = v.At.Add(-ago)
	}
	return w
}

// followReset advances one countdown.
func followReset(f *Facts, r *ResetState) {
	if r.Superseded {
		// What the node says about its last reset and its last boot now belongs to the later countdown.
		followGuests(f, r)
		return
	}

	w := ResetWitness(f, r)
	var n *nodeFence
	if i := slices.IndexFunc(f.fences, func(n nodeFence) bool { return n.in.Node == r.Name }); i >= 0 {
		n = &f.fences[i]
	}

	switch open := r.Running() || r.State == outage.ResetPresumed; {
	case !open:
	case w.reset.After(r.Since):
		r.At = w.reset
		r.State, r.Observed = outage.ResetPresumed, true
		if w.certain {
			r.State = outage.ResetHappened
		}
	case w.Booted.After(r.Since):
		r.State = r.afterBoot(w.Booted)
	case r.Running():
		followCountdown(f, r, n, w)
	case !w.Booted.IsZero(): // it was presumed, but the node has been up all the time
		r.State = outage.ResetPrevented
	}

	if r.State == outage.ResetPrevented {
		r.Down = nil
	}
	if r.WentDown() {
		wrote := n != nil && lastWrite(&n.in).After(instants.Later(r.At, r.Since).Add(proxmox.LRMRound))
		r.Back = r.Back || wrote || w.Booted.After(r.Since) || r.Node == f.Local.ID
		if r.Back {
			r.backAt = cmp.Or(r.backAt, f.Now)
		}
		if haIsHeldUp(f) && (r.Delayed.IsZero() || r.awaitsHA(f)) {
			r.Delayed = f.Now
		}
		inferGuests(f, r)
		followServices(f, r, n)
		followGuests(f, r)
	}
}

// Silenced reports whether fencing explains why the node is silent: the fencing is due, or has happened and the node is not back.
func (r *ResetState) Silenced(now time.Time) bool {
	if r.Running() {
		return !r.At.IsZero() && r.At.Sub(now) < proxmox.LRMRound/2
	}

	return r.Fenced() && !r.Back
}

// readRebooting returns the nodes that were fenced because of a degraded link, until they have had time to rejoin. Their silence is
// only an effect of that fault, and says nothing about any link.
func readRebooting(f *Facts, resets []ResetState, open incident.Open) (nodes []uint32) {
	for k := range resets {
		r := &resets[k]
		joins := r.Fenced() && (r.backAt.IsZero() || f.Within(r.backAt, JoinWithin))
		away := r.Node != f.Local.ID && r.Silenced(f.Now)

		if holder := open.Holder(&r.Reset); holder != nil && holder.Slow() && (away || joins) {
			nodes = append(nodes, r.Node)
		}
	}

	return nodes
}

// Reboots reports whether a node at an end of a path is one of Rebooting.
func (f *Facts) Reboots(p incident.Path) bool {
	return slices.Contains(f.Rebooting, p.A) || slices.Contains(f.Rebooting, p.B)
}

// afterBoot returns what came of a countdown, given that the node has started again since it began.
func (r *ResetState) afterBoot(booted time.Time) outage.ResetState {
	switch {
	case r.State == outage.ResetCertain:
		return outage.ResetHappened
	case r.Observed && !booted.Before(r.At):
		return outage.ResetPresumed
	}
	return outage.ResetOff
}

// followCountdown advances a countdown of a node that is not known to have started again.
func followCountdown(f *Facts, r *ResetState, n *nodeFence, w witness) {
	renewed := n != nil && n.out.Counting == checker.No
	due := !r.Latest.IsZero() && f.Now.After(r.Latest)
	// This is the node's own countdown, and the agent was not running when it expired.
	missed := r.Node == f.Local.ID && f.Started.After(r.At.Add(-clockSlack)) && f.Started.After(r.Since)

	// An agent that has just started has heard nobody yet.
	silent := f.Ago(f.Started) >= startingUp && (!w.Speaks || (r.Node != f.Local.ID && due && w.Booted.IsZero()))

	switch {
	case missed && r.State == outage.ResetCertain && w.Booted.IsZero() && due:
		r.State = outage.ResetHappened
	case missed && w.Booted.IsZero() && due:
		if f.Ago(f.Started) >= bootingUp || (w.listens && f.Ago(f.Started) >= startingUp) {
			r.State = outage.ResetPresumed
		}
	case due && silent && r.State == outage.ResetCertain:
		r.State = outage.ResetHappened
	case due && silent:
		r.State = outage.ResetPresumed
	case due && f.Ago(f.Started) < startingUp:
		// Just after a boot, the files describe the new boot, and would move the time of the countdown.
	case n != nil && n.out.Counting == checker.Yes:
		countOn(f, r, n)
	case f.Ago(f.Started) < startingUp:
	case renewed && (w.listens || (!w.Speaks && !n.over(f.Now))):
		r.State = outage.ResetPrevented
	case f.Ago(instants.Later(r.Latest, r.Since)) > bootingUp:
		// The node has outlived the countdown, or nothing is known about it any more.
		r.State = outage.ResetPrevented
	}
}

// over reports whether the time of the reset has passed.
func (n *nodeFence) over(now time.Time) bool {
	return n.out.Reset.Known() && now.After(n.out.Reset.Latest)
}

// faultBehind returns the fault of the node itself that explains a countdown, or Unknown. A token timeout delays every renewal, so a
// countdown without a known reason is then blamed on the ring.
func faultBehind(f *Facts, r *outage.Reset) checker.Cause {
	const heldUpFor = 30 * time.Second

	cause := proxmox.FenceCause(r.Cause)
	if cause == proxmox.FenceUnrenewed && f.Within(f.Daemon.LostAt, heldUpFor) {
		return incident.Unknown
	}

	return checker.CauseWords(cause).Fault
}

// FencesOf returns the fences that keep these nodes away. It returns nil unless there is one for each node.
func FencesOf(f *Facts, nodes []checker.NodeRef) (fences []outage.Reset) {
	for _, n := range nodes {
		k := slices.IndexFunc(f.Resets, func(r ResetState) bool { return r.Node == n.ID && r.Fenced() && !r.Back })
		if k < 0 {
			return nil
		}
		fences = append(fences, f.Resets[k].Reset)
	}

	return fences
}
