package alerts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// An outage has one alert, whatever incidents it has. A receiver is sent its present phase when that is newer than the
// last message. incident.Outage has the phases.

const (
	// seenApart is how much later than the sender of a message another node may see the same thing.
	seenApart = 5 * time.Second

	// crossedWithin is how long an all-clear of another node may be on its way while the fault comes back.
	crossedWithin = 2 * time.Second
)

// followOutage adds the message that is due about an open outage. It returns the key of its alert, or "".
func (l *ledger) followOutage(now time.Time, s Input, add func(Notification, string)) string {
	o := s.Report.Outage
	if !o.Open() {
		if l.unstable(now) { // This node may have stood still during each alarm.
			l.noteOutage(now, l.unstableAt)
		}
		return ""
	}

	name := l.outageKey(s.Report)
	e := l.Sent[name]
	if e.Over && e.At.Before(o.Since) {
		e = Entry{}
	}

	if e.Phase != incident.NoPhase {
		l.noteOutage(now, o.Since)
	}
	l.holdOutageAlerts(s.Report, name)

	if n, ok := l.aboutOutage(now, s.Report, e); ok {
		add(n, name)
	}

	return name
}

// outageKey returns the key of the alert of an open outage: the one with its newest message, or else that of its cause.
func (l *ledger) outageKey(r *checker.Report) string {
	o := r.Outage

	var name string
	var newest Entry
	for _, key := range slices.Sorted(maps.Keys(l.Sent)) {
		e := l.Sent[key]
		ofOutage := e.Phase != incident.NoPhase && (!e.Over || e.At.After(o.Since))
		if ofOutage && !l.config.Everyone && cmp.Or(cmp.Compare(e.Stamp, newest.Stamp), cmp.Compare(newest.By, e.By)) > 0 {
			name, newest = key, e
		}
	}
	if name != "" {
		return name
	}

	if cause := openIncident(r, o.Key); cause != nil {
		return l.keyOf(cause, r.Incidents)
	}

	return o.Key
}

// holdOutageAlerts keeps the alerts of an outage open while it has an incident that is not muted. The sides of a cut may
// have opened one each.
func (l *ledger) holdOutageAlerts(r *checker.Report, name string) {
	if !slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Alarming() && i.Muted == "" }) {
		return
	}

	l.open[name] = true
	for key, e := range l.Sent {
		if e.Phase != incident.NoPhase && !e.Over && !l.config.Everyone {
			l.open[key] = true
		}
	}
}

// aboutOutage returns the message that is due about an outage whose last message was e, if one is.
func (l *ledger) aboutOutage(now time.Time, r *checker.Report, e Entry) (Notification, bool) {
	o := r.Outage
	about := cmp.Or(openIncident(r, o.About), openIncident(r, o.Key))
	if about == nil {
		return Notification{}, false
	}

	n := Notification{Reason: Worse, Severity: checker.Critical, Phase: o.Phase, Outage: o}
	lost, lasts := l.untoldLoss(now, r, e)
	present := about.Muted == "" && o.Phase.Bad() && !outdated(r, e, about)
	untold := present && l.phaseUntold(now, o, e, about.Forced()) && !repeatsStall(r, e, about)

	switch {
	case lasts:
		n.Phase, n.vital, about = phaseOfLoss(r), true, lost
	case o.Phase == incident.PhaseRecovered && l.restartUntold(o, e):
		n.Reason, n.Restarted, n.vital = Update, true, true
	case o.Phase == incident.PhaseRecovered && l.clearUntold(r, e):
		n.Reason = Update
	case o.Fenced.After(l.fencesToldAt(e)):
		n.Phase, n.vital, about = incident.PhaseFenced, true, cmp.Or(holderOfFence(r), about)
	case untold && !repairedOrUndecided(r, e):
		n.Reason = reasonOfPhase(o, about, e)
	case l.reminds(now, e, about):
		n.Reason, n.Phase = Repeat, e.Phase
	default:
		return Notification{}, false
	}

	if e.At.IsZero() || e.Over {
		n.Reason = New
	}
	if n.Phase == incident.PhaseDanger || n.Phase == incident.PhaseSplit {
		about = presentCause(r, about)
	}
	n.Result = n.Phase == incident.PhaseSplit && about.Result.Fate != "" && (lasts || untold)
	n.Incident = *about

	n.Reunited = n.Phase == incident.PhaseRecovered && n.Reason == Update && len(about.Alarm.Summary) == 0

	return n, true
}

