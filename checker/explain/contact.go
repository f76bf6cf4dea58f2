package explain

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file finds who lost whom, on which link, and until when. network.go makes faults of that.

// down is a link that went down, or a member that vanished from a log that shows no links.
type down struct {
	*sign
	peer    uint32
	link    int
	whole   bool      // no other link to the peer was left
	up      time.Time // when the link came back; zero: the log does not show it
	back    *sign     // the line that shows up
	reached time.Time // when any link to the peer came back; zero: the log does not show it
}

// downKey is a link to a peer, as one node sees it.
type downKey struct {
	node, peer uint32
	link       int
}

func (d down) key() downKey { return downKey{d.node.id, d.peer, d.link} }

func (d down) pair() incident.Path { return incident.PathOf(d.node.id, d.peer, 0) }

// ofLink reports whether a line about a link shows the loss, and not only a line about the members.
func (d down) ofLink() bool { return d.Kind == logs.LinkDown }

// briefDowntime is the time within which a link that only lost some heartbeats is back.
const briefDowntime = 15 * time.Second

func (d down) brief() bool { return !d.up.IsZero() && d.up.Sub(d.At) < briefDowntime }

// findDowns returns the losses of contact that a node logged. The members say little about paths, because one bad path
// makes others leave, too. So they count only if no log has a line about a link at that time, as with Corosync 2.
func (l *Logs) findDowns(n *node) (out []down) {
	const (
		ringTakes = 90 * time.Second // from a link's failure to the new ring, with long timeouts
		knetTakes = 5 * time.Second  // knet can be slower than the ring
	)

	for _, s := range n.signs {
		switch s.Kind {
		case logs.LinkDown:
			if peer := s.ID("node"); peer != 0 {
				out = append(out, down{sign: s, peer: peer, link: s.Int("link"), whole: s.withoutLinks()})
			}

		case logs.LeaveMissing, logs.NewMembership:
			peers := s.IDs("failed")
			if s.Kind == logs.NewMembership && !s.around(time.Second, logs.LeaveMissing) && !s.cleanLeave() {
				peers = s.IDs("left")
			}
			showsLinks := func(o *node) bool { return o.has(s.At.Add(-ringTakes), s.At.Add(knetTakes), logs.LinkDown) }
			if len(peers) == 0 || slices.ContainsFunc(l.nodes, showsLinks) {
				continue
			}
			for _, peer := range peers {
				out = append(out, down{sign: s, peer: peer, whole: true})
			}
		}
	}
	for i := range out {
		out[i].findReturn()
	}
	return out
}

// withoutLinks reports whether knet had no link to the peer of a line at that moment.
func (s *sign) withoutLinks() bool {
	return slices.ContainsFunc(s.node.between(s.At.Add(-time.Second), s.At.Add(time.Second), logs.NoLinks),
		func(o *sign) bool { return o.ID("node") == s.ID("node") })
}

// cleanLeave reports whether nodes left a ring with notice: the ring formed without a lost token, and the list of members
// follows without the line about a missing notice.
func (s *sign) cleanLeave() bool {
	n := s.node
	if s.Value("left") == "" || s.Value("joined") != "" {
		return false
	}
	withNotice := !s.around(time.Second, logs.LeaveMissing) && n.has(s.At, s.At.Add(30*time.Second), logs.Members)
	failedFirst := n.has(s.At.Add(-90*time.Second), s.At, logs.TokenLost, logs.TokenLate, logs.NoLinks) || s.lostLinkFirst()
	return withNotice && !failedFirst
}

// lostLinkFirst reports whether a link to a node that left a ring had gone down just before, and no line shows a link to
// it afterwards. A node that is shut down leaves first.
func (s *sign) lostLinkFirst() bool {
	lost := false
	for _, o := range s.node.between(s.At.Add(-nearby), s.At.Add(-time.Second), logs.LinkDown, logs.LinkUp, bestLink) {
		if slices.Contains(s.IDs("left"), o.ID("node")) {
			lost = o.Kind == logs.LinkDown
		}
	}
	return lost
}

// keptOut reports whether the node lost members to which its links stayed up, and tried again and again to form a ring
// with them. A peer that is dead does not cause that. One that runs, and still reaches the others, does.
func (d down) keptOut() bool {
	n := d.node
	rings := n.between(d.At, d.At.Add(nearby), logs.NewMembership)
	if !d.ofLink() || len(rings) < 4 || slices.ContainsFunc(rings[:4], func(s *sign) bool { return s.Value("joined") != "" }) {
		return false
	}
	return slices.ContainsFunc(rings[0].IDs("left"), func(id uint32) bool {
		return !slices.ContainsFunc(n.between(d.At.Add(-nearby), d.At.Add(nearby), logs.LinkDown, logs.NoLinks), func(s *sign) bool { return s.ID("node") == id })
	})
}

// longestDowntime is the time after which a lost link is a state of the cluster, and no longer the cause of other faults.
const longestDowntime = 24 * time.Hour

