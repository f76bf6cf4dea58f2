package facts

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// watchdogs is the state of Proxmox VE's HA.
type watchdogs struct {
	HA     *checker.HA // It is nil if nothing is known.
	fences []nodeFence // They have the order of ha.Nodes.
	Booted time.Time   // When this node's watchdog-mux started, if that is known.

	guests   map[string][]string  // The names of the guests that run or may run, by node.
	Foreseen map[string]time.Time // Since when a predicted partition has announced the fencing of each node.
}

// nodeFence is the known state of a node's watchdog and the countdown that follows from it.
type nodeFence struct {
	in  proxmox.FenceInput
	out proxmox.Fence
}

// haState is what one Step passes to the next about HA.
type haState struct {
	state    string
	since    time.Time
	Nodes    []haNodeState       // They are sorted by name.
	guests   map[string][]string // See watchdogs.
	guestsAt time.Time           // The time of the Snapshot that the guests were counted in.
	stopped  map[int]string      // The nodes of the guests that were stopped according to the last report, by id.
	blast    *blastState

	Resets    []ResetState
	Roster    guestRoster `json:",omitzero"`
	own       ownState
	formingAt time.Time            // When the ring was last seen forming.
	foreseen  map[string]time.Time // See watchdogs.
}

// readWatchdogs evaluates every node's watchdog, and adds the fencing that a partition causes to f.Split. If Proxmox VE's HA status
// is unknown, this node's files in /run and its log are still used.
func readWatchdogs(f *Facts, prev *haState) (watchdogs, haState) {
	m := *prev

	var w watchdogs
	if f.In.Proxmox.Known(proxmox.PartHA) || knowsOwnWatchdog(f) {
		m.countGuests(&f.In.Proxmox)
		w.HA = m.followStatus(f)
		w.fences = m.followNodes(f, w.HA)

		if f.Split != nil {
			m.addResets(f.Split, f, w.fences)
		}
		m.noteForeseen(f)
	} else if f.In.NoWatchdog && f.Split != nil {
		m.addResets(f.Split, f, nil)
	}

	w.Booted = m.own.booted.at
	w.guests = m.guests
	w.Foreseen = m.foreseen

	return w, m
}

// knowsOwnWatchdog reports whether the files or the log of this node say something about its watchdog.
func knowsOwnWatchdog(f *Facts) bool {
	return f.In.Proxmox.Known(proxmox.PartWatchdog) || f.In.FenceLog != (proxmox.FenceLog{})
}

// countGuests collects the guests that run or may run on each node, if the Snapshot is a new one.
func (m *haState) countGuests(s *proxmox.Snapshot) {
	if m.guests != nil && m.guestsAt.Equal(s.At) {
		return
	}

	m.guestsAt = s.At
	m.guests = map[string][]string{}
	stopped := map[int]string{}

	for i := range s.Guests {
		g := &s.Guests[i]

		// A node stops reporting when its /etc/pve hangs. It cannot start a guest then either, so a stopped guest is still stopped.
		stillStopped := g.Running == checker.Unknown && m.stopped[g.ID] == g.Node && m.goesDown(g.Node)
		if !g.MayRun() || stillStopped {
			stopped[g.ID] = g.Node
			continue
		}
		m.guests[g.Node] = append(m.guests[g.Node], guestName(g))
	}
	m.stopped = stopped
}

// MayRunGuests reports whether a node is not known to be without running guests.
func MayRunGuests(f *Facts, node uint32) bool {
	return !f.In.Proxmox.Known(proxmox.PartGuests) || len(f.guests[f.NodeName(node)]) > 0
}

// goesDown reports whether a node's watchdog counts down, or has reset it.
func (m *haState) goesDown(name string) bool {
	return slices.ContainsFunc(m.Resets, func(r ResetState) bool { return r.Name == name && (r.Running() || r.WentDown()) })
}

func guestName(g *proxmox.Guest) string { return cmp.Or(g.Name, "guest "+strconv.Itoa(g.ID)) }

// followStatus returns the HA without its nodes.
func (m *haState) followStatus(f *Facts) *checker.HA {
	s := &f.In.Proxmox
	ha := &checker.HA{Known: true, GuestGroups: s.GuestGroups}
	if s.Placement != nil {
		ha.Placement = withStalls(f, s.Placement)
	}
	if !s.Known(proxmox.PartHA) {
		return ha
	}

	if state := string(s.HA.State); m.state != state || m.since.IsZero() {
		m.state = state
		m.since = f.Now
	}

	ha.State = m.state
	ha.Since = m.since
	ha.Master = s.HA.Master

	return ha
}

