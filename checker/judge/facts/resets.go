package facts

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file follows each countdown to its end: a renewal, or the reset and what HA does about it.

// ResetState is a countdown that an open incident has. It is stored, so that a node records its own reset after its
// boot.
type ResetState struct {
	incident.Reset
	Latest   time.Time // the latest time of the reset
	Written  time.Time // the LRM's last write before the countdown
	Services []service // The HA services that ran on the node, and have not been seen elsewhere yet.

	// Down are the guests that ran on the node, and have not been seen running since it went down.
	Down []downGuest `json:",omitempty"`

	// Back says that the node has been heard since it went down.
	Back bool `json:",omitempty"`

	// Delayed is when HA last could not start guests, or has last started one of them.
	Delayed time.Time `json:",omitzero"`
}

type downGuest struct {
	ID      int
	Managed bool `json:",omitempty"` // by HA
}

// service is an HA service with the name of its guest.
type service struct{ SID, Name string }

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

// readResets advances the known countdowns, and adds new ones.
func readResets(f *Facts, prev *haState, incidents *incident.State) []ResetState {
	var all []ResetState
	for _, r := range prev.Resets {
		removed := len(f.Nodes) > 0 && f.Node(r.Node) == nil
		if !removed && (r.Running() || incidents.Holder(&r.Reset) != nil) {
			followReset(f, &r)
			all = append(all, r)
		}
	}

	for k := range f.fences {
		n := &f.fences[k]
		id := f.NodeID(n.in.Node)
		known := slices.ContainsFunc(all, func(r ResetState) bool {
			// The last bulletins of a node differ a little.
			same := r.WentDown() && n.out.Reset.Likely.Sub(r.At).Abs() < proxmox.LRMRound
			return r.Node == id && (r.Running() || same)
		})
		if n.out.Counting != checker.Yes || id == 0 || known || n.over(f.Now) {
			continue
		}

		all = slices.DeleteFunc(all, func(r ResetState) bool { return r.Node == id && !prev.changed(&r) })
		all = append(all, beginReset(f, id, n, prev.foreseen[n.in.Node]))
	}
	return append(all, reportedFences(f, incidents, all)...)
}

// reportedFences returns the fences during an open alarm of which this node learns only from the bulletins of the
// nodes that return. It may have been down itself at that time.
func reportedFences(f *Facts, incidents *incident.State, known []ResetState) (fences []ResetState) {
	for _, p := range f.Peers {
		r := ResetState{Reset: incident.Reset{Node: p.Node.ID, Name: p.Node.Name, Observed: true, GuestsUnknown: true}}
		w := ResetWitness(f, &r)
		if w.reset.IsZero() || incidents.Open.Alarmed(w.reset) == nil {
			continue
		}

		same := func(x incident.Reset) bool {
			return x.Node == r.Node && (x.Running() || x.WentDown() && x.At.Sub(w.reset).Abs() < proxmox.WatchdogTimeout)
		}
		recorded := slices.ContainsFunc(incidents.Open, func(i checker.Incident) bool { return slices.ContainsFunc(i.Resets, same) })
		if recorded || slices.ContainsFunc(known, func(x ResetState) bool { return same(x.Reset) }) {
			continue
		}

		r.Since = w.reset.Add(-proxmox.WatchdogTimeout)
		r.Foreseen, r.State = r.Since, incident.ResetPresumed
		r.Cause, r.Why = string(proxmox.FenceUnrenewed), checker.CauseWords(proxmox.FenceUnrenewed).Past
		followReset(f, &r)
		fences = append(fences, r)
	}
	return fences
}

// changed reports whether a countdown has ended since this state, so that its incident has yet to learn how.
func (m *haState) changed(r *ResetState) bool {
	return slices.ContainsFunc(m.Resets, func(old ResetState) bool {
		return old.Since.Equal(r.Since) && old.State != r.State
	})
}

