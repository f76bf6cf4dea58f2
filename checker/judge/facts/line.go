package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file reads the loss analysis of package checker/risk/lines, and says which symptoms its persistent fault (a line)
// explains. It also finds the links that knet takes down although probes pass.

// maxAnalysisAge is the greatest age of a usable loss analysis.
const maxAnalysisAge = 15 * time.Minute

// readLossAnalysis returns the newest loss analysis. It is nil until the first one is made, and empty if that is too old.
func readLossAnalysis(f *Facts) *incident.LossAnalysis {
	if s := f.In.LossAnalysis; s == nil || f.Ago(s.At) <= maxAnalysisAge {
		return s
	}

	return &incident.LossAnalysis{}
}

// Line returns all that the loss analysis has found, or nil.
func (f *Facts) Line() *incident.PersistentFault {
	if f.LossAnalysis == nil {
		return nil
	}

	return cmp.Or(f.LossAnalysis.Whole, f.LossAnalysis.Line)
}

// OnLine reports whether a path belongs to a persistent fault that has a forecast.
func (f *Facts) OnLine(p incident.Path) bool {
	line := f.Line()

	return line.Judged() && (line.Has(p) || line.Counts[p].Lost >= period.FewLost)
}

// LineExplains reports whether a symptom is no worse than the persistent fault. The forecast of that fault already accounts for such
// a symptom, so it must not count again.
func (f *Facts) LineExplains(s incident.Symptom) bool {
	if !f.OnLine(s.Path) {
		return false
	}

	switch line := f.Line(); s.Cause {
	case incident.Loss:
		return policy.RoundTrips(s.Loss) <= maxLoss(line)
	case incident.Delay:
		return !f.hasQueue(s.Path.Link) && (line.Interruptions.LongestDelay > 0 || (s.Loss > 0 && policy.RoundTrips(s.Loss) <= maxLoss(line)))
	case incident.Knet:
		return f.flapping(s.Path)
	}

	return false
}

// maxLoss returns the highest packet loss in ten seconds that a persistent fault explains. By chance that can be far above its mean.
func maxLoss(line *incident.PersistentFault) policy.RoundTrips {
	worst := policy.Packets(max(line.Loss.Ratio(), line.Peaks.InTenSeconds)).RoundTrips()
	inGaps := policy.RoundTrips(line.Interruptions.LongestGap.Duration().Seconds() / 10)

	return 2 * (worst + inGaps + policy.LossInTenSeconds)
}

// hasQueue reports whether this node or a peer has a full queue on a link.
func (f *Facts) hasQueue(link int) bool {
	here := func(p *Path) bool { return p.Obs.Link == link && p.Queue.Full() }
	there := func(v *checker.PeerView) bool {
		return f.Current(v) && slices.ContainsFunc(v.Queues, func(q mesh.Queue) bool { return q.Link == link })
	}

	return slices.ContainsFunc(f.Paths, here) || slices.ContainsFunc(f.Views, there)
}

// A flap is a link that knet on one node has down, although no probes show a cut.
type flap struct {
	by    uint32
	path  incident.Path
	since time.Time
}

func (x flap) sameLink(o flap) bool { return o.by == x.by && o.path == x.path }

// readFlaps returns the links that knet has down while probes pass, each with the time since which it has.
func readFlaps(f *Facts, prev []flap) (all []flap) {
	add := func(by uint32, p incident.Path) {
		all = append(all, continueFlap(prev, flap{by, p, f.Now}))
	}

	for _, p := range f.Paths {
		if p.Knet == checker.KnetDisconnected && p.Heard && !p.LongOut {
			add(f.Local.ID, f.Edge(p))
		}
	}
	for by, p := range f.reportedPaths {
		if p.KnetDown && (p.State == mesh.Up || p.State == mesh.Degraded) {
			add(by, incident.PathOf(by, p.Node, p.Link))
		}
	}

	return all
}

// continueFlap returns the earlier flap of the same link, or else the new one.
func continueFlap(prev []flap, x flap) flap {
	if k := slices.IndexFunc(prev, x.sameLink); k >= 0 {
		return prev[k]
	}

	return x
}

// flapping reports whether knet has had a path down only for a moment. For AllLinks it asks that of all paths of the pair.
func (f *Facts) flapping(p incident.Path) bool {
	return !slices.ContainsFunc(f.flaps, func(x flap) bool {
		onPath := x.path.A == p.A && x.path.B == p.B && (p.Link == incident.AllLinks || x.path.Link == p.Link)

		return onPath && f.Ago(x.since) >= policy.LinkStaysDown
	})
}
