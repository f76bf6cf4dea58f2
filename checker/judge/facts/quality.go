package facts

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// pathQuality is how well a path carries packets, apart from outages.
type pathQuality struct {
	// These are the windows of a minute and of ten seconds. See path.clean for when they are nil.
	Minute, Ten *stats.Window

	Loss lossKind

	// Queue is zero unless every packet waits in one.
	Queue incident.Queue

	// Counted describes the counters that rose while packets are being lost.
	Counted string
}

// lossKind grades loss.
type lossKind int

const (
	lossNone lossKind = iota
	lossLittle
	LossMatters
)

// lossSome is the loss over a minute from which a finding informs about it.
const lossSome policy.RoundTrips = 0.001

// readQuality grades the path, and sets its state for the Report. Its excuse must be known.
func (p *Path) readQuality(f *Facts) {
	p.Minute = p.Clean(&f.Instant, time.Minute)
	p.Ten = p.Clean(&f.Instant, 10*time.Second)
	p.Loss = gradeLoss(p.Minute, p.Ten, &f.Timing)
	p.noteLoss(f)
	p.readQueue(f)
	p.State.Hole = p.hasHole()

	if p.Outage || (p.Lossy() && p.LostLately()) {
		p.Counted = DescribeCounters(f, p)
	}

	neverAnswered := p.Obs.Err == "" && !p.Heard
	switch {
	case neverAnswered, p.Excused != NotExcused, p.HostStalled:
		p.Status = checker.PathUnknown
	case p.LongOut:
		p.Status = checker.PathDown
	case p.Out, p.Loss == LossMatters, p.Queue.Full() && !p.QueuePasses(f):
		p.Status = checker.PathDegraded
	default:
		p.Status = checker.PathUp
	}
}

// noteLoss notes when the present loss began. The probes that a cut or a missing agent has cost do not count.
func (p *Path) noteLoss(f *Facts) {
	const foundLostIn = 2 * time.Second

	if !p.Measured() || p.Out && p.Gap >= f.Timers.FatalOutage() {
		p.State.uncountedAt = f.Now
	}

	p.State.Lost = p.State.Lost.follow(f.Now, p.Obs.Summary.Total.Lost)
	if f.Within(p.State.uncountedAt, foundLostIn) {
		p.State.Lost = &lostProbes{total: p.State.Lost.total}
	}

	switch w := SummaryWindow(&p.Obs.Summary, 10*time.Second); {
	case w == nil, w.Lost == 0, len(p.State.Lost.Recent) == 0:
		p.State.LosingSince = time.Time{}
	case p.State.LosingSince.IsZero():
		p.State.LosingSince = f.Now
	}
}

// lostProbes has the times at which a path lost probes in the last ten seconds. It never changes, so states can share it.
type lostProbes struct {
	total  uint64
	Recent []onset.Loss
}

// follow notes what has been added to the number of all lost probes.
func (l *lostProbes) follow(now time.Time, total uint64) *lostProbes {
	if l == nil {
		l = &lostProbes{}
	}
	if total == l.total && len(l.Recent) == 0 {
		return l
	}

	recent := l.Recent
	for len(recent) > 0 && now.Sub(recent[0].At) > 10*time.Second {
		recent = recent[1:]
	}
	if total > l.total {
		recent = append(slices.Clip(recent), onset.Loss{At: now, Packets: total - l.total})
	}

	return &lostProbes{total, recent}
}

// Measured reports whether the statistics describe the path, and not an agent that is gone.
func (p *Path) Measured() bool { return p.Heard && p.Excused == NotExcused }

// Lossy reports whether the path loses packets again and again.
func (p *Path) Lossy() bool { return p.Loss != lossNone && p.Measured() }

// LostLately reports whether a probe was lost in the last ten seconds.
func (p *Path) LostLately() bool { return p.Ten != nil && p.Ten.Lost > 0 }

// Clean returns the window of that length. It returns nil if that includes silence that was not the path's fault, or
// fewer than 50 probes.
func (p *Path) Clean(at *Instant, length time.Duration) *stats.Window {
	if at.Within(p.State.silentUntil, length+time.Second) {
		return nil
	}

	w := SummaryWindow(&p.Obs.Summary, length)
	if w == nil || w.Sent < 50 {
		return nil
	}
	return w
}

func SummaryWindow(s *stats.Summary, length time.Duration) *stats.Window {
	for i := range s.Windows {
		if s.Windows[i].Length == length {
			return &s.Windows[i]
		}
	}
	return nil
}

