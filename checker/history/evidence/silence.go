package evidence

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Silence is a time in which the probes of this node got no replies on a path. While nothing comes back, the record must
// presume that nothing arrives either. The first reply afterwards tells the truth: its number shows how many probes the peer
// has received.
type Silence struct {
	Peer              uint32
	Link              int
	Since             time.Time // The first of the lost probes was sent at this time.
	LostOut, LostBack int
}

// Listener finds the silences in the Reports of one agent. The zero value is ready to use.
type Listener struct {
	open     map[peerLink]openSilence
	silences []Silence
}

type peerLink struct {
	peer uint32
	link int
}

// openSilence is a silence whose losses have no direction yet, with the counters of the losses before it.
type openSilence struct {
	since, seen       time.Time
	lostOut, lostBack uint64
}

const (
	// A Report may show a gap only after 0.7 s. Every gap that lasts unheardFor must be seen before it ends.
	listenEvery = 500 * time.Millisecond
	// The losses before a silence have their direction when it has lasted this long.
	earlierFinal = 1100 * time.Millisecond
	// Its own losses have theirs this long after it at the latest. They never get one if the peer has restarted.
	finalWithin = 7 * time.Second
	// A Listener keeps so many silences. They are needed until the record has passed them.
	maxSilences = 1000
)

// Listen takes the newest Report. It returns the silences that have ended, and when it needs the next Report: soon during a
// silence, so that later losses do not count towards it.
func (l *Listener) Listen(r *checker.Report) (silences []Silence, next time.Duration) {
	next = listenEvery
	open := map[peerLink]openSilence{}

	for i := range r.Paths {
		p := &r.Paths[i]
		key := peerLink{p.Peer.ID, p.Link}
		was, waiting := l.open[key]
		is := openSilence{since: p.Downtime, seen: r.At, lostOut: p.Total.LostForward, lostBack: p.Total.LostBackward}

		ended := waiting && !is.since.Equal(was.since)
		counted := is.lostOut != was.lostOut || is.lostBack != was.lostBack
		if ended && counted && is.lostOut >= was.lostOut && is.lostBack >= was.lostBack {
			l.silences = append(l.silences, Silence{
				Peer: key.peer, Link: key.link, Since: was.since,
				LostOut: int(is.lostOut - was.lostOut), LostBack: int(is.lostBack - was.lostBack),
			})
		}

		switch {
		case p.Gap.Duration() >= earlierFinal:
			open[key] = is
		case ended && !counted && r.At.Sub(was.seen) < finalWithin:
			open[key] = was
		}
		if _, waiting := open[key]; waiting || p.Gap > 0 {
			next = 100 * time.Millisecond
		}
	}

	l.open = open
	l.silences = l.silences[max(len(l.silences)-maxSilences, 0):]
	return slices.Clip(l.silences), next
}

// of reports whether a silence is one of a pair, as seen from the node own.
func (x Silence) of(p *Pair, own uint32) bool {
	return p.From.Node.ID == own && p.To.Node.ID == x.Peer && p.Link == x.Link
}

func (x Silence) probes() int { return x.LostOut + x.LostBack }

// lostOf returns how many of the first n probes count as lost on the way out. Which ones they were is unknown.
func (x Silence) lostOf(n int) int { return n * x.LostOut / x.probes() }

// corrected returns the record of a pair's way out between two slots, without the losses that it presumed and that did not
// happen. It also takes back those that the pair has seen before.
func (s Source) corrected(p *Pair, series *trace.Series, first, end int) *trace.Series {
	var truth []trace.Stretch

	for _, x := range s.Silences {
		from := s.slotOf(x.Since.Add(-s.Record.Slot / 2))
		until := from + x.probes()
		mostArrived := x.LostOut < x.LostBack
		if !x.of(p, s.Report.Node.ID) || !mostArrived || until <= first || from >= end || s.heard(x.Peer, s.timeOf(until)) {
			continue
		}

		// Corrected losses are spread out, so a longer run is a presumed one.
		if run := p.Out.Run; from < first && run.Lost > 1 {
			p.Out.Run = Downtime{}
			p.count(&p.Out, run.From, run.To, Bin{Sent: run.Lost, Lost: x.lostOf(first - from)})
		}

		arrived := trace.Sample{State: trace.Arrived, Delay: series.At(from - 1).Delay}
		for slot := max(from, first); slot < min(until, end); slot++ {
			v := trace.Stretch{Sample: arrived, From: slot, Until: slot + 1}
			if n := slot - from; x.lostOf(n+1) > x.lostOf(n) {
				v.Sample = trace.Sample{State: trace.Lost}
			}
			truth = append(truth, v)
		}
	}
	return series.With(truth)
}

// confirm marks the presumed downtimes of a silence as certain if their packets did not arrive. It drops a downtime of a
// reflector's way back if the reflector had nothing to answer.
func (p *Pair) confirm(x Silence) {
	// Scattered loss may prolong a downtime in the record.
	during := func(o Downtime) bool { return o.From.Sub(x.Since).Abs() < time.Second }
	mostOf := func(o Downtime, lost int) bool { return during(o) && 10*lost >= 9*o.Lost }

	for way, lost := range []int{x.LostOut, x.LostBack} {
		downtimes := p.ways()[way].Downtimes
		for i := range downtimes {
			downtimes[i].Presumed = downtimes[i].Presumed && !mostOf(downtimes[i], lost)
		}
	}

	if p.Reflector {
		p.Back.Downtimes = slices.DeleteFunc(p.Back.Downtimes, func(o Downtime) bool { return o.Presumed && mostOf(o, x.LostOut) })
	}
}
