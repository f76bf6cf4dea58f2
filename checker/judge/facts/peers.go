package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe"
)

// Peer is one other node at this instant.
type Peer struct {
	Node  *topology.Node
	State *peerState // It is part of the next State.
	Paths []*Path
	View  *checker.PeerView // Its newest bulletin, or nil.

	// From the probes.
	Heard    bool          // An answer was ever received, on any link.
	Out      bool          // No link works, and at least one did before.
	Since    time.Time     // When the last link that worked died.
	Gap      time.Duration // How long the downtime has lasted.
	Hidden   time.Time     // Since when no link is known to work, possibly only because this host stalled.
	Interval time.Duration

	// From knet and Corosync.
	Knet      checker.KnetState // It is connected if one link is.
	KnetSince time.Time         // Since when no link is connected.
	Member    checker.Tri
	Running   bool // Corosync is not known to have stopped, here or there.
	JustLost  bool // This Step has learnt that it left the membership without notice.

	// From all of that.
	Reachability reachability
	Basis        string // What confirmed a cut.
	knetOnly     bool   // No agent answers, so only the state of knet's links is known.
	LostEarlier  bool   // It was cut off before this agent started, so that no probe saw it happen.
	MayBeAgent   bool   // Only this peer is silent, and knet has not had the time to tell a dead path from a dead agent.

	// Severity grades the loss of the peer while it is part of a cut. readCuts sets it.
	Severity checker.Severity
}

// peerState is the history of one peer.
type peerState struct {
	Node      uint32
	Member    checker.Tri // The last known membership.
	OutMember checker.Tri // Its membership when the present downtime began.
	Out       bool        // No link works.

	// unconfirmed is true until this run of the agent sees the peer as a member, unless the peer is part of a known cut.
	unconfirmed bool

	// SeenMember says that this run of the agent has seen it as a member. A stored membership says nothing about how
	// the node has left since.
	SeenMember bool      `json:"-"`
	JoinedAt   time.Time `json:"-"` // When it was seen to have joined the membership.
	LeftAt     time.Time `json:"-"` // When it was seen to have left the membership.
	Left       departure
	inferred   departure // How it seemed to leave. This is used if the log does not tell.

	// unnoticed is true if the peer was lost, and the local Corosync has not logged the loss.
	unnoticed bool

	// outsideSince is since when its agent has said that its Corosync runs, although it is no member.
	outsideSince time.Time

	// added says that it was added to corosync.conf while this agent ran, and has not been a member since. What the log
	// says about its id is then about a node that was removed.
	added bool

	// StoppedAt is when its agent last said that its Corosync does not run.
	StoppedAt time.Time `json:"-"`

	// ranOn says that neither its Corosync nor this node's has stopped since it was a member.
	ranOn bool

	sequence uint32 // The number of its newest bulletin.
	viewAt   time.Time

	// AgentRestarted is when its agent was last seen to have started again.
	AgentRestarted time.Time `json:"-"`

	reachability reachability // The reachability of the last Step.
	Agent        reachability // Once SilentAgent or StoppedAgent, it stays so until a probe is answered. Otherwise it is Reachable.
	Gaps         gapState     `json:"-"`

	InCut bool // It is part of a present cut.
	CutID int  // The number of that cut.
}

// gapState records the downtimes of a peer on all links at once.
type gapState struct {
	Open     time.Duration // The present downtime so far.
	Worst    worstGaps
	Episodes [3]time.Time // The ends of the newest downtimes that were longer than is safe, newest first.
}

// readPeers groups the paths by peer, judges each peer, and completes its paths.
func readPeers(f *Facts, prev []peerState) ([]*Peer, []peerState) {
	// The capacities are reserved, so that the pointers to elements stay valid.
	all := make([]Peer, 0, len(f.Nodes))
	states := make([]peerState, 0, len(f.Nodes))
	peers := make([]*Peer, 0, len(f.Nodes))

	paths, hadPeers := f.Paths, len(prev) > 0
	for i := range f.Nodes {
		node := &f.Nodes[i]
		if node.ID == f.In.Cluster.Local {
			continue
		}

		for len(prev) > 0 && prev[0].Node < node.ID {
			prev = prev[1:]
		}
		if len(prev) > 0 && prev[0].Node == node.ID {
			states = append(states, prev[0])
		} else {
			states = append(states, peerState{Node: node.ID, added: hadPeers && f.Daemon.SeenBefore})
		}

		all = append(all, Peer{Node: node, State: &states[len(states)-1]})
		p := &all[len(all)-1]
		p.Paths, paths = takePaths(paths, node.ID)
		p.read(f)
		peers = append(peers, p)
	}

	for _, p := range peers {
		p.MayBeAgent = p.Reachability == Silent && p.Gap < p.confirmedWithin(f) && p.silentWith(peers) < 2
	}

	return peers, states
}

// takePaths returns those of the sorted paths that lead to a node, and those behind them.
func takePaths(paths []*Path, node uint32) (own, rest []*Path) {
	for len(paths) > 0 && paths[0].Obs.Node < node {
		paths = paths[1:]
	}

	n := 0
	for n < len(paths) && paths[n].Obs.Node == node {
		n++
	}
	return paths[:n], paths[n:]
}

