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

// This file decides which gaps, losses, delays and link flaps a known line explains. The others are signs of an incident.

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

	return f.onLine(p) && gap <= min(max(usualLossGap, longestSpell(f.line.usual)), most)
}

// heldUpByLine reports whether a usual gap or stall explains that a peer's next bulletin is late.
func (f *facts) heldUpByLine(v *PeerView) bool {
	return f.usualGap(incident.PathOf(f.local.ID, v.Node, incident.AllLinks), f.ago(v.At)-bulletinLag)
}

// lineDropsOut reports whether the line is known for gaps of some seconds.
func (f *facts) lineDropsOut() bool {
	return f.line.usual != nil && f.line.usual.Spells.LongestGap.Duration() > onset.LongestSpell(f.token)
}

// longestSpell returns how long a spell of a line may hold a round trip up.
func longestSpell(line *incident.Line) time.Duration {
	return 3 * max(line.Spells.LongestGap, 2*line.Spells.LongestDelay).Duration() / 2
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
	if !f.onLine(p) || len(f.paths) == 0 {
		return false
	}

	inSpells := f.spellsIn(over) * f.probesIn(longestSpell(f.line.usual))

	return share*f.probesIn(over) <= f.steadyLossIn(over)+inSpells
}

// usualRuns reports whether the line explains that many runs of lost probes in some time. A long spell may take most probes
// of ten seconds, but only in a few runs. So their number shows new loss long before its share does.
func (f *facts) usualRuns(p *path, runs uint64, over time.Duration) bool {
	return float64(runs) <= f.steadyLossIn(over)+f.spellsIn(over)*f.runsPerSpell(p)
}

// runsPerSpell returns in how many runs a spell of the line may lose the probes of a path. A clean gap has one.
func (f *facts) runsPerSpell(p *path) float64 {
	const (
		mostRuns     = 5
		enoughSpells = 8
		leeway       = 3
	)

	spells := &f.line.usual.Spells
	if spells.Count == 0 {
		return 0
	}

	most := min(1+f.probesIn(spells.LongestGap.Duration()), mostRuns)

	hour := window(&p.obs.Summary, time.Hour)
	if hour == nil || p.minute == nil {
		return most
	}

	// The last minute may have the new loss, so only the time before it counts.
	before := time.Duration(hour.Sent)*p.interval - time.Minute
	seen := float64(spells.Count) * min(1, float64(before)/float64(spells.Over.Duration()))
	if seen < enoughSpells {
		return most
	}

	runs := max(0, float64(shortRuns(hour))-float64(shortRuns(p.minute)))

	return min(1+leeway*runs/seen, most)
}

// steadyLossIn returns how many probes of a path the steady loss of the line may take in some time.
func (f *facts) steadyLossIn(over time.Duration) float64 {
	const deviations = 5

	expected := 2 * mostLoss(f.line.usual, over) * f.probesIn(over)

	return expected + deviations*math.Sqrt(expected) + 2
}

// mostLoss returns the share of its packets that a line is known to lose in some time.
func mostLoss(line *incident.Line, over time.Duration) float64 {
	const nextPeak = 1.5 // It may be a little higher than those so far.

	switch {
	case !line.Uneven():
		return line.Loss.Ratio()
	case over < time.Minute:
		return nextPeak * line.Peaks.InTenSeconds
	}
	return nextPeak * line.Peaks.InMinute
}

func (f *facts) probesIn(d time.Duration) float64 { return float64(d) / float64(f.paths[0].interval) }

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
		case onLine && mostLoss(f.line.usual, 10*time.Second) >= flapsOften:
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
	return f.onLine(f.edge(p)) && !f.newQueue(p) && f.delaysLike(f.line.usual, p) && f.losesAsUsual(p)
}

// usualStalls reports whether a path has only the stalls that it is known for. They must not be named as the fault when it
// begins to lose packets.
func (f *facts) usualStalls(p *path) bool {
	line := f.line.lastJudged
	stalls := line != nil && line.Spells.LongestDelay > 0 && line.Has(f.edge(p))

	return stalls && !p.queue.Full() && f.delaysLike(line, p)
}

func (f *facts) losesAsUsual(p *path) bool {
	for _, w := range []*stats.Window{p.ten, p.minute} {
		if w == nil {
			continue
		}

		// After a cut, the share rests on the few probes since its end.
		over := w.Length
		if w.WorstGap >= f.token {
			over = time.Duration(w.Received) * p.interval
		}
		if runs, share := scattered(w, &f.timing); !f.usualLoss(f.edge(p), share, over) || !f.usualRuns(p, runs, over) {
			return false
		}
	}
	return true
}

func (f *facts) delaysLike(line *incident.Line, p *path) bool {
	if p.ten == nil || p.minute == nil {
		return true
	}

	// A spell is short, so it leaves most round trips of a minute as they were.
	least := p.obs.Summary.RTT.Min
	return p.ten.RTT.Max-least <= max(f.share(spreadMatters), longestSpell(line)) && p.minute.RTT.P50-least < f.share(spreadSome)
}

// newQueue reports whether a path has a full queue, which the known delays of the line do not explain.
func (f *facts) newQueue(p *path) bool {
	line := f.line.usual
	if !p.queue.Full() || line == nil {
		return false
	}

	standing := p.overflows(f) || f.ago(p.state.queue.filled) >= onset.Steady

	// If a harmless line explained these queues, their incident would end while the backup still runs.
	pulsing := f.within(p.state.refilledAt, pausesFor) && !line.Hurts() && !line.Cured

	return standing || pulsing || line.Spells.Count == 0 || !f.delaysLike(line, p)
}

// withoutUsual clears the cause of each finding that the line explains, so that it opens no incident.
func withoutUsual(f *facts, drafts []Finding) []Finding {
	for k := range drafts {
		d := &drafts[k]

		usual := f.usualSign(incident.Sign{Cause: d.Cause, Path: d.Path, Gap: d.Gap})
		if d.Cause.Random() {
			usual = slices.ContainsFunc(f.paths, func(p *path) bool {
				return f.edge(p) == d.Path && (f.usualQuality(p) || d.Code == CodePathDelay && f.usualStalls(p))
			})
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
