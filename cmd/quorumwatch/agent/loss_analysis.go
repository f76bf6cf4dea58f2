package agent

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// lossAnalyzer finds the persistent loss, gaps and delays in the record, what they cost, and their mitigation.
type lossAnalyzer struct {
	cluster func() *model.Cluster
	plans   func() *plan
	reports *latestReport
	traces  *traces
	newest  atomic.Pointer[analysisResult]
	agreed  agreedMitigation
	hurry   signal
	down    downWatch
	timers  atomic.Pointer[timersChange]

	analyzer lines.Analyzer

	// Only the judge uses these. It has last asked for an analysis at this time, for the lines that began at that one.
	hurried, linesFrom time.Time
}

// timersChange is the cluster with Corosync's present timers, and when the judge first saw them.
type timersChange struct {
	cluster *model.Cluster
	at      time.Time
}

// analysisResult is an analysis, and what it was made for.
type analysisResult struct {
	analysis          *incident.LossAnalysis
	withoutMitigation *incident.LossAnalysis
	cluster           *model.Cluster
	agreed            mitigationStep
}

func newLossAnalyzer(cluster func() *model.Cluster, plans func() *plan, reports *latestReport, traces *traces) *lossAnalyzer {
	return &lossAnalyzer{cluster: cluster, plans: plans, reports: reports, traces: traces, hurry: newSignal()}
}

// Limits for analyses. As for forecasts, the work is done in pieces with pauses.
const (
	analysisEvery = 30 * time.Second
	analysisSoon  = 2 * time.Second // while trouble is new
	troubleNewFor = time.Minute     // how long trouble counts as new
	analysisPiece = 10 * time.Millisecond
	analysisRest  = 2 // pause after each piece of work, as a multiple of its duration
)

// Latest returns the newest analysis, or nil.
func (s *lossAnalyzer) Latest() *incident.LossAnalysis { return valueOf(&s.newest).analysis }

// forJudge returns the newest analysis, or nil. It has no mitigation for another file, or for one that has yet to be measured.
func (s *lossAnalyzer) forJudge(now time.Time, p *plan) *incident.LossAnalysis {
	latest, file := valueOf(&s.newest), fileOf(p)
	if !s.agreed.followFile(now, file) || latest.agreed.file != file {
		return latest.withoutMitigation
	}

	return latest.analysis
}

// disagrees reports whether the newest analysis was made for another file, or has a lower mitigation than is agreed by now.
func (s *lossAnalyzer) disagrees() bool {
	latest, agreed := valueOf(&s.newest), s.agreed.mitigationStep
	lower := func(c *incident.Mitigation) bool { return c != nil && c.Step < agreed.step }

	return latest.agreed.file != agreed.file || latest.agreed.step < agreed.step && (lower(latest.analysis.Mitigation) || lower(latest.analysis.GapMitigation))
}

// follow asks for an analysis if loss has just begun, grown or ended, the timers have changed, or a link beside a persistent fault has failed
// or returned. The judge calls it in each step.
func (s *lossAnalyzer) follow(now time.Time, rep *checker.Report) {
	if was, is := valueOf(&s.timers).cluster, s.cluster(); is != nil && (was == nil || timersDiffer(was, is)) {
		s.timers.Store(&timersChange{is, now})
	}
	if now.Sub(s.hurried) < analysisSoon {
		return
	}

	latest := s.Latest()
	wantsMitigation := (latest == nil || latest.Mitigation == nil) && now.Sub(s.hurried) >= analysisEvery && beginsToLose(rep)

	unsure := func(i checker.Incident) bool {
		young := now.Sub(i.Since) < troubleNewFor && !i.Line.Judged()
		return incident.LosesPackets(&i) && young || i.Steady && latest == nil
	}

	linesFrom := lastChange(rep.Periods)
	wasEven := latest != nil && latest.Line.Judged() && !latest.Line.Uneven()
	lossChanged := !linesFrom.Equal(s.linesFrom) && (now.Sub(s.hurried) >= incident.FigureStays || wasEven)

	linksChanged := s.down.follow(now, rep, s.cluster()) && latest != nil && latest.Line != nil
	outdated := latest != nil && (s.timersChanged() || s.disagrees() || gapLacksMitigation(now, latest, rep))

	if wantsMitigation || lossChanged || linksChanged || outdated || slices.ContainsFunc(faultsOf(rep), unsure) {
		s.hurried, s.linesFrom = now, linesFrom
		s.hurry.raise()
	}
}

// lastChange returns when the loss of any path last began, changed or ended.
func lastChange(account *period.Account) (at time.Time) {
	for _, c := range cmp.Or(account, &period.Account{}).Courses {
		if n := len(c.Past); c.Present.Condition.Is(period.Lossy) || n > 0 && c.Past[n-1].Condition.Is(period.Lossy) {
			at = instants.Later(at, c.Present.Since)
		}
	}

	return at
}

// faultsOf returns the open incidents, and the faults that are only noted.
func faultsOf(rep *checker.Report) []checker.Incident {
	switch {
	case len(rep.Noted) == 0:
		return rep.Incidents
	case len(rep.Incidents) == 0:
		return rep.Noted
	}

	return slices.Concat(rep.Incidents, rep.Noted)
}

// timersChanged reports whether Corosync runs with other timers than in the last analysis.
func (s *lossAnalyzer) timersChanged() bool {
	was, is := valueOf(&s.newest).cluster, s.cluster()

	return was != nil && is != nil && timersDiffer(was, is)
}

func timersDiffer(a, b *model.Cluster) bool {
	return a != b && (a.Timeouts != b.Timeouts || !reflect.DeepEqual(a.Links, b.Links))
}