// gradeLoss grades the loss in a minute and in ten seconds. A single run of lost probes is an outage, not loss.
func gradeLoss(minute, ten *stats.Window, t *Timing) lossKind {
	if ten != nil {
		if runs, share := ScatteredLoss(ten, t); runs >= 3 && share >= policy.LossInTenSeconds {
			return LossMatters
		}
	}
	if minute == nil {
		return lossNone
	}

	switch runs, share := ScatteredLoss(minute, t); {
	case runs >= 3 && share >= policy.LossInMinute:
		return LossMatters
	case runs >= 2 && share >= lossSome:
		return lossLittle
	}
	return lossNone
}

// A run of OutageRun or more lost probes is an outage rather than loss, unless there are outagesAreLoss or more such
// runs, they take outagesShare of the probes, and none of them was fatal by itself. They remain outages if they are gapsApart
// on average, and the path loses little between them.
const (
	gapsApart      = 4 * time.Second
	OutageRun      = 5
	outagesAreLoss = 3
	outagesShare   = 0.08
)

// ScatteredLoss returns the number of runs of lost probes and their share of all probes, without the long runs that are
// outages, and without a few short bursts.
func ScatteredLoss(w *stats.Window, t *Timing) (runs uint64, share policy.RoundTrips) {
	if len(w.Bursts) == 0 {
		return w.Lost, policy.RoundTrips(LossRatio(w.Counters))
	}

	var lost, long uint64
	for i, n := range w.Bursts {
		if i+1 >= OutageRun {
			long += n
			continue
		}
		runs += n
		lost += n * uint64(i+1)
	}

	cleanGaps := runs < long && time.Duration(long)*gapsApart < w.Covered
	frequent := long >= outagesAreLoss && LossRatio(w.Counters) >= outagesShare && !cleanGaps
	if frequent && w.WorstGap < max(t.Timers.FatalOutage(), 500*time.Millisecond) {
		return runs + long, policy.RoundTrips(LossRatio(w.Counters))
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

	for _, n := range w.Bursts[:min(len(w.Bursts), OutageRun-1)] {
		runs += n
	}
	return runs
}

// FewLossRuns is how many runs of lost probes are still single events, however many probes they take.
const FewLossRuns = 4

// fewBursts reports whether some runs of lost probes are few, and longer than chance makes them.
func fewBursts(runs, lost uint64) bool { return runs <= FewLossRuns && 2*lost >= 3*runs }

func LossRatio(c stats.Counters) float64 { return float64(c.Lost) / float64(max(c.Received+c.Lost, 1)) }

// hasHole reports whether the path loses full-size packets only. The search for the largest packet shows that before
// enough of them are lost, even if this host stalls meanwhile. Silence does not end it; only an answer does.
func (p *Path) hasHole() bool {
	full, largest := &p.Obs.Summary.Full, &p.Obs.Largest
	tooLongForInterface := largest.Both > 0 && !largest.Limited() && p.Obs.FullErr != ""

	switch {
	case full.Size == 0, tooLongForInterface:
		return false
	case p.Queue.Full(): // It may have room for small packets only.
		return p.State.Hole
	case largest.Sharp():
		return p.State.Hole || !p.Out
	case float64(full.Received) > 0.1*float64(full.Sent):
		return false
	}

	smallOnesPass := !p.Out && p.Ten != nil && LossRatio(p.Ten.Counters) <= 0.3
	return p.State.Hole || (full.Sent >= 5 && smallOnesPass)
}

// DescribeCounters describes the counter at each end of a path that best explains its present loss or outage, and the
// tasks that ran there. It returns "" if there are none.
func DescribeCounters(f *Facts, p *Path) string {
	explains := func(c counters.Counter) bool {
		onLink := c.Links>>p.Obs.Link&1 != 0

		// Programs that wait lose no packets. If a full queue of a busy host does, that has a counter of its own.
		mayDrop := !p.Out && c.Waited() == 0
		return onLink && (c.Lost() || mayDrop)
	}

	texts := CounterTexts(f.In.Counters, f.NodeName(f.Local.ID), explains)
	for _, v := range f.Views {
		if v.Node == p.Obs.Node && f.Current(v) {
			texts = append(texts, CounterTexts(v.Counters, f.NodeName(v.Node), explains)...)
		}
	}
	return strings.Join(texts, "; ")
}

// CounterTexts describes the first counter of a node that explains a fault, and the task that ran meanwhile.
func CounterTexts(rose []counters.Counter, node string, explains func(counters.Counter) bool) []string {
	var texts []string
	if i := slices.IndexFunc(rose, func(c counters.Counter) bool { return !c.Task() && explains(c) }); i >= 0 {
		texts = append(texts, rose[i].Text(node))
	}
	if i := slices.IndexFunc(rose, counters.Counter.Task); i >= 0 {
		texts = append(texts, rose[i].Text(node))
	}
	return texts
}
