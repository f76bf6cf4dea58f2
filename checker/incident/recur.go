package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// A replication fills a line every 15 minutes, and a busy provider loses packets for a minute now and then. Each of these
// bouts would send a warning and its end. From the second bout on, this file keeps one incident open for all of them.

// Recurrence counts the bouts of a fault at one place, including those of earlier incidents.
type Recurrence struct {
	Count int `json:"count"`

	// First is when the first bout began. The newest has lasted from Began to Last.
	First time.Time `json:"first"`
	Began time.Time `json:"began"`
	Last  time.Time `json:"last"`

	// LongestPause is the longest time between two bouts.
	LongestPause units.Seconds `json:"longest_pause,omitempty"`

	// OfQueue is true for a full queue, and false for packet loss.
	OfQueue bool `json:"of_queue,omitempty"`

	// Matters is false while they have only weakened one of several links.
	Matters bool `json:"matters,omitempty"`

	// Changed is when a queue followed on bouts of loss, or loss on those of a queue, or when a link that flapped
	// had stayed down. The count then began anew.
	Changed time.Time `json:"changed,omitzero"`
}

const (
	// From habitFrom bouts on, the next one is expected.
	habitFrom = 3

	// A queue that pages nobody is a bout after queueCountsAfter, just before its warning is due.
	queueCountsAfter = 8 * time.Second
)

// calm returns how long the bouts must stay away until they are over.
func (r Recurrence) calm() time.Duration {
	return min(max(2*r.LongestPause.Duration(), leastCalm), mostCalm)
}

// withBout returns the recurrence with one more bout.
func (r Recurrence) withBout(began, now time.Time) Recurrence {
	r.Count++
	r.LongestPause = max(r.LongestPause, units.Seconds(began.Sub(r.Last)))
	r.Began, r.Last = began, now

	return r
}

// Recurs reports whether the incident stays open because its queue or its loss has come back.
func (i *Incident) Recurs(now time.Time) bool {
	r := i.Recurrence

	return i.aboutBouts() && !i.Tolerated && now.Sub(r.Last) < r.calm()
}

// Habitual reports whether the agent expects the fault to return. It does so after three bouts, or after two bouts of
// costly loss. A queue needs three, because an administrator may just have migrated two guests.
func (i *Incident) Habitual(now time.Time) bool {
	r := i.Recurrence
	costlyLoss := r.Matters && !r.OfQueue

	return i.Recurs(now) && (r.Count >= habitFrom || costlyLoss)
}

// inBout reports whether the incident has a full queue now, or more loss than chance explains. A minor bout is worth no
// message, because it only weakens one of several links.
func (i *Incident) inBout(e *Evidence) (found, minor bool) {
	present := i.Steady || e.Now.Sub(i.signed) < breakFor
	if !present || !i.Cause.Random() || i.Tolerated {
		return false, false
	}
	if i.Queue.Full() {
		return i.Worst == Critical || e.Now.Sub(i.Began()) >= queueCountsAfter, !i.Queue.InUse
	}

	onlySpells := i.Line != nil && i.Line.Loss.Lost == 0
	if !i.loses() || onlySpells || !i.nearWorstLoss(e.Now) {
		return false, false
	}

	onOnlyLink := e.Links == 1 && i.Loss >= fewProbes && !i.InBursts
	if costly := i.Worst == Critical || i.TokenLosses > 0 || i.Line.Hurts(); costly || onOnlyLink {
		return true, false
	}
	return i.Steady || i.Loss > 2*fewProbes && i.Bad.Duration() > lateWithin, true
}

// noteLoss notes the share of its round trips that a path has lost.
func (i *Incident) noteLoss(now time.Time, share float64) {
	const ofWorst = 1.0 / 3

	if share > 0 && share >= ofWorst*i.Loss {
		i.heavyAt = now
	}
}

// nearWorstLoss reports whether the present loss is about the worst of the incident. A line may lose a little between its bouts.
func (i *Incident) nearWorstLoss(now time.Time) bool {
	// A round trip has two packets, and the worst ten seconds of light loss are far above its mean.
	const ofWorst = 1.0 / 16

	return now.Sub(i.heavyAt) < breakFor || i.Usual(now) && i.Line.Loss.Ratio() >= ofWorst*i.Loss
}

// aboutBouts reports whether no other fault has taken the incident over. A queue that fills at once begins with a short gap.
func (i *Incident) aboutBouts() bool {
	trifle := i.Cause <= Cut && i.gap <= MostGap && i.Alarm.Last.Before(i.Began()) && i.Warned.Sub(i.Began()) < onset.Steady

	return i.Recurrence.Count > 1 && (i.Cause.Random() || trifle)
}

