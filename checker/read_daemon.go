package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// localDaemon is the state of the local Corosync, with its history.
type localDaemon struct {
	daemonState

	fresh   bool      // It runs, and its answers are current.
	linksAt time.Time // When knet's link states were read.
	members []uint32  // The joined members, ascending, or nil if they are unknown.

	// quorum is the state of votequorum. Known is false unless it is current.
	quorum corosync.QuorumStatus

	// These describe what has changed since the last Step.
	seenBefore bool // An earlier Step knew the state of the daemon.
	lossLogged bool // The log has a new loss of the token.
	tokenLost  bool // The log or the counter shows a loss that was not known.
	quorumLost bool // noQuorum has become true.
}

// daemonState is the history of the local Corosync.
type daemonState struct {
	state     corosync.Daemon
	since     time.Time // When the present state was first seen. It is zero if none was ever known.
	running   bool
	runningAt time.Time // When it was first seen running.
	seenStart bool      // This agent has seen it start.
	aloneAt   time.Time // When the node was last in no cluster.
	restarted time.Time // When a restart was last noticed.

	lost      uint64 // The last reading of OperationalTokenLost, if lostKnown.
	lostKnown bool
	lostAt    time.Time // When the last token was lost, according to the counter or the log.
	uncounted bool      // The log has a loss that the counter does not have yet.
	evidence  time.Time // The newest sign that the token is late or lost.
	logged    corosync.TokenEvents
	joins     joinState

	lastMembers []uint32
	membersAt   time.Time // When the members last changed.
	singleAt    time.Time // When it last had quorum as the only node of corosync.conf. It is zero once another has joined.

	lackedAt time.Time // When it was last seen without quorum.

	wasQuorate bool // It has had quorum since it started.
	noQuorum   bool // It has lost quorum, or has not found it within formTime.
	spareState
	shortfall shortfall
}

// formTime is how long a Corosync that has just started may be without quorum before that is critical.
const formTime = 30 * time.Second

// readDaemon evaluates the status of the local daemon and records its changes.
func readDaemon(f *facts, prev *daemonState) localDaemon {
	s := &f.in.Status
	d := localDaemon{
		daemonState: *prev,
		fresh:       s.Daemon == corosync.DaemonRunning && !s.Stale,
		linksAt:     cmp.Or(s.LinksAt, s.At),
	}
	if d.fresh {
		d.members = joinedMembers(s.Members)
		d.quorum = s.Quorum
	}

	if !slices.Equal(d.members, prev.lastMembers) {
		d.lastMembers = d.members
		d.membersAt = f.now
	}

	d.followRun(f)
	d.followToken(f)
	d.followQuorum(f)
	d.joins = d.joins.next(s, d.fresh, f.timers)
	d.countSpare(&f.in.Cluster)
	d.followShortfall()

	d.seenBefore = !prev.since.IsZero()
	d.lossLogged = !s.TokenAt.Lost.Equal(prev.logged.Lost)
	d.tokenLost = d.seenBefore && d.lostAt.After(prev.lostAt)
	d.quorumLost = d.noQuorum && !prev.noQuorum

	return d
}

// joinedMembers returns the ids of the joined members in ascending order, or nil if the list is empty.
func joinedMembers(members []corosync.Member) []uint32 {
	if len(members) == 0 {
		return nil
	}

	joined := make([]uint32, 0, len(members))
	for _, member := range members {
		if member.Joined {
			joined = append(joined, member.ID)
		}
	}
	slices.Sort(joined)

	return joined
}

// member reports whether a node is in the membership.
func (d *localDaemon) member(id uint32) Tri {
	switch {
	case d.members == nil:
		return Unknown
	case slices.Contains(d.members, id):
		return Yes
	}
	return No
}

// notRunning reports whether the daemon is known to be stopped, or still starting. One that hangs does run.
func (m *daemonState) notRunning() bool {
	return m.state == corosync.DaemonStopped || m.state == corosync.DaemonStarting
}

