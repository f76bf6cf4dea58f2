package track

import (
	"cmp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// StepIncidents turns the findings of this instant and the peers' bulletins into incidents. entry is the result of EntryKey.
func StepIncidents(f *facts.Facts, prev *incident.State, drafts []checker.Finding, entry string) incident.State {
	e := facts.Evidence(f, prev.Open)
	e.Symptoms, e.Entry = withLastSeen(f, prev.Open, withoutFenced(f, prev, symptoms(f, drafts))), entry

	return prev.Step(e)
}

// FinishIncidents completes each incident of this Step: it has package describe add the figures, the text and the recommended action,
// and then decides whether the incident is muted, and whether it still belongs to an outage.
func FinishIncidents(f *facts.Facts, prev, next *incident.State, o *outage.Outage) {
	for k := range next.Open { // The text of one incident may depend on the course of another.
		next.Open[k].Course = faultCourse(f, &next.Open[k])
	}

	desc := describe.Describer{Facts: f, Open: next.Open}
	for k := range next.Open {
		i := &next.Open[k]
		if !i.Removed.IsZero() {
			desc.RemovedIncident(i)
			continue
		}

		desc.Incident(i)
		mute(f, i)
		releasePart(f, o, i, next.Open)
		noteSplit(f, i, next.Open)

		if i.Alarm.Raised() {
			noteOtherSide(f, i, next.Open)
			describe.Impact(f, o, i)
		}
	}
	describe.Lasting(f, prev.Past, next.Past)
}

// noteSplit records the start of the first network partition that an incident has caused, in the incident and in the entry of its
// outage.
func noteSplit(f *facts.Facts, i *checker.Incident, open incident.Open) {
	if !i.Split.IsZero() || len(i.Lost) == 0 || !describe.Divides(f, i) || !f.Split.Happened {
		return
	}

	i.Split = f.Split.Since
	if entry := open.WithKey(i.PartOf); entry != nil {
		entry.Split = cmp.Or(entry.Split, i.Split)
	}
}
