package stats

import "time"

// Summary returns the state at an instant, which must not precede the recorded events by more than a packet's transit time.
func (p *Path) Summary(now time.Time) Summary {
	s := p.Present(now)
	s.Windows = p.windows(p.since(now), &s)
	return s
}

// Present returns the Summary without its Windows, which are expensive to compute.
func (p *Path) Present(now time.Time) Summary {
	t := p.since(now)
	p.advance(t)
	p.storeOldGaps(t)
	s := Summary{
		RTT:           RTT{Known: p.rtt.known, Smoothed: p.rtt.smoothed, Var: p.rtt.dev, Latest: p.latest, Min: p.least},
		Trips:         p.sampled,
		Downtime:      p.downtime(p.active(t)),
		Full:          p.full.summary(t, p.lostAfter()),
		LongestLoss:   int(p.longestRun()),
		Authenticated: p.cfg.Authenticated,
		EverHeard:     p.heard.ever,
		Unanswered:    p.unanswered(t),
		PortWait:      p.port.waitAt(t),
	}
	if p.newest.known {
		s.LastReply = p.cfg.Start.Add(time.Duration(p.lastReply))
	}
	addTallies(&s.Total, &p.total)
	if p.heard.ever {
		s.LastHeard = p.cfg.Start.Add(time.Duration(p.heard.last))
	}
	p.directions(t, &s)
	return s
}

// active returns now, or the end of probing if that is earlier.
func (p *Path) active(now int64) int64 {
	if p.ended > 0 {
		return min(now, p.ended)
	}
	return now
}

// Unanswered returns Summary.Unanswered at a lower cost.
func (p *Path) Unanswered(now time.Time) int { return p.unanswered(p.since(now)) }

// OverdueFrom returns the earliest instant at which a probe that is outstanding or not yet sent can be overdue. It can
// be slightly earlier if replies become faster.
func (p *Path) OverdueFrom(now time.Time) time.Time {
	limit := min(p.overdue(), 3*overdueSlack) // with the first reply it drops from a second to milliseconds
	if at, ok := p.waiting(); ok {
		return p.cfg.Start.Add(time.Duration(at) + limit)
	}
	return now.Add(limit)
}

// downtime returns the current time without replies.
func (p *Path) downtime(now int64) Downtime {
	at, ok := p.waiting()
	if !ok || time.Duration(now-at) <= p.overdue() {
		return Downtime{}
	}
	o := Downtime{Since: p.cfg.Start.Add(time.Duration(at)), For: time.Duration(now - at)}
	if n := len(p.pauses); n > 0 {
		x := p.pauses[n-1]
		o.HostPaused = x.to > at && !p.overdueAfter(x, now, p.newest.seq)
	}
	return o
}

// unanswered counts the overdue probes of the current gap.
func (p *Path) unanswered(now int64) int {
	at, ok := p.waiting()
	limit := p.overdue()
	if !ok || time.Duration(now-at) <= limit {
		return 0
	}
	n := p.next - p.gap.seq - p.gap.excused
	for seq := p.next - 1; seq != p.gap.seq; seq-- {
		r := p.lookup(seq)
		if r == nil || time.Duration(now-r.at) > limit {
			break
		}
		if r.fate == pending {
			n--
		}
	}
	return int(n)
}

// directions sets the current gaps. During a downtime, requests from the peer show that the backward direction works, so
// the forward direction does not. Silence shows nothing about either.
func (p *Path) directions(now int64, s *Summary) {
	left := p.newest.at
	forward := max(now-left-p.stalled(left, now, p.newest.seq), 0)
	if !p.begun {
		forward = now
	}
	s.Forward.Gap = time.Duration(forward)
	quiet, every, peer := p.quiet(now)
	s.Backward.Gap = max(quiet+p.rtt.smoothed/2-time.Duration(p.stalled(p.heard.last, now, p.newest.seq)), 0)
	known := p.newest.known
	if o := s.Downtime; o.For > 0 {
		due := p.since(o.Since) + int64(p.response.smoothed)
		known = peer && p.heard.last > due && quiet < max(4*every, 2*p.overdue())
	}
	s.Forward.Known, s.Backward.Known = known, known
}

// windows returns the sliding windows, including the gaps that are not in their slots yet and the one that is still
// open.
func (p *Path) windows(now int64, s *Summary) []Window {
	var scratch Histogram
	out := make([]Window, len(spans))
	bursts := make([]uint64, len(spans)*longestBurst)
	for i := range spans {
		w := &out[i]
		w.Bursts = bursts[i*longestBurst : (i+1)*longestBurst : (i+1)*longestBurst]
		w.Length = spans[i].length
		w.Covered = min(w.Length, time.Duration(now))
		scratch = Histogram{}
		l := &p.levels[i]
		l.sum((now-int64(w.Length))/l.width, now/l.width, w, &scratch)
		p.addRecalled(now, w, &scratch)
		w.RTT = scratch.Quantiles()
		for _, g := range p.gaps {
			if time.Duration(now-g.end) <= w.Length {
				w.WorstGap = max(w.WorstGap, time.Duration(g.round))
				w.WorstGapForward = max(w.WorstGapForward, time.Duration(g.forward))
				w.WorstGapBackward = max(w.WorstGapBackward, time.Duration(g.backward))
			}
		}
		p.ongoing(now, s, w)
	}
	return out
}

// ongoing adds the open gap to a window. If the peer's requests still arrive, the gap belongs to the forward direction.
func (p *Path) ongoing(now int64, s *Summary, w *Window) {
	if s.Downtime.For <= 0 {
		return
	}
	start := p.since(s.Downtime.Since)
	open := s.Downtime.For - p.rtt.smoothed - time.Duration(p.stalled(start, now, p.newest.seq))
	if open <= 0 {
		return
	}
	w.WorstGap = max(w.WorstGap, open)
	if s.Forward.Known {
		w.WorstGapForward = max(w.WorstGapForward, open)
	}
}
