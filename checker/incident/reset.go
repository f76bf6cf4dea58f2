package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Reset is the countdown of one node's watchdog, and what came of it.
type Reset struct {
	Node  uint32     `json:"node"`
	Name  string     `json:"name"`
	State ResetState `json:"state"`
	Cause string     `json:"cause"` // why the watchdog was not renewed: a proxmox.FenceCause
	Why   string     `json:"why"`   // the same in words, in the past tense

	Since    time.Time `json:"since"`       // when the countdown began
	Foreseen time.Time `json:"foreseen"`    // since when the reset has been expected this soon; a cut shows it before Since
	At       time.Time `json:"at,omitzero"` // the most likely time of the reset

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

	// Awaited is the number of guests that HA has yet to start. It is 0 once HA has had the time for that.
	Awaited int `json:"awaited,omitempty"`
}

// Restart is a guest, and the node on which it was started.
type Restart struct {
	Guest string `json:"guest"`
	Node  string `json:"node"`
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

// StillDown lists the guests that have not been seen running since the node went down, as far as their names are kept.
func (r *Reset) StillDown() string {
	names := slices.Clone(r.Names)
	for _, again := range r.Again {
		if k := slices.Index(names, again.Guest); k >= 0 {
			names = slices.Delete(names, k, k+1)
		}
	}
	if len(names) == 0 && r.Guests > len(r.Again) {
		return format.Count(r.Guests-len(r.Again), "guest")
	}

	return format.AndMore(names, r.Guests-len(r.Again)-len(names))
}

// sameAs reports whether two values describe one countdown.
func (r *Reset) sameAs(other Reset) bool { return r.Node == other.Node && r.Since.Equal(other.Since) }

// Restarts lists guests with the nodes on which HA started them.
func Restarts(all []Restart) string {
	parts := make([]string, len(all))
	for i, r := range all {
		parts[i] = r.Guest + " on " + r.Node
	}
	return strings.Join(parts, ", ")
}

// Countdown is the evidence about a Reset.
type Countdown struct {
	Reset
	Fault   Cause // of the node itself; Unknown: the cause is in the network, or in other nodes
	Waiting bool  // its guests are down, and HA has yet to start some of them
}

// ResetForeseen returns since when the newest of the running countdowns has been expected; zero if none runs. A message
// from before that time did not announce it.
func (i *Incident) ResetForeseen() time.Time {
	var newest time.Time
	for k := range i.Resets {
		if r := &i.Resets[k]; r.Running() && r.Foreseen.After(newest) {
			newest = r.Foreseen
		}
	}
	return newest
}

// maxResets bounds Incident.Resets.
const maxResets = 64

// resets gives each countdown to an incident, which is critical until the countdown has ended and HA has done its work.
func (s *State) resets(e *Evidence, passed time.Duration) {
	for _, c := range e.Countdowns {
		i := s.Open.holder(&c.Reset)
		if i == nil && c.Running() && !s.awaitsCut(e, c) {
			i = s.threatened(e, c)
			i.Evidence[c.Fault] = max(i.Evidence[c.Fault], format.Seconds(passed), 1)
			delete(i.Evidence, Unknown)
		}
		if i == nil && c.Fenced() { // Only the node itself has told of it.
			i = s.Open.Alarmed(c.At)
		}
		if i == nil {
			continue
		}

		i.follow(e.Now, c.Reset)
		stillAway := e.Absent(c.Node) && !i.resting && i.Alarm.Clear.IsZero()
		if c.Running() || c.Waiting && stillAway {
			i.evident(e.Now)
		}
		if c.Running() || c.Waiting { // The wait for HA keeps the incident open, but does not show that its fault lasts.
			i.endanger(e.Now)
		}
	}
}

// Holder returns the open incident that has a countdown, or nil.
func (s *State) Holder(r *Reset) *Incident { return s.Open.holder(r) }

// Has reports whether a countdown belongs to the incident.
func (i *Incident) Has(r *Reset) bool { return i.indexOf(r) >= 0 }

// holder returns the incident that has a countdown, or nil.
func (o openIncidents) holder(r *Reset) *Incident {
	for k := range o {
		if o[k].Has(r) {
			return &o[k]
		}
	}
	return nil
}

// Alarmed returns the oldest incident whose alarm lasted at a time, or nil.
func (o openIncidents) Alarmed(at time.Time) (found *Incident) {
	for k := range o {
		i := &o[k]
		lasted := len(i.Alarm.Starts) > 0 && i.Alarm.Starts[0].Before(at) && !i.Alarm.Last.Before(at)
		if lasted && (found == nil || i.Since.Before(found.Since)) {
			found = i
		}
	}
	return found
}

// indexOf returns the place of a countdown in Resets, or -1.
func (i *Incident) indexOf(r *Reset) int {
	return slices.IndexFunc(i.Resets, r.sameAs)
}

// awaitsCut reports whether a countdown is foreseen because of a cut that is about to get its incident.
func (s *State) awaitsCut(e *Evidence, c Countdown) bool {
	young := func(b badPath) bool { return b.kind == silent && len(b.seen) > 0 && e.Now.Sub(b.first) < badFor }

	return c.Fault == Unknown && s.worst(e, Cost{Node: c.Node}) == nil && slices.ContainsFunc(s.bad, young)
}

// threatened returns the incident that a new countdown belongs to. It opens one if none explains the countdown.
func (s *State) threatened(e *Evidence, c Countdown) *Incident {
	if line := s.Open.find(e.BadLine); line != nil && c.Fault == Unknown {
		return line
	}

	place := Place{Side: []uint32{c.Node}, Link: AllLinks}

	var best *Incident
	for k := range s.Open {
		i := &s.Open[k]
		about := i.Place.Link == AllLinks && slices.Equal(i.Place.Side, place.Side)
		divides := len(i.Lost) > 0 || i.NoQuorum || i.Place.Link == AllLinks && i.Place.Has(c.Node)

		switch {
		case e.Now.Sub(i.Warned) > activeFor:
		case i.Cause == Stall && c.Fault == Unknown && len(i.Lost) == 0 && !i.NoQuorum: // The stall has cost no member.
		case about:
			return i
		case c.Fault != Unknown || !divides:
		case best == nil || i.Began().After(best.Began()):
			best = i
		}
	}
	if best == nil && c.Fault == Unknown {
		best = s.worst(e, Cost{Node: c.Node})
	}
	if best != nil {
		return best
	}

	if c.Fault == Unknown { // The node is the victim. The loss of quorum belongs to the same incident.
		return s.begin(e, Place{Link: AllLinks}, Unknown, e.Now)
	}
	return s.hostIncident(e, Symptom{Cause: c.Fault, Severity: Critical, Path: Path{A: c.Node, B: c.Node, Link: AllLinks}})
}

// follow stores the present state of a countdown, and adds what is new to the timeline.
func (i *Incident) follow(now time.Time, r Reset) {
	var old Reset
	i.Resets = slices.Clone(i.Resets)
	if k := i.indexOf(&r); k >= 0 {
		old, i.Resets[k] = i.Resets[k], r
	} else {
		i.Resets = append(i.Resets[max(0, len(i.Resets)+1-maxResets):], r)
		i.note(now, EventCountdown, fmt.Sprintf("the watchdog of %s began to count down, because %s", r.Name, r.Why))
	}

	switch {
	case r.State == old.State || r.State == ResetExpected:
	case r.State == ResetCertain:
		i.note(now, EventResetCertain, "the fence of "+r.Name+" can no longer be prevented")
	default:
		i.note(now, EventResetOutcome, r.Outcome())
	}

	if r.WentDown() && (old.State == "" || !old.WentDown()) && r.Guests > 0 {
		i.noteGuests(now, EventGuestsDown, format.Count(r.Guests, "guest")+" of "+r.Name+" went down", r.GuestNames())
	}
	if len(r.Restarted) > len(old.Restarted) {
		more := r.Restarted[len(old.Restarted):]
		i.noteGuests(now, EventGuestsStarted, "HA started "+format.Count(len(more), "guest")+" of "+r.Name+" elsewhere", Restarts(more))
	}
}
