package policy

import (
	"slices"
	"time"
)

// Unstable is the kind and the key of the incident of an unstable cluster.
const Unstable = "unstable"

// Alarms are the times at which any fault has begun to endanger the cluster. The zero value has none.
type Alarms struct {
	// Times has the alarms of the last Window. In an unstable cluster it has all since the first of those.
	Times Series `json:"times,omitempty"`

	// Count is their number, and First the oldest. Times is limited, so it may lack some.
	Count int       `json:"count,omitempty"`
	First time.Time `json:"first,omitzero"`
}

// Step adds the newest alarm of all places, unless it is known already. Alarms that follow at once have one cause.
func (a Alarms) Step(now, newest time.Time) Alarms {
	if a.Count >= UnstableFrom && a.Times.Recurrence().Ended(now) {
		a = Alarms{}
	}

	isNew := now.Sub(newest) < Apart && (len(a.Times) == 0 || newest.Sub(a.Times[len(a.Times)-1].To) >= Apart)
	if !isNew {
		return a
	}

	a.Times = a.Times.With(newest)
	if a.Unstable() {
		a.Count++
		return a
	}

	a.Times = slices.DeleteFunc(a.Times, func(s Span) bool { return newest.Sub(s.To) > Window })
	a.Count, a.First = len(a.Times), a.Times[0].From

	return a
}

// Unstable reports whether the cluster is unstable.
func (a Alarms) Unstable() bool { return a.Count >= UnstableFrom }

// Budget is the rate limit for the notifications to one receiver. The zero value has sent nothing.
type Budget struct {
	// Sent has the times of the messages in the last Window.
	Sent []time.Time `json:"sent,omitempty"`
}

// Spent reports whether notifications that are not urgent must wait.
func (b Budget) Spent(now time.Time) bool { return len(b.lately(now)) >= MaxMessages }

// After returns the budget after such a message.
func (b Budget) After(now time.Time) Budget { return Budget{Sent: append(b.lately(now), now)} }

// lately returns the messages of the last Window. Times far in the future remain after a clock was set back.
func (b Budget) lately(now time.Time) []time.Time {
	return slices.DeleteFunc(slices.Clone(b.Sent), func(t time.Time) bool { return now.Sub(t).Abs() >= Window })
}
