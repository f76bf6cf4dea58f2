package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file decides which changes of the danger are news. Each one is a message to a person who may be asleep.

// Detail says more about a piece of news than its Phase.
type Detail struct {
	// Result says that it tells what a cut has come to on this side.
	Result bool

	// Expected says that it is no worse than the message before it, so that it need not ring.
	Expected bool

	// Lasting says that it tells a threat that has lasted. No earlier message stands for that.
	Lasting bool

	// Counting is the node whose countdown it tells, or 0.
	Counting uint32
}

// history is what an outage has told since its danger began. A restarted agent has only the Phase.
type history struct {
	// told is the time of the last news that has named the threats. An unstable cluster names none.
	told time.Time

	// recent has the times of the news within policy.Window.
	recent []time.Time

	toldLastLink, toldUnstable bool

	// toldBackup says that the news about a link that is too bad for HA has recommended the backup link.
	toldBackup bool

	// guessed says that Corosync had not decided about this side at the time of the last news.
	guessed bool

	// lacked is true if this node had no quorum at the time of the last news.
	lacked bool

	// fencing is true while a watchdog is about to run out.
	fencing bool

	// long has the threats that have lasted for policy.VitalAfter, until their return is news.
	long []Threat

	// decided is since when Corosync has decided about this side. It is zero while it has not.
	decided time.Time
}

// ToldLastLink reports whether PhaseLastLink has been news since the danger began.
func (o *Outage) ToldLastLink() bool { return o.toldLastLink }

// enter notes a piece of news.
func (o *Outage) enter(in *Input, phase Phase, at time.Time, d Detail) {
	o.Phase, o.At, o.Detail = phase, instants.Later(o.At, at), d
	o.recent = append(slices.DeleteFunc(slices.Clone(o.recent), func(t time.Time) bool { return at.Sub(t) >= policy.Window }), at)

	if phase != PhaseUnstable {
		o.told = in.Now
	}
	announced := phase == PhaseUnstable || phase == PhaseFenced && o.toldLastLink
	o.guessed = !announced && !in.Danger.Decided
	o.lacked = in.Danger.Has(NoQuorum)
	o.notePhase()
}

func (o *Outage) notePhase() {
	o.toldLastLink, o.toldUnstable = o.toldLastLink || o.Phase == PhaseLastLink, o.toldUnstable || o.Phase == PhaseUnstable
}

