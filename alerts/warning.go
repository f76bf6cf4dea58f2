package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/base/faulttime"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// queueAfter is when a full queue on the token's way is announced. Somebody can stop the traffic only while it runs.
const queueAfter = 10 * time.Second

// A line is announced before one in warnAhead like it has cost a token.
const warnAhead = 30

// warningIsDue reports whether a warning has waited long enough. It does not wait if its fault is expected to cost the
// token meanwhile.
func warningIsDue(now time.Time, i *checker.Incident, r *checker.Report) bool {
	incomplete := now.Sub(i.Opened) < onset.Placed || awaitsMoreLoss(now, i, r) || awaitsCure(now, i) || awaitsPeer(now, i)
	if incomplete && !i.Steady || onlyWeakensSpare(now, i) {
		return false
	}

	// Its cure needs quorum, and the side that has it would send the same message.
	if i.Steady && r.Quorum.Known && !r.Quorum.Quorate {
		return false
	}

	onOnlyLink := len(r.Cluster.Links) == 1 && lossHasBegun(i)
	unprobed := i.Unprobed(now) && now.Sub(i.Opened) >= time.Minute // No survey will judge it.
	lossIsDue := onOnlyLink || unprobed || newLossIsDue(i) || memberIsDue(now, i, r)
	faultIsDue := lossIsDue || lineIsDue(now, i) || queueIsDue(now, i) || gapIsDue(now, i)

	return faultIsDue || costsTokenSoon(i, r) || hasLasted(now, i)
}

// hasLasted reports whether a warning is old enough to be sent in any case. The pauses between bouts do not count, if those only
// weaken one of several links. Other bouts wait longer for one that a survey has judged, which gives the message its cure.
func hasLasted(now time.Time, i *checker.Incident) bool {
	switch r := i.Recurrence; {
	case faulttime.LinkFlaps(i): // An administrator who replugs a cable a few times gets no message.
		return i.Outages.Last.Sub(i.Outages.First) >= warnAfter
	case r.Count < 2:
		return now.Sub(i.Since) >= warnAfter
	case !i.Recurs(now): // Another fault has followed.
		return min(now.Sub(i.Began()), now.Sub(r.Last)) >= warnAfter
	case i.Usual(now) && i.Line.Hurts():
		return now.Sub(r.First) >= warnAfter
	case r.Matters:
		return now.Sub(i.Since) >= 2*warnAfter
	default:
		return r.Last.Sub(r.Began) >= warnAfter
	}
}

// lossHasBegun reports whether a path has lost much in ten seconds, and its line is yet to be judged. On the only link that
// cannot wait, unless chance may have brought a few bursts together.
func lossHasBegun(i *checker.Incident) bool {
	const ofRoundTrips = 0.03

	return faulttime.Loses(i) && i.Loss >= ofRoundTrips && !i.InBursts && !i.Line.Judged()
}

// awaitsMoreLoss reports whether light loss is too new for its only message, which must have its place and a count. Chance picks
// the first path that shows it, and this node may not be at that path.
func awaitsMoreLoss(now time.Time, i *checker.Incident, r *checker.Report) bool {
	light := faulttime.Loses(i) && i.Loss <= onset.MostLoss && i.TokenLosses == 0
	onePath := i.Fault.Where.Kind == incident.TargetPath && len(r.Paths) > 1

	return light && (onePath || lacksCount(i)) && now.Sub(i.Opened) < onset.Steady
}

// lacksCount reports whether this node has seen too little of a loss to give a figure.
func lacksCount(i *checker.Incident) bool {
	return i.Cause == incident.Loss && i.Probes.Lost < onset.FewLost && i.Line == nil
}

// awaitsPeer reports whether only a peer finds that a line hurts. That peer has the cure, so it gets time to speak first.
func awaitsPeer(now time.Time, i *checker.Incident) bool {
	justDue := now.Sub(i.Opened) < cureWithin || now.Sub(i.Since) < warnAfter+cureWithin

	return justDue && i.HeldByPeer(now) && i.Line.Tolerated() && i.TokenLosses == 0
}

// awaitsCure reports whether loss on all links has only just begun, and the search of its cure may still go on. The
// warning is the only message, so it must have the cure.
func awaitsCure(now time.Time, i *checker.Incident) bool {
	const foundWithin = 15 * time.Second

	onAllLinks := faulttime.Loses(i) && i.Place.Link == incident.AllLinks

	return onAllLinks && i.Instruction.Cure == nil && now.Sub(i.Opened) < foundWithin
}

