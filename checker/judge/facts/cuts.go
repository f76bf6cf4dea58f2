package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// cut is a group of peers that became unreachable together.
type cut struct {
	// state is kept between Steps.
	state *cutState

	// Peers are sorted by node.
	Peers []*Peer
}

// cuts are the present cuts, oldest first.
type cuts []*cut

// cutState is the history of a cut, with the state of the cluster when it began.
type cutState struct {
	ID        int
	Over      bool // Peers that become silent from now on belong to a new cut.
	Critical  bool // It has been critical.
	Outlasted bool // It has lasted too long to be a mere gap.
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

// readCuts groups the unreachable peers into cuts, and records in each peer its cut and its severity. Usually there is one cut.
// Peers that become silent after the membership has lost the first group form a second cut.
//
// It also returns the number of the newest cut.
func readCuts(f *Facts, prev []*cutState, lastID int) (cuts, int) {
	var all cuts
	for _, m := range prev {
		all = append(all, &cut{state: new(*m)})
	}

	if newcomers := all.assign(f); slices.ContainsFunc(newcomers, (*Peer).beginsCut) {
		lastID++
		all = append(all, &cut{state: beginCut(f, lastID, newcomers, all), Peers: newcomers})
	}

	all = slices.DeleteFunc(all, func(c *cut) bool { return len(c.Peers) == 0 })
	for _, c := range all {
		for _, p := range c.Peers {
			p.State.CutID = c.state.ID
			p.Severity = c.severityOf(f, p)
			c.state.Critical = c.state.Critical || p.Severity == checker.Critical
			c.state.Outlasted = c.state.Outlasted || p.outlasts(f)
		}

		old := f.Ago(c.state.Since) >= max(overTime, overTokens*f.Token)
		c.state.Over = c.state.Over || old || c.happened(f)
	}

	return all, lastID
}

// assign adds the unreachable peers to the cuts, and returns those that belong to none of them.
func (all cuts) assign(f *Facts) (newcomers []*Peer) {
	for _, p := range f.Peers {
		was := p.State.InCut
		joinable := all.joinable(p)

		p.State.InCut = p.belongsToCut(f, joinable)
		if !p.CutOffNow() {
			continue
		}

		c := all.numbered(p.State.CutID)
		if c == nil || !was {
			c = joinable
		}
		if c == nil {
			p.State.CutID = 0
			newcomers = append(newcomers, p)
			continue
		}
		c.Peers = append(c.Peers, p)
	}
	return newcomers
}

// belongsToCut returns the next value of InCut.
func (p *Peer) belongsToCut(f *Facts, joins *cut) bool {
	settling := settleFirst * p.Interval
	if joins != nil {
		settling = settleLater * p.Interval
	}
	if joins != nil && p.Since.Sub(joins.state.Since) > sameMoment*p.Interval {
		// The peer fell silent later than the others, and may only have stalled. Wait longer before it counts as cut off.
		settling = max(settling, f.Token/4)
	}

	switch p.Reachability {
	case CutOff, Muted:
		return true
	case Silent:
		return p.State.InCut || p.Gap >= settling
	case Reachable:
		// A peer that answers again stays in its cut for a while, because knet may take the links down once more. That does not
		// apply after a stall that was too short to begin a cut.
		wasCut := p.State.InCut && p.State.CutID != 0

		return wasCut && f.Within(p.Recovered(), max(5*time.Second, 3*f.Token))
	}
	return false
}

// outlasts reports whether a peer has been silent for too long for a gap. For a peer without an agent only knet shows that, and does
// so late.
func (p *Peer) outlasts(f *Facts) bool {
	return p.Lost() || p.Gap >= f.CutAfter || (p.knetOnly && p.Severity == checker.Critical)
}

// CutOffNow reports whether the peer is part of a cut, and has not come back.
func (p *Peer) CutOffNow() bool { return p.State.InCut && p.Reachability != Reachable }

// beginsCut reports whether an unreachable peer has been so for long enough to begin a cut.
func (p *Peer) beginsCut() bool { return p.Reachability != Silent || p.Gap >= cutAfter*p.Interval }

// joinable returns the cut that a newly silent peer joins: the newest, unless that is over and began at another time.
// It returns nil if there is none.
func (all cuts) joinable(p *Peer) *cut {
	if len(all) == 0 {
		return nil
	}

	newest := all[len(all)-1]
	sameStart := !p.Since.IsZero() && p.Since.Sub(newest.state.Since).Abs() <= sameMoment*p.Interval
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
func beginCut(f *Facts, id int, lost []*Peer, older cuts) *cutState {
	m := &cutState{ID: id, Since: f.Now}
	for _, p := range lost {
		if !p.Since.IsZero() {
			m.Since = instants.Earlier(m.Since, p.Since)
		}
	}

	for _, n := range f.Nodes {
		isNode := func(p *Peer) bool { return p.Node.ID == n.ID }
		lostBefore := slices.ContainsFunc(older, func(c *cut) bool { return slices.ContainsFunc(c.Peers, isNode) })
		stillMember := f.Daemon.Member(n.ID) != checker.No && !lostBefore

		if stillMember || slices.ContainsFunc(lost, isNode) {
			m.Members = append(m.Members, n.ID)
		}
		if f.ReachesDevice(n.ID) == checker.No {
			m.Deviceless = append(m.Deviceless, n.ID)
		}
	}

	m.History.Members = m.Members
	if q := &f.Daemon.Quorum; q.Known {
		m.History.Quorum = q.Quorum
		m.History.Expected = q.Expected
		m.History.Waiting = f.Daemon.WaitingForAll()
		m.Device = deviceVotes(q.Votes)
	}
	return m
}

// severityOf grades the loss of one peer of the cut. Silence alone may be a dead agent, so the loss is critical only when something
// else confirms it. It then stays critical until knet has a link again. It is never critical if the peer never answered and the
// local Corosync has no current status.
func (c *cut) severityOf(f *Facts, p *Peer) checker.Severity {
	long := p.Gap >= f.WarnAfter(p.Interval)

	switch {
	case !p.Heard && !f.Daemon.Fresh:
		return finding.Grade(long)
	case (p.Reachability == Muted || p.Reachability == CutOff) && p.Lost():
		return checker.Critical
	case p.Reachability == Muted && c.state.Critical:
		return checker.Critical // The paths work again, but knet does not use them yet, so the token continues to age.
	case p.Reachability == Muted:
		return checker.Warning
	case p.knetOnly && (p.Member == checker.No || KnetCritical(f, p.Since, p.Gap)):
		return checker.Critical
	case p.knetOnly:
		return finding.Grade(p.Gap >= f.Share(0.6))
	case p.Reachability == CutOff && (p.Member == checker.No || p.Gap >= max(f.Token/4, 10*p.Interval)):
		return checker.Critical
	case p.Reachability == Silent && c.silenceSuffices(f, p):
		return checker.Critical
	}
	return finding.Grade(long)
}

// silenceSuffices reports whether the silence of a peer is critical although nothing confirms it. That requires that knet has had
// time to react, and that several peers fell silent together, which dead agents would hardly do.
func (c *cut) silenceSuffices(f *Facts, p *Peer) bool {
	if f.In.Probing.Flooded || p.Gap < p.confirmedWithin(f) {
		return false
	}
	return !f.Clustered || p.silentWith(c.Peers) >= 2
}

// KnetCritical reports whether knet has been without a link to a peer for too long. One lost heartbeat takes the only
// link down for up to two intervals, so the loss is critical only after 1.2 T, or earlier if the token has been late
// since it began.
func KnetCritical(f *Facts, since time.Time, gone time.Duration) bool {
	if f.Daemon.Evidence.After(since) {
		return gone >= f.Token/4
	}
	return gone >= f.Token*6/5
}

// happened reports whether Corosync's membership, read after the cut began, has lost all peers of the cut. When its
// answers are stale, the last known membership counts.
func (c *cut) happened(f *Facts) bool {
	if f.Daemon.Members != nil && f.In.Status.At.Before(c.state.Since) {
		return false
	}

	return !slices.ContainsFunc(c.Peers, func(p *Peer) bool {
		return slices.Contains(c.state.Members, p.Node.ID) && p.Member != checker.No && !p.Lost()
	})
}
