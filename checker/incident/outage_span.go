package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// RecordsOutage reports whether an incident is the entry of an outage that has cost members, quorum or nodes. An alarm that passed
// without such a loss does not count.
func (i *Incident) RecordsOutage() bool {
	wentDown := slices.ContainsFunc(i.Resets, func(r outage.Reset) bool { return r.WentDown() })

	return wentDown || (i.Alarm.Raised() && (i.Alarm.Divided || !i.Split.IsZero() || len(i.Result.Stopped) > 0))
}

// WasSwitch reports whether the management network has shown that all nodes of a cluster were running while an incident separated
// them from each other.
func (i *Incident) WasSwitch(nodes int) bool {
	return i.Cause == Cut && i.Place.Inside && len(i.Place.Side) == nodes && len(i.Result.Running) == nodes-1
}

// QuorumPartlyUnobserved reports whether the times in the Result of an entry are lower bounds, because this node could not see the
// quorum all the time.
func (i *Incident) QuorumPartlyUnobserved() bool {
	const negligible = 3 * time.Second // Any new membership takes a moment to show.

	return i.Result.Unobserved.Duration() > negligible || i.PartlyUnmeasured()
}

// OutageSpan returns when the outage that an incident records began, and when it ended: when the fault, the danger and the downtime of
// the last guest were all over. Packet loss may have begun hours before the first alarm, and may outlast the outage.
func OutageSpan(i *Incident) (from, to time.Time) {
	// An alarm begins when a partition has been detected, and lasts until the ring has formed and the watchdogs are renewed. Within
	// this time the fault has the more exact times.
	const alarmLags = 2 * rejoinWithin

	from, to = Span(i)
	if a := &i.Alarm; a.Raised() {
		first := a.Starts[0]
		if !i.Split.IsZero() {
			first = instants.Earlier(first, i.Split)
		}
		if first.Sub(from) > alarmLags {
			from = first
		}
		if a.Last.Sub(to).Abs() > alarmLags {
			to = a.Last
		}
	}

	return from, instants.Later(from, instants.Later(to, outage.DowntimesOf(i.Resets).LastBack()))
}