// presentCause returns the incident for a page about a danger. If the fault of one has ended, the danger lasts by the line
// that it is a part of.
func presentCause(r *checker.Report, i *checker.Incident) *checker.Incident {
	line := openIncident(r, i.PartOf)
	if i.PartOf == "" || line == nil || line.Muted != "" || incident.Pressing(i.Instruction) || !incident.AsksForWork(line.Instruction) {
		return i
	}

	return line
}

// outdated reports whether a page about an incident would come after its repair, and tell nothing that still holds.
func outdated(r *checker.Report, e Entry, i *checker.Incident) bool {
	warned := e.Phase.Bad() && !e.Over && r.Outage.Phase <= incident.PhaseSplit
	if i.Instruction.Action == incident.ActionAwaitRing {
		return warned
	}

	return !incident.Pressing(i.Instruction) && (warned && !r.Decided() || i.Kind == incident.KindHALink)
}

// restartUntold reports whether HA has started the guests of fenced nodes since the last message about their outage.
func (l *ledger) restartUntold(o *incident.Outage, e Entry) bool {
	awaited := e.Phase != incident.NoPhase && e.Phase != incident.PhaseRestarted && !e.Over

	told := e.At
	if e.By != l.node {
		told = told.Add(policy.RestartsApart)
	}

	return awaited && l.config.SendResolved && !l.wary && o.Restarted.After(told)
}

// phaseUntold reports whether a bad phase is newer than the last message.
func (l *ledger) phaseUntold(now time.Time, o *incident.Outage, e Entry, forced bool) bool {
	switch {
	case e.Over, e.Phase == incident.PhaseRecovered:
		cameBack := o.Alarm.After(e.At.Add(-crossedWithin))

		return cameBack || o.Last.Sub(cmp.Or(e.learned, e.At)) >= policy.OutlastsAfter
	case e.Severity < checker.Critical:
		return true
	case o.Phase == incident.PhaseFenced, o.Phase == e.Phase && o.Phase.Standing():
		return false
	case o.Phase <= incident.PhaseUnstable && l.unstable(now) && !forced: // Each node counts other alarms.
		return false
	case o.Phase == incident.PhaseRestarted && l.wary:
		return false
	case o.Phase != e.Phase && e.Phase != incident.NoPhase:
		return o.At.After(e.At)
	}

	return o.At.After(l.toldAt(e))
}

// hostsStall reports whether a host or its Corosync has lately stood still.
func hostsStall(r *checker.Report) bool {
	return slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Cause == incident.Stall })
}

// repeatsStall reports whether hosts stall, and the phase is no worse than the last message. Each stall looks like a new
// cut. A loss that lasts still passes.
func repeatsStall(r *checker.Report, e Entry, about *checker.Incident) bool {
	paged := !e.Over && e.Phase.Bad()
	noWorse := r.Outage.Phase <= min(e.Phase, incident.PhaseSplit) && !about.Forced()

	return paged && noWorse && hostsStall(r)
}

// reasonOfPhase returns Worse, which rings a pager again, unless the phase only confirms the warning or is better.
func reasonOfPhase(o *incident.Outage, about *checker.Incident, e Entry) Reason {
	fate := about.Result.Fate
	surprises := fate == incident.ResultForced || fate == incident.ResultStopped && !o.Foreseen

	switch {
	case !e.Phase.Bad():
		return Worse
	case o.Phase == incident.PhaseRestarted:
		return Update
	case o.Phase == incident.PhaseSplit && !surprises:
		return Repeat
	}

	return Worse
}

