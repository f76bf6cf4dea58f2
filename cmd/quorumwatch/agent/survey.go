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
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/risk/lines"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// surveys find the lasting properties of the lines in the record, what they cost, and their cure.
type surveys struct {
	cluster func() *model.Cluster
	plans   func() *plan
	reports *latestReport
	traces  *traces
	newest  atomic.Pointer[surveyed]
	agreed  agreedCure
	hurry   signal
	down    downWatch

	surveyor lines.Surveyor
	hurried  time.Time // Only the judge uses it.
}

// surveyed is a survey, and what it was made for.
type surveyed struct {
	survey      *incident.LossAnalysis
	withoutCure *incident.LossAnalysis
	cluster     *model.Cluster
	agreed      cureStep
}

func newSurveys(cluster func() *model.Cluster, plans func() *plan, reports *latestReport, traces *traces) *surveys {
	return &surveys{cluster: cluster, plans: plans, reports: reports, traces: traces, hurry: newSignal()}
}

// Limits for surveys. As for forecasts, the work is done in pieces with pauses.
const (
	surveyEvery = 30 * time.Second
	surveySoon  = 2 * time.Second // while trouble is new
	surveyNew   = time.Minute     // how long it is
	surveyPiece = 10 * time.Millisecond
	surveyRest  = 2 // pause after each piece of work, as a multiple of its duration
)

// Latest returns the newest survey, or nil.
func (s *surveys) Latest() *incident.LossAnalysis { return valueOf(&s.newest).survey }

// forJudge returns the newest survey, or nil. It has no cure for another file, or for one that has yet to be measured.
func (s *surveys) forJudge(now time.Time, p *plan) *incident.LossAnalysis {
	latest, file := valueOf(&s.newest), fileOf(p)
	if !s.agreed.followFile(now, file) || latest.agreed.file != file {
		return latest.withoutCure
	}

	return latest.survey
}

// disagrees reports whether the newest survey was made for another file, or has a lower cure than is agreed by now.
func (s *surveys) disagrees() bool {
	latest, agreed := valueOf(&s.newest), s.agreed.cureStep
	lower := func(c *incident.Mitigation) bool { return c != nil && c.Step < agreed.step }

	return latest.agreed.file != agreed.file || latest.agreed.step < agreed.step && (lower(latest.survey.Cure) || lower(latest.survey.GapCure))
}

// follow asks for a survey if loss has just begun, grown or ended, the timers have changed, or a link beside a line has failed
// or returned. The judge calls it in each step.
func (s *surveys) follow(now time.Time, rep *checker.Report) {
	if now.Sub(s.hurried) < surveySoon {
		return
	}

	latest := s.Latest()
	wantsCure := (latest == nil || latest.Cure == nil) && now.Sub(s.hurried) >= surveyEvery && beginsToLose(rep)

	unsure := func(i checker.Incident) bool {
		young := now.Sub(i.Since) < surveyNew && !i.Line.Judged()
		grown := i.Outgrown(now) && i.Verdict.Kind == policy.Loss && i.Probes.Lost > 0

		return incident.LosesPackets(&i) && young || grown || i.Steady && latest == nil
	}
	linksChanged := s.down.follow(now, rep, s.cluster()) && latest != nil && latest.Line != nil
	outdated := latest != nil && (stoppedLosing(latest.Line, rep) || s.timersChanged() || s.disagrees() || gapLacksCure(now, latest, rep))

	if wantsCure || linksChanged || outdated || slices.ContainsFunc(faultsOf(rep), unsure) {
		s.hurried = now
		s.hurry.raise()
	}
}

// faultsOf returns the open incidents, and the faults that are only noted.
func faultsOf(rep *checker.Report) []checker.Incident {
	if len(rep.Noted) == 0 {
		return rep.Incidents
	}

	return slices.Concat(rep.Incidents, rep.Noted)
}

