package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// path is the judgement of one path at this instant.
type path struct {
	obs         *Observation
	memo        *pathMemo // in the next State
	interval    time.Duration
	out         bool      // two probes or more in a row are overdue, or nothing can be sent
	since       time.Time // of the outage
	gap         time.Duration
	direction   Direction
	hostStalled bool // probes are overdue, but this host stalled or cannot probe
	heard       bool
	knet        KnetState
	downs       uint64
	detect      time.Duration // longest time until knet takes the link down after the start of an outage
	excused     excuse        // why the silence is not an outage of the path
	state       PathState
	counted     string // counters that rose while packets are lost
}

// excuse is a reason why silence is not an outage.
type excuse int

const (
	notExcused     excuse = iota
	agentStopped          // the agent announced that it was being stopped
	portClosed            // the peer's host reports the port as closed
	knetContradict        // knet still has the link up after it should have detected an outage
	agentBack             // the agent was silent, and has just answered on another link
)

// readPaths sorts the observations by node and link and judges each.
func (j *judge) readPaths() {
	n := len(j.in.Paths)
	paths := make([]path, n)
	for i := range paths {
		paths[i].obs = &j.in.Paths[i]
		j.paths = append(j.paths, &paths[i])
	}
	slices.SortStableFunc(j.paths, func(a, b *path) int {
		return cmp.Or(cmp.Compare(a.obs.Node, b.obs.Node), cmp.Compare(a.obs.Link, b.obs.Link))
	})
	j.next.Paths = make([]pathMemo, n)
	old := j.prev.Paths
	for i, p := range j.paths {
		p.memo = &j.next.Paths[i]
		for len(old) > 0 && cmp.Or(cmp.Compare(old[0].Node, p.obs.Node), cmp.Compare(old[0].Link, p.obs.Link)) < 0 {
			old = old[1:]
		}
		if len(old) > 0 && old[0].Node == p.obs.Node && old[0].Link == p.obs.Link {
			*p.memo = old[0]
		}
		p.memo.Node, p.memo.Link = p.obs.Node, p.obs.Link
		j.readPath(p)
	}
	j.readKnet()
}

// readPath judges one path from its probes alone.
func (j *judge) readPath(p *path) {
	s := &p.obs.Summary
	p.interval = p.obs.Interval
	if p.interval <= 0 {
		p.interval = probe.DefaultInterval
	}
	if p.memo.Remote != p.obs.Remote {
		p.memo.Heard, p.memo.Remote, p.memo.Route, p.memo.TTL = false, p.obs.Remote, route.Route{}, 0
	}
	p.heard = s.EverHeard || p.memo.Heard
	p.memo.Heard = p.heard
	if p.obs.Err == "" || p.obs.Blind {
		p.memo.errSince = time.Time{}
	} else if p.memo.errSince.IsZero() {
		p.memo.errSince = j.now()
	}
	switch {
	case !p.memo.errSince.IsZero():
		p.out, p.since, p.direction = true, p.memo.errSince, DirectionUnknown
		if p.heard && s.Backward.Known && s.Backward.Gap < 3*p.interval {
			p.direction = DirectionForward
		}
		if o := s.Outage.Since; !o.IsZero() && o.Before(p.since) {
			p.since = o
		}
	case p.memo.Out && p.heard && (s.EverHeard || !p.obs.Blind) && j.notBack(p):
		// A blind agent that never received an answer on the path has not seen it fail either.
		p.out, p.since, p.direction = true, p.memo.OutSince, DirectionUnknown
		if s.Unanswered >= 2 && !s.Outage.HostPaused {
			p.direction = direction(s, p.interval)
		}
	case p.obs.Blind, s.Unanswered >= 2 && s.Outage.HostPaused:
		p.hostStalled = true
		if p.memo.stalledSince.IsZero() {
			p.memo.stalledSince = s.Outage.Since
			if p.memo.stalledSince.IsZero() {
				p.memo.stalledSince = j.now()
			}
		}
	case s.Unanswered >= 2 && p.heard:
		p.out, p.since = true, s.Outage.Since
		if p.since.IsZero() {
			p.since = j.now().Add(-s.Outage.For)
		}
		p.direction = direction(s, p.interval)
	}
	if p.out || s.Unanswered == 0 && !p.obs.Blind {
		p.memo.stalledSince = time.Time{}
	}
	j.steady(p)
	earlier := p.out && p.since.Before(j.next.started) // an agent that ran before this one saw the outage begin
	if earlier && s.Total.Received > 0 {
		p.since = j.next.started
	}
	j.remember(p)
	if earlier && j.ago(j.next.started) < confirmFor {
		p.since = j.next.started
	}
	p.gap = max(0, j.ago(p.since)-j.ago(p.memo.backAt))
}

// confirmFor is how long the silence on a path must last after the start of an agent to be the outage that an earlier run has seen. Otherwise a few
// lost packets before and after a restart would look like a long outage.
const confirmFor = 500 * time.Millisecond

// An outage ends after backAnswers answers in a row over at least backIntervals intervals. A single reply during a blackout does not end
// it.
const (
	backAnswers   = 3
	backIntervals = 3
)

