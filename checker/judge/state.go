package judge

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// State is what one Step passes to the next: start times and the histories of paths, ring and membership. The zero
// value is the state of an agent that has just started. A Step does not change the State that it is given.
//
// Its JSON form has only what a restarted agent cannot observe again. Resume makes it usable.
type State struct {
	facts.State

	findings   map[string]tracked // Indexed by key.
	Alarms     policy.Alarms      `json:",omitzero"`
	Conditions incident.Conditions
	Outage     outage.Outage `json:",omitzero"`
	shared     sharedParts
}

// Resume prepares a State that was read from JSON for a Step at now. It converts all times to the clock of now, so that
// later steps of the wall clock have no effect on them. If the wall clock has been set back since the State was
// written, the times keep their distance from the last Step. Only the ends of countdowns stay in the future.
// Resume removes invalid entries.
func (s State) Resume(now time.Time) State {
	left := s.CountdownsAt(instants.Later(now.Round(0), s.Incidents.At))
	instants.ChangeAll(&s, s.toClockOf(now))
	s.Prolong(left)
	s.State = s.State.Sanitize()
	s.Conditions = s.Conditions.Sanitize()
	return s
}

// toClockOf returns how Resume converts a time.
func (s *State) toClockOf(now time.Time) func(time.Time) time.Time {
	written := instants.Later(now.Round(0), s.Incidents.At)

	// Later times remain if the clock was set back while the agent ran. They keep their distances too.
	latest := written
	for _, i := range s.allIncidents() {
		latest = slices.MaxFunc([]time.Time{latest, i.Opened, i.LastEvidence, i.Ended}, time.Time.Compare)
	}

	return func(t time.Time) time.Time {
		if t.After(written) {
			return now.Add(min(t.Sub(latest), 0))
		}
		return now.Add(t.Sub(written))
	}
}

func (s *State) allIncidents() []incident.Incident {
	return slices.Concat(s.Incidents.Open, s.Incidents.Past, s.Conditions.Open, s.Conditions.Past)
}

// Moves returns how a Resume at now will shift the times at which incidents opened, together with the shifts of earlier runs. Other
// packages identify an incident by that time.
func (s State) Moves(now time.Time, earlier instants.Moves) instants.Moves {
	var opened []time.Time
	for _, i := range s.allIncidents() {
		opened = append(opened, i.Opened, i.Period.Opened)
	}

	return earlier.Then(opened, s.toClockOf(now))
}
