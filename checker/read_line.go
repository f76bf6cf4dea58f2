package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// This file reads what a line is known to do. Package internal/agent/lines finds the line.

// knownLine is the newest survey, as far as it still holds.
type knownLine struct {
	lineState

	// survey is nil until the first one is made.
	survey *incident.Survey

	// usual is the line whose effects are no news, or nil.
	usual *incident.Line

	// expectsGaps does not wait for a survey: see read_gaps.go.
	expectsGaps bool
}

// lineState is the history of the line.
type lineState struct {
	lostAt  time.Time // When a path of the line last had a loss in its last ten seconds.
	failing bool      // It loses so much that its paths are no full spare for another link.
	flaps   []flap

	pastFlaps []pastFlap
	tolerated toleratedLoss

	// lastJudged is the line of the survey, or the one before while its loss is too young or too heavy for a verdict.
	lastJudged *incident.Line
}

// A flap is a link that knet on one node has down, although no probes show a cut.
type flap struct {
	by    uint32
	path  incident.Path
	since time.Time
}

func (x flap) sameLink(o flap) bool { return o.by == x.by && o.path == x.path }

const (
	// surveyAge is the greatest age of a usable survey.
	surveyAge = 15 * time.Minute

	// A line no longer loses packets if none of its paths has lost one in the time in which each used to lose repairedBy.
	repairedBy = 14

	// knet takes a link down for one lost ping, and has it back after flapFor. On a line that loses flapsOften, one flap
	// follows another.
	flapFor      = 5 * time.Second
	firstFlapFor = 3 * time.Second // A shorter one changes no state, even if nothing has been lost before.
	longFlapFor  = 30 * time.Second
	flapsOften   = 0.005
	usualLossGap = 500 * time.Millisecond
)

// readLine finds out what the line is known to do.
func readLine(f *facts, prev *lineState) knownLine {
	l := readSurvey(f, prev)
	l.pastFlaps = readPastFlaps(f, prev, l.flaps)
	l.tolerated = prev.tolerated.next(f, l.present(), l.failing)
	l.usual = l.tolerated.usualBeside(l.present())

	l.lastJudged = l.present()
	if l.lastJudged != nil && !l.lastJudged.Judged() {
		l.lastJudged = prev.lastJudged
	}
	return l
}

// present returns the line of the survey, or nil.
func (l *knownLine) present() *incident.Line {
	if l.survey == nil {
		return nil
	}
	return cmp.Or(l.survey.Whole, l.survey.Line)
}

// readSurvey checks the newest survey against the present.
func readSurvey(f *facts, prev *lineState) knownLine {
	l := knownLine{survey: f.in.Survey, lineState: lineState{lostAt: f.now, flaps: readFlaps(f, prev.flaps)}}
	l.expectsGaps = expectsGaps(f)

	if l.survey != nil && f.ago(l.survey.At) > surveyAge {
		l.survey = &incident.Survey{}
	}
	if l.survey == nil || l.survey.Line == nil {
		return l
	}

	line := l.present()

	if !prev.lostAt.IsZero() && !losesNow(f, line) {
		l.lostAt = prev.lostAt
	}
	if stoppedLosing(f, line, l.lostAt) {
		l.survey = &incident.Survey{At: l.survey.At, Lossy: l.survey.Lossy}
		return l
	}

	if line.Judged() {
		heavy := onset.NoSpare(line.Loss.Lost, line.Loss.Sent, line.Loss.Over.Duration(), f.in.FailingLoss, prev.failing)
		l.failing = heavy && len(f.in.Cluster.Links) > 1
	}
	return l
}

// reportedPaths yields the paths in the peers' current bulletins, each with its author.
func (f *facts) reportedPaths(yield func(uint32, *mesh.Path) bool) {
	for _, v := range f.views {
		if !f.current(v) {
			continue
		}
		for k := range v.Paths {
			if !yield(v.Node, &v.Paths[k]) {
				return
			}
		}
	}
}

// readFlaps returns the links that knet has down, each with the time since which it has.
func readFlaps(f *facts, prev []flap) (all []flap) {
	add := func(by uint32, p incident.Path) {
		all = append(all, continueFlap(prev, flap{by, p, f.now}))
	}

	for _, p := range f.paths {
		if p.knet == KnetDisconnected && p.heard && !p.longOut {
			add(f.local.ID, f.edge(p))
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

// losesNow reports whether a path of the line has lost a probe in the last ten seconds.
func losesNow(f *facts, line *incident.Line) bool {
	for _, p := range f.paths {
		if w := window(&p.obs.Summary, 10*time.Second); w != nil && w.Lost > 0 && line.Has(f.edge(p)) {
			return true
		}
	}
	for by, p := range f.reportedPaths {
		if p.LossRatio > 0 && line.Has(incident.PathOf(by, p.Node, p.Link)) {
			return true
		}
	}
	return false
}

// stoppedLosing reports whether a line that only loses packets has stopped that. The next survey would take longer to tell.
func stoppedLosing(f *facts, line *incident.Line, lostAt time.Time) bool {
	if line.Spells.Count > 0 || line.Uneven() || len(f.paths) == 0 || f.ago(lostAt) == 0 {
		return false
	}

	probes := float64(f.ago(lostAt)+10*time.Second) / float64(f.paths[0].interval)
	return probes*line.Loss.Ratio() >= repairedBy
}
