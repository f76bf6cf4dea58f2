package margin

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// LinkReport is the state of a link at a moment, as knet on one of its nodes reported it.
type LinkReport struct {
	From, To  uint32 // From reported it
	Link      int
	Connected bool
	For       time.Duration // time since the last change; 0: unknown
	Counted   bool          // Downs is valid
	Downs     uint64        // how often the link has gone down since the daemon started
	At        time.Time
}

// linkLog stores what both ends of all links reported, as long as the held rings need it. It numbers nodes and links as the model does.
type linkLog struct {
	cluster *model.Cluster
	ends    []linkEnd    // by Cluster.PathNumber
	changes []linkChange // not taken yet, oldest first
}

// linkChange is a link that went down or came up at one end.
type linkChange struct {
	at             time.Duration // in the time of the trace
	from, to, link int
	up             bool
}

// linkEnd is what one end of a link reported.
type linkEnd struct {
	known       bool
	since, last time.Duration // reported without a gap from since to last
	turned      time.Duration // last known change
	connected   bool
	counted     bool // downs is valid
	downs       uint64
	early       bool    // the last time that the link went down is not in downs yet
	spans       [4]span // the last times that the link was down
	n           int     // number of spans so far
}

// span is a period in which a link was down. to is endless until the link is up again.
type span struct{ from, to time.Duration }

const endless = 1<<63 - 1

func newLinkLog(c *model.Cluster) linkLog {
	return linkLog{cluster: c, ends: make([]linkEnd, len(c.Nodes)*len(c.Nodes)*len(c.Links))}
}

func (l *linkLog) end(from, to, link int) *linkEnd {
	return &l.ends[(from*len(l.cluster.Nodes)+to)*len(l.cluster.Links)+link]
}

// add records a report. It ignores unknown nodes and links, and reports that are older than the last one or the trace.
func (l *linkLog) add(r *LinkReport, at time.Duration) {
	from, to, link := l.cluster.Index(r.From), l.cluster.Index(r.To), l.cluster.LinkIndex(r.Link)
	if from < 0 || to < 0 || link < 0 || at < 0 {
		return
	}
	e := l.end(from, to, link)
	if e.known && at <= e.last {
		return
	}
	down, up := e.add(r, at)
	for _, c := range [...]linkChange{{down, from, to, link, false}, {up, from, to, link, true}} {
		if c.at > 0 {
			i := len(l.changes)
			for i > 0 && l.changes[i-1].at > c.at {
				i--
			}
			l.changes = slices.Insert(l.changes, i, c)
		}
	}
}

// add records a report, and returns when the link went down and came up since the last one. A result is 0 if that did not happen. If the
// report lacks the time of the change, the midpoint between the two reports is used.
func (e *linkEnd) add(r *LinkReport, at time.Duration) (down, up time.Duration) {
	const (
		maxSilence = 3 * time.Second     // after a longer time without reports the state in between is unknown
		minDown    = totem.HeartbeatTick // a link that went down and came up between two reports was down for at least this long
	)
	if !e.known || at-e.last > maxSilence {
		*e = linkEnd{known: true, since: at, last: at, turned: at, connected: r.Connected, counted: r.Counted, downs: r.Downs}
		if !r.Connected {
			e.open(at)
		}
		return 0, 0
	}
	turn, exact := e.turn(r, at)
	counted := r.Counted && e.counted && r.Downs > e.downs
	switch {
	case e.connected && !r.Connected:
		down, e.early = turn, !counted
	case !e.connected && r.Connected:
		up = turn
	case e.connected && (counted && !e.early || exact): // the link went down and came up again
		down, up, e.early = max(turn-minDown, e.turned+1), turn, !counted
	}
	if counted && down == 0 {
		e.early = false
	}
	if down > 0 {
		e.open(down)
	}
	if up > 0 {
		e.spans[(e.n-1)%len(e.spans)].to = up
	}
	e.turned = max(e.turned, down, up)
	e.last, e.connected, e.counted, e.downs = at, r.Connected, r.Counted, r.Downs
	return down, up
}

// turn returns when the link last changed, if it has changed since the last report. exact is true if the report contains the time of a new change.
func (e *linkEnd) turn(r *LinkReport, at time.Duration) (turn time.Duration, exact bool) {
	const same = 50 * time.Millisecond // two reports of one change differ by less, because bulletins take different times
	if t := at - r.For; r.For > 0 && t > e.turned+same {
		return t, true
	}
	return max((e.last+at+1)/2, e.turned+1), false // never 0
}

func (e *linkEnd) open(at time.Duration) {
	e.spans[e.n%len(e.spans)] = span{at, endless}
	e.n++
}

// state returns the state of the link at an instant. It is unknown without reports around that time.
func (e *linkEnd) state(at time.Duration) (up, known bool) {
	if !e.known || at < e.since || at > e.last {
		return false, false
	}
	for i := max(0, e.n-len(e.spans)); i < e.n; i++ {
		if s := &e.spans[i%len(e.spans)]; s.from <= at && at < s.to {
			return false, true
		}
	}
	return true, true
}

// down returns the ends of links that were down at an instant.
func (l *linkLog) down(at time.Duration) []linkChange {
	var out []linkChange
	for from := range l.cluster.Nodes {
		for to := range l.cluster.Nodes {
			for link := range l.cluster.Links {
				if up, known := l.end(from, to, link).state(at); known && !up {
					out = append(out, linkChange{at: at, from: from, to: to, link: link})
				}
			}
		}
	}
	return out
}

// take removes and returns the changes up to an instant.
func (l *linkLog) take(until time.Duration) []linkChange {
	n := 0
	for n < len(l.changes) && l.changes[n].at <= until {
		n++
	}
	taken := l.changes[:n]
	l.changes = l.changes[n:]
	return taken
}
