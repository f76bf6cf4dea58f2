package incident

import (
	"slices"
	"time"
)

// Record turns the incidents of a State into its faults: one for all incidents of a fault, open until it is repaired, and with the
// times of Span as Since and Warned. The open ones keep their order, before those without an alert. Of the past ones the newest is first.
func Record(incidents, lasting, ended []Incident) (open, past []Incident) {
	continued := make([]bool, len(lasting))
	for _, i := range incidents {
		if k := indexOfFault(lasting, &i); k >= 0 {
			continued[k] = true
			i.includeEarlier(&lasting[k])
		}
		open = append(open, Recorded(i))
	}

	for k, fault := range lasting {
		switch {
		case continued[k]:
		case fault.Period.Lasts:
			open = append(open, Recorded(fault))
		default:
			fault.Severity = OK
			past = append(past, Recorded(fault))
		}
	}

	for _, i := range ended {
		if !i.Period.Lasts && indexOfFault(lasting, &i) < 0 {
			past = append(past, Recorded(i))
		}
	}
	slices.SortStableFunc(past, func(a, b Incident) int { return b.Ended.Compare(a.Ended) })

	return open, past
}

// Recorded returns an incident with the times of its fault, and with a timeline that agrees with them.
func Recorded(i Incident) Incident {
	from, to := Span(&i)

	i.Since, i.Opened = from, i.firstOpened()
	if !i.Period.To.IsZero() {
		i.Warned = to
	}
	if i.Period.Lasts {
		i.Ended, i.Severity = time.Time{}, Info
	}

	// A cut has the timeline of the line whose incident it has replaced.
	ofOtherFault := func(x Event) bool {
		return x.At.Before(from.Add(-timeError)) && x.Kind != EventFirstSign && x.Kind != EventRoute
	}
	i.Timeline = slices.DeleteFunc(slices.Clone(i.Timeline), func(x Event) bool {
		return x.Kind == EventLastSign || !i.Period.Opened.IsZero() && ofOtherFault(x)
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
