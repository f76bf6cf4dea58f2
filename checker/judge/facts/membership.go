package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// This file follows a peer into and out of Corosync's membership.

// departure is how a node left the membership.
type departure int

const (
	NotLeft departure = iota
	LeftCleanly
	LeftByLoss
)

// LogWait is how long the log may take to tell how a node left. The journal of a unit lacks the lines of a Corosync
// that has moved itself to another control group.
const LogWait = 2 * time.Second

// followMembership records whether the peer was a member when it became silent, and how it left.
func (p *Peer) followMembership(f *Facts) {
	m := p.State
	p.followSilence(f)

	p.followOutside(f)

	// A Corosync that has just started is alone, although nobody has left.
	if f.Daemon.Restarted.Equal(f.Now) && m.Member == checker.Yes {
		m.Member = checker.Unknown
	}
	if p.Member == checker.Unknown {
		return
	}

	if m.Member == checker.Yes && p.Member == checker.No {
		m.LeftAt = f.Now
	}
	if m.Member != checker.Yes && p.Member == checker.Yes && f.Daemon.SeenBefore {
		m.JoinedAt = f.Now
	}

	// The log may report the loss a moment after the node has left the membership.
	left := p.followDeparture(f)
	m.unnoticed = p.Member == checker.No && (m.unnoticed || p.lostByOthers(f) || p.lostOutside(f))
	if m.unnoticed {
		left = LeftByLoss
	}
	p.JustLost = left == LeftByLoss && m.Left != LeftByLoss && !m.LeftAt.IsZero()
	m.Left = left

	if p.Member == checker.Yes {
		m.OutMember = checker.Yes
		m.SeenMember = true
		m.added = false
	}
	m.Member = p.Member
}

// followOutside records since when the peer's Corosync has run outside of this ring, and whether both have run all the time.
func (p *Peer) followOutside(f *Facts) {
	m := p.State
	runs := f.Current(p.View) && p.View.Corosync

	if f.Current(p.View) && !p.View.Corosync {
		m.StoppedAt = f.Now
	}

	m.ranOn = p.Member == checker.Yes || (m.ranOn && runs && !f.Daemon.NotRunning())

	// The last bulletin of a node that shuts down may say that its Corosync runs.
	if p.Member == checker.No && runs && !p.Leaving() {
		m.outsideSince = cmp.Or(m.outsideSince, f.Now)
	} else {
		m.outsideSince = time.Time{}
	}
}

// followSilence records whether the peer was a member when it became silent. A stored membership counts only until Corosync answers:
// when a node boots, its agent starts first, and the peers may still be off.
func (p *Peer) followSilence(f *Facts) {
	m := p.State
	if p.Out && !m.Out {
		m.OutMember = cmp.Or(p.Member, m.Member)
	}

	m.unconfirmed = !m.SeenMember && (m.unconfirmed || !m.InCut)
	if m.unconfirmed && (p.Member == checker.No || f.Daemon.NotRunning()) {
		m.OutMember = checker.No
	}
}

// awaitsMembership reports whether the agent has just started, and has only a stored membership of the peer. Corosync may
// be slow to answer while a node boots, and the peer may have been switched off since.
func (p *Peer) awaitsMembership(f *Facts) bool {
	stored := p.State.unconfirmed && p.State.Member != checker.Unknown

	return stored && p.Member == checker.Unknown && f.Ago(f.Started) < startingUp
}

// followDeparture returns how the peer left the membership. Corosync logs that some milliseconds later. Without the
// log it is inferred when the node disappears.
func (p *Peer) followDeparture(f *Facts) departure {
	s, m := &f.In.Status, p.State
	logged := slices.IndexFunc(s.Departures, func(d corosync.Departure) bool { return d.Node == p.Node.ID })
	hasLog := !s.LogSince.IsZero()

	switch {
	case p.Member == checker.Yes, m.added:
		return NotLeft
	case logged >= 0 && s.Departures[logged].Failed:
		return LeftByLoss
	case logged >= 0:
		return LeftCleanly
	case m.Member == checker.Yes && (m.SeenMember || !hasLog):
		m.inferred = p.inferDeparture(f)
	}

	wait := LogWait
	if m.inferred == LeftCleanly { // A node that shuts down is silent a moment later.
		wait /= 4
	}

	awaitsLog := hasLog && f.Ago(m.LeftAt) < wait
	if m.Left != NotLeft || awaitsLog {
		return m.Left
	}
	return m.inferred
}

