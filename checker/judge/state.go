package judge

import (
	"reflect"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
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
	Outage     incident.Outage `json:",omitzero"`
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
	s.State = s.State.Sanitize()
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
