package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// cut is a group of peers that became unreachable together.
type cut struct {
	// state is kept between Steps.
	state *cutState

	// peers are sorted by node.
	peers []*peer
}

// cuts are the present cuts, oldest first.
type cuts []*cut

// cutState is the history of a cut, with the state of the cluster when it began.
type cutState struct {
	ID        int
	Over      bool // Peers that become silent now belong to another cut.
	Critical  bool // It has been critical.
	Outlasted bool // It has lasted for longer than a gap.
	Since     time.Time
	Members   []uint32 // The members when it began, or all nodes if they were unknown.
	History   votequorum.History
	Device    bool // The quorum device voted here when it began.

	Deviceless []uint32 // These nodes did not reach the quorum device when it began.
}

// Nodes send their probes at different phases of the interval. So a cut begins when its first peer has been silent for
// cutAfter intervals, and includes all peers that have been silent for settleFirst intervals by then. A later peer
// joins it after settleLater intervals or, if it fell silent at another moment, after a quarter of the token.
const (
	cutAfter    = 5
	settleFirst = 3
	settleLater = 4
)

// A cut is over when Corosync's membership has changed because of it, or when it has lasted for overTime and for
// overTokens tokens. Peers that become silent later belong to a new cut.
const (
	overTime   = 30 * time.Second
	overTokens = 10
)

// readCuts groups the unreachable peers into cuts, and notes in each peer its cut and how severe its loss is. Usually
// there is one cut. Peers that become silent after the membership has lost the first group form another one.
//
// It returns the number of the newest cut, too.
func readCuts(f *facts, prev []*cutState, lastID int) (cuts, int) {
	var all cuts
	for _, m := range prev {
		all = append(all, &cut{state: new(*m)})
	}

	if newcomers := all.assign(f); slices.ContainsFunc(newcomers, (*peer).beginsCut) {
		lastID++
		all = append(all, &cut{state: beginCut(f, lastID, newcomers, all), peers: newcomers})
	}

	all = slices.DeleteFunc(all, func(c *cut) bool { return len(c.peers) == 0 })
	for _, c := range all {
		for _, p := range c.peers {
			p.state.CutID = c.state.ID
			p.severity = c.severityOf(f, p)
			c.state.Critical = c.state.Critical || p.severity == Critical
			c.state.Outlasted = c.state.Outlasted || p.outlasts(f)
		}

		old := f.ago(c.state.Since) >= max(overTime, overTokens*f.token)
		c.state.Over = c.state.Over || old || c.happened(f)
	}

	return all, lastID
}

// assign adds the unreachable peers to the cuts, and returns those that belong to none of them.
func (all cuts) assign(f *facts) (newcomers []*peer) {
	for _, p := range f.peers {
		was := p.state.InCut
		joinable := all.joinable(p)

		p.state.InCut = p.belongsToCut(f, joinable)
		if !p.cutOffNow() {
			continue
		}

		c := all.numbered(p.state.CutID)
		if c == nil || !was {
			c = joinable
		}
		if c == nil {
			p.state.CutID = 0
			newcomers = append(newcomers, p)
			continue
		}
		c.peers = append(c.peers, p)
	}
	return newcomers
}

// belongsToCut returns the next value of InCut.
func (p *peer) belongsToCut(f *facts, joins *cut) bool {
	settling := settleFirst * p.interval
	if joins != nil {
		settling = settleLater * p.interval
	}
	if joins != nil && p.since.Sub(joins.state.Since) > sameMoment*p.interval { // It may only have stalled.
		settling = max(settling, f.token/4)
	}

	switch p.verdict {
	case cutOff, muted:
		return true
	case silent:
		return p.state.InCut || p.gap >= settling
	case reachable: // After a cut, knet may take the links down again. A stall that was too short to begin one leaves nothing.
		wasCut := p.state.InCut && p.state.CutID != 0

		return wasCut && f.within(p.recovered(), max(5*time.Second, 3*f.token))
	}
	return false
}

// outlasts reports whether the silence of a peer is a cut. Without an agent there, only knet shows it, and does so late.
func (p *peer) outlasts(f *facts) bool {
	return p.lost() || p.gap >= f.cutAfter || p.knetOnly && p.severity == Critical
}

// cutOffNow reports whether the peer is part of a cut, and has not come back.
func (p *peer) cutOffNow() bool { return p.state.InCut && p.verdict != reachable }

// beginsCut reports whether an unreachable peer has been so for long enough to begin a cut.
func (p *peer) beginsCut() bool { return p.verdict != silent || p.gap >= cutAfter*p.interval }