// followNodes adds the nodes to ha, and returns their countdowns.
func (m *haState) followNodes(f *Facts, ha *checker.HA) []nodeFence {
	names := fenceNodes(f)
	fences := make([]nodeFence, len(names))

	old := m.Nodes
	m.Nodes = make([]haNodeState, len(names))

	for k, name := range names {
		node := &m.Nodes[k]
		node.Name = name
		if i := slices.IndexFunc(old, func(o haNodeState) bool { return o.Name == name }); i >= 0 {
			*node = old[i]
		}

		n := &fences[k]
		n.in = m.fenceInput(f, node)
		n.out = m.fence(f, &n.in)
		switch {
		case n.out.Cause.WaitsForRing() && (f.Unrest.Explains || len(f.lossInUse.paths) > 0):
			// The service only seems to hang because the ring is unstable or lossy. Blaming it would recommend a useless restart.
			n.out.Cause = proxmox.FenceRing
		case m.waitsForTransfer(f, n, node):
			n.out.Cause = proxmox.FenceJoin
		}

		ha.Nodes = append(ha.Nodes, haNode(f, &n.out, len(m.guests[n.out.Node])))
		if name == f.OwnName {
			ha.Mux = n.in.Mux
			ha.Booted = n.in.Booted
		}
	}

	return fences
}

// fenceNodes returns the nodes of Proxmox VE, including this one if it runs Proxmox VE.
func fenceNodes(f *Facts) []string {
	// After `pvecm delnode`, the last reading of /etc/pve may still have the node.
	removed := func(name string) bool {
		n, _ := f.In.Proxmox.Node(name)
		return f.Clustered && n.ID != 0 && f.Node(n.ID) == nil
	}
	names := slices.DeleteFunc(f.In.Proxmox.FenceNodes(), removed)

	i, found := slices.BinarySearch(names, f.OwnName)
	if !found && f.OwnName != "" && knowsOwnWatchdog(f) {
		names = slices.Insert(names, i, f.OwnName)
	}
	return names
}

// fenceInput collects the known state of a node's watchdog: the data of Proxmox VE, the log if the node is this one,
// and the cut that the probes show.
func (m *haState) fenceInput(f *Facts, node *haNodeState) proxmox.FenceInput {
	in := f.In.Proxmox.FenceInput(node.Name, f.Now)
	if node.Name == f.OwnName {
		in.Log = f.In.FenceLog
	}
	node.place(&in)

	in.Membership = f.Timers.Membership()
	in.Freeze = f.Timers.Freeze(f.Voting.Device != nil)
	in.Quorate = cmp.Or(quorateNow(f, node.Name), in.Quorate)

	loss, loses := quorumLossOf(f, node.Name)
	if loses {
		if !in.Cut.Known() && !loss.since.IsZero() {
			// The node cannot have renewed its watchdog since the partition began.
			in.Cut = proxmox.Span{Earliest: loss.since, Likely: loss.since, Latest: loss.since}
		}
		if loss.happened {
			in.Quorate = checker.No
		}
	}

	in.Lost = node.lostSpan(in.Quorate, in.Cut.Earliest, f.Now)

	// Without quorum this node sees no renewals of the others, so a missing one proves nothing.
	unseen := node.Name != f.OwnName && LacksQuorum(f) && !loses
	in.Counted = m.awaitsRenewal(&in) && !unseen

	if node.Name == f.OwnName {
		m.watchOwn(f, &in, node)
	} else {
		m.watchPeer(f, &in, node)
	}
	return in
}

// quorateNow reports whether a node has quorum according to its own votequorum: from the local status or a current
// bulletin.
func quorateNow(f *Facts, name string) checker.Tri {
	if name == f.Local.Name {
		if q := &f.Daemon.Quorum; q.Known {
			return proxmox.TriOf(q.Quorate)
		}
		return checker.Unknown
	}

	for _, v := range f.Views {
		// An agent that has just started knows that Corosync runs before it has read the ring and its quorum.
		hasRead := v.Quorate || v.RingSeq != 0
		if f.NodeName(v.Node) == name && v.Corosync && hasRead && f.Current(v) {
			return proxmox.TriOf(v.Quorate)
		}
	}
	return checker.Unknown
}

