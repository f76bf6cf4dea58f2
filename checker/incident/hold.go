package incident

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// This file keeps one incident open for as long as a Line hurts Corosync. What the line explains is no Sign, so the
// signs of a steady incident are news: the line has become worse, or is cut.

// hold gives the line to its incident, and opens one if the line hurts.
func (s *State) hold(e *Evidence) {
	var line *Line
	if e.Survey != nil {
		line = e.Survey.Line
	}

	owned := map[string]*Line{} // by the key of the incident
	give := func(line *Line, owner *Incident) {
		if owner = s.houseLine(e, line, owner); owner != nil {
			owned[owner.Key] = line
		}
	}

	parts, divided := s.divide(line)
	if divided {
		give(parts.newer, parts.second)
	} else {
		for _, part := range s.linesByLink(line) {
			give(part, s.ownerOfLine(part))
		}
	}

	for k := range s.Open {
		i := &s.Open[k]
		i.followPeers(e)
		wasSteady := i.Steady

		switch {
		case owned[i.Key] != nil:
			i.followLine(e, owned[i.Key])
			if !divided && !s.blurred(i, e.Now) {
				i.shrinkToLine(e)
			}
		case divided && i == parts.first:
			i.keepBeside(e.Now, parts.older)
		case i.Steady && e.Survey == nil: // The agent has restarted, and has yet to read its record.
			i.Warned = e.Now
		case i.Steady && line == nil && i.awaitsRecount(e.Now):
			i.Warned = e.Now
		case i.Steady && e.Survey.hides(i.Place):
			i.Warned = e.Now
		case i.Steady:
			i.Steady = false
		}

		if wasSteady && !i.Steady { // A peer may still hold it. The fault must not seem to end for one Step.
			i.followPeers(e)
		}
	}
}

// houseLine returns the incident of a line, or nil. It opens one if the line matters and has no owner, and widens one that is too small.
func (s *State) houseLine(e *Evidence, line *Line, owner *Incident) *Incident {
	matters := line.Hurts() || e.spoilsSpare(line, false)
	if owner == nil && (matters && !s.cutJustEnded(e.Now) || s.costsToken(e, line)) {
		owner = s.begin(e, e.placeOf(line.Paths), line.Cause, line.Since)
	}

	// The first signs of a line show only a part of it.
	placeTooSmall := owner != nil && owner.Steady && line.Judged() && !owner.Place.crossesAll(line.Paths)
	if placeTooSmall && !s.blurred(owner, e.Now) && !s.worsens(line) && !s.hasDeadLink(line) {
		s.extend(e, owner, e.placeOf(line.Paths), line.Paths)
		return s.ownerOfLine(line)
	}
	return owner
}

// hasDeadLink reports whether a link of a line is cut. The next survey will leave it out.
func (s *State) hasDeadLink(line *Line) bool {
	return slices.ContainsFunc(s.Open, func(i Incident) bool {
		return i.Silent && i.Place.Link != AllLinks && slices.ContainsFunc(line.Paths, i.Place.crosses)
	})
}

// spoilsSpare reports whether a line loses so much that only one link is left to rely on. Corosync tolerates that while this
// link works. Less loss is enough for a line that is known for it.
func (e *Evidence) spoilsSpare(line *Line, known bool) bool {
	if !line.Judged() || !onset.NoSpare(line.Loss.Lost, line.Loss.Sent, line.Loss.Over.Duration(), e.FailingLoss, known) {
		return false
	}
	return e.leavesOneLink(line)
}

// maySpoilSpare reports whether the first signs of a line have put the cluster at risk, and its count is likely to confirm that.
// The incident then lasts, or the cluster would be called safe in between.
func (i *Incident) maySpoilSpare(e *Evidence, line *Line) bool {
	atRisk := i.harmlessLoss() && !i.Tolerated && i.Loss > 2*fewProbes
	lasts := e.Now.Sub(i.Warned) < badFor
	likely := line.Judged() && onset.LikelyNoSpare(line.Loss.Lost, line.Loss.Sent, e.FailingLoss)

	return atRisk && lasts && likely && e.leavesOneLink(line)
}