// repairedOrUndecided reports whether a receiver that has been paged can wait for the next phase: the network is back, or
// the result of the cut is about to follow.
func repairedOrUndecided(r *checker.Report, e Entry) bool {
	repaired := r.Standing != nil && r.Standing.Diagnosis == checker.DiagnosisRepaired

	return e.Phase.Bad() && repaired || awaitsResult(r, e)
}

// awaitsResult reports whether the receiver has been warned of the present cut, and its result is about to follow.
func awaitsResult(r *checker.Report, e Entry) bool {
	cut := r.Outcome
	if cut == nil || !cut.Transitive || e.Phase != incident.PhaseDanger || e.At.Before(cut.Since) {
		return false
	}

	return !r.Decided() && r.At.Sub(cut.Since) < policy.ResultWithin
}

// clearUntold reports whether the all-clear is due. A message about an unstable cluster stays true without one.
func (l *ledger) clearUntold(r *checker.Report, e Entry) bool {
	o := r.Outage
	if !l.config.SendResolved || l.wary || e.Over || e.Severity < checker.Critical {
		return false
	}
	if e.Phase == incident.PhaseRecovered || e.Phase == incident.PhaseUnstable {
		return false
	}

	if hostsStall(r) && (r.At.Sub(o.At) < policy.StallClearAfter || l.cleared.After(o.Since)) { // A stall is seldom the last.
		return false
	}

	// A slow receiver may have accepted this node's last message only since.
	stale := e.By == l.node || e.At.Before(o.At)
	i := openIncident(r, o.About)

	return stale && i != nil && (len(i.Alarm.Summary) > 0 || outlivesAlarm(r, i)) && !besideUrgentLine(r, i)
}

// outlivesAlarm reports whether a queue or loss is still urgent after the end of its alarm. A quiet update then takes the
// place of the all-clear.
func outlivesAlarm(r *checker.Report, i *checker.Incident) bool {
	return !i.Alarm.Clear.IsZero() && i.Verdict.ActiveLevel == policy.Urgent && i.Cause.IsLossOrDelay() && r.Outcome == nil
}

// besideUrgentLine reports whether a link is still down while the loss or the queue of another one is urgent.
func besideUrgentLine(r *checker.Report, i *checker.Incident) bool {
	return i.Silent && slices.ContainsFunc(r.Incidents, func(o checker.Incident) bool {
		return o.Key != i.Key && o.Verdict.ActiveLevel == policy.Urgent && o.Cause.IsLossOrDelay()
	})
}

// reminds reports whether the last message is to be repeated. A receiver that combines the messages of all nodes takes an
// alert for resolved when they stop, also if it is muted.
func (l *ledger) reminds(now time.Time, e Entry, about *checker.Incident) bool {
	due := l.config.Repeat > 0 && now.Sub(e.At) >= l.config.Repeat && e.Phase != incident.NoPhase && !e.Over

	return due && (l.config.Everyone || about.Muted == "" && !(e.Phase == incident.PhaseRecovered && l.wary))
}

// fencesToldAt returns the time of the last message that has named the fences before it.
func (l *ledger) fencesToldAt(e Entry) time.Time {
	if e.Over {
		return e.At
	}

	return l.Fences
}

// holderOfFence returns the open incident that has the newest fence, or nil.
func holderOfFence(r *checker.Report) *checker.Incident {
	newest := r.Outage.Fences[len(r.Outage.Fences)-1]
	for k := range r.Incidents {
		if r.Incidents[k].Has(&newest) {
			return &r.Incidents[k]
		}
	}

	return nil
}

// phaseOfLoss returns the phase of a message about a lost quorum, a lost member or a countdown.
func phaseOfLoss(r *checker.Report) incident.Phase {
	if r.Decided() {
		return incident.PhaseSplit
	}

	return incident.PhaseDanger
}

// toldAt returns the time up to which a message has told what this node saw.
func (l *ledger) toldAt(e Entry) time.Time {
	if e.By != l.node {
		return e.At.Add(seenApart)
	}
	return e.At
}