// beginReset returns the record of a new countdown. predicted is when an Outcome first announced it, or zero.
func beginReset(f *Facts, id uint32, n *nodeFence, predicted time.Time) ResetState {
	r := ResetState{Written: lastWrite(&n.in)}
	r.Node = id
	r.Name = n.in.Node
	r.Since = f.Now
	r.Foreseen = f.Now

	switch cause := n.out.Cause; {
	case cause != proxmox.FenceNoQuorum && cause != proxmox.FenceRepaired:
	case f.Ago(predicted) >= bulletinAge:
		r.Foreseen = predicted
	case id != f.Local.ID && n.out.Reset.Known():
		// It has been counting out of sight, and its own side has announced that.
		r.Foreseen = n.out.Reset.Earliest.Add(-proxmox.ResetLatest)
	}

	countOn(f, &r, n)
	return r
}

// countOn updates the record of a countdown that runs.
func countOn(f *Facts, r *ResetState, n *nodeFence) {
	fence := &n.out

	// A daemon that has been started again has no quorum for a moment.
	wasOwnFault := checker.CauseWords(proxmox.FenceCause(r.Cause)).Fault != incident.Unknown
	passing := wasOwnFault && checker.CauseWords(fence.Cause).Fault == incident.Unknown
	passing = passing && !(f.Unrest.Explains && proxmox.FenceCause(r.Cause).WaitsForRing())
	passing = passing || partOfRepair(proxmox.FenceCause(r.Cause), fence.Cause)
	vague := fence.Cause == proxmox.FenceRepaired || fence.Cause == proxmox.FenceUnrenewed || passing
	if r.Cause == "" || (!vague && r.State != incident.ResetCertain) {
		r.Cause = string(fence.Cause)
		r.Why = checker.CauseWords(fence.Cause).Past
	}

	r.State = incident.ResetExpected
	if fence.Expired {
		r.State = incident.ResetCertain
	}
	r.Observed = r.Observed || r.Node == f.Local.ID || fence.From == fromBulletin || RunsCutOff(f, r.Node)

	if fence.Reset.Known() {
		if r.At.Sub(fence.Reset.Latest) > proxmox.LRMRound { // much sooner than was announced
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
	w := ResetWitness(f, r)
	var n *nodeFence
	if i := slices.IndexFunc(f.fences, func(n nodeFence) bool { return n.in.Node == r.Name }); i >= 0 {
		n = &f.fences[i]
	}

	switch open := r.Running() || r.State == incident.ResetPresumed; {
	case !open:
	case w.reset.After(r.Since):
		r.At = w.reset
		r.State, r.Observed = incident.ResetPresumed, true
		if w.certain {
			r.State = incident.ResetHappened
		}
	case w.Booted.After(r.Since):
		r.State = r.afterBoot(w.Booted)
	case r.Running():
		followCountdown(f, r, n, w)
	case !w.Booted.IsZero(): // it was presumed, but the node has been up all the time
		r.State = incident.ResetPrevented
	}

	if r.WentDown() {
		wrote := n != nil && lastWrite(&n.in).After(instants.Later(r.At, r.Since).Add(proxmox.LRMRound))
		r.Back = r.Back || wrote || w.Booted.After(r.Since) || r.Node == f.Local.ID
		if haIsHeldUp(f) && (r.Delayed.IsZero() || r.awaitsHA(f)) {
			r.Delayed = f.Now
		}
		followServices(f, r, n)
		followGuests(f, r)
	}
}

// followGuests records the guests of a node that went down as they are seen running again. A node that has not returned
// has only its last report.
func followGuests(f *Facts, r *ResetState) {
	if len(r.Down) == 0 {
		return
	}

	down := make(map[int]bool, len(r.Down))
	for _, g := range r.Down {
		down[g.ID] = true
	}
	for k := range f.In.Proxmox.Guests {
		g := &f.In.Proxmox.Guests[k]
		if down[g.ID] && g.Running == checker.Yes && hasQuorum(f, g.Node) && (g.Node != r.Name || r.Back) {
			r.Again = append(slices.Clip(r.Again), incident.Restart{Guest: guestName(g), Node: g.Node})
			down[g.ID], r.Delayed = false, f.Now
		}
	}
	r.Down = slices.DeleteFunc(slices.Clone(r.Down), func(g downGuest) bool { return !down[g.ID] })

	r.Awaited = len(r.awaited(f))
}

// awaitsHA reports whether HA still has time to start the guests of a node that went down.
func (r *ResetState) awaitsHA(f *Facts) bool {
	return f.Ago(instants.Later(instants.Later(r.At, r.Since), r.Delayed)) < recoveredWithin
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

// Silenced reports whether a fence explains why the node is silent: it is due, or has happened and the node is not back.
func (r *ResetState) Silenced(now time.Time) bool {
	if r.Running() {
		return !r.At.IsZero() && r.At.Sub(now) < proxmox.LRMRound/2
	}

	return r.Fenced() && !r.Back
}

// afterBoot returns what came of a countdown, given that the node has started again since it began.
func (r *ResetState) afterBoot(booted time.Time) incident.ResetState {
	switch {
	case r.State == incident.ResetCertain:
		return incident.ResetHappened
	case r.Observed && !booted.Before(r.At):
		return incident.ResetPresumed
	}
	return incident.ResetOff
}

// followCountdown advances a countdown of a node that is not known to have started again.
func followCountdown(f *Facts, r *ResetState, n *nodeFence, w witness) {
	renewed := n != nil && n.out.Counting == checker.No
	due := !r.Latest.IsZero() && f.Now.After(r.Latest)
	missed := r.Node == f.Local.ID && f.Started.After(r.At.Add(-clockSlack)) && f.Started.After(r.Since)

	// An agent that has just started has heard nobody yet, and Resume has moved the times of the reset to its start.
	silent := f.Ago(f.Started) >= startingUp && (!w.Speaks || (r.Node != f.Local.ID && due && w.Booted.IsZero()))

	switch {
	case missed && r.State == incident.ResetCertain && w.Booted.IsZero() && due:
		r.State = incident.ResetHappened
	case missed && w.Booted.IsZero() && due:
		if f.Ago(f.Started) >= bootingUp || (w.listens && f.Ago(f.Started) >= startingUp) {
			r.State = incident.ResetPresumed
		}
	case due && silent && r.State == incident.ResetCertain:
		r.State = incident.ResetHappened
	case due && silent:
		r.State = incident.ResetPresumed
	case n != nil && n.out.Counting == checker.Yes:
		countOn(f, r, n)
	case f.Ago(f.Started) < startingUp:
	case renewed && (w.listens || (!w.Speaks && !n.over(f.Now))):
		r.State = incident.ResetPrevented
	case f.Ago(instants.Later(r.Latest, r.Since)) > bootingUp: // the node has outlived it, or nothing is known any more
		r.State = incident.ResetPrevented
	}
}

// over reports whether the time of the reset has passed.
func (n *nodeFence) over(now time.Time) bool {
	return n.out.Reset.Known() && now.After(n.out.Reset.Latest)
}

// followServices records the services of a node that went down as HA starts them on other nodes.
func followServices(f *Facts, r *ResetState, n *nodeFence) {
	back := n != nil && n.in.LRM.State == proxmox.LRMActive && n.in.LRM.Stamp.After(instants.Later(r.At, r.Since).Add(clockSlack))

	var rest []service
	for _, s := range r.Services {
		switch v := serviceOf(f, s.SID); {
		case v != nil && v.Node != r.Name && v.Countable() && !v.Fenced():
			r.Restarted = append(slices.Clip(r.Restarted), incident.Restart{Guest: s.Name, Node: v.Node})
		case v != nil && back && !v.Fenced(): // the node has started it itself
		default:
			rest = append(rest, s)
		}
	}
	r.Services = rest
}

// Countdowns returns the evidence for the incidents.
func Countdowns(f *Facts) []incident.Countdown {
	var out []incident.Countdown
	for _, r := range f.Resets {
		out = append(out, incident.Countdown{
			Reset: r.Reset, Fault: faultBehind(f, &r.Reset),
			Waiting: r.WentDown() && len(r.Services)+r.Awaited > 0 && r.awaitsHA(f),
		})
	}
	return out
}

// faultBehind returns the fault of the node itself that explains a countdown, if there is one. A ring that loses its token
// holds up every renewal, so it explains a countdown that has no known reason.
func faultBehind(f *Facts, r *incident.Reset) checker.Cause {
	const heldUpFor = 30 * time.Second

	cause := proxmox.FenceCause(r.Cause)
	if cause == proxmox.FenceUnrenewed && f.Within(f.Daemon.LostAt, heldUpFor) {
		return incident.Unknown
	}

	return checker.CauseWords(cause).Fault
}