// leavesOneLink reports whether a line affects all links except one.
func (e *Evidence) leavesOneLink(line *Line) bool {
	lossy := func(link int) bool {
		return slices.ContainsFunc(line.Paths, func(p Path) bool { return p.Link == link })
	}

	return len(slices.DeleteFunc(slices.Clone(e.links(AllLinks)), lossy)) == 1
}

// ownerOfLine returns the incident that fits a line best. It is nil if none has any of its paths.
func (s *State) ownerOfLine(line *Line) (owner *Incident) {
	if line == nil {
		return nil
	}

	for k := range s.Open {
		i := &s.Open[k]
		about := i.Place.crossesAll(line.Paths) || i.Cause.Random() && slices.ContainsFunc(line.Paths, i.Place.crosses)
		if about && i.onPaths() && (owner == nil || i.fitsBetter(line, owner)) {
			owner = i
		}
	}
	return owner
}

// fitsBetter prefers the steady incident for a line, then that with more of its paths, and then the older one. A second
// fault at one end of a line has only the paths of its node.
func (i *Incident) fitsBetter(line *Line, other *Incident) bool {
	if i.Steady != other.Steady {
		return i.Steady
	}

	missing := func(p Place) int { return len(slices.DeleteFunc(slices.Clone(line.Paths), p.crosses)) }

	return i.Cause.Random() && cmp.Or(missing(i.Place)-missing(other.Place), i.Opened.Compare(other.Opened)) < 0
}

// cutJustEnded reports whether the cut of a line has just ended. Its closing message goes before the line is told again.
func (s *State) cutJustEnded(now time.Time) bool {
	return len(s.Past) > 0 && s.Past[0].cutOfLine() && now.Sub(s.Past[0].Ended) < leastCalm
}

// lineAwaitsEndOfCut reports whether a line costs tokens, and will have its incident back after the calm period of a cut.
// The tokens that it costs meanwhile need no incident of their own.
func (s *State) lineAwaitsEndOfCut(e *Evidence) bool {
	if e.Survey == nil || !e.Survey.Line.Hurts() {
		return false
	}

	owner := s.ownerOfLine(e.Survey.Line)

	return owner != nil && owner.cutOfLine()
}

// cutOfLine reports whether a cut has taken the incident over from its line, and has divided the cluster.
func (i *Incident) cutOfLine() bool { return !i.yielded.IsZero() && !i.Split.IsZero() }

// costsToken reports whether the ring has lost a token that nothing but the line explains.
func (s *State) costsToken(e *Evidence, line *Line) bool {
	unexplained := func(c Cost) bool { return c.token() && s.unexplained(e, c) && e.Now.Sub(c.At) >= settleFor }

	return line.Judged() && !line.Tolerated() && slices.ContainsFunc(s.costs, unexplained)
}

// token reports whether the cost is a lost token.
func (c Cost) token() bool { return c.Node == 0 && !c.Quorum && !c.Unsettled }

// placeOf returns the smallest place that has all these paths.
func (e *Evidence) placeOf(paths []Path) Place {
	var all []Place
	for _, link := range e.links(AllLinks) {
		onLink := slices.DeleteFunc(slices.Clone(paths), func(p Path) bool { return p.Link != link })
		all = append(all, e.places(onLink)...)
	}

	place := all[0]
	for _, p := range all[1:] {
		place = place.union(p)
	}
	if e.Links < 2 {
		place.Link = AllLinks
	}
	place.Inside = place.Inside || !place.crossesAll(paths)

	return place.usual(e.Nodes)
}

