package facts

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Path is one link to one peer at this instant.
type Path struct {
	Obs      *checker.Observation
	State    *pathReaderState // It is part of the next State.
	Interval time.Duration

	// From the probes.
	Heard       bool          // An answer was ever received.
	Out         bool          // Two probes or more in a row are overdue, or nothing can be sent.
	LongOut     bool          // It has been out for longer than is certainly safe.
	Since       time.Time     // When the downtime began.
	Gap         time.Duration // How long the downtime has lasted.
	Direction   checker.Direction
	HostStalled bool // Probes are overdue, but this host stalled or cannot probe.
	byChance    bool // If probes are overdue, loss explains that.

	// From the local knet.
	Knet     checker.KnetState
	Flapping bool // It counts as connected, although it is down for a moment: see flaps.go.
	Downs    uint64
	detect   time.Duration // The longest time from the start of a downtime until knet takes the link down.

	// These need the reachability of the peer, so readPeers sets them.
	Excused  excuse
	Downtime bool // It is out, and nothing but the path explains that.
	Status   checker.PathState
	pathQuality

	// Rise is zero unless its round trips are raised.
	Rise policy.Rise
}

// pathReaderState is the history of one path.
type pathReaderState struct {
	Node uint32
	Link int

	Out            bool
	OutSince       time.Time         // When the present downtime began.
	direction      checker.Direction // The direction of the downtime, as last seen.
	directionSince time.Time
	received       uint64    // In a downtime, the number of answers when the path was last certainly out.
	backAt         time.Time // In a downtime, since when answers arrive again, too few so far to end it.
	Recovered      time.Time `json:"-"` // When the last downtime ended.
	ErrSince       time.Time `json:"-"` // Since when nothing can be sent.
	stalledSince   time.Time // Since when silence is attributed to this host's own stalls.
	silentUntil    time.Time // When the last silence ended that was not the path's fault. Older windows do not count.
	Hole           bool      `json:"-"` // Full-size packets are lost, and none has been answered since.
	fullAt         time.Time // When its queue was last full.
	passingAt      time.Time // When it was so without being a fault.
	refilledAt     time.Time // When it last became a fault again after a short pause.
	cutWhileFullAt time.Time // When it was last in a downtime that began during that fault.
	stutter        stutterState
	queue          queueState
	overflow       overflowState
	wander         wanderState
	port           portLoad

	Distance distanceState    `json:",omitzero"`
	Baseline *policy.Baseline `json:",omitempty"`
	FaultyAt time.Time        `json:",omitzero"` // When its queue was last a fault.

	Heard  bool // An answer was ever received, also before a reload that replaced the path.
	Remote netip.Addr

	knet      checker.KnetState
	KnetSince time.Time `json:"-"` // When knet's present state was first seen.
	knetFlap  time.Time // When knet last took the link down, or the link was first seen. Its back-off starts there.
	downCount uint64
	Flaps     unprobedFlaps `json:"-"`

	Route    route.Route
	TTL      uint8     // The TTL of arriving packets.
	ttlSince time.Time // When they last had it.
	Traced   time.Time // The time of the newest traceroute.
}

// readPaths sorts the observations by node and link, and reads each from its probes and from knet.
func readPaths(f *Facts, prev []pathReaderState) ([]*Path, []pathReaderState) {
	all := make([]Path, len(f.In.Paths))
	paths := make([]*Path, len(all))
	for i := range all {
		all[i].Obs = &f.In.Paths[i]
		paths[i] = &all[i]
	}
	slices.SortStableFunc(paths, func(a, b *Path) int { return a.compare(b.Obs.Node, b.Obs.Link) })

	states := make([]pathReaderState, len(paths))
	knet := LinkFinder{Links: f.In.Status.Links}
	for i, p := range paths {
		for len(prev) > 0 && p.compare(prev[0].Node, prev[0].Link) > 0 {
			prev = prev[1:]
		}

		p.State = &states[i]
		if len(prev) > 0 && p.compare(prev[0].Node, prev[0].Link) == 0 {
			*p.State = prev[0]
		}
		p.State.Node = p.Obs.Node
		p.State.Link = p.Obs.Link

		p.followSilences()
	}

	widespread := stutterWidely(f.Now, paths)
	for _, p := range paths {
		p.byChance = p.silentByChance(f, widespread)
		p.readProbes(f)
		p.readKnet(f, &knet)
	}
	readUnprobedFlaps(f, paths)

	return paths, states
}

// compare orders paths by node and link.
func (p *Path) compare(node uint32, link int) int {
	if p.Obs.Node != node {
		return cmp.Compare(p.Obs.Node, node)
	}
	return cmp.Compare(p.Obs.Link, link)
}

// confirmFor is how long the silence on a path must last after the start of an agent to be the downtime that an earlier
// run has seen. Otherwise a few lost packets before and after a restart would look like a long downtime.
const confirmFor = 500 * time.Millisecond

