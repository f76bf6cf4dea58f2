package postmortem

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// Impact has the figures of an outage.
type Impact struct {
	Key  string    `json:"key"` // of the incident that records the outage on this node
	From time.Time `json:"from"`
	To   time.Time `json:"to"` // It is the present time while the outage is open.
	Open bool      `json:"open,omitempty"`

	// NoQuorum is how long at least one node was without quorum. NoQuorumAtLeast says that this node has seen only a part of that.
	NoQuorum        checker.Seconds `json:"no_quorum"`
	NoQuorumAtLeast bool            `json:"no_quorum_at_least,omitempty"`

	// Guests counts those that went down, and StillDown those of them that have not been seen running since.
	Guests    int `json:"guests_down"`
	StillDown int `json:"guests_still_down,omitempty"`

	// GuestDowntime is the sum over all guests. GuestDowntimeAtLeast says that guests, or the ends of their downtimes, are unknown.
	GuestDowntime        checker.Seconds `json:"guest_downtime"`
	GuestDowntimeAtLeast bool            `json:"guest_downtime_at_least,omitempty"`

	longest time.Duration // of the downtimes
}

// ImpactOf returns the figures of the outage that an incident records. Its durations count only the time from begin, which may be
// zero, to end.
func ImpactOf(entry *checker.Incident, begin, end time.Time) Impact {
	x := Impact{Key: entry.Key, NoQuorumAtLeast: entry.QuorumPartlyUnobserved()}
	x.From, x.To = incident.OutageSpan(entry)

	downtimes := outage.DowntimesOf(entry.Resets)
	running, down := downtimes.Latest()
	x.Guests, x.StillDown = len(running)+len(down), len(down)
	if x.Open = isFollowed(entry) && (entry.Alarm.Lasts() || x.StillDown > 0); x.Open {
		x.To = instants.Later(x.From, end)
	}

	within := func(from, to time.Time) time.Duration {
		return max(instants.Earlier(to, end).Sub(instants.Later(from, begin)), 0)
	}
	x.NoQuorum = entry.Result.StoppedFor
	if x.From.Before(begin) || x.To.After(end) {
		x.NoQuorum = min(x.NoQuorum, checker.Seconds(within(x.From, x.To)))
	}

	x.GuestDowntimeAtLeast = slices.ContainsFunc(entry.Resets, func(r outage.Reset) bool { return r.WentDown() && r.GuestsUnknown })
	for _, d := range downtimes {
		length := within(d.From, endOf(d, entry, end))
		x.GuestDowntime, x.longest = x.GuestDowntime+checker.Seconds(length), max(x.longest, length)
		x.GuestDowntimeAtLeast = x.GuestDowntimeAtLeast || d.Back.IsZero()
	}

	return x
}

// isFollowed reports whether the agent still watches the guests of an outage. A fault that outlasts its alert keeps only its record open.
func isFollowed(entry *checker.Incident) bool { return entry.Ended.IsZero() && !entry.Period.Lasts }

// endOf returns until when a guest is known to have been down.
func endOf(d outage.Downtime, entry *checker.Incident, now time.Time) time.Time {
	switch {
	case d.BackOn != "":
		return instants.Later(d.From, d.Back)
	case isFollowed(entry):
		return now
	}

	_, to := incident.OutageSpan(entry)

	return to
}
