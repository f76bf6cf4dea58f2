package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// pathQuality is how well a path carries packets, apart from outages.
type pathQuality struct {
	// These are the windows of a minute and of ten seconds. See path.clean for when they are nil.
	minute, ten *stats.Window

	loss lossKind

	// queue is zero unless every packet waits in one.
	queue incident.Queue

	// counted describes the counters that rose while packets are being lost.
	counted string
}

// lossKind grades loss.
type lossKind int

const (
	lossNone lossKind = iota
	lossLittle
	lossMatters
)

// lossSome is the loss over a minute from which a finding informs about it.
const lossSome policy.RoundTrips = 0.001

// readQuality grades the path, and sets its state for the Report. Its excuse must be known.
func (p *path) readQuality(f *facts) {
	p.minute = p.clean(&f.instant, time.Minute)
	p.ten = p.clean(&f.instant, 10*time.Second)
	p.loss = gradeLoss(p.minute, p.ten, &f.timing)
	p.noteLoss(f)
	p.readQueue(f)
	p.state.hole = p.hasHole()

	if p.outage || (p.lossy() && p.lostLately()) {
		p.counted = describeCounters(f, p)
	}

	neverAnswered := p.obs.Err == "" && !p.heard
	switch {
	case neverAnswered, p.excused != notExcused, p.hostStalled:
		p.status = PathUnknown
	case p.longOut:
		p.status = PathDown
	case p.out, p.loss == lossMatters, p.queue.Full() && !p.queuePasses(f):
		p.status = PathDegraded
	default:
		p.status = PathUp
	}
}

// noteLoss notes when the present loss began. The probes that a cut or a missing agent has cost do not count.
func (p *path) noteLoss(f *facts) {
	const foundLostIn = 2 * time.Second

	if !p.measured() || p.out && p.gap >= f.timers.FatalOutage() {
		p.state.uncountedAt = f.now
	}

	p.state.lost = p.state.lost.follow(f.now, p.obs.Summary.Total.Lost)
	if f.within(p.state.uncountedAt, foundLostIn) {
		p.state.lost = &lostProbes{total: p.state.lost.total}
	}

	switch w := window(&p.obs.Summary, 10*time.Second); {
	case w == nil, w.Lost == 0, len(p.state.lost.recent) == 0:
		p.state.losingSince = time.Time{}
	case p.state.losingSince.IsZero():
		p.state.losingSince = f.now
	}
}

// lostProbes has the times at which a path lost probes in the last ten seconds. It never changes, so states can share it.
type lostProbes struct {
	total  uint64
	recent []onset.Loss
}

// follow notes what has been added to the number of all lost probes.
func (l *lostProbes) follow(now time.Time, total uint64) *lostProbes {
	if l == nil {
		l = &lostProbes{}
	}
	if total == l.total && len(l.recent) == 0 {
		return l
	}

	recent := l.recent
	for len(recent) > 0 && now.Sub(recent[0].At) > 10*time.Second {
		recent = recent[1:]
	}
	if total > l.total {
		recent = append(slices.Clip(recent), onset.Loss{At: now, Packets: total - l.total})
	}

	return &lostProbes{total, recent}
}

// measured reports whether the statistics describe the path, and not an agent that is gone.
func (p *path) measured() bool { return p.heard && p.excused == notExcused }

// lossy reports whether the path loses packets again and again.
func (p *path) lossy() bool { return p.loss != lossNone && p.measured() }

// lostLately reports whether a probe was lost in the last ten seconds.
func (p *path) lostLately() bool { return p.ten != nil && p.ten.Lost > 0 }

// clean returns the window of that length. It returns nil if that includes silence that was not the path's fault, or
// fewer than 50 probes.
func (p *path) clean(at *instant, length time.Duration) *stats.Window {
	if at.within(p.state.silentUntil, length+time.Second) {
		return nil
	}

	w := window(&p.obs.Summary, length)
	if w == nil || w.Sent < 50 {
		return nil
	}
	return w
}

func window(s *stats.Summary, length time.Duration) *stats.Window {
	for i := range s.Windows {
		if s.Windows[i].Length == length {
			return &s.Windows[i]
		}
	}
	return nil
}

// gradeLoss grades the loss in a minute and in ten seconds. A single run of lost probes is an outage, not loss.
func gradeLoss(minute, ten *stats.Window, t *timing) lossKind {
	if ten != nil {
		if runs, share := scattered(ten, t); runs >= 3 && share >= policy.LossInTenSeconds {
			return lossMatters
		}
	}
	if minute == nil {
		return lossNone
	}

	switch runs, share := scattered(minute, t); {
	case runs >= 3 && share >= policy.LossInMinute:
		return lossMatters
	case runs >= 2 && share >= lossSome:
		return lossLittle
	}
	return lossNone
}