// timersChanged reports whether Corosync runs with other timers than in the last survey.
func (s *surveys) timersChanged() bool {
	was, is := valueOf(&s.newest).cluster, s.cluster()

	return was != nil && is != nil && (was.Timeouts != is.Timeouts || !reflect.DeepEqual(was.Links, is.Links))
}

// stoppedLosing reports whether a line with clear and even loss has lost nothing in the last ten seconds. The line may be nil.
func stoppedLosing(line *incident.PersistentFault, rep *checker.Report) bool {
	if !line.Judged() || line.Uneven() || policy.Packets(line.Loss.Ratio()) < policy.FailingLoss {
		return false
	}

	for k := range rep.Paths {
		if p := &rep.Paths[k]; p.LostProbes != nil && line.Has(incident.PathOf(rep.Node.ID, p.Peer.ID, p.Link)) {
			return false
		}
	}

	return !slices.ContainsFunc(rep.Mesh, func(p checker.MeshRow) bool {
		return p.LossRatio > 0 && line.Has(incident.PathOf(p.From.ID, p.To.ID, p.Link))
	})
}

// gapLacksCure reports whether a gap has cost the token since the last survey. Its warning needs the cure.
func gapLacksCure(now time.Time, latest *incident.LossAnalysis, rep *checker.Report) bool {
	return slices.ContainsFunc(rep.Incidents, func(i checker.Incident) bool {
		return isCostlyGap(&i) && latest.At.Before(i.Opened.Add(policy.Apart)) && now.Sub(i.Opened) >= policy.Apart
	})
}

// isCostlyGap reports whether an incident is gaps or holds that have cost the token, and that no survey has found to be a line.
func isCostlyGap(i *checker.Incident) bool {
	return (i.Verdict.Kind == policy.Gap || incident.HeldUp(i)) && i.Verdict.Level >= policy.Costly && i.Line == nil
}

func (s *surveys) run(ctx context.Context, liveness *liveness) error {
	timer := time.NewTimer(surveyEvery)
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
		timer.Reset(s.surveyor.HoldsFor(surveyEvery))
	}
}

func (s *surveys) step(ctx context.Context, liveness *liveness) {
	cluster, p, rep := s.cluster(), s.plans(), s.reports.Latest()
	record := s.traces.Snapshot(ctx)
	if cluster == nil || p == nil || rep == nil || record == nil {
		return
	}

	began := time.Now()
	rest := func() bool {
		if piece := time.Since(began); piece >= surveyPiece {
			liveness.pause(ctx, min(surveyRest*piece, surveySoon))
			began = time.Now()
		}
		return ctx.Err() == nil
	}

	agreed := cureStep{file: fileOf(p), step: s.agreed.stepFor(fileOf(p))}
	survey := s.surveyor.Survey(lines.Input{
		Now: began, Record: record, Running: *cluster, Rest: rest, File: agreed.file, Agreed: agreed.step,
		Down: s.down.paths(), Suspects: suspects(rep), Gap: costlyGap(rep, cluster), Queue: shortestQueue(rep),
		Written: func() (whatif.Cluster, error) {
			return whatif.ReadCluster("corosync.conf", p.text, nil, record.Libknet)
		},
	})
	if rest() {
		withoutCure := *survey
		withoutCure.Cure, withoutCure.GapCure, withoutCure.Measuring = nil, nil, true
		s.newest.Store(&surveyed{survey: survey, withoutCure: &withoutCure, cluster: cluster, agreed: agreed})
	}
}

// beginsToLose reports whether all links lose packets, or the only one loses enough to open an incident within seconds.
// While another link works, loss takes long enough to cost a token that its cure can wait for its figure.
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

// shortestQueue returns the shortest wait in the full queue of an incident, or zero.
func shortestQueue(rep *checker.Report) (shortest time.Duration) {
	for k := range rep.Incidents {
		if wait := rep.Incidents[k].Queue.Wait.Duration(); wait > 0 {
			shortest = min(cmp.Or(shortest, wait), wait)
		}
	}
	return shortest
}
