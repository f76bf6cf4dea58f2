package facts

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// pathQuality is how well a path carries packets, apart from downtimes.
type pathQuality struct {
	// These windows have the exact round trips of a minute and of ten seconds. See Clean for when they are nil.
	Minute, Ten *stats.Window

	Course *period.Course
	Loss   PathLoss

	// Queue is zero unless every packet waits in one.
	Queue incident.Queue

	// Counted describes the counters that rose while packets are being lost.
	Counted string
}

// readQuality grades the path, and sets its state for the Report. Its excuse must be known.
func (p *Path) readQuality(f *Facts) {
	p.Minute = p.Clean(&f.Instant, time.Minute)
	p.Ten = p.Clean(&f.Instant, 10*time.Second)
	p.Course, p.Loss = f.In.Periods.Course(period.Path(f.Edge(p))), f.LossOf(f.Edge(p))
	p.readQueue(f)
	p.State.Hole = p.hasHole()

	if p.Downtime || (p.Lossy() && p.LostLately()) {
		p.Counted = DescribeCounters(f, p)
	}

	neverAnswered := p.Obs.Err == "" && !p.Heard
	switch {
	case neverAnswered, p.Excused != NotExcused, p.HostStalled:
		p.Status = checker.PathUnknown
	case p.LongOut:
		p.Status = checker.PathDown
	case p.Out, p.Loss.Matters(), p.Queue.Full() && !p.QueuePasses(f):
		p.Status = checker.PathDegraded
	default:
		p.Status = checker.PathUp
	}
}

// Measured reports whether the statistics describe the path, and not an agent that is gone.
func (p *Path) Measured() bool { return p.Heard && p.Excused == NotExcused }

// Lossy reports whether the path loses packets again and again.
func (p *Path) Lossy() bool { return p.Loss.Shows() && p.Measured() }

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

// DescribeCounters describes the counter at each end of a path that best explains its present loss or downtime, and the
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
