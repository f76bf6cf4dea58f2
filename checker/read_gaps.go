package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// A line that is rerouted, or that stalls, has short gaps long before they are known to be its habit. Each would be told
// as a cut, and taken back a second later. So after the first of them, a silence is a cut only when it has become
// longer. For a real cut, the state and the findings about lost peers then come about a second later.

// A short gap is remembered for gapsRecurWithin.
const gapsRecurWithin = time.Hour

// noteShortGap notes the end of an outage if that was short, and was the fault of the path.
func (p *path) noteShortGap(now time.Time) {
	m := p.state
	length := m.backAt.Sub(m.OutSince)

	if length >= incident.LeastGap && length <= incident.MostGap && m.silentUntil.Before(m.OutSince) {
		m.shortGapAt = now
	}
}

// afterShortGap reports whether the last outage of a peer was a short gap.
func (p *peer) afterShortGap() bool {
	return slices.ContainsFunc(p.paths, func(x *path) bool { return !x.state.shortGapAt.IsZero() && x.state.shortGapAt.Equal(p.recovered()) })
}

// expectsGaps reports whether a path of this node has lately had a short gap, or loses probes. Chance then puts some lost
// ones in a row, while knet has the link down for a lost ping.
func expectsGaps(f *facts) bool {
	return slices.ContainsFunc(f.paths, func(p *path) bool {
		return f.within(p.state.shortGapAt, gapsRecurWithin) || shortRuns(window(&p.obs.Summary, 10*time.Second)) >= 2
	})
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

// mayPass reports whether a present gap may be just another short one.
func (f *facts) mayPass(gap time.Duration) bool {
	return f.line.expectsGaps && gap > 0 && gap <= f.gapPasses()
}

// bridged reports whether the gap of a path is still a short one, and another link connects its nodes meanwhile.
func (f *facts) bridged(p incident.Path, gap time.Duration) bool {
	short := gap > 0 && gap <= f.gapPasses()

	return short && len(f.in.Cluster.Links) > 1 && f.pair(p.A, p.B) == incident.PairCarries
}

// gapPasses returns for how long a silence may be a short gap. The warning of a cut must come well before the token is lost.
func (f *facts) gapPasses() time.Duration { return min(incident.MostGap, 3*f.token/5) }

// shortGapOnly reports whether an incident has been nothing but short gaps or one stall so far.
func shortGapOnly(i *Incident) bool {
	return (i.Cause == incident.Cut || i.AfterShortGap()) && i.Blip() || costlyShortGaps(i)
}

// fewSpells reports whether an incident has only been a few stalls or short gaps that have cost nothing. A survey has yet
// to find out what they do to Corosync.
func fewSpells(i *Incident) bool {
	// Each stall gives signs for ten seconds, and the survey needs up to a dozen.
	const surveyedAfter = 2 * time.Minute

	stalls := i.Cause == incident.Delay && i.Queue.Longest == 0
	gaps := i.Cause == incident.Cut && i.AfterShortGap()
	few := (stalls || gaps) && i.Bad.Duration() < surveyedAfter
	harmless := i.Worst == Warning && i.TokenLosses == 0
	aboutLine := i.Steady || i.Line.Hurts() || i.Line.Judged() && i.Line.Cured

	return few && harmless && !aboutLine
}

// gapsRecur reports whether short gaps have paged, have cost the token twice, or are just doing so again. The cluster is
// at risk from then on, although no survey has found their line yet.
func gapsRecur(f *facts, i *Incident) bool {
	const firstOverAfter = 15 * time.Second

	costsItNow := f.ring.forming && f.ago(i.Opened) > firstOverAfter

	return costlyShortGaps(i) && (i.TokenLosses > 1 || i.Worst == Critical || costsItNow)
}

// costlyShortGaps reports whether an incident is short gaps that have cost only tokens, and whose line is not known yet.
// It includes those that have paged, as several within a minute do.
func costlyShortGaps(i *Incident) bool {
	paged := i.Cause == incident.Cut && i.AfterShortGap() && i.TokenLosses > 0 && i.Worst == Critical
	unknown := !i.Steady && !i.Tolerated

	return i.AwaitsNextGap() || paged && unknown && i.Split.IsZero()
}
