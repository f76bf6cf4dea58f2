package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// counts has the keys of the JSON form that follow from the Verdict. docs/report-schema.md explains them.
type counts struct {
	Recurrence episodes `json:"recurrence,omitzero"`
	Downtimes  episodes `json:"outages,omitzero"`
	Flaps      struct {
		Count int       `json:"count"`
		Last  time.Time `json:"last"`
	} `json:"flaps,omitzero"`
}

type episodes struct {
	Count        int            `json:"count"`
	First        time.Time      `json:"first"`
	Began        time.Time      `json:"began"`
	Last         time.Time      `json:"last"`
	LongestPause format.Seconds `json:"longest_pause,omitempty"`
	OfQueue      bool           `json:"of_queue,omitempty"`
	Matters      bool           `json:"matters,omitempty"`
}

func (i *Incident) counts() (all counts) {
	v := &i.Verdict
	if v.Level == policy.Noted || i.lastCounts != all {
		return i.lastCounts
	}

	c := v.Occurrences()
	counted := episodes{Count: c.Count, First: c.First, Began: c.Began, Last: c.Last, LongestPause: c.LongestPause}

	switch {
	case i.Cause.IsLossOrDelay():
		counted.OfQueue, counted.Matters = i.Queue.Longest > 0, v.Level >= policy.Costly
		all.Recurrence = counted
	case i.Cause == Flows:
		all.Flaps.Count, all.Flaps.Last = v.Seen.Count, v.Seen.Last
	case v.Kind == policy.Cut && i.onPaths() && i.Place.Link != AllLinks:
		all.Downtimes = counted
	}

	return all
}

// setVerdict sets the Verdict. A Verdict at the lowest level has no counts, so the incident keeps its last counts for the JSON.
func (i *Incident) setVerdict(v policy.Assessment) {
	var last counts
	if v.Level == policy.Noted {
		last = i.counts()
	}

	i.Verdict, i.lastCounts = v, last
}
