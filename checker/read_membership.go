package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// This file follows a peer into and out of Corosync's membership.

// departure is how a node left the membership.
type departure int

const (
	notLeft departure = iota
	leftCleanly
	leftByLoss
)

// logWait is how long the log may take to tell how a node left. The journal of a unit lacks the lines of a Corosync
// that has moved itself to another control group.
const logWait = 2 * time.Second

// followMembership records whether the peer was a member when it became silent, and how it left.
func (p *peer) followMembership(f *facts) {
	m := p.state
	p.followSilence(f)

	p.followOutside(f)

	// A Corosync that has just started is alone, although nobody has left.
	if f.daemon.restarted.Equal(f.now) && m.Member == Yes {
		m.Member = Unknown
	}
	if p.member == Unknown {
		return
	}

	if m.Member == Yes && p.member == No {
		m.leftAt = f.now
	}
	if m.Member != Yes && p.member == Yes && f.daemon.seenBefore {
		m.joinedAt = f.now
	}

	// The log can tell of the loss a moment after the node has gone.
	left := p.followDeparture(f)
	m.unnoticed = p.member == No && (m.unnoticed || p.lostByOthers(f) || p.lostOutside(f))
	if m.unnoticed {
		left = leftByLoss
	}
	p.justLost = left == leftByLoss && m.Left != leftByLoss && !m.leftAt.IsZero()
	m.Left = left

	if p.member == Yes {
		m.OutMember = Yes
		m.seenMember = true
		m.added = false
	}
	m.Member = p.member
}

// followOutside records since when the peer's Corosync has run outside of this ring, and whether both have run all the time.
func (p *peer) followOutside(f *facts) {
	m := p.state
	runs := f.current(p.view) && p.view.Corosync

	if f.current(p.view) && !p.view.Corosync {
		m.stoppedAt = f.now
	}

	m.ranOn = p.member == Yes || m.ranOn && runs && !f.daemon.notRunning()

	// The last bulletin of a node that shuts down may say that its Corosync runs.
	if p.member == No && runs && !p.leaving() {
		m.outsideSince = cmp.Or(m.outsideSince, f.now)
	} else {
		m.outsideSince = time.Time{}
	}
}

// followSilence records whether the peer was a member when it became silent. A stored membership stands in only until
// Corosync tells better: when a node boots, its agent starts first, and the peers may still be off.
func (p *peer) followSilence(f *facts) {
	m := p.state
	if p.out && !m.Out {
		m.OutMember = cmp.Or(p.member, m.Member)
	}

	m.unconfirmed = !m.seenMember && (m.unconfirmed || !m.InCut)
	if m.unconfirmed && (p.member == No || f.daemon.notRunning()) {
		m.OutMember = No
	}
}

// followDeparture returns how the peer left the membership. Corosync logs that some milliseconds later. Without the
// log it is inferred when the node disappears.
func (p *peer) followDeparture(f *facts) departure {
	s, m := &f.in.Status, p.state
	logged := slices.IndexFunc(s.Departures, func(d corosync.Departure) bool { return d.Node == p.node.ID })
	hasLog := !s.LogSince.IsZero()

	switch {
	case p.member == Yes, m.added:
		return notLeft
	case logged >= 0 && s.Departures[logged].Failed:
		return leftByLoss
	case logged >= 0:
		return leftCleanly
	case m.Member == Yes && (m.seenMember || !hasLog):
		m.inferred = p.inferDeparture(f)
	}

	wait := logWait
	if m.inferred == leftCleanly { // A node that shuts down is silent a moment later.
		wait /= 4
	}

	awaitsLog := hasLog && f.ago(m.leftAt) < wait
	if m.Left != notLeft || awaitsLog {
		return m.Left
	}
	return m.inferred
}

// lostByOthers reports whether a peer has just left, and its notice has not reached another member. That one had no path
// to it, or pages its Corosync. All members must tell the same of one departure.
func (p *peer) lostByOthers(f *facts) bool {
	left := p.state.leftAt
	if !p.state.seenMember || !f.within(left, recent) { // A stored membership may be from before a shutdown.
		return false
	}

	hadNoPath := func(v *PeerView) bool {
		t := v.toward(p.node.ID)
		fromMember := f.current(v) && f.daemon.member(v.Node) == Yes
		silentBefore := t.gap > 0 && left.Sub(v.At.Add(-t.gap)) >= bulletinLag

		return fromMember && t.mute && silentBefore
	}
	pagesIt := func(i incident.PeerIncident) bool {
		itsCorosync := i.Cause == incident.Corosync && slices.Equal(i.Named.Side, []uint32{p.node.ID})

		return itsCorosync && i.By != p.node.ID && i.Paged.After(left.Add(-bulletinLag))
	}

	// A node without an agent is silent everywhere.
	answersHere := p.heard && !p.out

	return answersHere && slices.ContainsFunc(f.views, hadNoPath) || slices.ContainsFunc(peerIncidents(f), pagesIt)
}

// lostOutside reports whether a peer has fallen silent without notice while its Corosync ran outside this ring. If the local
// Corosync started during a fault, the peer was never its member, so it logs no loss.
func (p *peer) lostOutside(f *facts) bool {
	ran := p.view != nil && p.view.Corosync && !p.view.Leaving && p.view.At.After(f.daemon.runningAt)
	neverMember := !p.state.seenMember || p.state.leftAt.Before(f.daemon.restarted)
	unreachable := p.out && p.gap >= f.token && p.knet == KnetDisconnected

	// The first bulletin of a node that boots can arrive before its first answer.
	return ran && neverMember && unreachable && f.ago(p.view.At) >= bulletinLag
}

// inferDeparture returns how a peer that has just disappeared from the membership seems to have left it. A leave
// message takes 0.3 s, but a loss takes T + consensus, and knet or the probes detect it long before. A node whose
// paths still work has left cleanly.
func (p *peer) inferDeparture(f *facts) departure {
	last := p.state.verdict
	unexplained := p.out && !last.agentGone() && last != departed
	tokenLate := f.within(f.daemon.evidence, 3*f.token)

	probesSawIt := unexplained && (tokenLate || p.gap >= f.token*3/2)
	knetSawIt := p.knet == KnetDisconnected && f.ago(p.knetSince) >= f.token/2
	if probesSawIt || knetSawIt {
		return leftByLoss
	}
	return leftCleanly
}

// wasLostEarlier reports whether the peer was cut off before this agent started. Corosync's log must show that it was
// lost, or this node must lack quorum: otherwise the peer may have been switched off on purpose.
func (p *peer) wasLostEarlier(f *facts) bool {
	// The verdict is departed if an earlier run had answers.
	unheard := p.verdict == neverHeard || p.verdict == departed
	unreached := unheard && p.member == No && p.knet == KnetDisconnected
	costsQuorum := p.state.Left == notLeft && f.daemon.noQuorum && !f.shutdown.faultAt.IsZero()

	return unreached && f.ago(f.started) >= confirmFor && (p.lost() || costsQuorum)
}

// lost reports whether the peer was lost from Corosync's membership, as last known.
func (p *peer) lost() bool { return p.state.Left == leftByLoss && p.member != Yes }

// seemsLost reports whether the peer has just disappeared from the membership as by a loss, and the log has yet to confirm that.
func (p *peer) seemsLost(f *facts) bool {
	return p.state.inferred == leftByLoss && f.within(p.state.leftAt, logWait)
}

// inRing reports whether the peer is a member of the local ring. If Corosync does not answer, the last known state
// counts, and a peer whose state was never known counts as a member.
func (p *peer) inRing() bool { return p.state.Member != No }
