package checker

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// This file tells what a line is known to do from what is news. Package internal/agent/lines finds the line.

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

	tolerated toleratedLoss
}

// A flap is a link that knet on one node has down, although no probes show a cut.
type flap struct {
	by    uint32
	path  incident.Path
	since time.Time
}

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
	l.tolerated = prev.tolerated.next(f, l.present(), l.failing)
	l.usual = l.tolerated.usualBeside(l.present())

	return l
}

// present returns the line of the survey, or nil.
func (l *knownLine) present() *incident.Line {
	if l.survey == nil {
		return nil
	}
	return l.survey.Line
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

	line := l.survey.Line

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
	if k := slices.IndexFunc(prev, func(o flap) bool { return o.by == x.by && o.path == x.path }); k >= 0 {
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
	if line.Spells.Count > 0 || len(f.paths) == 0 || f.ago(lostAt) == 0 {
		return false
	}

	probes := float64(f.ago(lostAt)+10*time.Second) / float64(f.paths[0].interval)
	return probes*line.Loss.Ratio() >= repairedBy
}

// onLine reports whether a path is one of those whose usual effects are no news. So are those of a path that loses far
// less than the line: it adds next to nothing to its cost.
func (f *facts) onLine(p incident.Path) bool {
	line := f.line.usual

	return line != nil && (line.Has(p) || line.Counts[p].Lost >= onset.FewLost)
}

// usualGap reports whether the line explains a gap of a path. Unless the line has dropouts, it explains none that is close to
// the token timeout: the warning of a cut must not wait for that long.
func (f *facts) usualGap(p incident.Path, gap time.Duration) bool {
	// A spell lasts up to half of that timeout. The wait for the next probe and for its answer makes the silence longer.
	const seenLonger = 200 * time.Millisecond

	most := min(onset.LongestSpell(f.token)+seenLonger, 3*f.token/5)
	if f.lineDropsOut() {
		known := f.line.usual.Spells.LongestGap.Duration()
		most = min(3*known/2, onset.LongestDropout(f.token, f.timers.Membership())+seenLonger)
	}

	return f.onLine(p) && gap <= min(max(usualLossGap, f.longestSpell()), most)
}

// lineDropsOut reports whether the line is known for gaps of some seconds.
func (f *facts) lineDropsOut() bool {
	return f.line.usual != nil && f.line.usual.Spells.LongestGap.Duration() > onset.LongestSpell(f.token)
}

// longestSpell returns how long a spell of the line may hold a round trip up.
func (f *facts) longestSpell() time.Duration {
	spells := &f.line.usual.Spells

	return 3 * max(spells.LongestGap, 2*spells.LongestDelay).Duration() / 2
}

// spellsIn returns how many spells of the line may come in some time. Chance brings a few of them close together.
func (f *facts) spellsIn(over time.Duration) float64 {
	const deviations = 3

	spells := &f.line.usual.Spells
	expected := float64(spells.Count) * float64(over) / float64(max(spells.Over.Duration(), time.Minute))

	return 1 + expected + deviations*math.Sqrt(expected)
}

// usualLoss reports whether the line explains that a path has lost a share of its probes in some time.
func (f *facts) usualLoss(p incident.Path, share float64, over time.Duration) bool {
	const deviations = 5
	if !f.onLine(p) || len(f.paths) == 0 {
		return false
	}

	probes := float64(over) / float64(f.paths[0].interval)
	expected := 2 * f.line.usual.Loss.Ratio() * probes
	inSpells := f.spellsIn(over) * float64(f.longestSpell()) / float64(f.paths[0].interval)

	return share*probes <= expected+deviations*math.Sqrt(expected)+2+inSpells
}

// usualFlap reports whether knet has a path down only for as long as a lost ping explains. On a link that is not known to
// lose packets, that is unexplained.
func (f *facts) usualFlap(p incident.Path, unexplained time.Duration) bool {
	onLink := func(o incident.Path) bool { return p.Link == incident.AllLinks || o.Link == p.Link }

	found := false
	for _, x := range f.line.flaps {
		if x.path.A != p.A || x.path.B != p.B || !onLink(x.path) {
			continue
		}

		limit := unexplained
		switch onLine := f.onLine(x.path); {
		case onLine && f.line.usual.Loss.Ratio() >= flapsOften:
			limit = longFlapFor
		case onLine, f.line.survey != nil && f.line.survey.Lossy>>x.path.Link&1 != 0:
			limit = flapFor
		}
		if f.ago(x.since) >= limit {
			return false
		}
		found = true
	}
	return found
}

// usualSign reports whether the line explains what the state of a peer's path shows.
func (f *facts) usualSign(s incident.Sign) bool {
	switch s.Cause {
	case incident.Cut:
		return s.Gap > 0 && f.usualGap(s.Path, s.Gap)
	case incident.Loss:
		return f.usualLoss(s.Path, s.Loss, 10*time.Second)
	case incident.Knet:
		return f.usualFlap(s.Path, 0)
	}
	return false
}

// usualQuality reports whether the line explains the loss and the delay of a path of this node.
func (f *facts) usualQuality(p *path) bool {
	edge := f.edge(p)
	if !f.onLine(edge) || f.newQueue(p) {
		return false
	}

	for _, w := range []*stats.Window{p.ten, p.minute} {
		if w == nil {
			continue
		}

		// After a cut, the share rests on the few probes since its end.
		over := w.Length
		if w.WorstGap >= f.token {
			over = time.Duration(w.Received) * p.interval
		}
		if _, share := scattered(w, &f.timing); !f.usualLoss(edge, share, over) {
			return false
		}
	}
	if p.ten == nil || p.minute == nil {
		return true
	}

	// A spell is short, so it leaves most round trips of a minute as they were.
	least := p.obs.Summary.RTT.Min
	return p.ten.RTT.Max-least <= max(f.share(spreadMatters), f.longestSpell()) && p.minute.RTT.P50-least < f.share(spreadSome)
}

// newQueue reports whether a path has a full queue, although the line is known only for its loss.
func (f *facts) newQueue(p *path) bool {
	return p.queue.Full() && f.line.usual != nil && f.line.usual.Spells.Count == 0
}

// withoutUsual returns the findings, of which those that the line explains are no signs of an incident.
func withoutUsual(f *facts, drafts []Finding) []Finding {
	for k := range drafts {
		d := &drafts[k]

		usual := f.usualSign(incident.Sign{Cause: d.Cause, Path: d.Path, Gap: d.Gap})
		if d.Cause.Random() {
			usual = slices.ContainsFunc(f.paths, func(p *path) bool { return f.edge(p) == d.Path && f.usualQuality(p) })
		}
		if usual {
			d.Cause = incident.Unknown
		}
	}
	return drafts
}

// A symptom is what keeps a path from counting as one that works.
type symptom struct {
	gap      time.Duration
	loss     float64 // It is the share of the last ten seconds, if the path counts as lossy.
	knetDown bool
}

// steadyHealth returns the health of a path without the ups and downs that its line explains.
func (f *facts) steadyHealth(p incident.Path, health linkHealth, s symptom) linkHealth {
	onLine := f.onLine(p)
	if health == linkUnobserved || !onLine && len(f.line.flaps) == 0 {
		return health
	}

	// A bulletin does not say why a path is degraded, so a queue on any path of this node counts for its whole link.
	if slices.ContainsFunc(f.paths, func(o *path) bool { return o.obs.Link == p.Link && f.newQueue(o) }) {
		return health
	}

	gapExplained := s.gap < failingGap || f.usualGap(p, s.gap)
	lossExplained := s.loss == 0 || f.usualLoss(p, s.loss, 10*time.Second)
	knetExplained := !s.knetDown || f.usualFlap(p, firstFlapFor) || s.gap >= failingGap

	switch explained := gapExplained && lossExplained && knetExplained; {
	case !explained, !onLine && !s.knetDown:
		return health
	case f.line.failing && f.line.usual.Has(p):
		return linkFailing
	}
	return linkWorks
}

func ownSymptom(p *path) symptom {
	s := symptom{knetDown: p.knet == KnetDisconnected}
	if p.out {
		s.gap = p.gap
	}
	if p.loss == lossMatters && p.ten != nil {
		s.loss = lossRatio(p.ten.Counters)
	}
	return s
}

func reportedSymptom(p *mesh.Path) symptom {
	s := symptom{gap: p.Gap, knetDown: p.KnetDown}
	if p.State == mesh.Degraded {
		s.loss = p.LossRatio
	}
	return s
}
