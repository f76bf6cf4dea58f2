// Package alerting lists what receivers should know of a Report. It is pure, and the last stage of the judge. All decisions about
// whether something is worth a message are made here or in package outage. Package alerts only compares.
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
		list.Side = o.Partitions[0].Nodes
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

	words := *cmp.Or(open.WithKey(o.About), entry)
	words.Toll = entry.Toll

	a := r.AlertOf(entry)
	a.Incident, a.Outage, a.Phase = &words, o, o.Phase
	a.Severity, a.Worst, a.Opened, a.Seen = checker.Critical, checker.Critical, o.Since, o.Threatened
	a.Due, a.Urgent, a.Intermittent = o.Phase.Bad(), true, isIntermittent(r, entry)
	a.News = newsOf(r, entry, d)

	muted := entry.Muted != ""
	for k := range open {
		if part := &open[k]; part.PartOf == entry.Key {
			a.Keys = slices.Concat(a.Keys, []string{part.Key}, part.Former)
			muted = muted && (part.Muted != "" || part.Severity < checker.Critical)
		}
	}
	a.Held = muted && o.Phase.Bad() // The all-clear of an alarm that was muted after its page is still told.

	if o.Phase.Bad() {
		a.News = append(a.News, outgrown(r, entry, o.Phase)...)
	}

	return a
}

// newsOf returns the newest fence of an outage, which no other news may hide, and its newest news.
func newsOf(r *checker.Report, entry *checker.Incident, d *outage.Danger) (all []checker.News) {
	o := r.Outage
	if othersTellFence(r, d) {
		return nil
	}
	if !o.Fenced.IsZero() {
		all = append(all, checker.News{Phase: outage.PhaseFenced, At: o.Fenced})
	}

	newest := checker.News{Phase: o.Phase, At: o.At, Lag: policy.SeenApart, Detail: o.Detail}
	restarted := checker.News{Phase: outage.PhaseRestarted, At: o.Restarted, Lag: policy.RestartsApart, Detail: outage.Detail{Expected: true}}

	switch {
	case o.Phase == outage.PhaseFenced, o.Phase == outage.PhaseRecovered && (d.Near || !d.Settled), o.Phase == outage.PhaseRestarted && d.Near:
		return all
	case o.Phase == outage.PhaseRecovered && o.Restarted.After(o.Alarm):
		return append(all, restarted, newest)
	case o.Phase == outage.PhaseRestarted:
		return append(all, restarted)
	case o.Phase <= outage.PhaseSplit && d.Repaired: // Only who has had no page needs one.
		newest.At = o.Alarm
	case newest.Result:
		newest.To = entry.Result.NewsTo
	}

	return append(all, newest)
}

// othersTellFence reports whether this node has booted behind the cut that has fenced it. Its last message has announced that,
// and the side with quorum knows more: what has become of the guests.
func othersTellFence(r *checker.Report, d *outage.Danger) bool {
	own := slices.ContainsFunc(r.Outage.Fences, func(x outage.Reset) bool { return x.Node == r.Node.ID })

	othersRun := r.Outcome != nil && len(r.Outcome.Keeps)+len(r.Outcome.Undecided) > 0
	behindCut := d.Loses && othersRun || d.Repaired // Then the bulletins have yet to say what the others have told.

	return own && behindCut && !slices.Contains(r.Outage.Keys, haLink)
}

var haLink = incident.KindHALink.Traits().Key

// ofFault returns the alert of an open incident that is not the entry of the outage.
func ofFault(r *checker.Report, i *checker.Incident) checker.Alert {
	a := r.AlertOf(i)
	a.Held = a.Held || waitsForOutage(r, i)
	a.Due, a.Repaired = isDue(r.At, i) && !awaitsHAVerdict(r, i), i.Verdict.Repaired && i.Verdict.Occurrences().Count <= 1
	a.Urgent = i.Traits().Kind == incident.KindForcedQuorum
	a.Once = i.Traits().Once || i.Verdict.Level == policy.Unusual && !i.Worsens()
	a.Intermittent = isIntermittent(r, i)
	a.News = outgrown(r, i, outage.NoPhase)
	a.Details = detailsOf(i)

	return a
}

// isDue reports whether an incident has waited long enough for its first message.
func isDue(now time.Time, i *checker.Incident) bool {
	switch {
	case i.Worst == checker.Critical:
		return true
	case i.Verdict.Level == policy.Noted: // It has no place, and so no level.
		return i.Severity == checker.Warning && now.Sub(i.Since) >= policy.NoSpareAfter
	}

	return i.Verdict.Due
}

// waitsForOutage reports whether a fault of the ring has to wait, because an outage has just had news. Each node sees other
// effects of that. After the all-clear only warnings wait.
func waitsForOutage(r *checker.Report, i *checker.Incident) bool {
	o := r.Outage
	if !o.Open() || i.Traits().Condition || !o.Phase.Bad() && i.Severity == checker.Critical {
		return false
	}

	wait := policy.Calm
	if o.Phase == outage.PhaseUnstable || slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Cause == incident.Stall }) {
		wait = policy.Window
	}

	return r.At.Sub(o.At) < wait
}

// outgrown returns the news that a fault has outgrown its acknowledgement, if it has. That time comes from the clock of any node.
func outgrown(r *checker.Report, i *checker.Incident, phase outage.Phase) []checker.News {
	if i.Unacknowledged.IsZero() || i.Unacknowledged.After(r.At) {
		return nil
	}

	return []checker.News{{Phase: phase, At: i.Unacknowledged.Add(-policy.SeenApart)}}
}

// detailsOf returns what a message says about a fault. A fault that has eased needs no update.
func detailsOf(i *checker.Incident) []checker.Detail {
	if i.Verdict.ActiveLevel <= policy.Unusual {
		return nil
	}

	all := []checker.Detail{
		{Text: "cause " + i.Cause.String(), Wait: policy.UpdateEvery},
		{Text: "place " + i.Place.Key(), Wait: policy.UpdateEvery},
	}
	if cure := i.Instruction.Cure; cure != nil {
		all = append(all, checker.Detail{Text: "cure " + strings.Join(cure.Set, " "), Wait: policy.UpdateEvery})
	}
	if !i.Effect(incident.EffectMayFence).IsZero() { // The reader may be about to work on the other link.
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

// isIntermittent reports whether a fault lets packets pass between its short silences, and has not divided the cluster.
func isIntermittent(r *checker.Report, i *checker.Incident) bool {
	return i.Verdict.Kind != policy.Cut && !i.Traits().Condition && (r.Outcome == nil || r.Outcome.Happened && !i.Alarm.Divided)
}
