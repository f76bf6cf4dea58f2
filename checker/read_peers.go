package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe"
)

// peer is one other node at this instant.
type peer struct {
	node  *topology.Node
	state *peerState // It is part of the next State.
	paths []*path
	view  *PeerView // Its newest bulletin, or nil.

	// From the probes.
	heard    bool          // An answer was ever received, on any link.
	out      bool          // No link works, and at least one did before.
	since    time.Time     // When the last link that worked died.
	gap      time.Duration // How long the outage has lasted.
	hidden   time.Time     // Since when no link is known to work, possibly only because this host stalled.
	interval time.Duration

	// From knet and Corosync.
	knet      KnetState // It is connected if one link is.
	knetSince time.Time // Since when no link is connected.
	member    Tri
	running   bool // Corosync is not known to have stopped, here or there.
	justLost  bool // This Step has learnt that it left the membership without notice.

	// From all of that.
	verdict     verdict
	basis       string // What confirmed a cut.
	knetOnly    bool   // No agent answers, so only the state of knet's links is known.
	lostEarlier bool   // It was cut off before this agent started, so that no probe saw it happen.
	mayBeAgent  bool   // Only this peer is silent, and knet has not had the time to tell a dead path from a dead agent.

	// severity grades the loss of the peer while it is part of a cut. readCuts sets it.
	severity Severity
}

// peerState is the history of one peer.
type peerState struct {
	Node      uint32
	Member    Tri  // The last known membership.
	OutMember Tri  // Its membership when the present outage began.
	Out       bool // No link works.

	// unconfirmed is true until this run of the agent sees the peer as a member, unless the peer is part of a known cut.
	unconfirmed bool

	// seenMember says that this run of the agent has seen it as a member. A stored membership says nothing about how
	// the node has left since.
	seenMember bool
	joinedAt   time.Time // When it was seen to have joined the membership.
	leftAt     time.Time // When it was seen to have left the membership.
	Left       departure
	inferred   departure // How it seemed to leave. This is used if the log does not tell.

	// unnoticed is true if the peer was lost, and the local Corosync has not logged the loss.
	unnoticed bool

	// outsideSince is since when its agent has said that its Corosync runs, although it is no member.
	outsideSince time.Time

	// added says that it was added to corosync.conf while this agent ran, and has not been a member since. What the log
	// says about its id is then about a node that was removed.
	added bool

	// stoppedAt is when its agent last said that its Corosync does not run.
	stoppedAt time.Time

	// ranOn says that neither its Corosync nor this node's has stopped since it was a member.
	ranOn bool

	sequence uint32 // The number of its newest bulletin.
	viewAt   time.Time

	// agentRestarted is when its agent was last seen to have started again.
	agentRestarted time.Time

	verdict verdict // The verdict of the last Step.
	Agent   verdict // It is silentAgent or stoppedAgent from that verdict until a probe is answered, or else reachable.
	gaps    gapState

	InCut bool // It is part of a present cut.
	CutID int  // The number of that cut.
}

// gapState records the outages of a peer on all links at once.
type gapState struct {
	open     time.Duration // The present outage so far.
	worst    worstGaps
	episodes [3]time.Time // The ends of the newest outages that were longer than is safe, newest first.
}

// readPeers groups the paths by peer, judges each peer, and completes its paths.
func readPeers(f *facts, prev []peerState) ([]*peer, []peerState) {
	// The capacities are reserved, so that the pointers to elements stay valid.
	all := make([]peer, 0, len(f.nodes))
	states := make([]peerState, 0, len(f.nodes))
	peers := make([]*peer, 0, len(f.nodes))

	paths, hadPeers := f.paths, len(prev) > 0
	for i := range f.nodes {
		node := &f.nodes[i]
		if node.ID == f.in.Cluster.Local {
			continue
		}

		for len(prev) > 0 && prev[0].Node < node.ID {
			prev = prev[1:]
		}
		if len(prev) > 0 && prev[0].Node == node.ID {
			states = append(states, prev[0])
		} else {
			states = append(states, peerState{Node: node.ID, added: hadPeers && f.daemon.seenBefore})
		}

		all = append(all, peer{node: node, state: &states[len(states)-1]})
		p := &all[len(all)-1]
		p.paths, paths = takePaths(paths, node.ID)
		p.read(f)
		peers = append(peers, p)
	}

	for _, p := range peers {
		p.mayBeAgent = p.verdict == silent && p.gap < p.confirmedWithin(f) && p.silentWith(peers) < 2
	}

	return peers, states
}

// takePaths returns those of the sorted paths that lead to a node, and those behind them.
func takePaths(paths []*path, node uint32) (own, rest []*path) {
	for len(paths) > 0 && paths[0].obs.Node < node {
		paths = paths[1:]
	}

	n := 0
	for n < len(paths) && paths[n].obs.Node == node {
		n++
	}
	return paths[:n], paths[n:]
}