// followLine gives an incident its line, and renews it if the line hurts.
func (i *Incident) followLine(e *Evidence, line *Line) {
	// A cut that has divided the cluster has its own end. Any other fault of these paths leaves the line behind.
	over := e.Now.Sub(i.signed) >= badFor && i.Split.IsZero() && len(i.Lost) == 0
	if i.cutOfLine() || !i.Cause.Random() && !(over && line.Hurts()) {
		i.Steady = false
		return
	}

	spoils := e.spoilsSpare(line, i.Steady)
	judged := i.judgedBy(line, e.Now)

	besideBouts := i.Recurs(e.Now) && line.Judged() && !judged
	matters := line.Hurts() || spoils
	if besideBouts && !matters {
		i.Steady = false
		return
	}

	helped := judged && (helps(i.Line, line) || i.curedBetweenBouts(line))
	harmless := judged && line.Tolerated() || helped && line.wellCured()

	switch {
	case harmless && !spoils:
		i.note(e.Now, EventTolerated, "Corosync tolerates the line")
		i.Steady, i.Tolerated = false, true
	case helped:
		i.note(e.Now, EventTolerated, "Corosync tolerates the line better")
		i.Helped = e.Now
	}
	if i.Steady || e.Now.Sub(i.Warned) < badFor || line.Hurts() {
		i.Line = line
	}
	if newLoss := !line.Judged() && e.Now.Sub(i.signed) < breakFor; newLoss {
		i.Tolerated = false
	}
	if i.maySpoilSpare(e, line) {
		i.Warned = e.Now
	} else if i.onlyFirstSignsOf(line, e.Now) && !spoils {
		i.Line, i.Tolerated = line, true
		i.Warned = e.Now.Add(-i.Calm.Duration())
		return
	}

	hurts := line.Hurts() || i.likelyHurts(e, line) || i.peerConfirms(e, line)

	if !i.Steady && (hurts || spoils) {
		if i.Tolerated && line.Cured { // The setting helped only in part. The next message must say so.
			i.Helped = e.Now
		}
		if i.Tolerated || i.yielded.IsZero() { // After a cut the old rate stays, so that new dropouts count as worse.
			i.mildest = 0
		}
		i.Steady, i.Tolerated = true, false
	}
	if i.Steady || i.HeldByPeer(e.Now) {
		i.addPathsOf(line)
	}
	if i.Steady {
		i.renewBy(e, line)
	}
}

// likelyHurts reports whether the best estimate of a line is enough, because its incident is open anyway. With several links,
// light loss has not changed the state yet, so a rough estimate can wait for a better one.
func (i *Incident) likelyHurts(e *Evidence, line *Line) bool {
	if !line.Judged() || line.TokenLoss.PerHour < weekly {
		return false
	}

	openAnyway := e.Now.Sub(i.Warned) < badFor && !i.Tolerated && !i.oneMoreSpellOf(line)
	canWait := e.Links > 1 && i.Doubtful(e.Now) && !line.TokenLoss.Telling()

	return openAnyway && !canWait
}

// addPathsOf adds the paths of a line that cross the place of the incident.
func (i *Incident) addPathsOf(line *Line) {
	for _, p := range line.Paths {
		if i.Place.crosses(p) {
			i.addEnds(p)
		}
	}
}

// oneMoreSpellOf reports whether the incident is a single gap or stall that has cost nothing, on a line that has many.
func (i *Incident) oneMoreSpellOf(line *Line) bool {
	return line.Spells.Count > 0 && i.costNothing() && i.Bad.Duration() < lateWithin && i.Queue.Longest == 0
}

// onlyFirstSignsOf reports whether the incident has only had the loss of a harmless line, before that was known. It needs
// no calm period, unless a peer finds that the line hurts.
func (i *Incident) onlyFirstSignsOf(line *Line, now time.Time) bool {
	harmless := i.costNothing() && !i.Steady && !i.Tolerated && !i.Recurs(now)
	explained := i.Cause == Loss && line.Loss.Lost > 0 && now.Sub(i.signed) >= breakFor
	young := line.Since.Before(i.Opened) && now.Sub(i.Opened) < 2*leastCalm
	toleratedByAll := line.Tolerated() && !i.HeldByPeer(now)

	return harmless && explained && young && toleratedByAll
}

// helps reports whether a line costs far fewer tokens than before, although it is the same: Corosync has other timers.
func helps(before, now *Line) bool {
	if !before.Judged() || !now.Judged() || before.TokenLoss.PerHour == 0 {
		return false
	}
	if restarted := before.Tuned.IsZero(); restarted || now.Tuned.Equal(before.Tuned) {
		return false
	}

	same := 3*now.Loss.Ratio() >= 2*before.Loss.Ratio() && now.Spells.Count >= before.Spells.Count

	// Rare token losses are estimated too roughly to be compared. The test of a cure compares them under stress.
	return now.Cured || same && worseBy*now.TokenLoss.PerHour <= before.TokenLoss.PerHour
}