// costsTokenSoon reports whether a token loss is expected before a warning would be sent anyway. An estimate that may as
// well be an hour rests on a few lost packets, and does not count. Beside a working link, its interval must be narrow.
func costsTokenSoon(i *checker.Incident, r *checker.Report) bool {
	o := i.Outlook
	if o == nil || !o.TokenLoss.Within(warnAfter) {
		return false
	}

	if len(r.Cluster.Links) > 1 && i.Place.Link != incident.AllLinks {
		return o.TokenLoss.Telling()
	}
	return o.TokenLoss.Most > 0 && o.TokenLoss.Most.Duration() <= time.Hour
}

// A line that loses muchLoss on all its links is broken, however seldom that costs the token.
const muchLoss = 0.015

func losesOnAllLinks(i *checker.Incident, share float64) bool {
	return i.Place.Link == incident.AllLinks && i.Line != nil && i.Line.Loss.Ratio() >= share
}

// onlyWeakensSpare reports whether one of several links loses a little, and is not known to cost a token a week. The
// state and preflight show that, and it needs no message.
func onlyWeakensSpare(now time.Time, i *checker.Incident) bool {
	oneLink := i.Cause == incident.Loss && i.Place.Link != incident.AllLinks
	if !oneLink || !i.Line.Judged() || i.Outgrown(now) {
		return false
	}

	return i.TokenLosses == 0 && !i.Line.Hurts() && i.Line.Loss.Ratio() < 2*muchLoss
}

// newLossIsDue reports whether loss that is too young to be a property has cost the token, or is sure to be muchLoss.
func newLossIsDue(i *checker.Incident) bool {
	const enoughLost = 25

	costly := i.TokenLosses > 0 && !i.Steady
	much := !i.Line.Judged() && losesOnAllLinks(i, 2*muchLoss) && i.Line.Loss.Lost >= enoughLost

	return i.Cause == incident.Loss && (costly || much)
}

// memberIsDue reports whether Corosync loses packets on a faulty member of a bond, and has no other link or has lost its token.
func memberIsDue(now time.Time, i *checker.Incident, r *checker.Report) bool {
	onlyLink := i.Place.Link == incident.AllLinks && !awaitsMoreFlows(now, i, r)

	return i.UsesFaultyMember(now) && (onlyLink || i.TokenLosses > 0)
}

// awaitsMoreFlows reports whether only one path has shown a faulty member so far. The others can take a minute longer.
func awaitsMoreFlows(now time.Time, i *checker.Incident, r *checker.Report) bool {
	const foundWithin = 2 * time.Minute

	return i.Fault.Where.Kind == incident.TargetPath && len(r.Paths) > 1 && now.Sub(i.Opened) < foundWithin
}

// lineIsDue reports whether a judged line has cost the token, will soon, or is broken in any case. The signs from before
// its judgement take a moment to fade, and until then the message would lack the figure.
func lineIsDue(now time.Time, i *checker.Incident) bool {
	if !i.Steady || !i.Line.Judged() {
		return false
	}

	rate := i.Line.TokenLoss
	lossExpected := rate.Within(warnAfter) || rate.Within(warnAhead*now.Sub(i.Since))

	return i.TokenLosses > 0 || !i.Outgrown(now) && (lossExpected || losesOnAllLinks(i, muchLoss))
}

// queueIsDue reports whether the token has waited in a queue for long enough to say so.
func queueIsDue(now time.Time, i *checker.Incident) bool {
	lasts := now.Sub(i.Warned) < time.Second

	return i.Queue.Full() && i.Queue.InUse && lasts && now.Sub(i.Began()) >= queueAfter
}

// toldOnce reports whether an incident is a warning about a property of a line, which gets no reminders.
func toldOnce(now time.Time, i *checker.Incident) bool {
	return (i.Steady || i.Recurs(now) || faulttime.LinkFlaps(i)) && i.Severity == checker.Warning
}

// cureWithin is how long a warning waits for the search of its cure.
const cureWithin = 45 * time.Second

// gapIsDue reports whether a short gap has cost the token, and its cure is known or will not be.
func gapIsDue(now time.Time, i *checker.Incident) bool {
	return i.CostlyGap(now) > 0 && (i.Instruction.Cure != nil || now.Sub(i.Began()) >= cureWithin)
}
