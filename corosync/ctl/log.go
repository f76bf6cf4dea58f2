package ctl

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// departures records from Corosync's log which nodes left the membership, and how.
type departures struct {
	known  []corosync.Departure // replaced, never modified, because a Status shares it
	newest []corosync.Departure // of the newest ring; the next line shows how they left
}

// add handles the next line. "A new membership (1.2f) was formed. Members left: 4 5" is followed directly by "Failed to
// receive the leave message. failed: 4 5", or by any other line if the nodes left cleanly (exec/totemsrp.c
// memb_state_operational_enter).
func (d *departures) add(e logs.Event) {
	if e.Kind == logs.CorosyncStart {
		*d = departures{}
		return
	}
	if len(d.newest) > 0 {
		failed := e.IDs("failed")
		for i := range d.newest {
			d.newest[i].Failed = slices.Contains(failed, d.newest[i].Node)
		}
		d.known = slices.Concat(d.known, d.newest)
		slices.SortFunc(d.known, func(a, b corosync.Departure) int { return cmp.Compare(a.Node, b.Node) })
		d.newest = nil
	}
	if e.Kind != logs.NewMembership {
		return
	}
	joined, left := e.IDs("joined"), e.IDs("left")
	d.known = slices.DeleteFunc(slices.Clone(d.known), func(k corosync.Departure) bool {
		return slices.Contains(joined, k.Node) || slices.Contains(left, k.Node)
	})
	for _, node := range left {
		if !slices.Contains(joined, node) { // otherwise it has already returned
			d.newest = append(d.newest, corosync.Departure{Node: node, At: e.At})
		}
	}
}

// backlogLines is the number of old log lines read at first. They show how the missing nodes left. They arrive in a burst,
// which ends with the first line newer than the reading, after backlogPause without a line, or, if they have no times, after backlogTimeout.
const (
	backlogLines   = "1000"
	backlogPause   = time.Second
	backlogTimeout = 5 * time.Second
)

// logLate is the age from which a line no longer describes the present. The counters and links are read instead.
const logLate = 2 * time.Second

// linkEventPause is the minimum time between two readings of the links that are triggered by log messages.
const linkEventPause = 200 * time.Millisecond

// onLog handles a line of Corosync's log. Lines older than the stream are only used to find out which nodes left.
func (l *loop) onLog(e logs.Event, now time.Time) {
	switch e.Kind { // these messages prove that the log level includes "Token has not been received"
	case logs.NewMembership, logs.TokenLate, logs.TokenLost, logs.LinkDown, logs.LinkUp, logs.LinkReset:
		if l.cur.LogSince.IsZero() {
			l.cur.LogSince, l.dirty = now, true
		}
	}

	switch e.Kind {
	case logs.LinkDown, logs.LinkUp, logs.LinkReset:
		l.linksLogged = true
	case logs.CorosyncStart: // The new daemon may have another level.
		l.distrustLog(now)
	}

	old := l.predatesStream(e, now)
	if e.At.IsZero() && !old {
		e.At = now
	}
	l.departures.add(e)
	if old {
		return
	}
	l.backlogUntil = now
	l.endBacklog(now)
	switch e.Kind {
	case logs.CorosyncStart:
		l.jobs.want(jobPing, now)
	case logs.CorosyncStop, logs.CorosyncExit: // it stops responding a second before it exits
		l.cur.Ended = e.Kind == logs.CorosyncStop || strings.HasSuffix(e.Text, "exiting normally")
		l.dirty = true
		l.jobs.want(jobPing, now)
	}
	if now.Sub(e.At) < logLate {
		l.tokenEvent(e)
	}
	if !l.running() {
		return
	}
	switch e.Kind {
	case logs.TokenLost:
		l.jobs.want(jobSRP, now)
	case logs.NewMembership, logs.Synchronized, logs.QuorumGained, logs.QuorumLost, logs.DeviceLost:
		l.jobs.want(jobQuorum, now)
	case logs.ConfigReload:
		l.jobs.want(jobRuntime, now.Add(reloadSettle))
	case logs.LinkDown, logs.LinkUp, logs.LinkReset:
		l.jobs.want(jobLinks, l.linkRead.Add(linkEventPause))
		if now.Sub(e.At) < logLate {
			l.linkEvent(e.ID("node"), e.Int("link"), e.Kind != logs.LinkDown, now)
		}
	}
}

// predatesStream reports whether a line was written before the stream began, however late it arrives, and waits for more
// such lines. It compares ages, so that a clock that was set back does not make new lines old.
func (l *loop) predatesStream(e logs.Event, now time.Time) bool {
	begun := l.streams[streamLog].started
	if e.At.IsZero() && !now.Before(l.backlogUntil) || !e.At.IsZero() && now.Sub(e.At) < now.Sub(begun) {
		return false
	}

	l.backlogUntil = now.Add(backlogPause)
	if e.At.IsZero() { // Only the time of its arrival tells.
		l.backlogUntil = now.Add(min(backlogPause, begun.Add(backlogTimeout).Sub(now)))
	}
	return true
}

// tokenEvent notes a line about a late or lost token.
func (l *loop) tokenEvent(e logs.Event) {
	switch e.Kind {
	case logs.TokenLate:
		l.cur.TokenAt.Warned, l.dirty = e.At, true
	case logs.TokenLost:
		l.cur.TokenAt.Lost, l.dirty = e.At, true
	}
}

// endBacklog publishes the departures once the old log lines are read; until then a node may prove to have returned.
func (l *loop) endBacklog(now time.Time) {
	if l.backlogUntil.IsZero() || now.Before(l.backlogUntil) {
		return
	}
	l.backlogUntil = time.Time{}
	if !slices.Equal(l.cur.Departures, l.departures.known) {
		l.cur.Departures, l.dirty = l.departures.known, true
	}
}

// linkEvent sets a link's state from a log message.
func (l *loop) linkEvent(node uint32, link int, up bool, now time.Time) {
	i := slices.IndexFunc(l.cur.Links, func(k corosync.LinkStatus) bool { return k.Node == node && k.Link == link })
	if i < 0 || l.cur.Links[i].Connected == up {
		return
	}
	links := slices.Clone(l.cur.Links)
	links[i].Connected = up
	l.cur.Links, l.cur.LinksAt, l.dirty = links, now, true
}
