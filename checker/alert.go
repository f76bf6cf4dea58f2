package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// Alerts is what receivers should know now. The judge makes the list, and package alerts compares it with what it has sent.
type Alerts struct {
	// Open has the alert of the outage first, if there is one.
	Open []Alert

	// GoodNewsWaits says that the cluster is in danger. People take good news about one fault for good news about all.
	GoodNewsWaits bool

	// PlannedQuorumLoss says that this node has no quorum, and that an orderly shutdown or start of the cluster explains that.
	PlannedQuorumLoss bool

	// ShuttingDown says that HA was stopped on request on all nodes, which is how an orderly shutdown of the cluster begins.
	ShuttingDown bool

	// Side has the nodes on this side while the cluster is split.
	Side []NodeRef

	// SidesTakeTurns says that this agent hears every running node of the other sides, so that only one side notifies.
	SidesTakeTurns bool

	// Impaired are the nodes that should leave the sending to others.
	Impaired []uint32

	// LoseQuorum should leave it to another side of the partition, which is not fenced and sees what becomes of the guests.
	LoseQuorum []uint32
}

// Alert is what a receiver should know about one outage, or about one fault that belongs to none.
type Alert struct {
	// Keys has its key first, and then the others under which any node may have told it.
	Keys []string

	// Incident has its words. Outage is nil unless it is about one.
	Incident *Incident
	Outage   *outage.Outage

	// Severity is OK once it has ended.
	Severity, Worst Severity

	// Phase is the present one of an outage.
	Phase outage.Phase

	// Since is the first sign, Opened when this node first had it, and Seen its newest evidence. Paged is when it was last critical.
	Since, Opened, Seen, Paged time.Time

	// Due says that its first message need not wait any longer. Held keeps all messages back but its end.
	Due, Held bool

	// Urgent says that it passes the limit of messages, and Once that it has no reminders.
	Urgent, Once bool

	// Repaired is true if its fault has come once, and is known to have ended. Its page is then taken back without a wait.
	Repaired bool

	// Updates has the events that need a notification at once, the most important first.
	Updates []AlertUpdate

	// Details has what a reader takes from a message. One that the last message lacked is worth an update.
	Details []Detail

	// OfRing is true if the fault has a location on the ring, so that the notifications about an outage may cover it.
	OfRing bool

	// Intermittent says that its paths have short silences, in which the agents at both ends still take turns.
	Intermittent bool
}

// AlertUpdate is an event that needs a notification, unless a later notification has covered it.
type AlertUpdate struct {
	// Phase is zero for an event that belongs to no outage.
	Phase outage.Phase
	At    time.Time

	// Lag is by how much another node may have seen it earlier.
	Lag time.Duration

	outage.Detail

	// To are the nodes that have the same news. It is empty if all have.
	To []uint32

	// OwnSide says that no other side of a partition can report this result, even if the sides hear each other.
	OwnSide bool

	// SettledAt is when this side got the result, if the sides hear each other. No earlier notification can have had it.
	SettledAt time.Time
}

// Detail is one statement of a message, without figures, which change all the time.
type Detail struct {
	Text string

	// Wait is how old the last message must be for an update about it.
	Wait time.Duration
}

// Key returns the present key.
func (a *Alert) Key() string { return a.Keys[0] }

// HasKey reports whether a node may have told the alert under a key.
func (a *Alert) HasKey(key string) bool { return slices.Contains(a.Keys, key) }

// AlertOf returns the alert of an incident without its news. That is all there is to know of one that has ended.
func (r *Report) AlertOf(i *Incident) Alert {
	a := Alert{
		Keys: append([]string{i.Key}, i.Former...), Incident: i, Severity: i.Severity, Worst: i.Worst,
		Since: i.Since, Opened: i.Opened, Seen: i.LastEvidence, Paged: i.Paged, Held: i.Muted != "" || i.PartOf != "",
	}

	a.OfRing = i.Traits().Key == "" && !i.Traits().Condition

	if !i.Ended.IsZero() && i.Alarm.Raised() {
		a.Phase = outage.PhaseEnded
		if o := r.Outage; o != nil && i.HasKey(o.Key) && i.Ended.After(o.Since) {
			a.Outage = o
		}
	}

	return a
}

// HasOpen reports whether a peer has an open incident with a key.
func (p *PeerView) HasOpen(key string) bool {
	return slices.ContainsFunc(p.Incidents, func(i mesh.Incident) bool {
		return incident.Place{Side: i.Side, Link: i.Link, Host: i.Host}.Key() == key
	})
}

// HasPaged reports whether a peer has an open incident that is or was critical.
func (p *PeerView) HasPaged() bool {
	return slices.ContainsFunc(p.Incidents, func(i mesh.Incident) bool { return i.Critical })
}
