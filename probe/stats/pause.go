package stats

import (
	"slices"
	"time"
)

// pause is a stall of this host.
type pause struct {
	from, to int64
	next     uint32 // the first probe sent after it
}

// recentPauses is the number of stalls kept.
const recentPauses = 8

// In a stall shorter than minPause packets wait in socket buffers, so losses are caused by the network.
const minPause = 200 * time.Millisecond

func (x pause) long() bool { return x.to-x.from >= int64(minPause) }

// silentPauses is the maximum number of consecutive stalls without a reply in between that excuse a silence. After more
// of them the network is down too.
const silentPauses = 3

// HostPause records that this host was stalled between two instants. Probes that may have been sent in that time, or
// whose reply may have been read in it, are not overdue. If the reply never arrives, they count as HostPaused after a
// long stall, else as lost. The stall is subtracted from the gaps, unless a probe sent after it is not answered either.
// Repeated stalls, as in a flood, excuse a silence for no longer than silentPauses.
func (p *Path) HostPause(from, to time.Time) {
	a, b := p.since(from), p.since(to)
	if b <= a || !p.begun || p.silentPauses(a) >= silentPauses {
		return
	}
	reach := int64(p.overdue())
	x := pause{from: a, to: b, next: p.next}
	for seq := p.oldest(); seq != p.next; seq++ {
		r := p.record(seq)
		if r.at > b {
			x.next = seq
			break
		}
		switch {
		case r.at+reach < a:
		case x.long():
			p.excuse(r)
		case r.fate == pending:
			r.fate = delayed
		}
	}
	if x.long() {
		p.full.excuse(a-reach, b)
	}
	if len(p.pauses) == recentPauses {
		p.pauses = slices.Delete(p.pauses, 0, 1)
	}
	p.pauses = append(p.pauses, x)
	for i := range p.gaps {
		g := &p.gaps[i]
		if cut := overlap(g.start, g.end, a, b); cut > 0 {
			g.round = max(g.round-cut, 0)
			g.forward = min(g.forward, g.round)
			g.backward = min(g.backward, g.round)
		}
	}
	p.reopen()
}

// silentPauses counts the stalls since the last reply that ended before an instant. Adjacent ones count as one.
func (p *Path) silentPauses(before int64) int {
	n := 0
	for i, x := range p.pauses {
		if x.from > p.lastReply && x.to < before && (i == 0 || x.from > p.pauses[i-1].to) {
			n++
		}
	}
	return n
}

// Limits for what a peer's stall can excuse.
const (
	// A peer that is silent for longer than maxPeerPause is down, whatever it reports later.
	maxPeerPause = 5 * time.Second
	// peerPauseSlack is the maximum uncertainty about the time of the stall.
	peerPauseSlack = 2 * time.Second
)

// PeerPause records that the peer reported stalls of at most longest between two instants. Runs of lost probes in that
// time that are no longer than this count as HostPaused, and their gaps do not count, because the peer's machine may
// have been frozen. If only the peer's process stalled while its kernel ran, the residence time already covers that, so
// stalls below 200 ms are ignored. At most 5 s of a stall count, and only the last 7 s between from and to.
func (p *Path) PeerPause(from, to time.Time, longest time.Duration) {
	if longest < minPause || !p.begun {
		return
	}
	longest = min(longest, maxPeerPause)
	overdue := p.overdue()
	b := p.since(to)
	a := max(p.since(from), b-int64(maxPeerPause+peerPauseSlack)) - int64(overdue)
	reach := int64(longest + overdue)
	for seq := p.oldest(); seq != p.next; {
		first := seq
		for seq != p.next && p.record(seq).fate == gone {
			seq++
		}
		if seq == first {
			seq++
			continue
		}
		head, tail := p.record(first).at, p.record(seq-1).at
		if head >= a && tail <= b && tail-head <= reach {
			for ; first != seq; first++ {
				p.excuse(p.record(first))
			}
		}
	}
	b += int64(p.cfg.Interval + overdue) // a gap ends with the reply to the next probe
	p.gaps = slices.DeleteFunc(p.gaps, func(g gap) bool {
		return g.start >= a && g.end <= b && max(g.round, g.forward, g.backward) <= reach
	})
	p.reopen()
}

// oldest returns the first sequence number that the ring still holds.
func (p *Path) oldest() uint32 { return p.next - uint32(len(p.ring)) }

// excuse marks a probe that will not count as lost if it stays unanswered.
func (p *Path) excuse(r *record) {
	switch r.fate {
	case pending, delayed:
		r.fate = shielded
	case gone:
		in := p.inRun(r)
		p.restore(r, false)
		r.fate = excused
		p.count(r.at, paused, 1)
		if in {
			p.run.excused++
		}
	}
}

// reopen searches again for the probe with which the current gap begins.
func (p *Path) reopen() {
	g := &p.gap
	if g.open && p.lookup(g.seq) == nil {
		return // older than all probes kept: no recent stall explains it
	}
	g.open, g.excused = false, 0
	if _, ok := p.waiting(); !ok {
		return
	}
	for seq := g.seq + 1; seq != p.next; seq++ {
		if f := p.record(seq).fate; f == delayed || f == shielded || f == excused {
			g.excused++
		}
	}
}

// stalled returns how much of a time without replies this host's own stalls explain. A stall explains nothing if a
// probe sent after it was not answered either, because the network was then down before and after it. The probe
// numbered except is ignored, since its reply has just arrived.
func (p *Path) stalled(start, end int64, except uint32) int64 {
	var sum int64
	for _, x := range p.pauses {
		cut := overlap(start, end, x.from, x.to)
		if cut > 0 && !p.overdueAfter(x, end, except) {
			sum += cut
		}
	}
	return sum
}

// overdueAfter reports whether the first probe sent after a stall is overdue at an instant.
func (p *Path) overdueAfter(x pause, at int64, except uint32) bool {
	if x.next == except || x.next == p.next {
		return false
	}
	r := p.lookup(x.next)
	if r == nil {
		return true
	}
	return (r.fate == pending || r.fate == delayed || r.fate == gone) && time.Duration(at-r.at) > p.overdue()
}