// readProbes reads the path from its probes alone.
func (p *Path) readProbes(f *Facts) {
	s, m := &p.Obs.Summary, p.State

	p.Interval = p.Obs.Interval
	if p.Interval <= 0 {
		p.Interval = probe.DefaultInterval
	}

	if m.Remote != p.Obs.Remote {
		m.Remote = p.Obs.Remote
		m.Heard = false
		m.Route = route.Route{}
		m.TTL = 0
		m.Distance, m.Baseline = distanceState{}, nil
	}
	m.Heard = m.Heard || s.EverHeard
	p.Heard = m.Heard

	if p.Obs.Err == "" || p.Obs.Blind {
		m.ErrSince = time.Time{}
	} else if m.ErrSince.IsZero() {
		m.ErrSince = f.Now
	}

	p.findDowntime(f)
	p.steadyDirection(f)

	seenByEarlierRun := p.Out && p.Since.Before(f.Started)
	if seenByEarlierRun && s.Total.Received > 0 {
		p.Since = f.Started
	}
	p.recordDowntime(f.Now)
	if seenByEarlierRun && f.Ago(f.Started) < confirmFor {
		p.Since = f.Started
	}

	p.Gap = max(0, f.Ago(p.Since)-f.Ago(m.backAt))
	p.LongOut = p.Out && p.Gap >= f.WarnAfter(p.Interval)
}

// findDowntime decides whether the path is out, or whether a stall of this host hides its state.
func (p *Path) findDowntime(f *Facts) {
	s, m := &p.Obs.Summary, p.State
	overdue := s.Unanswered >= 2

	// A blind agent that never received an answer on the path has not seen it fail either.
	wasOut := m.Out && p.Heard && (s.EverHeard || !p.Obs.Blind)

	switch {
	case !m.ErrSince.IsZero():
		// This node cannot even send on the path.
		p.setOut(m.ErrSince, checker.DirectionUnknown)
		if p.Heard && delivers(s.Backward, p.Interval) {
			p.Direction = checker.DirectionForward
		}
		if !s.Downtime.Since.IsZero() {
			p.Since = instants.Earlier(p.Since, s.Downtime.Since)
		}

	case !p.Obs.Blind && !s.Downtime.HostPaused && p.byChance:
		// The packet loss of the path explains the missing answers: see stutter.go.

	case wasOut && p.stillOut(f):
		p.setOut(m.OutSince, checker.DirectionUnknown)
		if overdue && !s.Downtime.HostPaused {
			p.Direction = deadDirection(s, p.Interval)
		}

	case p.Obs.Blind, overdue && s.Downtime.HostPaused:
		// This host has stalled or cannot probe, so the missing answers say nothing about the path.
		p.HostStalled = true
		m.stalledSince = cmp.Or(m.stalledSince, s.Downtime.Since, f.Now)

	case overdue && p.Heard:
		// On a slow path, answers arrive for a whole round trip after the first missing probe was sent.
		sent := cmp.Or(s.Downtime.Since, f.Now.Add(-s.Downtime.For))
		p.setOut(instants.Later(sent, s.LastReply), deadDirection(s, p.Interval))
	}

	answered := s.Unanswered == 0 && !p.Obs.Blind
	if p.Out || answered {
		m.stalledSince = time.Time{}
	}
}

func (p *Path) setOut(since time.Time, direction checker.Direction) {
	p.Out = true
	p.Since = since
	p.Direction = direction
}

// A downtime ends after backAnswers answers in a row over at least backIntervals intervals. A single reply during a
// blackout does not end it.
const (
	backAnswers   = 3
	backIntervals = 3
)

// stillOut counts the answers on a path that was out, and reports whether they are too few to end the downtime. Silence
// attributed to a stall of this host does not prove that the path works.
func (p *Path) stillOut(f *Facts) bool {
	s, m := &p.Obs.Summary, p.State
	if s.Unanswered >= 2 || s.Total.Received < m.received {
		m.backAt = time.Time{}
		m.received = s.Total.Received
		return true
	}

	m.backAt = cmp.Or(m.backAt, f.Now)
	tooFew := s.Total.Received-m.received < backAnswers
	tooShort := f.Ago(m.backAt) < backIntervals*p.Interval

	return s.Unanswered > 0 || tooFew || tooShort
}

// steadyDirection reports a one-way downtime only after its direction has been stable for a few intervals. When any downtime ends,
// the peer's probes arrive a moment before its answers, which looks one-way.
func (p *Path) steadyDirection(f *Facts) {
	m := p.State
	if p.Obs.Err != "" {
		m.direction = checker.DirectionNone
		return
	}

	if p.Direction != m.direction {
		m.direction = p.Direction
		m.directionSince = f.Now
	}

	oneWay := p.Direction == checker.DirectionForward || p.Direction == checker.DirectionBackward
	if oneWay && f.Ago(m.directionSince) < 4*p.Interval {
		p.Direction = checker.DirectionUnknown
	}
}

// delivers reports whether packets are known to arrive in one direction.
func delivers(d stats.Direction, interval time.Duration) bool { return d.Known && d.Gap < 3*interval }

// deadDirection returns which direction of a path with a downtime is dead.
func deadDirection(s *stats.Summary, interval time.Duration) checker.Direction {
	switch {
	case delivers(s.Backward, interval):
		return checker.DirectionForward
	case delivers(s.Forward, interval):
		return checker.DirectionBackward
	case s.Forward.Known && s.Backward.Known:
		return checker.DirectionBoth
	}
	return checker.DirectionUnknown
}

// recordDowntime keeps the downtime for the next Step.
func (p *Path) recordDowntime(now time.Time) {
	m := p.State
	switch {
	case m.Out && !p.Out:
		m.Recovered = now
	case p.Out && !m.Out:
		m.received = p.Obs.Summary.Total.Received
	}

	m.Out = p.Out
	m.OutSince = p.Since
	if !p.Out {
		m.backAt = time.Time{}
	}
}

// failed reports whether the path is out, and is not merely without an agent at its other end.
func (p *Path) failed() bool { return p.Out && (p.Heard || p.Obs.Err != "") }
