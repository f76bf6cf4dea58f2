package incident

import (
	"slices"
	"time"
)

// Record divides incidents by the state of their faults, not of their alerts: an incident is open until its fault is repaired, and
// has the times of Span as Since and LastEvidence. Incidents with an open alert come first.
func Record(incidents, ended []Incident) (open, past []Incident) {
	for _, i := range slices.Concat(incidents, ended) {
		if i = Recorded(i); i.Ended.IsZero() {
			open = append(open, i)
		} else {
			past = append(past, i)
		}
	}

	return open, past
}

// Recorded returns an incident with the times of its fault, and with a timeline that agrees with them. If it has fenced nodes,
// it has the cause and the place of the fault that did so.
func Recorded(i Incident) Incident {
	i.restoreFenceCause()
	from, to := Span(&i)

	i.Since, i.Opened = from, i.firstOpened()
	if !i.Period.To.IsZero() {
		i.LastEvidence = to
	}
	if i.Period.Lasts {
		i.Ended, i.Severity = time.Time{}, Info
	}

	// A cut inherits the timeline of the persistent fault that it has replaced. Remove those earlier events.
	ofOtherFault := func(x Event) bool {
		return x.At.Before(from.Add(-timeError)) && x.Kind != EventFirstSign && x.Kind != EventRoute
	}
	i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool {
		return x.Kind == EventLastSign || (!i.Period.Opened.IsZero() && ofOtherFault(x))
	})

	if k := slices.IndexFunc(i.Timeline, func(x Event) bool { return x.Kind == EventFirstSign }); k >= 0 {
		i.Timeline[k].At = from
	}
	if !i.Ended.IsZero() && !i.Period.To.IsZero() {
		i.Timeline = append(i.Timeline, Event{At: to, Kind: EventLastSign, What: "last sign"})
	}
	slices.SortStableFunc(i.Timeline, func(a, b Event) int { return a.At.Compare(b.At) })

	return i
}