// followThreats finds the news while there is a threat. The first case that applies counts.
func (o *Outage) followThreats(in *Input, unstable bool) {
	d := &in.Danger

	first, at := !o.Phase.Bad(), in.Now
	if first {
		o.Alarm, o.Foreseen, o.toldLastLink, o.toldUnstable = in.Now, false, false, false
		at = o.timeOfFirst(in)
	}
	if o.told.IsZero() { // The agent has restarted. News about a node's own countdown was no guess about quorum.
		ownCountdown := func(t Threat) bool { return t.Kind == Countdown && t.Own && !t.Since.After(o.At) }
		o.told, o.guessed = o.At, o.Phase == PhaseDanger && !slices.ContainsFunc(d.Threats, ownCountdown)
	}
	o.notePhase()
	if o.decided = cmp.Or(o.decided, in.Now); !d.Decided {
		o.decided = time.Time{}
	}

	// A ring that forms again and again has a new threat and a new result all the time.
	badLink, fences := d.FaultyLastLink || d.Has(BadLink), o.fencing || d.Rebooting
	onLastLink := o.toldLastLink && (badLink || fences)
	recurring := unstable || onLastLink || in.Cause.Stalls || in.Cause.BadLine
	restless := recurring || len(o.recent) >= policy.MaxMessages
	regained := o.lacked && !d.Loses && !recurring
	corrects := o.guessed || regained || o.Detail.Result && in.Now.Sub(o.At) < policy.CorrectsWithin

	switch forced := d.Find(Forced, 0); {
	case forced != nil: // Nothing else matters. Its result may follow a moment later.
		hasResult := in.Toll.Result.Fate == ResultForced || in.Now.Sub(forced.Since) >= policy.ResultFirst
		if first || forced.Since.After(o.told) && hasResult && !in.Starting {
			o.enter(in, PhaseSplit, at, Detail{Lasting: true, Result: true})
		}
	case d.Has(BadLink) && !o.toldLastLink:
		o.enter(in, PhaseLastLink, at, Detail{})
		o.toldBackup = d.HasBackup
	case d.Has(BadLink) && o.toldBackup != d.HasBackup && !in.Starting && len(o.recent) < policy.MaxMessages:
		// The backup link has failed or returned, so the action in the last page no longer ends the danger.
		o.enter(in, PhaseLastLink, at, Detail{Lasting: true})
		o.toldBackup = d.HasBackup
	case unstable && !o.toldUnstable && !o.toldLastLink && (first || o.Phase < PhaseUnstable):
		o.enter(in, PhaseUnstable, at, Detail{})
	case first && d.Decided && (!in.Toll.Result.At.Before(in.Now) || at.Before(in.Now)):
		o.enter(in, PhaseSplit, at, Detail{Result: true})
	case first:
		o.enter(in, PhaseDanger, at, Detail{})
	case in.Starting && o.Alarm.After(o.At) && o.Phase == PhaseDanger && o.hasResult(in): // It has not seen the cut begin.
		o.enter(in, PhaseSplit, o.At, Detail{Result: true})
	case d.Repaired, in.Starting:
	case o.hasResult(in) && (!restless || corrects && !onLastLink):
		surprise := in.Toll.Result.Fate == ResultStopped && !o.Foreseen
		o.enter(in, PhaseSplit, in.Now, Detail{Result: true, Expected: !surprise})
	default:
		o.followUntold(in, restless, onLastLink)
	}

	if o.Phase == PhaseDanger {
		o.Foreseen = o.Foreseen || d.Loses && !d.Decided
	}
	for _, t := range d.Threats {
		if in.Now.Sub(t.Since) >= policy.VitalAfter && !slices.ContainsFunc(o.long, t.sameAs) {
			o.long = append(slices.Clip(o.long), t)
		}
	}
}

// timeOfFirst returns the time of the first news of an alarm. It lies in the past if a message may have told it already.
func (o *Outage) timeOfFirst(in *Input) time.Time {
	switch {
	case in.Starting:
		return in.Cause.Since
	case o.Phase == NoPhase:
		return o.Since
	}

	return in.Now
}

// hasResult reports whether this side has a result that no news has told. That a ring does not settle says no more than the
// warning, unless this side has lost its quorum by it.
func (o *Outage) hasResult(in *Input) bool {
	if r := &in.Toll.Result; r.At.After(o.told) {
		return in.Danger.Decided || r.Fate == ResultStopped && in.Danger.Has(NoQuorum)
	}

	// A side whose quorum stays as it was has no new result. But the last news has only guessed that.
	return o.guessed && o.decided.After(o.told) && in.Now.Sub(o.decided) >= policy.ResultFirst
}

// followUntold makes news of a threat that has begun since the last news, once it has lasted for its wait.
func (o *Outage) followUntold(in *Input, restless, onLastLink bool) {
	for _, t := range in.Danger.Threats {
		if !t.Since.After(o.told) || !o.isDue(in, t, restless, onLastLink) {
			continue
		}
		o.long = slices.DeleteFunc(slices.Clone(o.long), t.sameAs)

		switch {
		case t.Kind == Countdown && (t.Own || !in.Danger.Decided):
			o.enter(in, PhaseDanger, in.Now, Detail{Lasting: true, Counting: t.Node})
		case in.Danger.Decided:
			o.enter(in, PhaseSplit, in.Now, Detail{Lasting: true, Result: true})
		default:
			o.enter(in, PhaseDanger, in.Now, Detail{Lasting: t.Kind != CutOff})
			o.Foreseen = false
		}
		return
	}
}