// followBouts counts the bouts of an incident, and adapts its calm period to their pauses.
func (s *State) followBouts(e *Evidence, i *Incident) {
	if i.Steady && i.boutsArePeaksOf(i.Line) && !i.Queue.Full() {
		i.Recurrence = Recurrence{Count: 1, First: i.Since, Began: i.Since, Last: e.Now, Matters: i.Line.Hurts()}
		return
	}

	if i.Steady && !i.Recurs(e.Now) && i.Recurrence.Count > 0 { // The bad seconds of a steady line are one bout.
		i.Recurrence.Count, i.Recurrence.Last = 1, e.Now
	}
	if found, minor := i.inBout(e); found {
		i.countBout(e.Now)
		s.recallBouts(i)
		i.Recurrence.Matters = i.Recurrence.Matters || !minor
	}
	if !i.aboutBouts() {
		return
	}

	// Once the bouts are over or cured, a link flap now and then must not keep the incident open.
	i.Calm = units.Seconds(leastCalm)
	if i.Recurs(e.Now) {
		i.Calm = units.Seconds(i.Recurrence.calm())
	}

	// The next bout may have another cause.
	if e.Now.Sub(i.Warned) >= leastCalm {
		i.Evidence = map[Cause]units.Seconds{i.Cause: units.Seconds(time.Second)}
	}
}

// countBout notes that a bout lasts now.
func (i *Incident) countBout(now time.Time) {
	r, queue := &i.Recurrence, i.Queue.Full()
	otherFault := queue != r.OfQueue && (queue || i.Cause == Loss)
	anew := func(began time.Time) Recurrence {
		return Recurrence{Count: 1, First: began, Began: began, Last: now, OfQueue: queue}
	}

	switch pause := now.Sub(r.Last); {
	case r.Count == 0:
		*r = anew(i.Began())
	case r.Count > 1 && otherFault:
		*r = anew(now)
		r.Changed = now
	case pause >= mostCalm:
		*r = anew(now)
	case pause >= leastCalm:
		*r = r.withBout(now, now)
	case now.Sub(r.Began) >= mostCalm: // The fault has come to stay.
		*r = anew(r.Began)
	default:
		r.Last, r.OfQueue = now, r.OfQueue || queue
	}
}

// recallBouts adds the bouts of an incident that has ended at the same place. The first signs of loss show only a part of that.
func (s *State) recallBouts(i *Incident) {
	r := i.Recurrence
	young := r.Last.Sub(i.Opened) < 2*leastCalm
	if r.Count > 1 || !r.Changed.IsZero() || !young {
		return
	}

	k := slices.IndexFunc(s.Past, func(p Incident) bool {
		pause := r.Began.Sub(p.Recurrence.Last)
		justBefore := p.Recurrence.Count > 0 && pause > 0 && pause < mostCalm
		sameFault := p.Recurrence.OfQueue == r.OfQueue && p.Place.contains(i.Place)

		return justBefore && sameFault && !p.Tolerated
	})
	if k >= 0 {
		i.Recurrence = s.Past[k].Recurrence.withBout(r.Began, r.Last)
	}
}

// staysCritical reports whether a bout has paged, and the next is expected. Chance decides which of them cost a token, and
// the severity must not follow that. The same holds for the lost packets of a bond's member.
func (i *Incident) staysCritical(now time.Time) bool {
	lasting := i.Outages.flapping() || i.Evidence[Flows] > 0
	expected := i.Recurs(now) || lasting && now.Sub(i.Warned) < i.Calm.Duration()

	return i.Severity == Critical && expected && len(i.Alarm.Starts) == 0 && i.Helped.Before(i.Paged)
}

// judgedBy reports whether the forecast of a line applies to the incident. If the loss recurs, the line must cover only the
// newest bout, because a mean that includes the pauses is too low. A cured line needs no such check: its test used more loss.
func (i *Incident) judgedBy(line *Line, now time.Time) bool {
	if !i.Recurs(now) || i.Steady && line.Cured {
		return i.Steady
	}

	if i.boutsArePeaksOf(line) {
		return true
	}

	r := i.Recurrence
	ofBout := r.Began.Sub(line.Since) < leastCalm && line.Since.Before(i.signed.Add(-lateWithin))

	return !r.OfQueue && line.Judged() && line.Loss.Lost > 0 && ofBout
}

// boutsArePeaksOf reports whether a line accounts for the bouts of the incident and their pauses.
func (i *Incident) boutsArePeaksOf(line *Line) bool { return line.Uneven() && !i.Recurrence.OfQueue }

// curedBetweenBouts reports whether the line of a bout is the first one since its cure.
func (i *Incident) curedBetweenBouts(line *Line) bool {
	return i.Recurrence.Count > 1 && line.Cured && line.Tuned.After(i.Opened) && line.Tuned.After(i.Helped)
}
