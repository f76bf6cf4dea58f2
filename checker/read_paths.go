package checker

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// path is one link to one peer at this instant.
type path struct {
	obs      *Observation
	state    *pathReaderState // It is part of the next State.
	interval time.Duration

	// From the probes.
	heard       bool          // An answer was ever received.
	out         bool          // Two probes or more in a row are overdue, or nothing can be sent.
	longOut     bool          // It has been out for longer than is certainly safe.
	since       time.Time     // When the outage began.
	gap         time.Duration // How long the outage has lasted.
	direction   Direction
	hostStalled bool // Probes are overdue, but this host stalled or cannot probe.
	byChance    bool // If probes are overdue, loss explains that.

	// From the local knet.
	knet     KnetState
	flapping bool // It counts as connected, although it is down for a moment: see read_flaps.go.
	downs    uint64
	detect   time.Duration // The longest time from the start of an outage until knet takes the link down.

	// These need the verdict about the peer, so readPeers sets them.
	excused excuse
	outage  bool // It is out, and nothing but the path explains that.
	status  PathState
	pathQuality
}

// pathReaderState is the history of one path.
type pathReaderState struct {
	Node uint32
	Link int

	Out            bool
	OutSince       time.Time // When the present outage began.
	direction      Direction // The direction of the outage, as last seen.
	directionSince time.Time
	received       uint64    // In an outage, the number of answers when the path was last certainly out.
	backAt         time.Time // In an outage, since when answers arrive again, too few so far to end it.
	recovered      time.Time // When the last outage ended.
	uncountedAt    time.Time // When it was last in a long one, or had no agent at its other end.
	losingSince    time.Time // When a probe was lost after ten seconds without. It is zero after ten more.
	errSince       time.Time // Since when nothing can be sent.
	stalledSince   time.Time // Since when silence is attributed to this host's own stalls.
	silentUntil    time.Time // When the last silence ended that was not the path's fault. Older windows do not count.
	hole           bool      // Full-size packets are lost, and none has been answered since.
	fullAt         time.Time // When its queue was last full.
	passingAt      time.Time // When it was so without being a fault.
	refilledAt     time.Time // When it last became a fault again after a short pause.
	cutWhileFullAt time.Time // When it was last in an outage that began during that fault.
	lost           *lostProbes
	stutter        stutterState
	queue          queueState
	overflow       overflowState
	wander         wanderState
	port           portLoad

	Distance distanceState `json:",omitzero"`
	FaultyAt time.Time     `json:",omitzero"` // When its queue was last a fault.

	Heard  bool // An answer was ever received, also before a reload that replaced the path.
	Remote netip.Addr

	knet      KnetState
	knetSince time.Time // When knet's present state was first seen.
	knetFlap  time.Time // When knet last took the link down, or the link was first seen. Its back-off starts there.
	downCount uint64
	flaps     unprobedFlaps

	Route    route.Route
	TTL      uint8     // The TTL of arriving packets.
	ttlSince time.Time // When they last had it.
	Traced   time.Time // The time of the newest traceroute.
}

// readPaths sorts the observations by node and link, and reads each from its probes and from knet.
func readPaths(f *facts, prev []pathReaderState) ([]*path, []pathReaderState) {
	all := make([]path, len(f.in.Paths))
	paths := make([]*path, len(all))
	for i := range all {
		all[i].obs = &f.in.Paths[i]
		paths[i] = &all[i]
	}
	slices.SortStableFunc(paths, func(a, b *path) int { return a.compare(b.obs.Node, b.obs.Link) })

	states := make([]pathReaderState, len(paths))
	knet := linkFinder{links: f.in.Status.Links}
	for i, p := range paths {
		for len(prev) > 0 && p.compare(prev[0].Node, prev[0].Link) > 0 {
			prev = prev[1:]
		}

		p.state = &states[i]
		if len(prev) > 0 && p.compare(prev[0].Node, prev[0].Link) == 0 {
			*p.state = prev[0]
		}
		p.state.Node = p.obs.Node
		p.state.Link = p.obs.Link

		p.followSilences()
	}

	widespread := stutterWidely(f.now, paths)
	for _, p := range paths {
		p.byChance = p.silentByChance(f, widespread)
		p.readProbes(f)
		p.readKnet(f, &knet)
	}
	readUnprobedFlaps(f, paths)

	return paths, states
}

// compare orders paths by node and link.
func (p *path) compare(node uint32, link int) int {
	if p.obs.Node != node {
		return cmp.Compare(p.obs.Node, node)
	}
	return cmp.Compare(p.obs.Link, link)
}

// confirmFor is how long the silence on a path must last after the start of an agent to be the outage that an earlier
// run has seen. Otherwise a few lost packets before and after a restart would look like a long outage.
const confirmFor = 500 * time.Millisecond