// noteOutage remembers that the receiver knows of the outage, so that its incidents need no message afterwards.
func (l *ledger) noteOutage(now, since time.Time) {
	const step = 30 * time.Second // Each step is saved.

	n := len(l.Outages)
	if n > 0 && l.Outages[n-1].To.After(now) {
		return
	}

	all := slices.DeleteFunc(slices.Clone(l.Outages), func(s policy.Span) bool { return now.Sub(s.To) > keepFor || !s.From.Before(since) })
	l.Outages, l.changed = append(all, policy.Span{From: since, To: now.Add(step)}), true
}

// unstable reports whether the receiver has lately been told that the cluster is unstable, and that alert is open.
func (l *ledger) unstable(now time.Time) bool {
	if l.config.Everyone || now.Sub(l.unstableAt) >= policy.Window {
		return false
	}

	for _, e := range l.Sent {
		if e.Phase != incident.NoPhase && !e.Over {
			return true
		}
	}

	return false
}

// waitsForOutage reports whether the first message about another fault of the ring has to wait, because the receiver has
// just heard of an outage. Each node sees other effects of that. After the all-clear only warnings wait.
func (l *ledger) waitsForOutage(r *checker.Report, i *checker.Incident) bool {
	wait := policy.Calm
	if hostsStall(r) {
		wait = policy.Window
	}

	for _, e := range l.Sent {
		recent := e.Phase != incident.NoPhase && !e.Over && r.At.Sub(e.At) < wait
		if recent && (e.Phase.Bad() || i.Severity < checker.Critical) {
			return true
		}
	}

	return false
}

// inToldOutage reports whether an incident was last critical in an outage that the receiver knows of.
func (l *ledger) inToldOutage(i *checker.Incident) bool {
	during := func(s policy.Span) bool { return !i.Paged.Before(s.From) && !i.Paged.After(s.To) }

	return slices.ContainsFunc(l.Outages, during) || l.beforeAllClear(i)
}

// beforeAllClear reports whether an incident was last critical between the last alarm message and its all-clear. A node
// that boots at the end of an outage takes over critical incidents from the others, which have had no alarm here. The
// others may keep them critical for longer than the fault was seen.
func (l *ledger) beforeAllClear(i *checker.Incident) bool {
	alarm, last := l.lastAlarm.At, instants.Earlier(i.Paged, i.Warned)

	return !alarm.IsZero() && !i.Traits().Condition && i.Paged.After(alarm) && !last.After(l.cleared)
}

// openIncident returns the open incident that has a key or has had it, or nil.
func openIncident(r *checker.Report, key string) *checker.Incident {
	k := slices.IndexFunc(r.Incidents, func(i checker.Incident) bool { return i.Key == key })
	if k < 0 {
		k = slices.IndexFunc(r.Incidents, func(i checker.Incident) bool { return i.HasKey(key) })
	}
	if k < 0 {
		return nil
	}

	return &r.Incidents[k]
}

// endOfOutage returns the incident that tells best what an outage has cost: a forced quorum, a fence, the stalls of an
// unstable cluster, a lost quorum, or else the oldest. It returns nil if none has ended.
func endOfOutage(r *checker.Report) (best *checker.Incident) {
	o := r.Outage
	rank := func(i *checker.Incident) int {
		switch {
		case i.Traits().Condition:
			return 0
		case i.Forced():
			return 5
		case slices.ContainsFunc(i.Resets, func(x incident.Reset) bool { return x.Fenced() }):
			return 4
		case i.Cause == incident.Stall && slices.Contains(o.Keys, policy.Unstable):
			return 3
		case len(i.Result.Cost) > 0:
			return 2
		}
		return 1
	}

	for k := range r.Past { // The newest comes first.
		i := &r.Past[k]
		ofOutage := i.Ended.After(o.Since) && slices.ContainsFunc(o.Keys, i.HasKey)
		if ofOutage && (best == nil || cmp.Or(cmp.Compare(rank(i), rank(best)), best.Since.Compare(i.Since)) > 0) {
			best = i
		}
	}

	return best
}