// read judges the peer.
func (p *peer) read(f *facts) {
	for _, v := range f.views {
		if v.Node == p.node.ID {
			p.view = v
		}
	}

	stoppedThere := f.current(p.view) && !p.view.Corosync
	p.running = f.in.Status.Daemon != corosync.DaemonStopped && !stoppedThere
	p.member = f.daemon.member(p.node.ID)

	p.combineProbes(f)
	p.combineKnet()
	p.followMembership(f)
	p.followAgent(f.now)
	p.verdict = p.judge(f)
	p.lostEarlier = p.wasLostEarlier(f)

	for _, path := range p.paths {
		p.excuse(f, path)
		path.outage = path.failed() && p.accuses(path)
		path.readQuality(f)
	}

	p.followGaps(f)
	p.recordVerdict()
}

// combineProbes finds the outage that all paths to the peer share.
func (p *peer) combineProbes(f *facts) {
	var (
		works  bool
		hidden time.Time // Since when this host's stalls explain a silence.
		back   time.Time // Since when answers arrive again on some link.
	)

	p.interval = probe.DefaultInterval
	for _, path := range p.paths {
		p.heard = p.heard || path.heard
		p.interval = max(p.interval, path.interval)

		switch {
		case path.failed():
			p.out = true
			p.since = instants.Later(p.since, path.since)
			if at := path.state.backAt; !at.IsZero() {
				back = instants.Earlier(cmp.Or(back, at), at)
			}
		case path.hostStalled:
			hidden = instants.Later(hidden, path.state.stalledSince)
		case path.heard:
			works = true
		}
	}

	if !works {
		p.hidden = hidden
	}
	if works || !hidden.IsZero() {
		p.out = false
		p.since = time.Time{}
	}
	p.gap = max(0, f.ago(p.since)-f.ago(back))
}

// combineKnet combines the states of the peer's links in the local knet.
func (p *peer) combineKnet() {
	for _, path := range p.paths {
		switch path.knet {
		case KnetConnected:
			p.knet = KnetConnected
		case KnetDisconnected:
			p.knetSince = instants.Later(p.knetSince, path.state.knetSince)
			p.knet = cmp.Or(p.knet, KnetDisconnected)
		}
	}
}

// followAgent detects a restart of the peer's agent: the sequence numbers of its bulletins start again.
func (p *peer) followAgent(now time.Time) {
	m := p.state
	if p.view == nil {
		return
	}

	if p.view.Sequence < m.sequence && p.view.At.After(m.viewAt) {
		m.agentRestarted = now
		for _, path := range p.paths {
			path.state.silentUntil = now
		}
	}

	m.sequence = p.view.Sequence
	m.viewAt = p.view.At
}

// followGaps records the times in which no link worked. Silence that is not the network's fault does not count.
func (p *peer) followGaps(f *facts) {
	g := &p.state.gaps

	switch {
	case p.verdict.agentGone(), p.verdict == departed, p.verdict == neverHeard:
		g.open = 0
	case p.out:
		g.open = p.gap
	case g.open > 0:
		g.worst.add(f.instant, g.open)
		if g.open >= f.warnAfter(p.interval) {
			copy(g.episodes[1:], g.episodes[:])
			g.episodes[0] = f.now
		}
		g.open = 0
	}
}

// recordVerdict keeps the verdict for the next Step.
func (p *peer) recordVerdict() {
	switch {
	case !p.out:
		p.state.Agent = reachable
	case p.verdict.agentGone():
		p.state.Agent = p.verdict
	}

	p.state.Out = p.out
	p.state.verdict = p.verdict
}

// recovered returns when the last of the peer's links recovered.
func (p *peer) recovered() time.Time {
	var t time.Time
	for _, path := range p.paths {
		t = instants.Later(t, path.state.recovered)
	}
	return t
}

// hasOther reports whether a link besides this one works, according to its probes, or to knet if there are none. That
// link may have lost a few probes.
func (p *peer) hasOther(this *path) bool {
	return slices.ContainsFunc(p.paths, func(other *path) bool {
		works := other.knet == KnetConnected || (other.heard && other.knet != KnetDisconnected)
		return other != this && works && !other.longOut && other.obs.Err == ""
	})
}

// direction returns the direction that is dead on all paths to the peer, or DirectionUnknown if they differ.
func (p *peer) direction() Direction {
	dead := DirectionUnknown
	for _, path := range p.paths {
		switch {
		case !path.out:
		case dead == DirectionUnknown:
			dead = path.direction
		case dead != path.direction:
			return DirectionUnknown
		}
	}
	return dead
}