// changedAt returns when Corosync got the timers of a cluster, or zero if the judge has not seen them yet.
func (s *lossAnalyzer) changedAt(c *model.Cluster) time.Time {
	if change := s.timers.Load(); change != nil && !timersDiffer(change.cluster, c) {
		return change.at
	}

	return time.Time{}
}

// gapLacksMitigation reports whether a gap has cost the token since the last analysis. Its warning needs the mitigation.
func gapLacksMitigation(now time.Time, latest *incident.LossAnalysis, rep *checker.Report) bool {
	return slices.ContainsFunc(rep.Incidents, func(i checker.Incident) bool {
		return isCostlyGap(&i) && latest.At.Before(i.Opened.Add(policy.Apart)) && now.Sub(i.Opened) >= policy.Apart
	})
}

// isCostlyGap reports whether an incident is gaps or holds that have cost the token, and that no analysis has found to be persistent.
func isCostlyGap(i *checker.Incident) bool {
	return (i.Verdict.Kind == policy.Gap || incident.HeldUp(i)) && i.Verdict.Level >= policy.Costly && i.Line == nil
}

func (s *lossAnalyzer) run(ctx context.Context, liveness *liveness) error {
	timer := time.NewTimer(analysisEvery)
	defer timer.Stop()

	for {
		liveness.idle()
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		case <-s.hurry:
		}

		liveness.busy()
		s.step(ctx, liveness)
		timer.Reset(s.analyzer.HoldsFor(analysisEvery))
	}
}

func (s *lossAnalyzer) step(ctx context.Context, liveness *liveness) {
	cluster, p, rep := s.cluster(), s.plans(), s.reports.Latest()
	if cluster == nil || p == nil || rep == nil {
		return
	}
	source, ok := s.traces.Source(ctx, cluster)
	if !ok {
		return
	}

	began := time.Now()
	rest := func() bool {
		if piece := time.Since(began); piece >= analysisPiece {
			liveness.pause(ctx, min(analysisRest*piece, analysisSoon))
			began = time.Now()
		}
		return ctx.Err() == nil
	}

	agreed := mitigationStep{file: fileOf(p), step: s.agreed.stepFor(fileOf(p))}
	analysis := s.analyzer.Analyze(lines.Input{
		Now: began, Record: source.Record, Periods: source.Periods, Running: *cluster, Rest: rest, File: agreed.file, Agreed: agreed.step,
		Changed: s.changedAt(cluster), Down: s.down.paths(), Suspects: suspects(rep), Gap: costlyGap(rep, cluster), Queue: shortestQueue(rep),
		Jitters: slices.ContainsFunc(rep.Incidents, func(i checker.Incident) bool { return i.Queue.OnlyJitters() }),
		Written: func() (whatif.Cluster, error) {
			return whatif.ReadCluster("corosync.conf", p.text, nil, source.Record.Libknet)
		},
	})
	if rest() {
		withoutMitigation := *analysis
		withoutMitigation.Mitigation, withoutMitigation.GapMitigation, withoutMitigation.Measuring = nil, nil, true
		s.newest.Store(&analysisResult{analysis: analysis, withoutMitigation: &withoutMitigation, cluster: cluster, agreed: agreed})
	}
}

// beginsToLose reports whether all links lose packets, or the only one loses enough to open an incident within seconds.
// While another link works, loss takes long enough to cost a token that its mitigation can wait for its figure.
func beginsToLose(rep *checker.Report) bool {
	lossy := func(p checker.MeshRow) bool { return p.State == checker.PathDegraded && p.Gap == 0 && p.LossRatio > 0 }
	here := func(f checker.Finding) bool { return f.Cause == incident.Loss }
	onAllLinks := func(i checker.Incident) bool {
		return incident.LosesPackets(&i) && !i.Tolerated && i.Place.Link == incident.AllLinks
	}

	onOnlyLink := len(rep.Cluster.Links) == 1 && (slices.ContainsFunc(rep.Mesh, lossy) || slices.ContainsFunc(rep.Findings, here))

	settled := rep.Outcome == nil || rep.Outcome.Happened && rep.Quorum.Quorate // A node may be down for days.

	return settled && (onOnlyLink || slices.ContainsFunc(faultsOf(rep), onAllLinks))
}

// suspects returns the paths of this node in both directions, if the cluster begins to lose packets.
func suspects(rep *checker.Report) []trace.Path {
	if !beginsToLose(rep) {
		return nil
	}

	var paths []trace.Path
	for k := range rep.Paths {
		p := &rep.Paths[k]
		paths = append(paths, trace.Path{From: rep.Node.ID, To: p.Peer.ID, Link: p.Link}, trace.Path{From: p.Peer.ID, To: rep.Node.ID, Link: p.Link})
	}
	return paths
}

// costlyGap returns the longest gap of a place that has cost the token, or zero.
func costlyGap(rep *checker.Report, cluster *model.Cluster) lines.Gap {
	for k := range rep.Incidents {
		i := &rep.Incidents[k]
		elsewhere := func(p trace.Path) bool { return !i.Place.Concerns(incident.PathOf(p.From, p.To, p.Link)) }

		if isCostlyGap(i) {
			return lines.Gap{Paths: slices.DeleteFunc(cluster.Paths(), elsewhere), Length: i.Verdict.Largest.Duration()}
		}
	}
	return lines.Gap{}
}

// shortestQueue returns the shortest wait in the full queue of an incident, or zero. Jitter is none: its line's loss counts.
func shortestQueue(rep *checker.Report) (shortest time.Duration) {
	for k := range rep.Incidents {
		if wait := rep.Incidents[k].Queue.Wait.Duration(); wait > 0 && !rep.Incidents[k].Queue.OnlyJitters() {
			shortest = min(cmp.Or(shortest, wait), wait)
		}
	}
	return shortest
}
