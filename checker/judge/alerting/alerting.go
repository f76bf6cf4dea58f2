// Package alerting lists the alerts that receivers should currently have. It is pure, and the last stage of a judge.Step. Whether
// something is worth a notification is decided here and in package outage. Package alerts only compares this list with what was
// sent.
package alerting

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// List returns the alerts of a Report that is otherwise complete.
func List(r *checker.Report, d *outage.Danger, impaired []uint32) checker.Alerts {
	list := checker.Alerts{GoodNewsWaits: d.Near, Impaired: impaired}
	if o := r.Outcome; o != nil && len(o.Partitions) > 1 {
		list.Side, list.LoseQuorum = o.Partitions[0].Nodes, checker.IDsOf(o.Loses)
	}

	var entry *checker.Incident
	if r.Outage.Open() {
		entry = incident.Open(r.Incidents).WithKey(r.Outage.Key)
	}
	if entry != nil {
		list.Open = append(list.Open, ofOutage(r, entry, d))
	}

	for k := range r.Incidents {
		if i := &r.Incidents[k]; i != entry {
			list.Open = append(list.Open, ofFault(r, i))
		}
	}

	return list
}

// ofOutage returns the alert of an open outage.
func ofOutage(r *checker.Report, entry *checker.Incident, d *outage.Danger) checker.Alert {
	o, open := r.Outage, incident.Open(r.Incidents)

	// The text comes from the incident that best describes the present phase, but only the entry stores the impact of the outage.
	described := *cmp.Or(open.WithKey(o.About), entry)
	described.Impact = entry.Impact

	a := r.AlertOf(entry)
	a.Incident, a.Outage, a.Phase = &described, o, o.Phase
	a.Severity, a.Worst, a.Opened, a.Seen = checker.Critical, checker.Critical, o.Since, o.Threatened
	a.Due, a.Urgent, a.Intermittent = o.Phase.Bad(), true, isIntermittent(r, entry)
	a.Updates = updatesOf(r, entry, d)

	// An outage is muted only if all its critical incidents are. The acknowledgement of one fault must not hide a second.
	muted := entry.Muted != ""
	for k := range open {
		if part := &open[k]; part.PartOf == entry.Key {
			a.Keys = slices.Concat(a.Keys, []string{part.Key}, part.Former)
			muted = muted && (part.Muted != "" || part.Severity < checker.Critical)
		}
	}
	// The all-clear is sent even if the outage was muted after its page.
	a.Held = muted && o.Phase.Bad()

	if o.Phase.Bad() {
		a.Updates = append(a.Updates, outgrown(r, entry, o.Phase)...)
	}

	return a
}

// updatesOf returns the updates of an outage that receivers should have. The latest fencing is listed separately and first, so that
// a later phase cannot hide it.
func updatesOf(r *checker.Report, entry *checker.Incident, d *outage.Danger) (all []checker.AlertUpdate) {
	o := r.Outage
	if othersReportFencing(r, d) {
		return nil
	}
	if !o.Fenced.IsZero() {
		all = append(all, checker.AlertUpdate{Phase: outage.PhaseFenced, At: o.Fenced})
	}

	newest := checker.AlertUpdate{Phase: o.Phase, At: o.At, Lag: policy.SeenApart, Detail: o.Detail}
	restarted := checker.AlertUpdate{Phase: outage.PhaseRestarted, At: o.Restarted, Lag: policy.RestartsApart, Expected: true}

	switch {
	case o.Phase == outage.PhaseFenced, o.Phase == outage.PhaseRecovered && (d.Near || !d.Settled), o.Phase == outage.PhaseRestarted && d.Near:
		// Fencing is already listed. An update about recovery waits while the cluster is at risk again.
		return all
	case o.Phase == outage.PhaseRecovered && o.Restarted.After(o.Alarm):
		// The guests were restarted in this alarm, possibly after the all-clear, which leaves the phase unchanged.
		return append(all, restarted, newest)
	case o.Phase == outage.PhaseRestarted:
		return append(all, restarted)
	case o.Phase <= outage.PhaseSplit && d.Repaired:
		// The network already works again. Backdate the update, so that only a receiver that has had no page at all gets it.
		newest.At = o.Alarm
	case newest.Result:
		// Another side sees that this one has quorum, but not that it was forced. A side that has not settled reports no result.
		newest.To, newest.OwnSide = entry.Result.ChangedFor, entry.Result.Fate == outage.ResultForced || d.OthersUnsettled
		newest.SettledAt = d.SettledAt
	}

	return append(all, newest)
}

