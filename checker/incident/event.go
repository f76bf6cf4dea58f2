package incident

import (
	"slices"
	"time"
)

// Event is one line of an incident's timeline.
type Event struct {
	At   time.Time `json:"at"`
	What string    `json:"what"`

	// Kind is empty in an event that release 0.3 or an earlier one has stored.
	Kind EventKind `json:"kind,omitempty"`

	// Anonymous is What without the names of guests. It is empty if What has none.
	Anonymous string `json:"anonymous,omitempty"`
}

// EventKind is the kind of an Event.
type EventKind string

// The kinds of events that are about the incident itself.
const (
	EventFirstSign  EventKind = "first-sign"
	EventLastSign   EventKind = "last-sign"
	EventOutlasts   EventKind = "outlasts"   // its alert has ended, and its fault has not
	EventTimers     EventKind = "timers"     // Corosync runs with other timers
	EventSeverity   EventKind = "severity"   // its severity has changed
	EventCause      EventKind = "cause"      // its cause has changed
	EventReason     EventKind = "reason"     // counters or routes explain it
	EventPressure   EventKind = "pressure"   // what the programs of a host waited for explains a stall
	EventDanger     EventKind = "danger"     // it is critical before it has cost a member or quorum
	EventTolerated  EventKind = "tolerated"  // Corosync now tolerates its persistent fault
	EventUnmeasured EventKind = "unmeasured" // the agent did not run
	EventClear      EventKind = "clear"      // its danger is over
	EventReturned   EventKind = "returned"   // its fault has recurred in the recovery period
	EventRemoved    EventKind = "removed"    // its nodes or its link have left corosync.conf
	EventMerged     EventKind = "merged"     // it was merged into another incident
)

// The kinds of events that are about the cluster.
const (
	EventRoute         EventKind = "route" // a route has changed
	EventTokenLost     EventKind = "token-lost"
	EventMemberLost    EventKind = "member-lost"
	EventMemberBack    EventKind = "member-back"
	EventQuorumLost    EventKind = "quorum-lost"
	EventQuorumBack    EventKind = "quorum-back"
	EventCountdown     EventKind = "countdown"     // a watchdog began to count down
	EventResetCertain  EventKind = "reset-certain" // watchdog-mux has given up
	EventResetOutcome  EventKind = "reset-outcome" // a countdown has ended
	EventGuestsDown    EventKind = "guests-down"
	EventGuestsStarted EventKind = "guests-started" // HA has started guests on other nodes
)

// firstSign returns the line with which a timeline begins.
func firstSign(at time.Time) Event { return Event{At: at, Kind: EventFirstSign, What: "first sign"} }

// isFirstSign also recognizes that line in a stored event without a Kind.
func (e Event) isFirstSign() bool { return e.Kind == EventFirstSign || e.What == firstSign(e.At).What }

// WithoutGuests returns a timeline without the names of guests.
func WithoutGuests(timeline []Event) []Event {
	out := slices.Clone(timeline)
	for k := range out {
		if e := &out[k]; e.Anonymous != "" {
			e.What, e.Anonymous = e.Anonymous, ""
		}
	}

	return out
}

// note adds a line to the timeline.
func (i *Incident) note(at time.Time, kind EventKind, what string) {
	i.record(Event{At: at, Kind: kind, What: what})
}

// noteGuests adds a line that ends with names of guests.
func (i *Incident) noteGuests(at time.Time, kind EventKind, what, guests string) {
	i.record(Event{At: at, Kind: kind, What: what + ": " + guests, Anonymous: what})
}

func (i *Incident) record(e Event) { i.Timeline = shorten(append(slices.Clip(i.Timeline), e)) }
