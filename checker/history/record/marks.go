package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// linkMark is the last state of a link according to knet.
type linkMark struct {
	connected bool
	downs     uint64
}

// recordNodes returns the nodes of a corosync.conf with their sites.
func recordNodes(c *Cluster) []trace.Node {
	var out []trace.Node
	for _, n := range c.Config.Nodes {
		site := cmp.Or(c.Sites[n.Name], c.Sites[fmt.Sprint(n.ID)])
		out = append(out, trace.Node{ID: n.ID, Name: n.Name, Site: site})
	}

	slices.SortFunc(out, func(a, b trace.Node) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// addMark inserts a mark by time: lines from Corosync's log can be late.
func (r *Recorder) addMark(m trace.Mark) {
	m.At = max(m.At, 0)
	marks := r.record.Marks
	i := len(marks)
	for i > 0 && marks[i-1].At > m.At {
		i--
	}
	r.record.Marks = slices.Insert(marks, i, m)
}

// markDaemon adds what Corosync logged about its token, its ring and its links.
func (r *Recorder) markDaemon(now time.Time, s corosync.Status) {
	old := r.status
	first := old.At.IsZero()
	add := func(at time.Time, kind, text string) {
		since := min(at.Sub(r.grid.Begin), now.Sub(r.grid.Begin))
		r.addMark(trace.Mark{At: since, Node: r.record.Author, Kind: kind, Text: text})
		if kind == trace.KindTokenLost || kind == trace.KindMembership {
			r.open.extend(now, kind)
		}
	}

	if at, isNew := r.logged(now, s.TokenAt.Warned, old.TokenAt.Warned); isNew {
		add(at, trace.KindTokenWarning, "Corosync: token has not been received")
	}
	if at, isNew := r.logged(now, s.TokenAt.Lost, old.TokenAt.Lost); isNew {
		add(at, trace.KindTokenLost, "Corosync: a processor failed, forming new configuration")
	}

	newRing := s.RingID != old.RingID && s.RingID.Seq > 0 && old.RingID.Seq > 0
	if !first && s.Daemon == corosync.DaemonRunning && newRing {
		add(s.At, trace.KindMembership, fmt.Sprintf("ring %s of %s", s.RingID, r.members(s)))
	}

	for i := range s.Links {
		r.markLink(&s.Links[i], func(kind, text string) { add(cmp.Or(s.LinksAt, s.At), kind, text) })
	}
}

// logLag is the largest age of a log line. Older ones are late, or the log uses another clock.
const logLag = 2 * time.Second

// logged converts a time in Corosync's log to an instant of the record. It returns false if it equals the old one, or is
// from before the record.
func (r *Recorder) logged(now, at, old time.Time) (placed time.Time, isNew bool) {
	first := r.status.At.IsZero()
	if at.IsZero() || at.Equal(old) || (first && at.Before(r.grid.Begin)) {
		return time.Time{}, false
	}

	if age := now.Sub(at); age >= 0 && age < logLag {
		return now.Add(-age), true
	}
	return now, true
}

// members returns the names of the joined nodes.
func (r *Recorder) members(s corosync.Status) string {
	var names []string
	for _, m := range s.Members {
		if m.Joined {
			names = append(names, r.name(m.ID))
		}
	}
	return strings.Join(names, ", ")
}

func (r *Recorder) name(id uint32) string {
	for _, n := range r.record.Nodes {
		if n.ID == id && n.Name != "" {
			return n.Name
		}
	}
	return fmt.Sprint(id)
}

func (r *Recorder) markLink(l *corosync.LinkStatus, add func(kind, text string)) {
	key := linkKey{l.Node, l.Link}
	old, known := r.links[key]
	r.links[key] = linkMark{l.Connected, l.DownCount}
	if !known {
		return
	}

	if l.DownCount > old.downs || (old.connected && !l.Connected) {
		add(trace.KindLinkDown, fmt.Sprintf("knet: link %d to %s down", l.Link, r.name(l.Node)))
	}
	if l.Connected && (!old.connected || l.DownCount > old.downs) {
		add(trace.KindLinkUp, fmt.Sprintf("knet: link %d to %s up", l.Link, r.name(l.Node)))
	}
}

// mark adds what Corosync logged since the last call, and incidents that opened, changed their severity or ended.
func (r *Recorder) mark(now time.Time, status corosync.Status, rep *checker.Report) {
	if !status.At.Equal(r.status.At) {
		r.markDaemon(now, status)
		r.status = status
	}

	at := now.Sub(r.grid.Begin)
	for i := range rep.Incidents {
		x := &rep.Incidents[i]
		if slices.ContainsFunc(x.Resets, func(c outage.Reset) bool { return c.Node == rep.Node.ID && c.Running() }) {
			r.open.extend(now, x.Key)
		}
		if x.Severity == checker.Critical && now.Sub(x.Paged) < time.Second {
			r.open.extend(now, x.Key)
		}
		if r.severities[x.Key] != x.Severity {
			r.severities[x.Key] = x.Severity
			text := x.Severity.String() + " " + x.Key + ": " + x.Title.String()
			r.addMark(trace.Mark{At: at, Node: r.record.Author, Kind: trace.KindFinding, Text: text})
		}
	}

	for key := range r.severities {
		continues := func(i checker.Incident) bool { return i.Key == key || slices.Contains(i.Former, key) }
		if !slices.ContainsFunc(rep.Incidents, continues) {
			delete(r.severities, key)
			r.addMark(trace.Mark{At: at, Node: r.record.Author, Kind: trace.KindCleared, Text: key})
		}
	}
}