// renewBy counts a line as evidence. That does not lengthen the calm period: a line that was bad for weeks is not more
// likely to become bad again for that.
func (i *Incident) renewBy(e *Evidence, line *Line) {
	i.Warned = e.Now
	if !line.Judged() {
		return
	}

	if i.Usual(e.Now) {
		i.Evidence = map[Cause]units.Seconds{line.Cause: max(i.Evidence[line.Cause], units.Seconds(time.Second))}
		i.Bad, i.Quiet, i.Calm = 0, 0, units.Seconds(leastCalm)
		i.cut.forgetLong(e.Now)
	}
	if line.Cause == Loss {
		i.Loss = max(i.Loss, line.Loss.Ratio())
	}

	// The longest spells cost most, and the first few seldom include them. Their cost rises although the line stays the same.
	const spellsKnownAfter = 20 * time.Minute
	learning := line.Loss.Lost == 0 && e.Now.Sub(i.Opened) < spellsKnownAfter

	rate := line.TokenLoss
	if cautious := math.Sqrt(rate.PerHour * rate.High); i.mildest == 0 || cautious < i.mildest || learning {
		i.mildest = cautious
	}

	worse := rate.PerHour >= hourly && rate.PerHour >= worseBy*i.mildest
	if worse {
		i.noteDanger(e.Now, "the line has become worse")
	}

	// What was paged stays so while the line is that bad, unless a cut was the reason.
	stillBad := i.Severity == Critical && i.yielded.IsZero() && rate.PerHour >= hourly/leeway
	if worse || stillBad {
		i.Paged = e.Now
	}
}

// Usual reports whether the incident is about a line that does only what it is known to do.
func (i *Incident) Usual(now time.Time) bool {
	return i.Steady && i.Line.Judged() && !i.Outgrown(now)
}

// awaitsVerdict reports whether the incident is new loss that has been measured, and is about to become usual. The tokens
// that it costs meanwhile are no more news than those that it costs afterwards.
func (i *Incident) awaitsVerdict(now time.Time) bool {
	if i.Line != nil && i.Line.Loss.Lost > 0 {
		return i.newLoss(now) && i.Line.Loss.Ratio() <= onset.MostLoss
	}

	// Light loss is announced before a survey has enough lost packets. Until then its worst ten seconds are the measure.
	light := i.Loss > 0 && i.Loss <= onset.MostLoss

	return i.newLoss(now) && light && now.Sub(i.Opened) >= onset.Placed
}

// newLoss reports whether the incident is loss that is too young to be known as a property of its line.
func (i *Incident) newLoss(now time.Time) bool {
	return i.loses() && !i.Silent && now.Sub(i.Opened) < onset.Judged
}

// loses reports whether lost packets are the main effect of the incident. A short queue drops packets, too.
func (i *Incident) loses() bool { return i.Cause == Loss || i.Probes.Lost > 0 }

// explained reports whether the line accounts for the incident. Unlike Usual, that still holds just after its cure or end.
func (i *Incident) explained(now time.Time) bool {
	aboutLine := i.Steady || i.Cause.Random() && !i.Silent

	return aboutLine && i.Line.Judged() && !i.Outgrown(now)
}

// justCured reports whether a setting has cured the line so recently that the new rings of the last minute may be older.
func (i *Incident) justCured(now time.Time) bool {
	return i.Tolerated && i.explained(now) && now.Sub(i.Line.Tuned) < time.Minute
}

// Outgrown reports whether the paths of the incident do more than its Line explains.
func (i *Incident) Outgrown(now time.Time) bool { return i.Line.Judged() && now.Sub(i.signed) < badFor }

// yieldToCut makes a steady incident that of a cut of its place, as if it had opened with that cut.
func (i *Incident) yieldToCut(since time.Time) {
	if !i.Steady {
		return
	}

	i.Steady, i.Line, i.Probes = false, nil, Count{}
	i.Cause, i.Evidence = Cut, map[Cause]units.Seconds{}
	i.Since, i.yielded = since, since
	i.Bad, i.Quiet, i.Calm = 0, 0, units.Seconds(leastCalm)
	i.TokenLosses, i.Loss, i.WorstGap, i.Reason = 0, 0, 0, ""
	i.Outlook, i.Recurrence = nil, Recurrence{}
	i.note(since, EventCause, "the cause is now "+Cut.String())
}
