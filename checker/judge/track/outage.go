package track

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// An outage lasts from the moment the cluster is in danger until its guests are running again. This file connects it to the incidents
// that explain it. One incident, the entry, records the outage and its impact. The others are its parts, and send no notifications of
// their own.

// EntryKey returns the key of the incident that an outage keeps critical in this Step, or "".
func EntryKey(f *facts.Facts, prev *outage.Outage) string {
	switch {
	case prev.Lasts():
		return prev.Key
	case f.Danger.Has(outage.BadLink):
		return f.Unrest.Line
	}

	return ""
}

// StepOutage returns the next Outage and the alarms of the cluster. It stores the impact in the entry, and marks the parts.
func StepOutage(f *facts.Facts, o outage.Outage, alarms policy.Alarms, open incident.Open, passed time.Duration) (outage.Outage, policy.Alarms) {
	cause := causeOfDanger(f, open)

	var entry *checker.Incident
	if o.Open() {
		entry = open.WithKey(o.Key)
	}
	if cause != nil && (entry == nil || (entry != cause && o.Superseded(f.Now, &f.Danger.Danger))) {
		if !o.Open() || entry != nil {
			// Either there was no outage, or a new threat has superseded it. An open outage that has only lost its entry continues
			// under the new one.
			o = outage.Begin(f.Now, &f.Danger.Danger)
		}
		entry = cause
	}

	entry = open.CorrectEntry(f.Now, entry)

	storeResets(f, open, entry)
	if entry == nil || (!o.Lasts() && entry.Severity < checker.Critical && cause == nil) {
		// No incident is left to record the outage, or the danger has passed and the entry is no longer critical.
		if o.Open() {
			o = o.End(f.Now)
		}
		if entry = open.WithKey(o.Key); entry != nil && entry.Alarm.Raised() {
			// The last notification is sent when the entry ends. Guests may start until then.
			o.Summary = describe.FenceClauses(f, o.NodesDown(entry.Resets))
		}
		return o, alarms.Step(f.Now, o.Alarm)
	}

	o.Key, entry.PartOf = entry.Key, ""
	markParts(f, &o, open)
	storeResults(f, open, entry, passed)

	o, alarms = o.Step(outage.Input{
		Now:      f.Now,
		Danger:   f.Danger.Danger,
		Impact:   &entry.Impact,
		Cause:    explanation(f, &o, open, entry, cause),
		Starting: f.Ago(f.Started) < policy.StartsWithin,
		Unjudged: facts.LastLinkUnjudged(f, o.Alarm),
	}, alarms)

	entry.StoreAlarm(f.Now, entry.Alarm.After(&o))
	o.Summary = describe.FenceClauses(f, o.NodesDown(entry.Resets))

	return o, alarms
}

// causeOfDanger returns the incident that explains the newest threat, or nil. A degraded link that keeps the ring re-forming takes
// precedence, because the other incidents on it are only its effects.
func causeOfDanger(f *facts.Facts, open incident.Open) (cause *checker.Incident) {
	if len(f.Danger.Threats) == 0 {
		return nil
	}

	for k := range open {
		if i := &open[k]; i.Endangers(f.Now) && (cause == nil || i.Began().After(cause.Began())) {
			cause = i
		}
	}
	if line := open.WithKey(f.Unrest.Line); line != nil && (cause != nil || f.Danger.Has(outage.BadLink)) {
		cause = line
	}
	if cause == nil {
		return nil
	}

	return cmp.Or(open.WithKey(cause.PartOf), cause)
}

// explanation returns what the incidents say about the danger. cause may be nil.
func explanation(f *facts.Facts, o *outage.Outage, open incident.Open, entry, cause *checker.Incident) outage.Cause {
	c := outage.Cause{BadLine: entry.Slow() || f.Unrest.Line != "", Stalls: hostsStall(open), Urgent: describe.StaysUrgent(f, entry)}
	c.Divides = entry.Cause == incident.Cut && entry.Course == incident.Lasts && describe.Divides(f, entry)
	c.LastLink = slices.Contains(o.Keys, incident.KindHALink.Traits().Key)
	if cause != nil {
		c.Since = cause.Began()
	}

	return c
}

func hostsStall(open []checker.Incident) bool {
	return slices.ContainsFunc(open, func(i checker.Incident) bool { return i.Cause == incident.Stall && i.Severity >= checker.Warning })
}