// lateReturn returns when the last of the links was back that a fault took down for longer than that, or zero if one of
// them did not come back.
func (f *fault) lateReturn() (at time.Time) {
	for _, d := range f.downs {
		if !d.up.IsZero() {
			continue
		}
		later := d.node.between(d.At.Add(longestDowntime), d.node.until(), logs.LinkUp, logs.NewMembership)
		i := slices.IndexFunc(later, func(s *sign) bool {
			sameLink := s.ID("node") == d.peer && (d.whole || s.Int("link") == d.link)
			return sameLink || f.costsQuorum() && slices.Contains(s.IDs("joined"), d.peer)
		})
		if i < 0 {
			return time.Time{}
		}
		at = instants.Later(at, later[i].At)
	}
	return at
}

// returns are the lines that show the links of a fault coming back.
func (f *fault) returns() (lines []*sign) {
	for _, d := range f.downs {
		lines = append(lines, one(d.back)...)
	}
	return lines
}

// findReturn finds when the link and the peer came back.
func (d *down) findReturn() {
	n := d.node
	gone := !d.ofLink() // A ring can hold without this path, so its members count only once the peer has left it.

	later := n.between(d.At, d.At.Add(longestDowntime))
	for _, s := range later[slices.Index(later, d.sign)+1:] {
		downAgain := s.Kind == logs.LinkDown && s.ID("node") == d.peer && s.Int("link") == d.link
		if downAgain && d.ofLink() && s.At.Sub(d.At) > clockNoise {
			return // The link was up in between, and the line that says when is missing.
		}

		linkUp := s.ID("node") == d.peer && s.showsLinkUp(d)
		joined := s.Kind == logs.NewMembership && slices.Contains(s.IDs("joined"), d.peer)
		if s.Kind == logs.Members && d.whole { // Extracts may have only this line.
			member := slices.Contains(s.IDs("nodes"), d.peer)
			joined = member && gone && s.At.Sub(d.At) > clockNoise
			gone = gone || !member
		}
		if (linkUp || joined) && d.reached.IsZero() {
			d.reached = s.At
		}

		sameLink := linkUp && (!d.ofLink() || s.Int("link") == d.link)
		if sameLink || joined && (!d.ofLink() || len(n.links) < 2) {
			d.up, d.back = s.At, s
			return
		}
	}
}

// showsLinkUp reports whether a line after a loss shows that its own link works. Corosync may skip the line that says so.
func (s *sign) showsLinkUp(after *down) bool {
	switch s.Kind {
	case logs.LinkUp:
		return true
	case logs.LinkReset: // Corosync resets all links when it starts or stops.
		return !s.around(clockNoise, logs.CorosyncStop, logs.CorosyncStart)
	case bestLink: // knet names a best link even if none is left, and extracts may lack the line that follows then.
		spare := !after.whole && len(s.node.links) > 1 && s.At.Sub(after.At) > time.Second
		justLost := slices.ContainsFunc(s.node.between(s.At.Add(-time.Second), s.At, logs.LinkDown),
			func(o *sign) bool { return o.ID("node") == after.peer && o.Int("link") == s.Int("link") })
		return spare && !justLost && !s.withoutLinks() && !s.around(clockNoise, logs.CorosyncStop, logs.CorosyncStart)
	}
	return false
}

// longerThanAMoment is the time that tells a state from a moment.
const longerThanAMoment = 3 * time.Second

// endured reports whether a line shows that the node was running, and still without its peer, some seconds later.
func (d down) endured() bool {
	n := d.node
	back := d.up
	if d.whole && !d.reached.IsZero() {
		back = d.reached
	}

	switch {
	case !d.ofLink():
		return n.has(d.At.Add(-2*nearby), d.At.Add(-longerThanAMoment), logs.TokenLost) || back.Sub(d.At) >= 2*longerThanAMoment
	case !back.IsZero():
		return back.Sub(d.At) >= 2*longerThanAMoment
	case !d.whole && n.until().Sub(d.At) >= briefDowntime:
		return true
	}
	return n.has(d.At.Add(longerThanAMoment), d.At.Add(2*nearby), logs.LeaveMissing, logs.QuorumLost, logs.PmxcfsNoQuorum, logs.LockLost,
		logs.WatchdogExpired, logs.TokenLate)
}

// outlastedRing reports whether the node formed a ring without its peer before the peer was back.
func (d down) outlastedRing() bool {
	until := d.At.Add(2 * nearby)
	if !d.reached.IsZero() {
		until = instants.Earlier(until, d.reached.Add(-1))
	}
	return slices.ContainsFunc(d.node.between(d.At.Add(-longerThanAMoment), until, logs.NewMembership), func(s *sign) bool {
		return slices.Contains(s.IDs("left"), d.peer) && !slices.Contains(s.IDs("joined"), d.peer)
	})
}

// noStall reports whether the node's log rules out that it had stalled itself. A node that continues after a stall logs
// the stall, and its links as down right after that. So its silence counts only if the log begins earlier.
func (d down) noStall() bool {
	return !d.node.lastBefore(d.At).IsZero() || d.endured() || d.outlastedRing()
}