// readProbes reads the path from its probes alone.
func (p *path) readProbes(f *facts) {
	s, m := &p.obs.Summary, p.state

	p.interval = p.obs.Interval
	if p.interval <= 0 {
		p.interval = probe.DefaultInterval
	}

	if m.Remote != p.obs.Remote {
		m.Remote = p.obs.Remote
		m.Heard = false
		m.Route = route.Route{}
		m.TTL = 0
		m.Distance = distanceState{}
	}
	m.Heard = m.Heard || s.EverHeard
	p.heard = m.Heard

	if p.obs.Err == "" || p.obs.Blind {
		m.errSince = time.Time{}
	} else if m.errSince.IsZero() {
		m.errSince = f.now
	}

	p.findOutage(f)
	p.steadyDirection(f)

	seenByEarlierRun := p.out && p.since.Before(f.started)
	if seenByEarlierRun && s.Total.Received > 0 {
		p.since = f.started
	}
	p.recordOutage(f.now)
	if seenByEarlierRun && f.ago(f.started) < confirmFor {
		p.since = f.started
	}

	p.gap = max(0, f.ago(p.since)-f.ago(m.backAt))
	p.longOut = p.out && p.gap >= f.warnAfter(p.interval)
}

// findOutage decides whether the path is out, or whether a stall of this host hides its state.
func (p *path) findOutage(f *facts) {
	s, m := &p.obs.Summary, p.state
	overdue := s.Unanswered >= 2

	// A blind agent that never received an answer on the path has not seen it fail either.
	wasOut := m.Out && p.heard && (s.EverHeard || !p.obs.Blind)

	switch {
	case !m.errSince.IsZero():
		p.setOut(m.errSince, DirectionUnknown)
		if p.heard && delivers(s.Backward, p.interval) {
			p.direction = DirectionForward
		}
		if !s.Outage.Since.IsZero() {
			p.since = instants.Earlier(p.since, s.Outage.Since)
		}

	case !p.obs.Blind && !s.Outage.HostPaused && p.byChance:

	case wasOut && p.stillOut(f):
		p.setOut(m.OutSince, DirectionUnknown)
		if overdue && !s.Outage.HostPaused {
			p.direction = deadDirection(s, p.interval)
		}

	case p.obs.Blind, overdue && s.Outage.HostPaused:
		p.hostStalled = true
		m.stalledSince = cmp.Or(m.stalledSince, s.Outage.Since, f.now)

	case overdue && p.heard:
		// On a slow path, answers arrive for a whole round trip after the first missing probe was sent.
		sent := cmp.Or(s.Outage.Since, f.now.Add(-s.Outage.For))
		p.setOut(instants.Later(sent, s.LastReply), deadDirection(s, p.interval))
	}

	answered := s.Unanswered == 0 && !p.obs.Blind
	if p.out || answered {
		m.stalledSince = time.Time{}
	}
}

func (p *path) setOut(since time.Time, direction Direction) {
	p.out = true
	p.since = since
	p.direction = direction
}

// An outage ends after backAnswers answers in a row over at least backIntervals intervals. A single reply during a
// blackout does not end it.
const (
	backAnswers   = 3
	backIntervals = 3
)

// stillOut counts the answers on a path that was out, and reports whether they are too few to end the outage. Silence
// attributed to a stall of this host does not prove that the path works.
func (p *path) stillOut(f *facts) bool {
	s, m := &p.obs.Summary, p.state
	if s.Unanswered >= 2 || s.Total.Received < m.received {
		m.backAt = time.Time{}
		m.received = s.Total.Received
		return true
	}

	m.backAt = cmp.Or(m.backAt, f.now)
	tooFew := s.Total.Received-m.received < backAnswers
	tooShort := f.ago(m.backAt) < backIntervals*p.interval

	return s.Unanswered > 0 || tooFew || tooShort
}

// steadyDirection keeps the direction of an outage unknown until it has been the same for a few intervals: when an
// outage ends, packets of the peer arrive a moment before its answers do.
func (p *path) steadyDirection(f *facts) {
	m := p.state
	if p.obs.Err != "" {
		m.direction = DirectionNone
		return
	}

	if p.direction != m.direction {
		m.direction = p.direction
		m.directionSince = f.now
	}

	oneWay := p.direction == DirectionForward || p.direction == DirectionBackward
	if oneWay && f.ago(m.directionSince) < 4*p.interval {
		p.direction = DirectionUnknown
	}
}

// delivers reports whether packets are known to arrive in one direction.
func delivers(d stats.Direction, interval time.Duration) bool { return d.Known && d.Gap < 3*interval }

// deadDirection returns which direction of a path with an outage is dead.
func deadDirection(s *stats.Summary, interval time.Duration) Direction {
	switch {
	case delivers(s.Backward, interval):
		return DirectionForward
	case delivers(s.Forward, interval):
		return DirectionBackward
	case s.Forward.Known && s.Backward.Known:
		return DirectionBoth
	}
	return DirectionUnknown
}

// recordOutage keeps the outage for the next Step.
func (p *path) recordOutage(now time.Time) {
	m := p.state
	switch {
	case m.Out && !p.out:
		m.recovered = now
	case p.out && !m.Out:
		m.received = p.obs.Summary.Total.Received
	}

	m.Out = p.out
	m.OutSince = p.since
	if !p.out {
		m.backAt = time.Time{}
	}
}

// failed reports whether the path is out, and is not merely without an agent at its other end.
func (p *path) failed() bool { return p.out && (p.heard || p.obs.Err != "") }
