package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// localRing is the state of the ring that this node is in, with its history.
type localRing struct {
	ringState

	// forming says that the ring delivers no messages: its token is lost, or votequorum has not decided yet.
	forming bool

	// unsettled says that the ring forms again and again, or does not finish forming.
	unsettled bool

	// stuck says that it has been forming for so long that members are about to leave it.
	stuck bool

	// leftBehind says that the others have formed a ring without this node. Its own Corosync then goes on showing the
	// old members and their quorum, for as long as it cannot form a ring itself.
	leftBehind bool

	// young says that the membership changed so recently that link states and bulletins may be older.
	young bool
}

// ringState is the history of the local ring.
type ringState struct {
	id      corosync.RingID
	members []uint32
	at      time.Time // When this ring was first seen.

	srp       corosync.SRPStats // The last reading, to tell a new one from it.
	lostSince time.Time         // Since when the token is lost and no new ring has formed, or zero.
	behind    time.Time         // Since when members report a newer ring while this node is forming one.

	// repeats are the times of the newest rings that had the same members as the ring before, newest first.
	repeats [unsettledRings]time.Time
}

// A ring does not settle if it forms unsettledRings times within unsettledWithin although no node joins or leaves, or
// if one attempt takes unsettledAttempts times as long as a change of the membership should.
const (
	unsettledRings    = 3
	unsettledWithin   = time.Minute
	unsettledAttempts = 3
)

// readRing follows the ring through its losses of the token.
func readRing(f *facts, prev *ringState) localRing {
	var r localRing
	if f.in.Status.Daemon != corosync.DaemonStopped {
		r.ringState = *prev
		r.followID(f)
		r.followToken(f)
		r.followPeers(f)
	}

	again := f.within(r.repeats[unsettledRings-1], unsettledWithin)
	endless := f.ago(r.lostSince) >= unsettledAttempts*f.timers.Membership()

	r.forming = !r.lostSince.IsZero() || !f.daemon.membersVote()
	r.unsettled = again || endless
	r.stuck = f.daemon.fresh && !r.lostSince.IsZero() && f.ago(r.lostSince).Seconds() >= policy.RingStuck*f.timers.Consensus.Seconds()
	r.leftBehind = f.ago(r.behind) >= bulletinLag
	r.young = f.ago(f.daemon.membersAt) < viewFresh

	return r
}

// followID notices a new ring.
func (m *ringState) followID(f *facts) {
	id := f.in.Status.RingID
	if !f.daemon.fresh || !f.daemon.membersVote() {
		return
	}
	if id == m.id {
		if m.members == nil { // The members are read apart from the ring id, and may come later.
			m.members = f.daemon.members
		}
		return
	}

	repeats := m.repeats
	if m.members != nil && slices.Equal(m.members, f.daemon.members) {
		copy(repeats[1:], m.repeats[:])
		repeats[0] = f.now
	} else if len(f.daemon.members) > len(m.members) { // What kept a smaller ring from settling is repaired.
		repeats = [unsettledRings]time.Time{}
	}
	*m = ringState{id: id, members: f.daemon.members, at: f.now, srp: m.srp, repeats: repeats}
}

// followToken notices that the token is lost, and that it is back.
func (m *ringState) followToken(f *facts) {
	srp := f.in.Status.SRP
	newReading := f.daemon.fresh && srp.Known && srp != m.srp
	if newReading {
		m.srp = srp
	}
	lost := f.daemon.lossLogged || (newReading && srp.TimeSinceToken >= f.token)

	// The log and the counters are read apart from the ring id, so a loss can show just after the ring that ended it.
	switch {
	case lost && m.lostSince.IsZero() && f.ago(m.at) >= f.token/2:
		m.lostSince = f.now
	case newReading && !lost && srp.TimeSinceToken < f.token/2:
		m.lostSince = time.Time{}
	}
}

// followPeers notices that peers are in a newer ring while this node is still forming one.
func (m *ringState) followPeers(f *facts) {
	ahead := func(v *PeerView) bool { return f.current(v) && m.olderThan(v) && !countsThisNode(f, v) }

	switch {
	case m.lostSince.IsZero() || !slices.ContainsFunc(f.views, ahead):
		m.behind = time.Time{}
	case m.behind.IsZero():
		m.behind = f.now
	}
}

// countsThisNode reports whether the ring in a bulletin has more members than its author reaches besides this node. Then
// this node is in that ring, and its agent has yet to read that.
func countsThisNode(f *facts, v *PeerView) bool {
	others := 0
	for _, p := range f.nodes {
		if p.ID != f.local.ID && !v.toward(p.ID).lost {
			others++
		}
	}

	return v.Members > others
}

// olderThan reports whether a bulletin shows a ring that was formed after this one.
func (m *ringState) olderThan(v *PeerView) bool { return v.Corosync && v.RingSeq > m.id.Seq }