// joinable returns the cut that a newly silent peer joins: the newest, unless that is over and began at another time.
// It returns nil if there is none.
func (all cuts) joinable(p *peer) *cut {
	if len(all) == 0 {
		return nil
	}

	newest := all[len(all)-1]
	sameStart := !p.since.IsZero() && p.since.Sub(newest.state.Since).Abs() <= sameMoment*p.interval
	if newest.state.Over && !sameStart {
		return nil
	}
	return all.numbered(newest.state.ID)
}

// numbered returns the cut with that number, or nil.
func (all cuts) numbered(id int) *cut {
	for _, c := range all {
		if c.state.ID == id && id != 0 {
			return c
		}
	}
	return nil
}

// states returns what the next Step needs.
func (all cuts) states() []*cutState {
	var states []*cutState
	for _, c := range all {
		states = append(states, c.state)
	}
	return states
}

// beginCut records the membership and the votes at the beginning of a cut.
func beginCut(f *facts, id int, lost []*peer, older cuts) *cutState {
	m := &cutState{ID: id, Since: f.now}
	for _, p := range lost {
		if !p.since.IsZero() {
			m.Since = instants.Earlier(m.Since, p.since)
		}
	}

	for _, n := range f.nodes {
		isNode := func(p *peer) bool { return p.node.ID == n.ID }
		lostBefore := slices.ContainsFunc(older, func(c *cut) bool { return slices.ContainsFunc(c.peers, isNode) })
		stillMember := f.daemon.member(n.ID) != No && !lostBefore

		if stillMember || slices.ContainsFunc(lost, isNode) {
			m.Members = append(m.Members, n.ID)
		}
		if f.reachesDevice(n.ID) == No {
			m.Deviceless = append(m.Deviceless, n.ID)
		}
	}

	m.History.Members = m.Members
	if q := &f.daemon.quorum; q.Known {
		m.History.Quorum = q.Quorum
		m.History.Expected = q.Expected
		m.History.Waiting = f.daemon.waitingForAll()
		m.Device = deviceVotes(q.Votes)
	}
	return m
}

// severityOf grades the loss of one peer of the cut. It is critical when something besides the peer's silence confirms
// the loss, and stays critical until knet has a link again. It is never critical if the peer never answered and the
// local Corosync has no current status.
func (c *cut) severityOf(f *facts, p *peer) Severity {
	long := p.gap >= f.warnAfter(p.interval)

	switch {
	case !p.heard && !f.daemon.fresh:
		return finding.Grade(long)
	case (p.verdict == muted || p.verdict == cutOff) && p.lost():
		return Critical
	case p.verdict == muted && c.state.Critical:
		return Critical // The paths work again, but knet does not use them yet, so the token continues to age.
	case p.verdict == muted:
		return Warning
	case p.knetOnly && (p.member == No || knetCritical(f, p.since, p.gap)):
		return Critical
	case p.knetOnly:
		return finding.Grade(p.gap >= f.share(0.6))
	case p.verdict == cutOff && (p.member == No || p.gap >= max(f.token/4, 10*p.interval)):
		return Critical
	case p.verdict == silent && c.silenceSuffices(f, p):
		return Critical
	}
	return finding.Grade(long)
}

// silenceSuffices reports whether the silence of a peer is critical although nothing confirms it: knet has had its
// time, and several agents do not fail at the same moment.
func (c *cut) silenceSuffices(f *facts, p *peer) bool {
	if f.in.Probing.Flooded || p.gap < p.confirmedWithin(f) {
		return false
	}
	return !f.clustered || p.silentWith(c.peers) >= 2
}

// knetCritical reports whether knet has been without a link to a peer for too long. One lost heartbeat takes the only
// link down for up to two intervals, so the loss is critical only after 1.2 T, or earlier if the token has been late
// since it began.
func knetCritical(f *facts, since time.Time, gone time.Duration) bool {
	if f.daemon.evidence.After(since) {
		return gone >= f.token/4
	}
	return gone >= f.token*6/5
}

// happened reports whether Corosync's membership, read after the cut began, has lost all peers of the cut. When its
// answers are stale, the last known membership counts.
func (c *cut) happened(f *facts) bool {
	if f.daemon.members != nil && f.in.Status.At.Before(c.state.Since) {
		return false
	}

	return !slices.ContainsFunc(c.peers, func(p *peer) bool {
		return slices.Contains(c.state.Members, p.node.ID) && p.member != No && !p.lost()
	})
}