// storeResets stores each watchdog countdown in the incident that already holds it. A new countdown goes to entry, which may be nil.
func storeResets(f *facts.Facts, open incident.Open, entry *checker.Incident) {
	for k := range f.Resets {
		r := &f.Resets[k].Reset

		holder := open.Holder(r)
		switch {
		case holder != nil:
		case r.Running() && open.Explaining(r.Node) != nil:
			holder = entry
		case r.Fenced():
			// This agent has not seen the countdown, and learns of the fencing from the node itself after its reboot.
			holder = open.Alarmed(r.At)
		}
		if holder != nil {
			holder.StoreReset(f.Now, *r)
		}
	}
}

// markParts marks the incidents that are parts of an outage: those that endanger the cluster, those that became critical with the
// outage, and a dead backup link beside the bad one. Unmarked, each would page separately.
func markParts(f *facts.Facts, o *outage.Outage, open incident.Open) {
	fresh := o.Phase != outage.PhaseRecovered && f.Within(cmp.Or(o.At, o.Since), policy.MinRecoveryPeriod)

	for k := range open {
		i := &open[k]

		critical := i.Severity == checker.Critical && (fresh || (i.LastEvidence.Sub(o.Last) < policy.SeenApart && i.Paged.After(o.Since)))
		deadBackup := i.Silent && slices.ContainsFunc(f.Writes.Last, func(p incident.Path) bool { return i.Place.Separates(p.A, p.B) })
		explains := i.Endangers(f.Now) || critical || deadBackup || (i.HasKey(f.Unrest.Line) && len(f.Danger.Threats) > 0)

		if explains && i.Key != o.Key && !i.Alarm.Raised() && open.WithKey(i.PartOf) == nil {
			i.PartOf = o.Key
		}
		noteMember(o, i, open)
	}
}

// noteMember adds the entry of an outage or one of its parts to its keys.
func noteMember(o *outage.Outage, i *checker.Incident, open incident.Open) {
	if entry := open.WithKey(i.PartOf); entry != nil {
		i.PartOf = entry.Key
	}
	if (i.Key == o.Key || i.PartOf == o.Key) && !slices.Contains(o.Keys, i.Key) {
		o.Keys = append(slices.Clip(o.Keys), i.Key)
	}
}

// releasePart makes a part of an outage a separate incident again if its fault continues after the outage. Otherwise nobody would be
// notified of that fault.
func releasePart(f *facts.Facts, o *outage.Outage, i *checker.Incident, open incident.Open) {
	entry := open.WithKey(i.PartOf)
	over := entry == nil || (!o.Open() && entry.Severity < checker.Critical)

	if i.PartOf != "" && over && facts.FaultLasts(f, i) && !i.Traits().Condition {
		i.PartOf = ""
	}
}

// FinishOutage adds the conditions of a Report that belong to an open outage, and chooses the incident whose text its next
// notification uses.
func FinishOutage(o outage.Outage, r *checker.Report) outage.Outage {
	if !o.Open() {
		return o
	}

	open := incident.Open(r.Incidents)
	for k := range open {
		noteMember(&o, &open[k], open)
	}

	o.About = o.Key
	if i := incidentForPhase(&o, r); i != nil && slices.Contains(o.Keys, i.Key) && !endedCondition(i) {
		o.About = i.Key
	}

	return o
}

// incidentForPhase returns the incident that best describes the present phase of an outage, or nil if the entry does.
func incidentForPhase(o *outage.Outage, r *checker.Report) *checker.Incident {
	open := incident.Open(r.Incidents)

	switch o.Phase {
	case outage.PhaseUnstable:
		return open.WithKey(policy.Unstable)
	case outage.PhaseLastLink:
		return open.WithKey(incident.KindHALink.Traits().Key)
	case outage.PhaseDanger, outage.PhaseSplit:
		if i := open.Explaining(o.Detail.Counting); i != nil {
			return i
		}
		if r.Standing != nil {
			return open.WithKey(r.Standing.Incident)
		}
	}

	return nil
}

// endedCondition reports whether an incident is a condition that no longer holds. Such an incident keeps its last text for a while.
func endedCondition(i *checker.Incident) bool {
	return i.Traits().Condition && !incident.Pressing(i.Instruction)
}