// read judges the peer.
func (p *Peer) read(f *Facts) {
	for _, v := range f.Views {
		if v.Node == p.Node.ID {
			p.View = v
		}
	}

	stoppedThere := f.Current(p.View) && !p.View.Corosync
	p.Running = f.In.Status.Daemon != corosync.DaemonStopped && !stoppedThere
	p.Member = f.Daemon.Member(p.Node.ID)

	p.combineProbes(f)
	p.combineKnet()
	p.followMembership(f)
	p.followAgent(f.Now)
	p.Reachability = p.judge(f)
	p.LostEarlier = p.wasLostEarlier(f)

	for _, path := range p.Paths {
		p.excuse(f, path)
		path.Downtime = path.failed() && p.Accuses(path)
		path.readQuality(f)
	}

	p.followGaps(f)
	p.recordReachability()
}

// combineProbes finds the downtime that all paths to the peer share.
func (p *Peer) combineProbes(f *Facts) {
	var (
		works  bool
		hidden time.Time // Since when this host's stalls explain a silence.
		back   time.Time // Since when answers arrive again on some link.
	)

	p.Interval = probe.DefaultInterval
	for _, path := range p.Paths {
		p.Heard = p.Heard || path.Heard
		p.Interval = max(p.Interval, path.Interval)

		switch {
		case path.failed():
			p.Out = true
			p.Since = instants.Later(p.Since, path.Since)
			if at := path.State.backAt; !at.IsZero() {
				back = instants.Earlier(cmp.Or(back, at), at)
			}
		case path.HostStalled:
			hidden = instants.Later(hidden, path.State.stalledSince)
		case path.Heard:
			works = true
		}
	}

	if !works {
		p.Hidden = hidden
	}
	if works || !hidden.IsZero() {
		p.Out = false
		p.Since = time.Time{}
	}
	p.Gap = max(0, f.Ago(p.Since)-f.Ago(back))
}

// combineKnet combines the states of the peer's links in the local knet.
func (p *Peer) combineKnet() {
	for _, path := range p.Paths {
		switch path.Knet {
		case checker.KnetConnected:
			p.Knet = checker.KnetConnected
		case checker.KnetDisconnected:
			p.KnetSince = instants.Later(p.KnetSince, path.State.KnetSince)
			p.Knet = cmp.Or(p.Knet, checker.KnetDisconnected)
		}
	}
}

// followAgent detects a restart of the peer's agent: the sequence numbers of its bulletins start again.
func (p *Peer) followAgent(now time.Time) {
	m := p.State
	if p.View == nil {
		return
	}

	if p.View.Sequence < m.sequence && p.View.At.After(m.viewAt) {
		m.AgentRestarted = now
		for _, path := range p.Paths {
			path.State.silentUntil = now
		}
	}

	m.sequence = p.View.Sequence
	m.viewAt = p.View.At
}

// followGaps records the times in which no link worked. Silence that is not the network's fault does not count.
func (p *Peer) followGaps(f *Facts) {
	g := &p.State.Gaps

	switch {
	case p.Reachability.agentGone(), p.Reachability == Departed, p.Reachability == NeverHeard:
		g.Open = 0
	case p.Out:
		g.Open = p.Gap
	case g.Open > 0:
		g.Worst.add(f.Instant, g.Open)
		if g.Open >= f.WarnAfter(p.Interval) {
			copy(g.Episodes[1:], g.Episodes[:])
			g.Episodes[0] = f.Now
		}
		g.Open = 0
	}
}

// recordReachability keeps the reachability for the next Step.
func (p *Peer) recordReachability() {
	switch {
	case !p.Out:
		p.State.Agent = Reachable
	case p.Reachability.agentGone():
		p.State.Agent = p.Reachability
	}

	p.State.Out = p.Out
	p.State.reachability = p.Reachability
}

// Recovered returns when the last of the peer's links recovered.
func (p *Peer) Recovered() time.Time {
	var t time.Time
	for _, path := range p.Paths {
		t = instants.Later(t, path.State.Recovered)
	}
	return t
}

// HasOther reports whether a link besides this one works, according to its probes, or to knet if there are none. That
// link may have lost a few probes.
func (p *Peer) HasOther(this *Path) bool {
	return slices.ContainsFunc(p.Paths, func(other *Path) bool {
		works := other.Knet == checker.KnetConnected || (other.Heard && other.Knet != checker.KnetDisconnected)
		return other != this && works && !other.LongOut && other.Obs.Err == ""
	})
}

// Direction returns the direction that is dead on all paths to the peer, or DirectionUnknown if they differ.
func (p *Peer) Direction() checker.Direction {
	dead := checker.DirectionUnknown
	for _, path := range p.Paths {
		switch {
		case !path.Out:
		case dead == checker.DirectionUnknown:
			dead = path.Direction
		case dead != path.Direction:
			return checker.DirectionUnknown
		}
	}
	return dead
}
