package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file records the times in which the agent was not running, so that a duration that it has seen only in part is not shown as
// exact.

// An incident keeps the first and the newest of its unmeasured times, up to this number.
const maxUnmeasured = 8

// miss accounts for a time in which the agent was not running. That time neither counts towards the recovery period nor prolongs the
// fault.
func (i *Incident) miss(unmeasured policy.Span) {
	_, i.Period.To = Span(i)
	i.addUnmeasured(unmeasured)

	length := unmeasured.To.Sub(unmeasured.From)
	i.LastEvidence = i.LastEvidence.Add(length)
	if !i.Paged.IsZero() {
		i.Paged = i.Paged.Add(length)
	}
}

// beginAfter notes the agent's last unmeasured time in a new incident, if the fault may have begun in it.
func (i *Incident) beginAfter(unmeasured policy.Span) {
	if i.Since.Sub(unmeasured.To) <= badFor {
		i.addUnmeasured(unmeasured)
	}
}

func (i *Incident) addUnmeasured(span policy.Span) {
	if slices.Contains(i.Unmeasured, span) {
		return
	}

	i.Unmeasured = append(slices.Clip(i.Unmeasured), span)
	if len(i.Unmeasured) > maxUnmeasured {
		i.Unmeasured = slices.Delete(i.Unmeasured, 1, 2)
	}
}

// lastUnmeasured returns the newest time in which the agent did not run, given the one so far and the time of the last Step.
// That time is zero if the agent has no stored state.
func lastUnmeasured(known policy.Span, lastStep, now time.Time) policy.Span {
	if known.To.IsZero() || now.Sub(lastStep) > stalled {
		return policy.Span{From: lastStep, To: now}
	}

	return known
}

// PartlyUnmeasured reports whether the agent was not running for a part of the fault or of its alarm. The incident may then lack
// token timeouts, lost members and fencing.
func (i *Incident) PartlyUnmeasured() bool {
	from, to := Span(i)
	to = instants.Later(to, i.Alarm.Last)

	return slices.ContainsFunc(i.Unmeasured, func(u policy.Span) bool { return u.From.Sub(to) <= badFor && from.Sub(u.To) <= badFor })
}

// MayHaveLastedLonger reports whether Lasted is only a lower bound: the fault was already there when the agent started, or it
// was still there when the agent stopped or a node was fenced, and has not been seen since.
func (i *Incident) MayHaveLastedLonger() bool {
	from, to := Span(i)

	return i.endsWithFence(to) || slices.ContainsFunc(i.Unmeasured, func(u policy.Span) bool {
		beganBefore := from.Sub(u.To).Abs() <= badFor
		endedDuring := u.From.Sub(to) <= badFor && to.Sub(u.To) <= badFor

		return beganBefore || endedDuring
	})
}

// LastedText words Lasted with a format, or as a lower bound.
func LastedText(i *Incident, exact func(time.Duration) string) string {
	if i.MayHaveLastedLonger() {
		return AtLeast(Lasted(i))
	}

	return exact(Lasted(i))
}

// AtLeast words a duration of which only a part was measured. It rounds down, and leaves out a figure that says nothing.
func AtLeast(measured time.Duration) string {
	if measured < badFor {
		return "an unknown time"
	}

	return "at least " + format.Whole(measured.Truncate(time.Second))
}
