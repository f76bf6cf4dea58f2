package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// localDaemon is the state of the local Corosync, with its history.
type localDaemon struct {
	daemonState

	Fresh   bool      // It runs, and its answers are current.
	LinksAt time.Time // When knet's link states were read.
	Members []uint32  // The joined members, ascending, or nil if they are unknown.

	// Quorum is the state of votequorum. Known is false unless it is current.
	Quorum corosync.QuorumStatus

	// These describe what has changed since the last Step.
	SeenBefore bool // An earlier Step knew the state of the daemon.
	lossLogged bool // The log has a new token timeout.
	TokenLost  bool // The log or the counter shows a new token timeout.
	quorumLost bool // NoQuorum has become true.
}

// daemonState is the history of the local Corosync.
type daemonState struct {
	state     corosync.Daemon
	Since     time.Time // When the present state was first seen. It is zero if none was ever known.
	running   bool
	RunningAt time.Time // When it was first seen running.
	SeenStart bool      // This agent has seen it start.
	AloneAt   time.Time // When the node was last in no cluster.
	Restarted time.Time // When a restart was last noticed.

	Lost      uint64 // The last reading of OperationalTokenLost, if lostKnown.
	lostKnown bool
	LostAt    time.Time // When the last token was lost, according to the counter or the log.
	uncounted bool      // The log has a loss that the counter does not have yet.
	Evidence  time.Time // The newest sign that the token is late or lost.
	logged    corosync.TokenEvents
	Joins     joinState

	lastMembers []uint32
	membersAt   time.Time // When the members last changed.
	singleAt    time.Time // When it last had quorum as the only node of corosync.conf. It is zero once another has joined.

	lackedAt  time.Time // When it was last seen without quorum.
	quorateAt time.Time // When it was last seen with quorum.

	wasQuorate bool // It has had quorum since it started.
	NoQuorum   bool // It has lost quorum, or has not found it within QuorumAfterStart.
	spareState
	shortfall shortfall
}

// QuorumAfterStart is how long a Corosync that has just started may be without quorum before that is critical.
const QuorumAfterStart = 30 * time.Second