// notBack reports whether a path that was out is not yet certain to work again. Silence attributed to a stall of this host does not prove
// that it works.
func (j *judge) notBack(p *path) bool {
	s, m := &p.obs.Summary, p.memo
	if s.Unanswered >= 2 || s.Total.Received < m.received {
		m.backAt, m.received = time.Time{}, s.Total.Received
		return true
	}
	if m.backAt.IsZero() {
		m.backAt = j.now()
	}
	return s.Unanswered > 0 || s.Total.Received-m.received < backAnswers || j.ago(m.backAt) < backIntervals*p.interval
}

// steady keeps the direction of an outage at DirectionUnknown until it has been the same for a few intervals: when an outage ends, packets of
// the peer arrive a moment before its answers do.
func (j *judge) steady(p *path) {
	m := p.memo
	if p.obs.Err != "" {
		m.direction = DirectionNone
		return
	}
	if p.direction != m.direction {
		m.direction, m.directionSince = p.direction, j.now()
	}
	if (p.direction == DirectionForward || p.direction == DirectionBackward) && j.ago(m.directionSince) < 4*p.interval {
		p.direction = DirectionUnknown
	}
}

// direction returns which direction of a path with an outage is dead.
func direction(s *stats.Summary, interval time.Duration) Direction {
	alive := func(d stats.Direction) bool { return d.Known && d.Gap < 3*interval }
	dead := func(d stats.Direction) bool { return d.Known && d.Gap >= 3*interval }
	switch {
	case alive(s.Backward):
		return DirectionForward
	case alive(s.Forward):
		return DirectionBackward
	case dead(s.Forward) && dead(s.Backward):
		return DirectionBoth
	}
	return DirectionUnknown
}

// remember records the outage for the next Step.
func (j *judge) remember(p *path) {
	m := p.memo
	if m.Out && !p.out {
		m.recovered = j.now()
	}
	if p.out && !m.Out {
		m.received = p.obs.Summary.Total.Received
	}
	m.Out, m.OutSince = p.out, p.since
	if !p.out {
		m.backAt = time.Time{}
	}
}

// readKnet adds the state of each link in the local knet.
func (j *judge) readKnet() {
	at := 0
	for _, p := range j.paths {
		if j.status.fresh {
			var l *corosync.LinkStatus
			l, at = findLink(j.in.Status.Links, at, p.obs.Node, p.obs.Link)
			if l == nil || !l.Enabled {
				p.memo.knet = KnetUnknown
			} else {
				j.knetState(p, l)
			}
		}
		j.setDetect(p)
	}
}

// findLink searches from position at, and then from the start, because paths and links mostly have the same order.
func findLink(links []corosync.LinkStatus, at int, node uint32, link int) (*corosync.LinkStatus, int) {
	for n := range links {
		i := at + n
		if i >= len(links) {
			i -= len(links)
		}
		if links[i].Node == node && links[i].Link == link {
			return &links[i], i + 1
		}
	}
	return nil, at
}

// knetState tracks one knet link: its state, since when it has it, and when its back-off began.
func (j *judge) knetState(p *path, l *corosync.LinkStatus) {
	p.knet, p.downs = KnetDisconnected, l.DownCount
	if l.Connected {
		p.knet = KnetConnected
	}
	m := p.memo
	first := m.knet == KnetUnknown
	flapped := !first && l.DownCount > m.downCount
	if first || flapped || m.knet != p.knet {
		m.knetSince = j.status.linksAt
	}
	if first || flapped || m.knet != p.knet && p.knet == KnetDisconnected {
		m.knetFlap = j.status.linksAt
	}
	m.knet, m.downCount = p.knet, l.DownCount
}

// setDetect computes how long knet may take to detect a dead link.
func (j *judge) setDetect(p *path) {
	l, _ := j.in.Cluster.Link(p.obs.Link)
	age := totem.BackOff
	if !p.memo.knetFlap.IsZero() && !p.since.IsZero() {
		age = p.since.Sub(p.memo.knetFlap)
	}
	p.detect = timersOr(l.Timers, j.token).DetectionLimit(age)
}

// timersOr returns t, or Corosync's defaults if t is unknown.
func timersOr(t totem.LinkTimeouts, token time.Duration) totem.LinkTimeouts {
	if t.PingTimeout <= 0 || t.EffectiveInterval <= 0 {
		return totem.LinkParams{}.Timeouts(token)
	}
	return t
}

// longOut reports whether the path has been out for longer than is certainly safe.
func (j *judge) longOut(p *path) bool { return p.out && p.gap >= j.warnAfter(p.interval) }

// setState sets the state of the path for the Report. The excuses must be known by then.
func (j *judge) setState(p *path) {
	switch {
	case p.obs.Err == "" && !p.heard, p.out && p.excused != notExcused, p.hostStalled:
		p.state = PathUnknown
	case j.longOut(p):
		p.state = PathDown
	case p.out, j.lossLevel(j.clean(p, time.Minute), j.clean(p, 10*time.Second)) == lossMatters:
		p.state = PathDegraded
	default:
		p.state = PathUp
	}
}
