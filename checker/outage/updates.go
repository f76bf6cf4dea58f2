package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file decides which changes during an outage are worth an update. Each update is a notification to a person who may be asleep, so a
// change that is predicted, short or repeated is usually not an update.
//
//	phase      entered when                                                                   by
//	danger     a threat appears before Corosync has decided about quorum, or a new one lasts  followThreats
//	split      Corosync has decided whether this side has quorum, or quorum is forced         followThreats
//	unstable   alarms keep recurring; announced once                                          followThreats
//	last-link  HA depends on a link that is too unreliable for it                             followThreats
//	fenced     nodes were fenced, and no further watchdog is about to expire                  followFences
//	restarted  HA has restarted their guests, or has had the time for that                    followFences
//	recovered  no threat is left, and the ring has been stable for a while (the all-clear)    Outage.Step
//	ended      the incident that records the outage is no longer critical                     Outage.End
//
// The first six phases can repeat, and follow each other in almost any order. A new threat after the all-clear starts again at one
// of the first four.

// Detail qualifies the Phase of an update.
type Detail struct {
	// Result says that the update reports whether this side of a network partition has kept quorum.
	Result bool

	// Expected says that the update is no worse than the previous notification predicted, so that it need not page.
	Expected bool

	// Lasting says that the update is sent even after a notification that normally covers its phase: see Phase.Covers.
	Lasting bool

	// Counting is the node whose fencing countdown the update reports, or 0.
	Counting uint32
}

// history is what an outage remembers of its updates, in order to avoid repeating them. It is not stored, so a restarted agent
// reconstructs it from the Phase.
type history struct {
	// lastUpdate is the time of the last update that named the threats. A threat that began later has not been reported. The update
	// about an unstable cluster names no threats, and does not count.
	lastUpdate time.Time

	// recent has the times of the updates within policy.Window, for the rate limit.
	recent []time.Time

	// These say that the phase has been announced since the last all-clear. Its notification covers many later threats.
	notifiedLastLink, notifiedUnstable bool

	// recommendedBackup says that the update about an unreliable link recommended switching to the backup link.
	recommendedBackup bool

	// predicted says that the last update could only predict the quorum of this side, so the actual result must follow.
	predicted bool

	// lackedQuorum says that this node had no quorum at the last update.
	lackedQuorum bool

	// fencing is true while a watchdog is about to expire.
	fencing bool

	// long has the threats that have once lasted for policy.VitalAfter. If such a threat returns, it need not last that long again
	// to be reported.
	long []Threat

	// decided is when Corosync decided about the quorum of this side. It is zero while that is open.
	decided time.Time
}

// NotifiedLastLink reports whether PhaseLastLink has been announced since the last all-clear.
func (o *Outage) NotifiedLastLink() bool { return o.notifiedLastLink }

// enter records an update, which package alerts then sends.
func (o *Outage) enter(in *Input, phase Phase, at time.Time, d Detail) {
	o.Phase, o.At, o.Detail = phase, instants.Later(o.At, at), d
	o.recent = append(slices.DeleteFunc(slices.Clone(o.recent), func(t time.Time) bool { return at.Sub(t) >= policy.Window }), at)

	if phase != PhaseUnstable {
		o.lastUpdate = in.Now
	}
	// These notifications make no prediction about quorum that a result would have to confirm.
	announced := phase == PhaseUnstable || (phase == PhaseFenced && o.notifiedLastLink)
	o.predicted = !announced && !in.Danger.Decided
	o.lackedQuorum = in.Danger.Has(NoQuorum)
	o.notePhase()
}

func (o *Outage) notePhase() {
	o.notifiedLastLink, o.notifiedUnstable = o.notifiedLastLink || o.Phase == PhaseLastLink, o.notifiedUnstable || o.Phase == PhaseUnstable
}