// readDaemon evaluates the status of the local daemon and records its changes.
func readDaemon(f *Facts, prev *daemonState) localDaemon {
	s := &f.In.Status
	d := localDaemon{
		daemonState: *prev,
		Fresh:       s.Daemon == corosync.DaemonRunning && !s.Stale,
		LinksAt:     cmp.Or(s.LinksAt, s.At),
	}
	if d.Fresh {
		d.Members = joinedMembers(s.Members)
		d.Quorum = s.Quorum
	}

	if !slices.Equal(d.Members, prev.lastMembers) {
		d.lastMembers = d.Members
		d.membersAt = f.Now
	}

	d.followRun(f)
	d.followToken(f)
	d.followQuorum(f)
	d.Joins = d.Joins.next(s, d.Fresh, f.Timers)
	d.countSpare(&f.In.Cluster)
	d.followShortfall()

	d.SeenBefore = !prev.Since.IsZero()
	d.lossLogged = !s.TokenAt.Lost.Equal(prev.logged.Lost)
	d.TokenLost = d.SeenBefore && d.LostAt.After(prev.LostAt)
	d.quorumLost = d.NoQuorum && !prev.NoQuorum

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

// Member reports whether a node is in the membership.
func (d *localDaemon) Member(id uint32) checker.Tri {
	switch {
	case d.Members == nil:
		return checker.Unknown
	case slices.Contains(d.Members, id):
		return checker.Yes
	}
	return checker.No
}

// NotRunning reports whether the daemon is known to be stopped, or still starting. One that hangs does run.
func (m *daemonState) NotRunning() bool {
	return m.state == corosync.DaemonStopped || m.state == corosync.DaemonStarting
}

// followRun tracks the state of the daemon and detects restarts.
func (m *daemonState) followRun(f *Facts) {
	s := &f.In.Status
	if s.Daemon == corosync.DaemonUnknown {
		return
	}
	if f.Standalone {
		m.AloneAt = f.Now
	}

	seen := !m.Since.IsZero()
	if m.state != s.Daemon {
		m.state = s.Daemon
		m.Since = f.Now
	}

	running := s.Daemon == corosync.DaemonRunning
	counterReset := m.lostKnown && s.SRP.Known && s.SRP.OperationalTokenLost < m.Lost
	if running && (!m.running || counterReset) {
		m.RunningAt = f.Now
		m.SeenStart = seen
		if seen && (m.wasQuorate || m.lostKnown) {
			m.Restarted = f.Now
		}

		m.wasQuorate = false
		m.lostKnown = false
		m.uncounted = false
	}

	m.running = running || (m.running && s.Daemon != corosync.DaemonStopped)
}

// followToken collects evidence of a late or lost token from the counters, the age of the token and the log. The counter and the log
// both show each token timeout, and only the earlier report counts. Two real timeouts are at least a token timeout apart.
func (d *localDaemon) followToken(f *Facts) {
	s := &f.In.Status
	counting := d.lostKnown

	if d.Fresh && s.SRP.Known {
		if counting && s.SRP.OperationalTokenLost > d.Lost {
			if !d.uncounted {
				d.LostAt = s.At
			}
			d.uncounted = false
		}

		d.Lost = s.SRP.OperationalTokenLost
		d.lostKnown = true
		if s.SRP.TimeSinceToken >= f.Timers.Late() {
			d.Evidence = instants.Later(d.Evidence, s.At)
		}
	}

	if !s.TokenAt.Lost.Equal(d.logged.Lost) {
		if at := loggedAt(s.TokenAt.Lost, f.Now); at.Sub(d.LostAt) >= f.Token/2 {
			d.LostAt = at
			d.uncounted = counting
		}
	}
	if !s.TokenAt.Warned.Equal(d.logged.Warned) {
		d.Evidence = instants.Later(d.Evidence, loggedAt(s.TokenAt.Warned, f.Now))
	}

	d.logged = s.TokenAt
	d.Evidence = instants.Later(d.Evidence, d.LostAt)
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

// followQuorum distinguishes a loss of quorum from a daemon that has just started and is still looking for the others.
func (d *localDaemon) followQuorum(f *Facts) {
	if !d.Quorum.Known {
		return
	}

	if d.Quorum.Quorate {
		d.quorateAt = f.Now
	} else {
		d.lackedAt = f.Now
	}

	d.wasQuorate = d.wasQuorate || d.Quorum.Quorate
	nodeFailed := slices.ContainsFunc(f.In.Status.Departures, func(x corosync.Departure) bool { return x.Failed })
	shouldHave := d.wasQuorate || nodeFailed || d.startedInVain(f) || f.Ago(d.RunningAt) >= QuorumAfterStart

	switch {
	case len(d.Members) > 1 && d.Quorum.Quorate: // The members change first, and the votes a moment later.
		d.singleAt = time.Time{}
	case len(f.Nodes) == 1 && d.Quorum.Quorate:
		d.singleAt = f.Now
	}

	// When a second node is added to a new cluster, the first has no quorum until the second has started Corosync. That is no fault.
	awaitsSecond := f.Within(d.singleAt, QuorumAfterStart)
	d.NoQuorum = !d.Quorum.Quorate && shouldHave && !awaitsSecond
}

// startedInVain reports whether a Corosync that has started during a fault has no reachable peer left to join. Unlike at a planned
// start, there is then no reason to wait before reporting the missing quorum.
func (d *localDaemon) startedInVain(f *Facts) bool {
	// The bulletins and the vote of the quorum device take that long to arrive.
	const heardWithin = 1500 * time.Millisecond

	mayJoin := func(v *checker.PeerView) bool { return f.Current(v) && v.Corosync && d.Member(v.Node) != checker.Yes }
	waited := f.Ago(d.membersAt) >= heardWithin && d.Decided(d.Members)

	return f.inFault && waited && !slices.ContainsFunc(f.Views, mayJoin)
}

const (
	// DaemonDown is how long a stopped or hanging Corosync is a warning before it is critical. A restart takes less.
	DaemonDown = 10 * time.Second

	// FirstStart is how long Corosync may take to start after a boot, or after the node has created or joined a
	// cluster.
	FirstStart = time.Minute

	// RestartShown is how long a restart of Corosync is reported.
	RestartShown = 5 * time.Minute
)