// fence returns a node's countdown: as the node itself has said, or else as the evidence here shows.
func (m *haState) fence(f *Facts, in *proxmox.FenceInput) proxmox.Fence {
	if fence, ok := stated(f, in); ok {
		return fence
	}

	fence := proxmox.FenceOf(*in)
	if in.Node == f.OwnName {
		fence.Cause = m.own.afterDisk(f, belowPmxcfs(f, fence.Cause))
	}
	if fence.Expired && fence.Cause != proxmox.FenceKilled {
		// A repair that came too late does not change why the node is fenced.
		fence.Cause = cmp.Or(m.recordedCause(in.Node), fence.Cause)
	}

	// After a repair, the new ring has no quorum until every corosync-qdevice has answered, including one that cannot reach its
	// server. The repair must therefore come one heartbeat earlier.
	ofNetwork := fence.Cause == proxmox.FenceNoQuorum || fence.Cause == proxmox.FenceRing
	if device := f.Voting.Device; device != nil && ofNetwork && !fence.Deadline.IsZero() {
		fence.Deadline = fence.Deadline.Add(-corosync.DeviceHeartbeat(device.Timeout))
	}

	if fence.Counting == checker.Yes && in.Node != f.OwnName && m.wentDown(in) {
		return proxmox.Fence{Node: in.Node, Armed: checker.No, Counting: checker.No, Why: "it has gone down since its LRM last wrote"}
	}
	if fence.Counting == checker.Yes && m.mayStillBeOff(f, in) {
		const why = "it has not been seen since this node started, so it may still be off"

		return proxmox.Fence{Node: in.Node, Armed: fence.Armed, Counting: checker.Unknown, Why: why}
	}
	if fence.Counting == checker.Yes && m.awaitsFiles(f, in) {
		const why = "it has just become a member, and /etc/pve may not have its newest status yet"

		return proxmox.Fence{Node: in.Node, Armed: fence.Armed, Counting: checker.Unknown, Why: why}
	}
	return fence
}

// awaitsFiles reports whether a peer has joined this ring so recently that pmxcfs may not have synchronized, and no countdown was
// known before. It is then this node that was away, and its stale copy of the peer's status would look like a countdown.
func (m *haState) awaitsFiles(f *Facts, in *proxmox.FenceInput) bool {
	p := f.PeerNamed(in.Node)

	return p != nil && p.Member == checker.Yes && f.Within(p.State.JoinedAt, resuming) && !m.goesDown(in.Node)
}

// mayStillBeOff reports whether everything known about a peer is older than the boot of this node, as after a power failure of the
// whole cluster.
func (m *haState) mayStillBeOff(f *Facts, in *proxmox.FenceInput) bool {
	p := f.PeerNamed(in.Node)
	unseen := p != nil && !p.State.SeenMember && p.View == nil

	return unseen && lastWrite(in).Before(m.own.booted.at) && m.recordedCause(in.Node) == ""
}

// awaitsRenewal reports whether a node's countdown has begun, and its LRM has written nothing since.
func (m *haState) awaitsRenewal(in *proxmox.FenceInput) bool {
	return slices.ContainsFunc(m.Resets, func(r ResetState) bool {
		ofLRM := r.Cause != string(proxmox.FenceCRMBlocked) && !r.Written.IsZero()
		return r.Name == in.Node && r.Running() && ofLRM && lastWrite(in).Sub(r.Written) < clockSlack
	})
}

// recordedCause returns the cause of a node's running countdown, or "".
func (m *haState) recordedCause(name string) proxmox.FenceCause {
	for _, r := range m.Resets {
		if r.Name == name && r.Running() {
			return proxmox.FenceCause(r.Cause)
		}
	}
	return ""
}

// wentDown reports whether a node is recorded to have gone down since its LRM last wrote, so that its files describe an
// earlier boot.
func (m *haState) wentDown(in *proxmox.FenceInput) bool {
	return slices.ContainsFunc(m.Resets, func(r ResetState) bool {
		return r.Name == in.Node && r.WentDown() && !lastWrite(in).After(instants.Later(r.Latest, r.Since).Add(clockSlack))
	})
}

// haNode returns a node's watchdog as the Report has it.
func haNode(f *Facts, fence *proxmox.Fence, guests int) checker.HANode {
	lrm, _ := f.In.Proxmox.HA.LRM(fence.Node)
	n := checker.HANode{
		Name:     fence.Node,
		Armed:    fence.Armed,
		Counting: fence.Counting,
		Reason:   fence.Why,
		Basis:    fence.From,
		Guests:   guests,

		Maintenance: lrm.InMaintenance(),
	}
	if fence.Counting != checker.Yes {
		return n
	}

	n.NoReturn = until(fence.NoReturn, f.Now)
	n.Reset = until(fence.Reset, f.Now)
	n.Cause = fence.Cause
	n.Certain = fence.Expired

	if !fence.Deadline.IsZero() {
		n.Deadline = new(checker.Seconds(fence.Deadline.Sub(f.Now)))
	}
	if p := f.PeerNamed(fence.Node); p != nil {
		n.Silent = p.Member != checker.Yes && (p.Out || !p.Heard)
	}
	return n
}

// until returns the time that is left until s, or nil if s is unknown.
func until(s proxmox.Span, now time.Time) *checker.Until {
	if !s.Known() {
		return nil
	}

	least, likely, most := s.Left(now)
	return &checker.Until{Earliest: checker.Seconds(least), Likely: checker.Seconds(likely), Latest: checker.Seconds(most)}
}
