package incident

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Condition is a present fault that is neither on a network path nor a stall or stop of a node, such as an unreachable QDevice. Its
// incident is simple: every node derives the same Key from the same facts, so there is no place to find or agree on. No token
// timeout, lost member or lost quorum is attributed to it.
type Condition struct {
	Key      string // the same on every node, and never one that Place.Key returns
	Cause    Cause  // its Kind must have Traits.Condition
	Severity Severity
	Since    time.Time
	Nodes    []uint32 // the affected nodes, ascending
	Title    format.Text
	Advice   format.Text

	Everywhere bool // all running nodes have it
}

// Conditions holds the open and the ended incidents of all conditions. The zero value has none.
type Conditions struct {
	Open []Incident
	Past []Incident // ended, newest first
	At   time.Time  // of the last Step

	unmeasured policy.Span // the newest time in which the agent did not run
}

// Find returns the open incident with a key, or nil.
func (s Conditions) Find(key string) *Incident { return Open(s.Open).find(key) }

// Sanitize returns s without invalid incidents. It is for Conditions that were read from a file.
func (s Conditions) Sanitize() Conditions {
	valid := State{Open: s.Open, Past: s.Past}.Sanitize()

	return Conditions{Open: valid.Open, Past: valid.Past, At: s.At}
}

// Step returns the next Conditions, given the conditions that hold now, at most one for each key. An incident opens at once, and
// ends when its condition has been absent for the recovery period (policy.RecoveryPeriodAfter). During that period it keeps its last title,
// and has no advice. When it ends, it takes the cause and the nodes of its Peak, so that the history shows the fault at its worst.
func (s Conditions) Step(now time.Time, present []Condition) Conditions {
	next := Conditions{Past: s.Past, At: now, unmeasured: lastUnmeasured(s.unmeasured, s.At, now)}
	passed := max(now.Sub(s.At), 0)

	open := slices.Clone(s.Open)
	for _, c := range present {
		if s.Find(c.Key) == nil {
			i := c.open(now)
			i.beginAfter(next.unmeasured)
			open = append(open, i)
		}
	}
	Open(open).sort()

	for _, i := range open {
		if passed > stalled && i.Opened.Before(now) {
			i.miss(next.unmeasured)
		}

		i.Advice = format.Text{}
		i.Peak = i.Peak.with(Peak{Cause: i.Cause, Nodes: i.Place.Side}) // A release without a Peak may have stored it.
		if k := slices.IndexFunc(present, func(c Condition) bool { return c.Key == i.Key }); k >= 0 {
			i.renew(now, passed, present[k])
		}
		i.gradeCondition(now)
		i.classify()

		if i.Severity != OK {
			next.Open = append(next.Open, i)
			continue
		}

		i.Cause, i.Place.Side = i.Peak.Cause, i.Peak.Nodes
		i.classify()
		next.Past = i.end(now, next.Past)
	}

	return next
}

// open returns a new incident for the condition. renew fills in its texts.
func (c Condition) open(now time.Time) Incident {
	place := Place{Side: c.Nodes, Link: AllLinks}

	return Incident{
		Key:            c.Key,
		Place:          place,
		Named:          place,
		Cause:          c.Cause,
		Since:          c.Since,
		Opened:         now,
		LastEvidence:   now,
		RecoveryPeriod: format.Seconds(policy.MinRecoveryPeriod),
		Evidence:       map[Cause]format.Seconds{},
		Timeline:       []Event{firstSign(c.Since)},
	}
}

// renew updates an incident from its condition, which still holds. passed is the time since the last Step.
func (i *Incident) renew(now time.Time, passed time.Duration, c Condition) {
	if c.Cause != i.Cause {
		i.note(now, EventCause, "the cause is now "+c.Cause.String())
	}

	i.Cause = c.Cause
	i.Place.Side = c.Nodes
	i.Peak = i.Peak.with(Peak{Cause: c.Cause, Nodes: c.Nodes, Everywhere: c.Everywhere})
	i.Title = c.Title
	i.Advice = c.Advice

	i.Evidence = maps.Clone(i.Evidence)
	i.Evidence[c.Cause] += format.Seconds(min(passed, time.Second))

	i.noteEvidence(now)
	i.seenAt(now)
	if c.Severity == Critical {
		i.Paged = now
	}
}

// gradeCondition sets the severity to the worst that the condition had within the recovery period, or to OK if it was absent
// throughout.
func (i *Incident) gradeCondition(now time.Time) {
	recovery := policy.RecoveryPeriodAfter(i.Quiet.Duration())

	severity := OK
	switch {
	case now.Sub(i.Paged) < recovery:
		severity = Critical
	case now.Sub(i.LastEvidence) < recovery:
		severity = Warning
	}

	if severity != i.Severity {
		i.note(now, EventSeverity, severity.String())
	}
	i.Severity, i.Worst, i.RecoveryPeriod = severity, max(i.Worst, severity), format.Seconds(recovery)
}
