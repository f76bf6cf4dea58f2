package checker

import (
	"reflect"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// State is what one Step passes to the next: start times and the histories of paths, ring and membership. The zero
// value is the state of an agent that has just started. A Step does not change the State that it is given.
//
// The JSON form has the exported fields only: what a restarted agent cannot observe again. Resume makes it usable.
type State struct {
	started   time.Time
	pauses    worstGaps          // The stalls of this host.
	Paths     []pathReaderState  // Sorted by node and link.
	Peers     []peerState        // Sorted by node.
	findings  map[string]tracked // Indexed by key.
	Incidents incident.State
	daemon    daemonState
	ring      ringState
	fate      fateState
	flaps     []flap // Those of all nodes, on paths that carry probes.
	unprobed  []flap // Those of the peers, towards members without an agent.
	repair    repairState
	shutdown  shutdownState
	Cuts      []*cutState       // The present cuts, oldest first.
	NoSpare   time.Time         // Since when the cluster has lacked a spare vote that it should have.
	LastCut   int               // The number of the newest cut.
	Changes   []incident.Change // The changes of routes in the last minute.
	drops     []dropState
	standing  standingState
	HA        haState
	Health    haHealth     `json:",omitzero"`
	Statuses  nodeStatuses `json:",omitzero"`

	Protection protection `json:",omitzero"`

	// Forced is true if this side had a forced quorum. The agent stores it, so that it can report the end after a reboot.
	Forced bool `json:",omitzero"`

	Alarms     policy.Alarms `json:",omitzero"`
	Conditions incident.Conditions
	Device     []deviceState // Sorted by node.
	shared     sharedParts
}

// Resume prepares a State that was read from JSON for a Step at now. It converts all times to the clock of now, so that
// later steps of the wall clock have no effect on them. If the wall clock has been set back since the State was
// written, the times keep their distance from the last Step. Resume removes invalid entries.
func (s State) Resume(now time.Time) State {
	ref := now.Round(0)
	if s.Incidents.At.After(ref) {
		ref = s.Incidents.At
	}
	eachTime(reflect.ValueOf(&s), func(t time.Time) time.Time { return now.Add(min(t.Sub(ref), 0)) })
	s.Cuts = slices.DeleteFunc(s.Cuts, func(c *cutState) bool { return c == nil })
	if s.Forced {
		s.fate.fate = incident.FateForced
	}
	s.Incidents = s.Incidents.Sanitize()
	s.Conditions = s.Conditions.Sanitize()
	return s
}

// eachTime applies change to all non-zero times in exported fields of v.
func eachTime(v reflect.Value, change func(time.Time) time.Time) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			eachTime(v.Elem(), change)
		}
	case reflect.Slice:
		for i := range v.Len() {
			eachTime(v.Index(i), change)
		}
	case reflect.Struct:
		if t, ok := reflect.TypeAssert[time.Time](v); ok {
			if !t.IsZero() && v.CanSet() {
				v.Set(reflect.ValueOf(change(t)))
			}
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				eachTime(v.Field(i), change)
			}
		}
	}
}