// othersReportFencing reports whether this node was fenced, has rebooted, and should leave the notifications to the other side. Its last
// notification has predicted the fencing, and only the side with quorum knows what has become of the guests.
func othersReportFencing(r *checker.Report, d *outage.Danger) bool {
	own := slices.ContainsFunc(r.Outage.Fences, func(x outage.Reset) bool { return x.Node == r.Node.ID })

	othersRun := r.Outcome != nil && len(r.Outcome.Keeps)+len(r.Outcome.Undecided) > 0
	// Just after a repair, the bulletins have yet to say what the other side has sent.
	behindCut := (d.Loses && othersRun) || d.Repaired

	return own && behindCut && !slices.Contains(r.Outage.Keys, haLink)
}

var haLink = incident.KindHALink.Traits().Key

// ofFault returns the alert of an open incident that is not the entry of the outage.
func ofFault(r *checker.Report, i *checker.Incident) checker.Alert {
	a := r.AlertOf(i)
	a.Held = a.Held || waitsForOutage(r, i)
	a.Due, a.Repaired = isDue(r.At, i) && !awaitsHAVerdict(r, i), i.Verdict.Repaired && i.Verdict.Occurrences().Count <= 1
	a.Urgent = i.Traits().Kind == incident.KindForcedQuorum
	a.Once = i.Traits().Once || (i.Verdict.Level == policy.Unusual && !i.Worsens())
	a.Intermittent = isIntermittent(r, i)
	a.Updates = outgrown(r, i, outage.NoPhase)
	a.Details = detailsOf(i)

	return a
}

// isDue reports whether an incident has waited long enough for its first notification.
func isDue(now time.Time, i *checker.Incident) bool {
	switch {
	case i.Worst == checker.Critical:
		return true
	case i.Verdict.Level == policy.Noted:
		// The incident has no location in the network, such as a full disk, so package policy has given it no level and no delay.
		return i.Severity == checker.Warning && now.Sub(i.Since) >= policy.NoSpareAfter
	}

	return i.Verdict.Due
}

// waitsForOutage reports whether the alert of a fault on the ring is held, because an outage has just had an update. Each node sees
// different side effects of an outage, and each effect would otherwise be a separate alert. After the all-clear only warnings are
// held.
func waitsForOutage(r *checker.Report, i *checker.Incident) bool {
	o := r.Outage
	if !o.Open() || i.Traits().Condition || (!o.Phase.Bad() && i.Severity == checker.Critical) {
		return false
	}

	wait := policy.MinRecoveryPeriod
	if o.Phase == outage.PhaseUnstable || slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Cause == incident.Stall }) {
		wait = policy.Window
	}

	return r.At.Sub(o.At) < wait
}

// outgrown returns an update if a fault has become worse than it was when it was acknowledged. The time may come from the clock of
// any node, so it is backdated a little, and ignored while it lies in the future.
func outgrown(r *checker.Report, i *checker.Incident, phase outage.Phase) []checker.AlertUpdate {
	if i.Unacknowledged.IsZero() || i.Unacknowledged.After(r.At) {
		return nil
	}

	return []checker.AlertUpdate{{Phase: phase, At: i.Unacknowledged.Add(-policy.SeenApart)}}
}

// detailsOf returns the statements of a notification whose change is worth an update. A fault that has eased needs no such update.
func detailsOf(i *checker.Incident) []checker.Detail {
	if i.Verdict.ActiveLevel <= policy.Unusual {
		return nil
	}

	all := []checker.Detail{
		{Text: "cause " + i.Cause.String(), Wait: policy.UpdateEvery},
		{Text: "place " + i.Place.Key(), Wait: policy.UpdateEvery},
	}
	if cure := i.Instruction.Mitigation; cure != nil {
		all = append(all, checker.Detail{Text: "cure " + strings.Join(cure.Set, " "), Wait: policy.UpdateEvery})
	}
	if !i.Effect(incident.EffectMayFence).IsZero() {
		// This has a short delay, because the reader may be about to work on the other link.
		all = append(all, checker.Detail{Text: "may fence", Wait: policy.WarnAfter})
	}

	return all
}

// awaitsHAVerdict reports whether new packet loss on one of several links may yet turn out to be too much for HA. That page has
// the command that ends the danger. A page about the loss alone would otherwise arrive a few seconds before it.
func awaitsHAVerdict(r *checker.Report, i *checker.Incident) bool {
	armed := r.HA != nil && slices.ContainsFunc(r.HA.Nodes, func(n checker.HANode) bool { return n.Armed == checker.Yes })
	onOneOfSeveral := len(r.Cluster.Links) > 1 && i.Place.Link != incident.AllLinks

	return armed && onOneOfSeveral && i.Cause.IsLossOrDelay() && r.At.Sub(i.Since) < policy.HAVerdictWithin
}

// isIntermittent reports whether a fault lets packets pass between short gaps, and has not partitioned the cluster.
func isIntermittent(r *checker.Report, i *checker.Incident) bool {
	return i.Verdict.Kind != policy.Cut && !i.Traits().Condition && (r.Outcome == nil || (r.Outcome.Happened && !i.Alarm.Divided))
}
