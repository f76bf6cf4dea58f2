package policy

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Span is the time that something has lasted.
type Span struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// touches reports whether no pause lies between two spans.
func (s Span) touches(o Span) bool { return o.From.Sub(s.To) < Apart && s.From.Sub(o.To) < Apart }

func (s Span) union(o Span) Span {
	return Span{instants.Earlier(s.From, o.From), instants.Later(s.To, o.To)}
}

// Series is the times at which something has happened, in any order.
type Series []Span

// maxSpans limits a Series, and the episodes of one kind and cost.
const maxSpans = 64

// With returns the series with one more time, and without those that are forgotten by then.
func (s Series) With(at time.Time) Series {
	kept := slices.DeleteFunc(slices.Clone(s), func(o Span) bool { return at.Sub(o.To) > MaxRecoveryPeriod })

	return append(kept[max(0, len(kept)+1-maxSpans):], Span{at, at})
}

// Recurrence says how often something has come, and when it has ended.
type Recurrence struct {
	// Count is the number of times that it has come.
	Count int `json:"count"`

	// First is when it first came. The newest time has lasted from Began to Last.
	First time.Time `json:"first"`
	Began time.Time `json:"began"`
	Last  time.Time `json:"last"`

	// Returned is when it last came after it had ended. That is First if it has never ended.
	Returned time.Time `json:"-"`

	// LongestPause is the longest time between two of them.
	LongestPause format.Seconds `json:"longest_pause,omitempty"`
}

// Recurrence is the only rule for recurrence. A pause of more than MaxRecoveryPeriod starts the count again.
func (s Series) Recurrence() Recurrence {
	byBeginning := func(a, b Span) int { return a.From.Compare(b.From) }
	if !slices.IsSortedFunc(s, byBeginning) {
		s = slices.SortedFunc(slices.Values(s), byBeginning)
	}

	var c Recurrence
	for _, span := range s {
		switch pause := span.From.Sub(c.Last); {
		case c.Count == 0, pause > MaxRecoveryPeriod:
			c = Recurrence{Count: 1, First: span.From, Began: span.From, Returned: span.From}
		case pause >= Apart:
			if pause >= c.RecoveryPeriod() {
				c.Returned = span.From
			}
			c.Count++
			c.Began = span.From
			c.LongestPause = max(c.LongestPause, format.Seconds(pause))
		}
		c.Last = instants.Later(c.Last, span.To)
	}

	return c
}

// RecoveryPeriodAfter returns the recovery period of a fault: twice its longest pause so far, within limits.
func RecoveryPeriodAfter(longestPause time.Duration) time.Duration {
	return min(max(2*longestPause, MinRecoveryPeriod), MaxRecoveryPeriod)
}

// RecoveryPeriod returns how long the fault must be absent before it has ended.
func (c Recurrence) RecoveryPeriod() time.Duration {
	return RecoveryPeriodAfter(c.LongestPause.Duration())
}

// Ended reports whether the fault has been absent for its recovery period, or has never occurred.
func (c Recurrence) Ended(now time.Time) bool {
	return c.Count == 0 || now.Sub(c.Last) >= c.RecoveryPeriod()
}

// Recurs reports whether the fault is expected to occur again.
func (c Recurrence) Recurs(now time.Time) bool { return c.Count >= Recurs && !c.Ended(now) }
