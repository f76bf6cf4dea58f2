package totem

import (
	"time"
)

// Event is an event at one processor.
type Event struct {
	At      time.Duration
	Kind    EventKind
	Node    int // the processor
	Peer    int // links: the other end
	Link    int
	Forced  bool
	Cause   Cause
	State   State
	Ring    RingID
	Members Set
	Joined  Set
	Left    Set           // former members
	Failed  Set           // those of Left that left without a message
	Gap     time.Duration // since the last token; Membership: since the last token before service stopped
}

// EventKind is the kind of an Event.
type EventKind uint8

// The kinds of events.
const (
	TokenReceived    EventKind = iota // accepted a token; Gap: since the previous one. Only with Config.Tokens
	TokenWarning                      // the token is overdue by token_warning; Gap
	TokenLost                         // the token timer expired in State; Gap
	Gather                            // entered gather because of Cause; Members: the processors with which it tries to form a ring
	Membership                        // entered service in a new ring: Members, Joined, Left, Failed; Gap: the length of the freeze so far
	Synchronized                      // the services respond again
	LinkDown                          // knet marked Link to Peer as down
	LinkUp                            // knet marked Link to Peer as up; Forced: because data arrived
	FailedToReceive                   // left the ring because it holds back all others
	ProcessorStopped                  // left or was killed
	ProcessorStarted                  // started
)
