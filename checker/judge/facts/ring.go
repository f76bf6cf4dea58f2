package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// localRing is the state of the ring that this node is in, with its history.
type localRing struct {
	ringState

	// Forming says that the ring delivers no messages: its token is lost, or votequorum has not decided yet.
	Forming bool

	// Unsettled says that the ring forms again and again, or does not finish forming.
	Unsettled bool

	// Stuck says that it has been forming for so long that members are about to leave it.
	Stuck bool

	// leftBehind says that the others have formed a ring without this node. Its own Corosync then goes on showing the
	// old members and their quorum, for as long as it cannot form a ring itself.
	leftBehind bool

	// Young says that the membership changed so recently that link states and bulletins may be older.
	Young bool
}

// ringState is the history of the local ring.
type ringState struct {
	id      corosync.RingID
	members []uint32
	at      time.Time // When this ring was first seen.

	srp       corosync.SRPStats // The last reading, to tell a new one from it.
	LostSince time.Time         // Since when the token is lost and no new ring has formed, or zero.
	behind    time.Time         // Since when members report a newer ring while this node is forming one.

	// Repeats are the times of the newest rings that had the same members as the ring before, newest first.
	Repeats [unsettledRings]time.Time
}

// A ring does not settle if it forms unsettledRings times within unsettledWithin although no node joins or leaves, or
// if one attempt takes unsettledAttempts times as long as a change of the membership should.
const (
	unsettledRings    = 3
	unsettledWithin   = time.Minute
	unsettledAttempts = 3
)

// readRing follows the ring through its losses of the token.
func readRing(f *Facts, prev *ringState) localRing {
	var r localRing
	if f.In.Status.Daemon != corosync.DaemonStopped {
		r.ringState = *prev
		r.followID(f)
		r.followToken(f)
		r.followPeers(f)
	}

	again := f.Within(r.Repeats[unsettledRings-1], unsettledWithin)
	endless := f.Ago(r.LostSince) >= unsettledAttempts*f.Timers.Membership()

	r.Forming = !r.LostSince.IsZero() || !f.Daemon.membersVote()
	r.Unsettled = again || endless
	r.Stuck = f.Daemon.Fresh && !r.LostSince.IsZero() && f.Ago(r.LostSince).Seconds() >= policy.RingStuck*f.Timers.Consensus.Seconds()
	r.leftBehind = f.Ago(r.behind) >= BulletinLag
	r.Young = f.Ago(f.Daemon.membersAt) < MaxBulletinAge

	return r
}

// followID notices a new ring.
func (m *ringState) followID(f *Facts) {
	id := f.In.Status.RingID
	if !f.Daemon.Fresh || !f.Daemon.membersVote() {
		return
	}
	if id == m.id {
		if m.members == nil { // The members are read apart from the ring id, and may come later.
			m.members = f.Daemon.Members
		}
		return
	}

	repeats := m.Repeats
	if m.members != nil && slices.Equal(m.members, f.Daemon.Members) {
		copy(repeats[1:], m.Repeats[:])
		repeats[0] = f.Now
	} else if len(f.Daemon.Members) > len(m.members) {
		// Nodes have joined, so the fault that kept the smaller ring re-forming has been repaired.
		repeats = [unsettledRings]time.Time{}
	}
	*m = ringState{id: id, members: f.Daemon.Members, at: f.Now, srp: m.srp, Repeats: repeats}
}

// followToken notices that the token is lost, and that it is back.
func (m *ringState) followToken(f *Facts) {
	srp := f.In.Status.SRP
	newReading := f.Daemon.Fresh && srp.Known && srp != m.srp
	if newReading {
		m.srp = srp
	}
	lost := f.Daemon.lossLogged || (newReading && srp.TimeSinceToken >= f.Token)

	// The log and the counters are read apart from the ring id, so a loss can show just after the ring that ended it.
	switch {
	case lost && m.LostSince.IsZero() && f.Ago(m.at) >= f.Token/2:
		m.LostSince = f.Now
	case newReading && !lost && srp.TimeSinceToken < f.Token/2:
		m.LostSince = time.Time{}
	}
}

// followPeers notices that peers are in a newer ring while this node is still forming one.
func (m *ringState) followPeers(f *Facts) {
	ahead := func(v *checker.PeerView) bool { return f.Current(v) && m.olderThan(v) && !countsThisNode(f, v) }

	switch {
	case m.LostSince.IsZero() || !slices.ContainsFunc(f.Views, ahead):
		m.behind = time.Time{}
	case m.behind.IsZero():
		m.behind = f.Now
	}
}

// countsThisNode reports whether the ring in a bulletin has more members than its author reaches besides this node. Then
// this node is in that ring, and its agent has yet to read that.
func countsThisNode(f *Facts, v *checker.PeerView) bool {
	others := 0
	for _, p := range f.Nodes {
		if p.ID != f.Local.ID && !PathsToward(v, p.ID).Lost {
			others++
		}
	}

	return v.Members > others
}

// olderThan reports whether a bulletin shows a ring that was formed after this one.
func (m *ringState) olderThan(v *checker.PeerView) bool { return v.Corosync && v.RingSeq > m.id.Seq }