// followThreats decides whether the present threats are an update. The first case that applies decides.
func (o *Outage) followThreats(in *Input, unstable bool) {
	d := &in.Danger

	first, at := !o.Phase.Bad(), in.Now
	if first {
		o.Alarm, o.Foreseen, o.notifiedLastLink, o.notifiedUnstable = in.Now, false, false, false
		at = o.timeOfFirst(in)
	}
	if o.lastUpdate.IsZero() {
		// The agent has restarted, or this is the first update. Reconstruct the history from the stored phase. An update about a
		// countdown that a fault of the node itself caused was not a prediction about quorum.
		ownCountdown := func(t Threat) bool { return t.Kind == Countdown && t.Own && !t.Since.After(o.At) }
		o.lastUpdate, o.predicted = o.At, o.Phase == PhaseDanger && !slices.ContainsFunc(d.Threats, ownCountdown)
	}
	o.notePhase()
	if o.decided = cmp.Or(o.decided, in.Now); !d.Decided {
		o.decided = time.Time{}
	}

	// A ring that keeps re-forming produces new threats and new results all the time, so updates are throttled then. A result still
	// passes if it corrects the last notification: that was only a prediction, quorum has returned, or the result changed within
	// seconds.
	badLink, fences := d.FaultyLastLink || d.Has(BadLink), o.fencing || d.Rebooting
	onLastLink := o.notifiedLastLink && (badLink || fences)
	recurring := unstable || onLastLink || in.Cause.Stalls || in.Cause.BadLine
	throttled := recurring || len(o.recent) >= policy.MaxMessages
	regained := o.lackedQuorum && !d.Loses && !recurring
	corrects := o.predicted || regained || (o.Detail.Result && in.Now.Sub(o.At) < policy.CorrectsWithin)

	switch forced := d.Find(Forced, 0); {
	case forced != nil:
		// Somebody has forced quorum, which risks a split brain and outranks every other threat. The result for this side may arrive
		// a moment later. Wait for it briefly, so that one notification has both.
		hasResult := in.Impact.Result.Fate == ResultForced || in.Now.Sub(forced.Since) >= policy.ResultFirst
		if first || (forced.Since.After(o.lastUpdate) && hasResult && !in.Starting) {
			o.enter(in, PhaseSplit, at, Detail{Lasting: true, Result: true})
		}
	case d.Has(BadLink) && !o.notifiedLastLink:
		// HA depends on a link that is too unreliable for it, so nodes may be fenced even without a network partition.
		o.enter(in, PhaseLastLink, at, Detail{})
		o.recommendedBackup = d.HasBackup
	case d.Has(BadLink) && o.recommendedBackup != d.HasBackup && !in.Starting && len(o.recent) < policy.MaxMessages:
		// The backup link has failed or returned, so the action in the last page no longer ends the danger.
		o.enter(in, PhaseLastLink, at, Detail{Lasting: true})
		o.recommendedBackup = d.HasBackup
	case unstable && !o.notifiedUnstable && !o.notifiedLastLink && (first || o.Phase < PhaseUnstable):
		// Alarms keep recurring. Say so once, unless a worse phase has been announced, instead of paging for each alarm.
		o.enter(in, PhaseUnstable, at, Detail{})
	case first && d.Decided && (!in.Impact.Result.At.Before(in.Now) || at.Before(in.Now)):
		// Corosync has already decided when the alarm begins, so skip the prediction and report the result. The result must be from
		// this step, unless the alarm itself is backdated: an older result belongs to an earlier partition.
		o.enter(in, PhaseSplit, at, Detail{Result: true})
	case first:
		o.enter(in, PhaseDanger, at, Detail{})
	case in.Starting && o.Alarm.After(o.At) && o.Phase == PhaseDanger && o.hasResult(in):
		// The agent started during the network partition, and has only now learned the result. Backdate the update, so that it is
		// not sent if an earlier notification covers it.
		o.enter(in, PhaseSplit, o.At, Detail{Result: true})
	case d.Repaired, in.Starting:
		// After a repair the remaining threats are about to end. After a start of the agent, old threats only look new.
	case o.hasResult(in) && (!throttled || (corrects && !onLastLink)):
		// Corosync has decided. The result pages again only if this side has lost quorum and no notification predicted that.
		surprise := in.Impact.Result.Fate == ResultStopped && !o.Foreseen
		o.enter(in, PhaseSplit, in.Now, Detail{Result: true, Expected: !surprise})
	default:
		o.followNewThreats(in, throttled, onLastLink)
	}

	if o.Phase == PhaseDanger {
		o.Foreseen = o.Foreseen || (d.Loses && !d.Decided)
	}
	for _, t := range d.Threats {
		if in.Now.Sub(t.Since) >= policy.VitalAfter && !slices.ContainsFunc(o.long, t.sameAs) {
			o.long = append(slices.Clip(o.long), t)
		}
	}
}

