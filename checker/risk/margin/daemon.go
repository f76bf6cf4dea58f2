package margin

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// daemon is the last status of the local Corosync.
type daemon struct {
	stopped bool
	members []uint32 // nil: unknown
	joins   []uint32 // how often each member has joined, in the same order
	ring    formed
	losses  uint64
	counted bool // losses is valid
	token   corosync.TokenEvents
	first   time.Time // of the first status; lines of the log from before it are no news
	started time.Time // when it was last seen in the ring of its own with which it starts; zero: it was not
	joined  bool      // it has had another member since it started
}

// joinWithin is how long a Corosync that has started may wait for the token while it joins the others.
const joinWithin = 15 * time.Second

// formed is a ring, its voters, and how often its members had joined when it was first seen.
type formed struct {
	id            corosync.RingID
	voters, joins []uint32
}

// changes is what has changed since the last status.
type changes struct {
	members  bool
	ring     bool
	again    bool // the new ring has the same members, so the last one lost its token
	losses   int
	lost     bool // according to the log
	warnings int
	gap      time.Duration // since the last token
}

// read processes a status. A stale one changes nothing; a stopped daemon has no ring.
func (d *daemon) read(s *corosync.Status) (n changes) {
	d.first = cmp.Or(d.first, s.At)

	switch {
	case s.Daemon == corosync.DaemonStopped, s.Daemon == corosync.DaemonAbsent:
		*d = daemon{stopped: true, token: s.TokenAt, first: d.first}
		return n
	case s.Daemon != corosync.DaemonRunning, s.Stale:
		return n
	}
	d.stopped = false
	isNew := func(logged, known time.Time) bool { return !logged.Equal(known) && !logged.Before(d.first) }
	if isNew(s.TokenAt.Warned, d.token.Warned) {
		n.warnings = 1
	}
	n.lost = isNew(s.TokenAt.Lost, d.token.Lost)
	d.token = s.TokenAt
	if s.SRP.Known {
		if d.counted && s.SRP.OperationalTokenLost > d.losses {
			n.losses = int(s.SRP.OperationalTokenLost - d.losses)
		}
		if d.counted && s.RingID == d.ring.id { // otherwise the count is from before the ring formed
			n.gap = s.SRP.TimeSinceToken
		}
		d.losses, d.counted = s.SRP.OperationalTokenLost, true
	}

	var members, joins []uint32
	for _, m := range slices.SortedFunc(slices.Values(s.Members), func(a, b corosync.Member) int { return cmp.Compare(a.ID, b.ID) }) {
		if m.Joined {
			members, joins = append(members, m.ID), append(joins, m.JoinCount)
		}
	}
	if len(members) > 0 {
		n.members = !slices.Equal(members, d.members)
		d.members, d.joins = members, joins
	}

	d.joined = d.joined || len(d.members) > 1
	if len(d.members) == 1 && !d.joined {
		d.started = s.At
	}
	if !d.started.IsZero() && s.At.Sub(d.started) < joinWithin { // That wait says nothing about the network.
		n.gap, n.warnings = 0, 0
	}

	if s.RingID.Rep == 0 || s.RingID == d.ring.id {
		return n
	}
	old := d.ring
	d.ring = formed{id: s.RingID, joins: d.joins}
	for _, v := range s.Quorum.Votes {
		d.ring.voters = append(d.ring.voters, v.ID)
	}
	n.ring = old.id.Rep != 0
	// If the next ring has the same voters, and none of them has joined again, the last one lost its token. Another node may have noticed first and
	// started the new ring, so that the local daemon counted no loss. Voters are compared because members and the ring are reported at different times.
	n.again = n.ring && len(old.voters) > 0 && slices.Equal(old.voters, d.ring.voters) && slices.Equal(old.joins, d.joins) && s.RingID == old.id.Next()
	return n
}

// tokenLog is what the local Corosync reported about its token, in the time of the trace.
type tokenLog struct {
	answered time.Duration   // time of the last valid status
	followed bool            // its log is followed
	since    time.Duration   // start of the log
	lost     []time.Duration // recent token losses and new rings
	warned   []time.Duration // recent warnings that the token has not been received for 75 % of its timeout
	checked  int             // number of warnings that have been compared with the rings
}

// add records a status.
func (l *tokenLog) add(now, start time.Time, s *corosync.Status, n changes) {
	at := now.Sub(start)
	if s.Daemon == corosync.DaemonRunning && !s.Stale && s.SRP.Known {
		l.answered = at
	}
	l.followed, l.since = !s.LogSince.IsZero(), s.LogSince.Sub(start)
	if n.ring || n.lost || n.losses > 0 {
		l.lost = appendRecent(l.lost, at)
	}
	if n.warnings > 0 {
		const late = 2 * time.Second                                   // log lines can be late: some have whole seconds
		if ago := now.Sub(s.TokenAt.Warned); ago >= 0 && ago <= late { // otherwise the clock of the log differs
			at -= ago
		}
		if len(l.warned) == maxRecent {
			l.checked = max(0, l.checked-1)
		}
		l.warned = appendRecent(l.warned, at)
	}
}

// kept reports whether the token was certainly not lost around at.
func (l *tokenLog) kept(at, token time.Duration) bool {
	const reportDelay = 2 * time.Second // a running Corosync reports a loss within this time
	return l.answered >= at+reportDelay && !slices.ContainsFunc(l.lost, func(t time.Duration) bool { return t > at-token && t < at+hindsight })
}

// quiet reports whether Corosync certainly did not warn around at.
func (l *tokenLog) quiet(at, slack time.Duration) bool {
	return l.followed && l.since <= at-slack && l.answered >= at && !around(l.warned, at, slack)
}

// due returns the oldest unchecked warning up to at, and marks it as checked.
func (l *tokenLog) due(at time.Duration) (warned time.Duration, ok bool) {
	if l.checked >= len(l.warned) || l.warned[l.checked] > at {
		return 0, false
	}
	l.checked++
	return l.warned[l.checked-1], true
}

// around reports whether one of the instants is near at.
func around(times []time.Duration, at, slack time.Duration) bool {
	return slices.ContainsFunc(times, func(t time.Duration) bool { return (t - at).Abs() <= slack })
}