// lostByOthers reports whether a peer has just left, and another member saw that as a failure: that member had no path to the peer,
// or has paged about the peer's Corosync. This node then counts the departure as a failure too, so that all members report the same.
func (p *Peer) lostByOthers(f *Facts) bool {
	left := p.State.LeftAt
	if !p.State.SeenMember || !f.Within(left, EvidenceFor) { // A stored membership may be from before a shutdown.
		return false
	}

	hadNoPath := func(v *checker.PeerView) bool {
		t := PathsToward(v, p.Node.ID)
		fromMember := f.Current(v) && f.Daemon.Member(v.Node) == checker.Yes
		silentBefore := t.gap > 0 && left.Sub(v.At.Add(-t.gap)) >= BulletinLag

		return fromMember && t.mute && silentBefore
	}
	pagesIt := func(i incident.PeerIncident) bool {
		itsCorosync := i.Cause == incident.Corosync && slices.Equal(i.Named.Side, []uint32{p.Node.ID})

		return itsCorosync && i.By != p.Node.ID && i.Paged.After(left.Add(-BulletinLag))
	}

	// A node without an agent is silent everywhere.
	answersHere := p.Heard && !p.Out

	return (answersHere && slices.ContainsFunc(f.Views, hadNoPath)) || slices.ContainsFunc(PeerIncidents(f), pagesIt)
}

// lostOutside reports whether a peer has fallen silent without notice while its Corosync ran outside this ring. If the local
// Corosync started during a fault, the peer was never its member, so the log shows no loss.
func (p *Peer) lostOutside(f *Facts) bool {
	ran := p.View != nil && p.View.Corosync && !p.View.Leaving && p.View.At.After(f.Daemon.RunningAt)
	neverMember := !p.State.SeenMember || p.State.LeftAt.Before(f.Daemon.Restarted)
	unreachable := p.Out && p.Gap >= f.Token && p.Knet == checker.KnetDisconnected

	// The first bulletin of a node that boots can arrive before its first answer.
	return ran && neverMember && unreachable && f.Ago(p.View.At) >= BulletinLag
}

// inferDeparture returns how a peer that has just disappeared from the membership seems to have left it. A leave
// message takes 0.3 s, but a loss takes T + consensus, and knet or the probes detect it long before. A node whose
// paths still work has left cleanly.
func (p *Peer) inferDeparture(f *Facts) departure {
	last := p.State.reachability
	unexplained := p.Out && !last.agentGone() && last != Departed
	tokenLate := f.Within(f.Daemon.Evidence, 3*f.Token)

	probesSawIt := unexplained && (tokenLate || p.Gap >= f.Token*3/2)
	knetSawIt := p.Knet == checker.KnetDisconnected && f.Ago(p.KnetSince) >= f.Token/2
	if probesSawIt || knetSawIt {
		return LeftByLoss
	}
	return LeftCleanly
}

// wasLostEarlier reports whether the peer was cut off before this agent started. Corosync's log must show that it was
// lost, or this node must lack quorum: otherwise the peer may have been switched off on purpose.
func (p *Peer) wasLostEarlier(f *Facts) bool {
	// The peer counts as Departed if an earlier run had answers.
	unheard := p.Reachability == NeverHeard || p.Reachability == Departed
	unreached := unheard && p.Member == checker.No && p.Knet == checker.KnetDisconnected
	costsQuorum := p.State.Left == NotLeft && f.Daemon.NoQuorum && !f.Shutdown.FaultAt.IsZero()

	return unreached && f.Ago(f.Started) >= confirmFor && (p.Lost() || costsQuorum)
}

// Lost reports whether the peer was lost from Corosync's membership, as last known.
func (p *Peer) Lost() bool { return p.State.Left == LeftByLoss && p.Member != checker.Yes }

// seemsLost reports whether the peer has just disappeared from the membership as by a loss, and the log has yet to confirm that.
func (p *Peer) seemsLost(f *Facts) bool {
	return p.State.inferred == LeftByLoss && f.Within(p.State.LeftAt, LogWait)
}

// InRing reports whether the peer is a member of the local ring. If Corosync does not answer, the last known state
// counts, and a peer whose state was never known counts as a member.
func (p *Peer) InRing() bool { return p.State.Member != checker.No }

// IsLoss reports whether this Step has to count the loss of the peer: it has just happened, or it did before the agent started.
func (p *Peer) IsLoss() bool { return p.JustLost || (p.LostEarlier && p.Lost()) }

// NeverSeen reports whether a peer is silent, and has not been a member since this node started.
func NeverSeen(_ *Facts, p *Peer) bool {
	return p.Out && p.Member == checker.No && p.State.Left == NotLeft && !p.State.SeenMember
}
