package incident

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Release 0.5 decided with these names. They keep their meaning, and now follow from the Verdict.

// The bounds of a short gap.
//
// Deprecated: a gap is any silence that is shorter than the token timeout.
const (
	LeastGap = policy.LeastGap
	MaxGap   = 1600 * time.Millisecond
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

	// Changed is when the count began anew. Only an agent of 0.5 sets it.
	Changed time.Time `json:"changed,omitzero"`
}

// Flaps counts how often Corosync has taken a link down for a moment, on any node.
type Flaps struct {
	Count int       `json:"count"`
	Last  time.Time `json:"last"`

	// Heavy is true while the faulty member loses so much that a split is likely.
	Heavy bool `json:"-"`
}

// fillCounts sets the counters that release 0.5 has in its report.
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

func (i *Incident) noted() bool { return !i.shown() && i.TokenLosses == 0 }

// Blip reports whether the incident is a single flap, gap or late answer that has cost nothing.
//
// Deprecated: such a fault is in Report.Noted.
func (i *Incident) Blip() bool { return i.noted() && i.Line == nil && i.Verdict.Seen.Count <= 1 }

// Faint reports whether the incident is a little loss that has cost nothing, and whose Line is not known to hurt.
//
// Deprecated: use the level of the Verdict.
func (i *Incident) Faint() bool { return i.noted() && i.Cause == Loss && !i.Tolerated }

// Doubtful reports whether the incident is loss that a usable link has by chance, too.
//
// Deprecated: use the level of the Verdict.
func (i *Incident) Doubtful(time.Time) bool { return i.Faint() && !i.Line.Judged() }

// Unprobed reports whether the incident is present loss without a lost probe, because a node has no agent.
//
// Deprecated: use the level of the Verdict.
func (i *Incident) Unprobed(now time.Time) bool {
	return i.Cause == Loss && i.Loss == 0 && !i.Silent && now.Sub(i.signed) < badFor
}

// AfterShortGap reports whether the incident has had a short gap, and no longer one.
//
// Deprecated: use the kind of the Verdict.
func (i *Incident) AfterShortGap() bool {
	return i.Verdict.Kind == policy.Gap && i.Verdict.Largest.Duration() <= MaxGap
}

// ShortGap returns the length of a short gap that has ended, or zero.
//
// Deprecated: use the kind of the Verdict.
func (i *Incident) ShortGap(now time.Time) time.Duration {
	if !i.AfterShortGap() || now.Sub(i.Verdict.Seen.Last) < breakFor {
		return 0
	}

	return i.Verdict.Largest.Duration()
}

// CostlyGap returns the length of a short gap that has cost the token. It is zero if the line is known to have such gaps.
//
// Deprecated: use the Verdict.
func (i *Incident) CostlyGap(now time.Time) time.Duration {
	if i.TokenLosses == 0 || i.Steady {
		return 0
	}

	return i.ShortGap(now)
}

// AwaitsNextGap reports whether the incident is a short gap that has cost the token, and has paged nobody.
//
// Deprecated: use the Verdict.
func (i *Incident) AwaitsNextGap() bool {
	return i.AfterShortGap() && i.TokenLosses > 0 && i.Worst == Warning
}

// Recurs reports whether the incident stays open because its queue or its loss has come back.
//
// Deprecated: use the course of the Verdict.
func (i *Incident) Recurs(now time.Time) bool {
	return i.Cause.IsLossOrDelay() && i.Verdict.Recurrence.Count > 1 && !i.Verdict.Recurrence.Ended(now)
}

// Habitual reports whether the agent expects a queue or loss to return.
//
// Deprecated: use the course of the Verdict.
func (i *Incident) Habitual(now time.Time) bool {
	return i.Cause.IsLossOrDelay() && i.Verdict.Expected(now)
}

// UsesFaultyMember reports whether the incident is a faulty member of a bond, and Corosync's own packets get lost on it.
//
// Deprecated: use the Verdict.
func (i *Incident) UsesFaultyMember(now time.Time) bool {
	return i.Cause == Flows && i.Verdict.Seen.Recurs(now)
}

// Flaps reports whether the fault comes and goes.
//
// Deprecated: an unstable cluster has an incident of its own.
func (a *Alarm) Flaps() bool {
	n := len(a.Starts)

	return n >= policy.UnstableFrom && a.Since().Sub(a.Starts[n-policy.UnstableFrom]) <= policy.Window
}
