package describe

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// This file joins the outage, which follows the facts, with the incidents that explain it.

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

// StepOutage returns the next Outage and the alarms of the cluster. It stores the toll in the entry, and marks the parts.
func StepOutage(f *facts.Facts, o outage.Outage, alarms policy.Alarms, open incident.Open, passed time.Duration) (outage.Outage, policy.Alarms) {
	cause := causeOfDanger(f, open)

	var entry *checker.Incident
	if o.Open() {
		entry = open.WithKey(o.Key)
	}
	if cause != nil && (entry == nil || entry != cause && o.Superseded(f.Now, &f.Danger.Danger)) {
		if !o.Open() || entry != nil {
			o = outage.Begin(f.Now, &f.Danger.Danger)
		}
		entry = cause
	}

	entry = open.CorrectEntry(f.Now, entry)

	storeResets(f, open, entry)
	if entry == nil || !o.Lasts() && entry.Severity < checker.Critical && cause == nil {
		if o.Open() {
			o = o.End(f.Now)
		}
		return o, alarms.Step(f.Now, o.Alarm)
	}

	o.Key, entry.PartOf = entry.Key, ""
	markParts(f, &o, open)
	storeResults(f, open, entry, passed)

	o, alarms = o.Step(outage.Input{
		Now:      f.Now,
		Danger:   f.Danger.Danger,
		Toll:     &entry.Toll,
		Cause:    explanation(f, &o, open, entry, cause),
		Starting: f.Ago(f.Started) < policy.StartsWithin,
		Unjudged: facts.LastLinkUnjudged(f, o.Alarm),
	}, alarms)

	entry.StoreAlarm(f.Now, entry.Alarm.After(&o))
	o.Summary = FenceClauses(f, o.Fences)

	return o, alarms
}

// causeOfDanger returns the incident that explains the newest threat, or nil. A bad line explains all that happens on it.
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
	c := outage.Cause{BadLine: entry.Slow() || f.Unrest.Line != "", Stalls: hostsStall(open), Urgent: staysUrgent(f, entry)}
	c.LastLink = slices.Contains(o.Keys, incident.KindHALink.Traits().Key)
	if cause != nil {
		c.Since = cause.Began()
	}

	return c
}

func hostsStall(open []checker.Incident) bool {
	return slices.ContainsFunc(open, func(i checker.Incident) bool { return i.Cause == incident.Stall && i.Severity >= checker.Warning })
}

// staysUrgent reports whether an incident is loss or a queue on the last link that still costs tokens all the time.
func staysUrgent(f *facts.Facts, i *checker.Incident) bool {
	return i.Cause.IsLossOrDelay() && i.Verdict.ActiveLevel == policy.Urgent && f.FaultyLastLink
}

// storeResets stores each countdown in the entry that has it, and a new one in that of the present outage, which may be nil.
func storeResets(f *facts.Facts, open incident.Open, entry *checker.Incident) {
	for k := range f.Resets {
		r := &f.Resets[k].Reset

		holder := open.Holder(r)
		switch {
		case holder != nil:
		case r.Running() && open.Explaining(r.Node) != nil:
			holder = entry
		case r.Fenced(): // Only the node itself has told of it.
			holder = open.Alarmed(r.At)
		}
		if holder != nil {
			holder.StoreReset(f.Now, *r)
		}
	}
}

// markParts notes the incidents that explain an outage: its entry, and those of the ring that it has made critical.
func markParts(f *facts.Facts, o *outage.Outage, open incident.Open) {
	fresh := o.Phase != outage.PhaseRecovered && f.Within(cmp.Or(o.At, o.Since), policy.Calm)

	for k := range open {
		i := &open[k]

		critical := i.Severity == checker.Critical && (fresh || i.Warned.Sub(o.Last) < policy.SeenApart && i.Paged.After(o.Since))
		deadSpare := i.Silent && slices.ContainsFunc(f.Writes.Last, func(p incident.Path) bool { return i.Place.Separates(p.A, p.B) })
		explains := i.Endangers(f.Now) || critical || deadSpare || i.HasKey(f.Unrest.Line) && len(f.Danger.Threats) > 0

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

// releasePart makes a part a fault of its own if it goes on after its outage.
func releasePart(f *facts.Facts, o *outage.Outage, i *checker.Incident, open incident.Open) {
	entry := open.WithKey(i.PartOf)
	over := entry == nil || !o.Open() && entry.Severity < checker.Critical

	if i.PartOf != "" && over && facts.FaultLasts(f, i) && !i.Traits().Condition {
		i.PartOf = ""
	}
}

// FinishOutage adds the conditions of a Report that belong to an open outage, and chooses the incident that shows its news.
func FinishOutage(o outage.Outage, r *checker.Report) outage.Outage {
	if !o.Open() {
		return o
	}

	open := incident.Open(r.Incidents)
	for k := range open {
		noteMember(&o, &open[k], open)
	}

	o.About = o.Key
	if i := shows(&o, r); i != nil && slices.Contains(o.Keys, i.Key) && !endedCondition(i) {
		o.About = i.Key
	}

	return o
}

// shows returns the incident whose words tell the news of an outage best, or nil if those of its entry do.
func shows(o *outage.Outage, r *checker.Report) *checker.Incident {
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

// endedCondition reports whether an incident is a condition that no longer holds. It keeps its last words for a while.
func endedCondition(i *checker.Incident) bool {
	return i.Traits().Condition && !incident.Pressing(i.Instruction)
}
