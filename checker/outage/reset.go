package outage

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Reset is the fencing countdown of one node's watchdog, and its outcome.
type Reset struct {
	Node  uint32     `json:"node"`
	Name  string     `json:"name"`
	State ResetState `json:"state"`
	Cause string     `json:"cause"` // why the watchdog was not renewed: a proxmox.FenceCause
	Why   string     `json:"why"`   // the same in words, in the past tense

	Since    time.Time `json:"since"`       // when the countdown began
	Foreseen time.Time `json:"foreseen"`    // since when fencing has been predicted for this time; a partition shows that before Since
	At       time.Time `json:"at,omitzero"` // the most likely time of the reset

	// Silent is when this node lost contact with the node, if that was before the countdown.
	Silent time.Time `json:"silent_since,omitzero"`

	Guests    int       `json:"guests"`              // that run or may run on the node
	Names     []string  `json:"names,omitempty"`     // of up to 20 of them
	Restarted []Restart `json:"restarted,omitempty"` // guests that HA has started on other nodes since

	// GuestsUnknown says that this node could not see the guests before the node went down. Guests has only those of HA
	// then, once this node can read them.
	GuestsUnknown bool `json:"guests_unknown,omitempty"`

	// Observed says that the node has reported the countdown itself, or has answered during it. Otherwise it may have been off.
	Observed bool `json:"observed,omitempty"`

	// Again are the guests that have been seen running since the node went down, on any node.
	Again []Restart `json:"running_again,omitempty"`

	// Down are the other guests of the node. It is empty if the fencing was prevented.
	Down []Guest `json:"down,omitempty"`

	// Awaited is the number of guests that HA has yet to start. It is 0 once HA has had the time for that.
	Awaited int `json:"awaited,omitempty"`
}

// Restart is a guest, and the node on which it was started.
type Restart struct {
	Guest string `json:"guest"`
	Node  string `json:"node"`

	// Only Reset.Again has these. At is when the guest was started, and is zero if that is unknown.
	ID int       `json:"id,omitempty"`
	At time.Time `json:"at,omitzero"`
}

// ResetState is how far a Reset has come.
type ResetState string

// The states of a Reset.
const (
	ResetExpected  ResetState = "expected"  // the countdown runs
	ResetCertain   ResetState = "certain"   // watchdog-mux has given up
	ResetPrevented ResetState = "prevented" // the countdown ended without a reset
	ResetPresumed  ResetState = "presumed"  // its time has passed, and the node is silent or has started again
	ResetHappened  ResetState = "happened"  // watchdog-mux gave up, and the node went down
	ResetOff       ResetState = "off"       // the node went down before its watchdog ran out
)

// Running reports whether the countdown runs.
func (r *Reset) Running() bool { return r.State == ResetExpected || r.State == ResetCertain }

// WentDown reports whether the node and its guests went down.
func (r *Reset) WentDown() bool { return !r.Running() && r.State != ResetPrevented }

// Fenced reports whether the watchdog has reset the node, or most likely has.
func (r *Reset) Fenced() bool { return r.State == ResetHappened || r.State == ResetPresumed }

// Counted describes a countdown without saying what came of it.
func (r *Reset) Counted() string {
	return fmt.Sprintf("the watchdog of %s counted down, because %s", r.Name, r.Why)
}

// Outcome describes what came of a countdown that has ended.
func (r *Reset) Outcome() string {
	at := r.At.Format("15:04:05 MST")
	if r.At.IsZero() {
		at = "an unknown time"
	}

	switch r.State {
	case ResetHappened:
		return fmt.Sprintf("%s was fenced by its watchdog at %s, because %s", r.Name, at, r.Why)
	case ResetPresumed:
		return fmt.Sprintf("%s was most likely fenced by its watchdog at %s, because %s", r.Name, at, r.Why)
	case ResetOff:
		return fmt.Sprintf("%s went down and has started again, with no sign that it was fenced", r.Name)
	}
	return fmt.Sprintf("%s was not fenced, although %s", r.Name, r.Why)
}

// GuestNames lists the guests of the node, as far as their names are kept.
func (r *Reset) GuestNames() string {
	return format.AndMore(r.Names, r.Guests-len(r.Names))
}

// SameAs reports whether two values describe one countdown.
func (r *Reset) SameAs(other Reset) bool { return r.Node == other.Node && r.Since.Equal(other.Since) }

// Restarts lists guests with the nodes on which HA started them.
func Restarts(all []Restart) string {
	parts := make([]string, len(all))
	for i, r := range all {
		parts[i] = r.Guest + " on " + r.Node
	}
	return strings.Join(parts, ", ")
}
