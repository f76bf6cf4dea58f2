package checker

import "time"

// This file judges whether a report still describes the present. It is pure.

// MaxAge is the age after which a report is outdated. An agent makes several each second, so an older one means that it hangs.
const MaxAge = 5 * time.Second

// Age is the time since an agent made a report.
type Age time.Duration

// AgeOf returns the age of a report. The time must come from the clock of its agent, because that of another host may be off.
func AgeOf(r *Report, agentNow time.Time) Age { return Age(agentNow.Sub(r.At)) }

// Duration returns the age as a duration.
func (a Age) Duration() time.Duration { return time.Duration(a) }

// Outdated reports whether the report says nothing about the present.
func (a Age) Outdated() bool { return a.Duration() > MaxAge }

// Ahead reports whether the report is dated in the future, so that its true age is unknown. Either the agent's clock was
// set back, or a proxy has answered with its own time.
func (a Age) Ahead() bool { return a.Duration() < -MaxAge }

// Current reports whether the report is known to describe the present.
func (a Age) Current() bool { return !a.Outdated() && !a.Ahead() }