// hidesLinks reports whether only the members show the loss, although this Corosync logs its links. The path that failed
// may then be one between other nodes. Corosync 2 has no links, and names its rings after an address and a colon.
func (d down) hidesLinks() bool {
	rings := d.node.between(d.At.Add(-time.Second), d.At.Add(time.Second), logs.NewMembership)
	return !d.ofLink() && !slices.ContainsFunc(rings, func(s *sign) bool { return strings.Contains(s.Value("ring"), ":") })
}

// explainsDown reports whether contact was lost because of a known fault at one of the ends, or because one of the two
// nodes had just stopped or started.
func (l *Logs) explainsDown(known []*fault, d down) bool {
	if slices.ContainsFunc(known, func(f *fault) bool { return f.takesDown(d) }) {
		return true
	}

	other := l.byID(d.peer)
	if other != nil && slices.ContainsFunc(other.ends, func(e end) bool { return e.wasAway(d.At) }) {
		return true
	}
	if slices.ContainsFunc(l.fenced, func(e end) bool { return e.node.id == d.peer && e.wasAway(d.At) }) {
		return true
	}
	return slices.ContainsFunc([]*node{d.node, other}, func(n *node) bool {
		const settles = 15 * time.Second
		if n == nil {
			return false
		}
		stop := n.first(d.At.Add(-settles), d.At.Add(clockNoise), logs.CorosyncStop)
		return stop != nil && !l.lostBefore(n, stop.At) || n.has(d.At.Add(-settles), d.At.Add(-1), logs.CorosyncStart)
	})
}

// takesDown reports whether a fault explains a loss of contact.
func (f *fault) takesDown(d down) bool {
	const lead = 5 * time.Second // The line about a fault can come after its first effect.

	atAnEnd := f.everywhere || slices.Contains(f.ids, d.peer) || slices.Contains(f.nodes, d.node) && !f.stopsHost
	if f.reach == 0 || f.symptom || !atAnEnd || f.backBefore(d.At) {
		return false
	}
	if !f.momentary {
		return d.At.After(f.from.Add(-lead)) && d.At.Before(f.to.Add(f.reach))
	}

	// Contact returns when a stall ends. If it stays away, something else has failed.
	return slices.ContainsFunc(f.signs, func(s *sign) bool {
		inTime := d.At.After(s.At.Add(-s.Millis("stall")-lead)) && d.At.Before(s.last.Add(f.reach))
		outlasts := d.reached.Sub(s.last) > 2*briefDowntime
		mayBeAnEnd := s.node == d.node || s.node.id == d.peer || s.node.id >= noID || s.node.guessed
		return inTime && !outlasts && mayBeAnEnd
	})
}

// lostBefore reports whether the other nodes had lost this one without notice by a time, and did not have it back.
// Whatever is then done on this node is not the cause.
func (l *Logs) lostBefore(n *node, at time.Time) bool {
	lost := false
	for _, o := range l.nodes {
		rings := o.between(at.Add(-quietPeriod), at, logs.LeaveMissing, logs.NewMembership)
		failed := o.withoutContact(n, at)
		if o == n || len(rings) == 0 && failed == nil {
			continue
		}

		for _, s := range rings {
			switch {
			case failed != nil && s.At.Before(failed.At):
			case slices.Contains(s.IDs("joined"), n.id):
				failed = nil
			case slices.Contains(s.IDs("failed"), n.id):
				failed = s
			}
		}
		if failed == nil || n.has(failed.At, at, logs.CorosyncStart) ||
			n.has(failed.At.Add(-30*time.Second), failed.At.Add(-time.Second), logs.CorosyncStop, logs.CorosyncStops, logs.CorosyncSignal) {
			return false
		}
		lost = true
	}
	return lost
}

// withoutContact returns the line with which the node lost its last link to a peer, if that was clearly before a time,
// and the peer was not back by then. The new ring follows only seconds later.
func (n *node) withoutContact(peer *node, at time.Time) *sign {
	for _, d := range n.downs {
		age := at.Sub(d.At)
		lostIt := d.peer == peer.id && !peer.guessed && d.whole
		stillAway := d.reached.IsZero() || d.reached.After(at)
		if lostIt && stillAway && age > clockNoise && age < nearby {
			return d.sign
		}
	}
	return nil
}

// backBefore reports whether all nodes that the fault stopped were running again before a time.
func (f *fault) backBefore(at time.Time) bool {
	for _, n := range f.nodes {
		e := n.endIn(f.from, f.to.Add(f.reach))
		if e == nil || e.Back.IsZero() || e.wasAway(at) || at.Before(e.Back) {
			return false
		}
	}
	return len(f.nodes) > 0 && (f.stopsHost || f.shutsDown)
}

// wasAway reports whether others can have missed the node at a time because this boot had ended.
func (e end) wasAway(at time.Time) bool {
	const noticedWithin = 15 * time.Second
	if e.Back.IsZero() {
		return at.After(e.gone) && at.Before(instants.Later(e.At, e.gone).Add(2*nearby))
	}
	return at.After(e.gone) && at.Before(e.Back.Add(noticedWithin))
}