// A run of outageRun or more lost probes is an outage rather than loss, unless there are outagesAreLoss or more such
// runs, they take outagesShare of the probes, and none of them was fatal by itself. They remain outages if they are gapsApart
// on average, and the path loses little between them.
const (
	gapsApart      = 4 * time.Second
	outageRun      = 5
	outagesAreLoss = 3
	outagesShare   = 0.08
)

// scattered returns the number of runs of lost probes and their share of all probes, without the long runs that are
// outages, and without a few short bursts.
func scattered(w *stats.Window, t *timing) (runs uint64, share policy.RoundTrips) {
	if len(w.Bursts) == 0 {
		return w.Lost, policy.RoundTrips(lossRatio(w.Counters))
	}

	var lost, long uint64
	for i, n := range w.Bursts {
		if i+1 >= outageRun {
			long += n
			continue
		}
		runs += n
		lost += n * uint64(i+1)
	}

	cleanGaps := runs < long && time.Duration(long)*gapsApart < w.Covered
	frequent := long >= outagesAreLoss && lossRatio(w.Counters) >= outagesShare && !cleanGaps
	if frequent && w.WorstGap < max(t.timers.FatalOutage(), 500*time.Millisecond) {
		return runs + long, policy.RoundTrips(lossRatio(w.Counters))
	}

	if fewBursts(runs, lost) {
		runs, lost = w.Bursts[0], w.Bursts[0]
	}
	return runs, policy.RoundTrips(lost) / policy.RoundTrips(max(w.Received+lost, 1))
}

// shortRuns counts the runs of lost probes in a window that have ended before they were an outage. The window may be nil.
func shortRuns(w *stats.Window) (runs uint64) {
	if w == nil {
		return 0
	}

	for _, n := range w.Bursts[:min(len(w.Bursts), outageRun-1)] {
		runs += n
	}
	return runs
}

// Up to fewRuns runs of lost probes are single events, however many probes they take.
const fewRuns = 4

// fewBursts reports whether some runs of lost probes are few, and longer than chance makes them.
func fewBursts(runs, lost uint64) bool { return runs <= fewRuns && 2*lost >= 3*runs }

func lossRatio(c stats.Counters) float64 { return float64(c.Lost) / float64(max(c.Received+c.Lost, 1)) }

// hasHole reports whether the path loses full-size packets only. The search for the largest packet shows that before
// enough of them are lost, even if this host stalls meanwhile. Silence does not end it; only an answer does.
func (p *path) hasHole() bool {
	full, largest := &p.obs.Summary.Full, &p.obs.Largest
	tooLongForInterface := largest.Both > 0 && !largest.Limited() && p.obs.FullErr != ""

	switch {
	case full.Size == 0, tooLongForInterface:
		return false
	case p.queue.Full(): // It may have room for small packets only.
		return p.state.hole
	case largest.Sharp():
		return p.state.hole || !p.out
	case float64(full.Received) > 0.1*float64(full.Sent):
		return false
	}

	smallOnesPass := !p.out && p.ten != nil && lossRatio(p.ten.Counters) <= 0.3
	return p.state.hole || (full.Sent >= 5 && smallOnesPass)
}

// describeCounters describes the counter at each end of a path that best explains its present loss or outage, and the
// tasks that ran there. It returns "" if there are none.
func describeCounters(f *facts, p *path) string {
	explains := func(c counters.Counter) bool {
		onLink := c.Links>>p.obs.Link&1 != 0

		// Programs that wait lose no packets. If a full queue of a busy host does, that has a counter of its own.
		mayDrop := !p.out && c.Waited() == 0
		return onLink && (c.Lost() || mayDrop)
	}

	texts := counterTexts(f.in.Counters, f.nodeName(f.local.ID), explains)
	for _, v := range f.views {
		if v.Node == p.obs.Node && f.current(v) {
			texts = append(texts, counterTexts(v.Counters, f.nodeName(v.Node), explains)...)
		}
	}
	return strings.Join(texts, "; ")
}

// counterTexts describes the first counter of a node that explains a fault, and the task that ran meanwhile.
func counterTexts(rose []counters.Counter, node string, explains func(counters.Counter) bool) []string {
	var texts []string
	if i := slices.IndexFunc(rose, func(c counters.Counter) bool { return !c.Task() && explains(c) }); i >= 0 {
		texts = append(texts, rose[i].Text(node))
	}
	if i := slices.IndexFunc(rose, counters.Counter.Task); i >= 0 {
		texts = append(texts, rose[i].Text(node))
	}
	return texts
}