// isDue reports whether a threat that no news has told needs a message now.
func (o *Outage) isDue(in *Input, t Threat, restless, onLastLink bool) bool {
	apart := in.Now.Sub(o.At) >= policy.VitalAfter // A fault that comes and goes must not flood.
	lasts := in.Now.Sub(t.Since) >= policy.VitalAfter || apart && slices.ContainsFunc(o.long, t.sameAs)

	switch {
	case t.Kind == Countdown && t.Own:
		return lasts || apart || !restless
	case onLastLink: // Its page has announced the fences, and its step stays the same.
		return false
	case t.Kind == Countdown && o.justRejoined(in.Now, t.Node): // It is about to renew its watchdog.
		return false
	case t.Kind == Countdown && o.reportedLost(in, t.Node):
		// The last page has said that this node is missing, and what to do. Another one would differ only in its deadline.
		// If the node is fenced, that has a notification of its own.
		return false
	case t.Kind == Countdown: // Each cut lets a watchdog count down for a moment.
		return lasts || t.Near && apart
	case o.toldUnstable && in.Cause.Stalls: // Any node may lose its quorum for some seconds, and that message has told it.
		return t.Kind != CutOff && in.Now.Sub(t.Since) >= policy.OutlastsStalls
	case t.Kind == CutOff && o.lacked && in.Danger.Has(NoQuorum): // This side has no quorum to lose, as when its nodes are fenced one by one.
		return false
	case t.Kind == CutOff: // A warning that has had no result yet stands for it.
		return !restless && (o.Phase != PhaseDanger || apart)
	case t.Kind == Lost:
		return lasts && !slices.ContainsFunc(o.Fences, func(r Reset) bool { return r.Node == t.Node && r.At.After(t.Since.Add(-policy.Calm)) })
	}

	return t.Kind == NoQuorum && lasts
}

// reportedLost reports whether the last news gave the result of a partition from which a node is still missing.
func (o *Outage) reportedLost(in *Input, node uint32) bool {
	lost := in.Danger.Find(Lost, node)

	return o.Phase == PhaseSplit && lost != nil && !lost.Since.After(o.told)
}

// justRejoined reports whether the ring has just become whole again, and a node was outside of it or without quorum.
func (o *Outage) justRejoined(now time.Time, node uint32) bool {
	concerns := func(t Threat) bool { return t.Kind == NoQuorum || t.Kind == Lost && t.Node == node }

	return o.divided.Before(now) && now.Sub(o.divided) < policy.RenewsWithin && slices.ContainsFunc(o.division, concerns)
}

// followFences collects the fences. They are news, and so is the restart of their guests.
func (o *Outage) followFences(in *Input) {
	waited := awaits(o.Fences)

	o.Fences, o.fencing = slices.Clone(o.Fences), false
	for _, r := range in.Toll.Resets {
		o.Fences = slices.DeleteFunc(o.Fences, r.SameAs)
		if r.Fenced() && !r.At.Before(o.Since.Add(-policy.Calm)) {
			o.Fences = append(o.Fences, r)
		}
		o.fencing = o.fencing || r.Running() && r.At.Sub(in.Now).Abs() < policy.FencesTogether
	}
	slices.SortStableFunc(o.Fences, func(a, b Reset) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Node, b.Node)) })

	switch n := len(o.Fences); {
	case n == 0:
		o.Fenced = time.Time{}
	case o.fencing:
	case o.Fences[n-1].At.Sub(o.Fenced) > policy.Apart: // The node itself may correct the time a little.
		if o.Fenced = o.Fences[n-1].At; o.Phase.Bad() {
			o.enter(in, PhaseFenced, o.Fenced, Detail{})
		}
	case waited && !in.Danger.Loses && !awaits(o.Fences):
		if o.Restarted = in.Now; o.Phase.Bad() {
			o.enter(in, PhaseRestarted, in.Now, Detail{Expected: true})
		}
	}
}

// awaits reports whether HA has yet to start guests of fenced nodes.
func awaits(fences []Reset) bool {
	return slices.ContainsFunc(fences, func(r Reset) bool { return r.Awaited > 0 })
}
