package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Recurrence counts the episodes of a fault at one place, including those of earlier incidents.
type Recurrence struct {
	Count int `json:"count"`

	// First is when the first episode began. The newest has lasted from Began to Last.
	First time.Time `json:"first"`
	Began time.Time `json:"began"`
	Last  time.Time `json:"last"`

	// LongestPause is the longest time between two of them.
	LongestPause format.Seconds `json:"longest_pause,omitempty"`

	// OfQueue is true for a full queue, and false for packet loss.
	OfQueue bool `json:"of_queue,omitempty"`

	// Matters is false while they have only weakened one of several links.
	Matters bool `json:"matters,omitempty"`
}

// Flaps counts how often Corosync has taken a link down for a moment, on any node.
type Flaps struct {
	Count int       `json:"count"`
	Last  time.Time `json:"last"`

	// Heavy is true while the faulty member loses so much that a split is likely.
	Heavy bool `json:"-"`
}

// fillCounts sets the counters in the JSON form, which follow from the Verdict.
func (i *Incident) fillCounts() {
	v := &i.Verdict
	if v.Level == policy.Noted { // An incident that ends keeps its counts.
		return
	}

	c := v.Occurrences()
	counted := Recurrence{Count: c.Count, First: c.First, Began: c.Began, Last: c.Last, LongestPause: c.LongestPause}
	i.Recurrence, i.Outages, i.Flaps = Recurrence{}, Recurrence{}, Flaps{}

	switch {
	case i.Cause.IsLossOrDelay():
		counted.OfQueue, counted.Matters = i.Queue.Longest > 0, v.Level >= policy.Costly
		i.Recurrence = counted
	case i.Cause == Flows:
		i.Flaps = Flaps{Count: v.Seen.Count, Last: v.Seen.Last, Heavy: v.Level == policy.Urgent}
	case v.Kind == policy.Cut && i.onPaths() && i.Place.Link != AllLinks:
		i.Outages = counted
	}
}
