package agent

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// repairs are the incidents whose faults are repaired. A forecast is about the network as it is, so it leaves them out.
type repairs []*checker.Incident

func repairsAt(now time.Time, r *checker.Report) repairs {
	if r == nil {
		return nil
	}

	return incident.Repaired(now, r.Incidents, r.Past)
}

// differ reports whether a record that begins at a time would be read differently with these repairs than with the old ones.
func (all repairs) differ(old repairs, begin time.Time) bool {
	added := slices.ContainsFunc(all, func(i *checker.Incident) bool { return !old.has(i) })
	returned := slices.ContainsFunc(old, func(i *checker.Incident) bool { return !all.has(i) && i.Warned.After(begin) })

	return added || returned
}

func (all repairs) has(i *checker.Incident) bool {
	return slices.ContainsFunc(all, func(o *checker.Incident) bool { return o.Key == i.Key && o.Warned.Equal(i.Warned) })
}

// A fault loses packets for up to lossBefore until it has a sign, and up to lossAfter after its last one.
const (
	lossBefore = 10 * time.Second
	lossAfter  = 2 * time.Second
)

// erase returns a record in which the packets are unknown that the repaired faults may have hit.
func (all repairs) erase(t *trace.Trace) *trace.Trace {
	slot := func(at time.Time) int { return int(at.Sub(t.Start) / t.Slot) }

	erased := *t
	erased.Paths = make(map[trace.Path]*trace.Series, len(t.Paths))
	for path, series := range t.Paths {
		both := incident.PathOf(path.From, path.To, path.Link)

		var unknown []trace.Stretch
		for _, i := range all {
			if i.Place.Concerns(both) || i.Named.Concerns(both) {
				unknown = append(unknown, trace.Stretch{From: slot(i.Since.Add(-lossBefore)), Until: slot(i.Warned.Add(lossAfter))})
			}
		}
		erased.Paths[path] = series.With(unknown)
	}

	return &erased
}
