package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// queueAfter is when a full queue on the token's way is announced. Somebody can stop the traffic only while it runs.
const queueAfter = 10 * time.Second

// placedAfter is how long loss takes to show on all its paths. A warning before that would name the first path, and be
// followed at once by a message about the whole fault.
const placedAfter = 4 * time.Second

// A line is announced before one in warnAhead like it has cost a token.
const warnAhead = 30

// warningIsDue reports whether a warning has waited long enough. It does not wait if its fault is expected to cost the
// token meanwhile. An estimate that may as well be an hour rests on a few lost packets, and does not count.
func warningIsDue(now time.Time, i *checker.Incident) bool {
	if now.Sub(i.Opened) < placedAfter && !i.Steady {
		return false
	}

	lossFirst := false
	if o := i.Outlook; o != nil && o.TokenLoss.Within(warnAfter) {
		lossFirst = o.TokenLoss.Most > 0 && o.TokenLoss.Most.Duration() <= time.Hour
	}

	if i.Steady && i.Line.Judged() {
		lossFirst = lossFirst || lineIsDue(now, i)
	}

	return lossFirst || queueIsDue(now, i) || gapIsDue(now, i) || now.Sub(i.Since) >= warnAfter
}

// lineIsDue reports whether a judged line has cost the token, will soon, or is broken in any case.
func lineIsDue(now time.Time, i *checker.Incident) bool {
	rate := i.Line.TokenLoss
	lossExpected := rate.Within(warnAfter) || rate.Within(warnAhead*now.Sub(i.Since))

	return i.TokenLosses > 0 || lossExpected || losesMuch(i)
}

// losesMuch reports whether a line loses so much on all its links that it is broken, however seldom that costs the token.
func losesMuch(i *checker.Incident) bool {
	const much = 0.015

	return i.Place.Link == incident.AllLinks && i.Line.Loss.Ratio() >= much
}

// queueIsDue reports whether the token has waited in a queue for long enough to say so.
func queueIsDue(now time.Time, i *checker.Incident) bool {
	return i.Queue.Full() && i.Queue.InUse && now.Sub(i.Began()) >= queueAfter
}

// cureWithin is how long a warning waits for the search of its cure.
const cureWithin = 45 * time.Second

// gapIsDue reports whether a short gap has cost the token, and its cure is known or will not be.
func gapIsDue(now time.Time, i *checker.Incident) bool {
	return i.CostlyGap(now) > 0 && (i.Instruction.Cure != nil || now.Sub(i.Began()) >= cureWithin)
}