// followRun tracks the state of the daemon and detects restarts.
func (m *daemonState) followRun(f *facts) {
	s := &f.in.Status
	if s.Daemon == corosync.DaemonUnknown {
		return
	}
	if f.standalone {
		m.aloneAt = f.now
	}

	seen := !m.since.IsZero()
	if m.state != s.Daemon {
		m.state = s.Daemon
		m.since = f.now
	}

	running := s.Daemon == corosync.DaemonRunning
	counterReset := m.lostKnown && s.SRP.Known && s.SRP.OperationalTokenLost < m.lost
	if running && (!m.running || counterReset) {
		m.runningAt = f.now
		m.seenStart = seen
		if seen && (m.wasQuorate || m.lostKnown) {
			m.restarted = f.now
		}

		m.wasQuorate = false
		m.lostKnown = false
		m.uncounted = false
	}

	m.running = running || (m.running && s.Daemon != corosync.DaemonStopped)
}

// followToken collects evidence of a late or lost token: counters, age and log lines. The counter and the log both
// show each loss, and only the first of them counts. Two losses are at least a token timeout apart.
func (d *localDaemon) followToken(f *facts) {
	s := &f.in.Status
	counting := d.lostKnown

	if d.fresh && s.SRP.Known {
		if counting && s.SRP.OperationalTokenLost > d.lost {
			if !d.uncounted {
				d.lostAt = s.At
			}
			d.uncounted = false
		}

		d.lost = s.SRP.OperationalTokenLost
		d.lostKnown = true
		if s.SRP.TimeSinceToken >= f.timers.Late() {
			d.evidence = instants.Later(d.evidence, s.At)
		}
	}

	if !s.TokenAt.Lost.Equal(d.logged.Lost) {
		if at := loggedAt(s.TokenAt.Lost, f.now); at.Sub(d.lostAt) >= f.token/2 {
			d.lostAt = at
			d.uncounted = counting
		}
	}
	if !s.TokenAt.Warned.Equal(d.logged.Warned) {
		d.evidence = instants.Later(d.evidence, loggedAt(s.TokenAt.Warned, f.now))
	}

	d.logged = s.TokenAt
	d.evidence = instants.Later(d.evidence, d.lostAt)
}

// loggedAt converts the time of a new log line to the clock of now, because the wall clock of the log may have been
// stepped. Lines arrive at once, so a time that is more than two seconds old or in the future is wrong, and now
// replaces it.
func loggedAt(at, now time.Time) time.Time {
	if age := now.Sub(at); age > 0 && age < 2*time.Second {
		return now.Add(-age)
	}
	return now
}

// followQuorum tells a loss of quorum from a daemon that has just started and is still looking for the others.
func (d *localDaemon) followQuorum(f *facts) {
	if !d.quorum.Known {
		return
	}

	if !d.quorum.Quorate {
		d.lackedAt = f.now
	}

	d.wasQuorate = d.wasQuorate || d.quorum.Quorate
	nodeFailed := slices.ContainsFunc(f.in.Status.Departures, func(x corosync.Departure) bool { return x.Failed })
	shouldHave := d.wasQuorate || nodeFailed || d.startedInVain(f) || f.ago(d.runningAt) >= formTime

	switch {
	case len(d.members) > 1 && d.quorum.Quorate: // The members change first, and the votes a moment later.
		d.singleAt = time.Time{}
	case len(f.nodes) == 1 && d.quorum.Quorate:
		d.singleAt = f.now
	}

	// The first node has no quorum from the moment at which the second is added until that one's Corosync has started.
	awaitsSecond := f.within(d.singleAt, formTime)
	d.noQuorum = !d.quorum.Quorate && shouldHave && !awaitsSecond
}

// startedInVain reports whether a Corosync that has started during a fault has nobody left to join. Unlike at a planned
// start, there is then no reason to wait for quorum.
func (d *localDaemon) startedInVain(f *facts) bool {
	// The bulletins and the vote of the quorum device take that long to arrive.
	const heardWithin = 1500 * time.Millisecond

	mayJoin := func(v *PeerView) bool { return f.current(v) && v.Corosync && d.member(v.Node) != Yes }
	waited := f.ago(d.membersAt) >= heardWithin && d.decided(d.members)

	return f.inFault && waited && !slices.ContainsFunc(f.views, mayJoin)
}