// timeOfFirst returns the time of the first update of an alarm. Package alerts sends an update only if it is newer than the last
// notification, so the time is backdated if a peer or an earlier run of this agent may have sent the update already.
func (o *Outage) timeOfFirst(in *Input) time.Time {
	switch {
	case in.Starting:
		return in.Cause.Since
	case o.Phase == NoPhase:
		return o.Since
	}

	return in.Now
}

// hasResult reports whether this side has a quorum result that no update has reported. A ring that does not settle is not such a
// result, because the first page said as much, unless this side has lost quorum because of it.
func (o *Outage) hasResult(in *Input) bool {
	if r := &in.Impact.Result; r.At.After(o.lastUpdate) {
		return in.Danger.Decided || (r.Fate == ResultStopped && in.Danger.Has(NoQuorum))
	}

	// The quorum of this side is unchanged, so no new result was recorded. But the last update only predicted that, and needs a
	// confirmation.
	return o.predicted && o.decided.After(o.lastUpdate) && in.Now.Sub(o.decided) >= policy.ResultFirst
}

// followNewThreats makes an update of the first threat that began after the last update and is due.
func (o *Outage) followNewThreats(in *Input, throttled, onLastLink bool) {
	for _, t := range in.Danger.Threats {
		if !t.Since.After(o.lastUpdate) || !o.isDue(in, t, throttled, onLastLink) {
			continue
		}
		o.long = slices.DeleteFunc(slices.Clone(o.long), t.sameAs) // Its next return must last again before it is reported.

		switch {
		case t.Kind == Countdown && (t.Own || !in.Danger.Decided):
			// A quorum result would not explain this countdown, so the update names the node.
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

// isDue reports whether a threat that has not been reported needs a notification now. throttled says that threats keep recurring or
// that the rate limit is reached. onLastLink says that the page about an unreliable link still applies.
func (o *Outage) isDue(in *Input, t Threat, throttled, onLastLink bool) bool {
	// A threat is usually reported once it has lasted. A threat that has lasted before and returns needs no second wait, but its
	// updates are spaced, so that an intermittent fault cannot flood the receivers.
	apart := in.Now.Sub(o.At) >= policy.VitalAfter
	lasts := in.Now.Sub(t.Since) >= policy.VitalAfter || (apart && slices.ContainsFunc(o.long, t.sameAs))

	switch {
	case t.Kind == Countdown && t.Own:
		// A fault of the node itself, such as a hung HA daemon, needs an action that no earlier notification has recommended.
		return lasts || apart || !throttled
	case onLastLink:
		// The page about the link has already warned of fencing, and the recommended action is still the same.
		return false
	case t.Kind == Countdown && o.justRejoined(in.Now, t.Node):
		// A node that has just rejoined still shows a running countdown until its LRM renews the watchdog, up to 10 s later.
		// Alerting now would page for fencing that is not coming.
		return false
	case t.Kind == Countdown && o.reportedLost(in, t.Node):
		// The last page has said that this node is missing, and what to do. Another one would differ only in its deadline.
		// If the node is fenced, that has a notification of its own.
		return false
	case t.Kind == Countdown:
		// Every network partition starts countdowns, and most of them stop again. Report only those that last or are about to
		// expire.
		return lasts || (t.Near && apart)
	case o.notifiedUnstable && in.Cause.Stalls:
		// While hosts keep stalling, any node may lose quorum for some seconds, and the notification about the unstable cluster has
		// said so. Only a loss that lasts much longer is worth a page.
		return t.Kind != CutOff && in.Now.Sub(t.Since) >= policy.OutlastsStalls
	case t.Kind == CutOff && o.lackedQuorum && in.Danger.Has(NoQuorum):
		// This side has no quorum left to lose, as when its nodes are fenced one by one.
		return false
	case t.Kind == CutOff:
		// More members are about to leave. A recent warning whose result is still open covers them too.
		return !throttled && (o.Phase != PhaseDanger || apart)
	case t.Kind == Lost:
		// A node that left because it was fenced is covered by the notification about the fencing.
		return lasts && !slices.ContainsFunc(o.Fences, func(r Reset) bool { return r.Node == t.Node && r.At.After(t.Since.Add(-policy.MinRecoveryPeriod)) })
	}

	return t.Kind == NoQuorum && lasts
}

// reportedLost reports whether the last update gave the result of a network partition from which a node is still missing.
func (o *Outage) reportedLost(in *Input, node uint32) bool {
	lost := in.Danger.Find(Lost, node)

	return o.Phase == PhaseSplit && lost != nil && !lost.Since.After(o.lastUpdate)
}

// justRejoined reports whether the ring has just become whole again, and a node was outside of it or without quorum.
func (o *Outage) justRejoined(now time.Time, node uint32) bool {
	concerns := func(t Threat) bool { return t.Kind == NoQuorum || (t.Kind == Lost && t.Node == node) }

	return o.divided.Before(now) && now.Sub(o.divided) < policy.RenewsWithin && slices.ContainsFunc(o.division, concerns)
}

// followFences collects the fenced nodes of the outage. Fencing is an update, and so is the restart of the guests. After the
// all-clear the phase stays, and only the times Fenced and Restarted change.
func (o *Outage) followFences(in *Input) {
	waited := awaits(o.Fences)

	o.Fences, o.fencing = slices.Clone(o.Fences), false
	for _, r := range in.Impact.Resets {
		o.Fences = slices.DeleteFunc(o.Fences, r.SameAs)
		if r.Fenced() && o.includes(&r) {
			o.Fences = append(o.Fences, r)
		}
		o.fencing = o.fencing || (r.Running() && r.At.Sub(in.Now).Abs() < policy.FencesTogether)
	}
	slices.SortStableFunc(o.Fences, func(a, b Reset) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Node, b.Node)) })

	switch n := len(o.Fences); {
	case n == 0:
		o.Fenced = time.Time{}
	case o.fencing:
		// Another watchdog is about to expire. Wait for it, so that one notification lists all nodes of a site.
	case o.Fences[n-1].At.Sub(o.Fenced) > policy.Apart:
		// A further node was fenced. A smaller difference is only a correction of the time by the rebooted node, and must not page
		// again.
		if o.Fenced = o.Fences[n-1].At; o.Phase.Bad() {
			o.enter(in, PhaseFenced, o.Fenced, Detail{})
		}
	case waited && !in.Danger.Loses && !awaits(o.Fences):
		// HA has restarted the last guests, or has had the time for that. Only a node with quorum can know this.
		if o.Restarted = in.Now; o.Phase.Bad() {
			o.enter(in, PhaseRestarted, in.Now, Detail{Expected: true})
		}
	}
}

// includes reports whether a reset belongs to this outage, and not to an earlier one with the same entry.
func (o *Outage) includes(r *Reset) bool { return !r.At.Before(o.Since.Add(-policy.MinRecoveryPeriod)) }

// awaits reports whether HA has yet to start guests of nodes that went down.
func awaits(fences []Reset) bool {
	return slices.ContainsFunc(fences, func(r Reset) bool { return r.Awaited > 0 })
}
