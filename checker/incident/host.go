package incident

import (
	"slices"
	"time"
)

// hosts opens and continues incidents of nodes themselves.
func (s *State) hosts(e *Evidence, passed time.Duration) {
	for _, x := range e.Symptoms {
		if !x.Cause.IsLocal() || x.harmlessStall() {
			continue
		}
		if i := s.hostIncident(e, x); i != nil {
			i.count(e, passed, x)
		}
	}
}

// hostIncident returns the incident that a symptom of a node itself belongs to. It opens one if the symptom is severe enough.
func (s *State) hostIncident(e *Evidence, x Symptom) *Incident {
	place := Place{Side: []uint32{x.Path.A}, Link: x.Path.Link}
	var silence *Incident
	for k := range s.Open {
		i := &s.Open[k]
		if !slices.Equal(i.Place.Side, place.Side) || place.Link != AllLinks && i.Place.Link != AllLinks && i.Place.Link != place.Link {
			continue
		}
		if i.resting && i.Cause != x.Cause {
			// A stall, which any busy host has, does not take over the alert or the record of another fault.
			place.Host = place.Host || x.Cause == Stall && (i.Worst == Critical || i.outweighsStalls())
			continue
		}
		if i.resting && x.Severity >= Warning {
			return s.begin(e, i.Named, x.Cause, e.Now.Add(-x.Gap))
		}
		if i.Place.Host || i.Cause.IsLocal() {
			return i
		}
		silence = i
	}

	switch stalls := s.stalls(); {
	case silence != nil && silence.dueTo(e.Now, x):
		return silence
	case x.Cause == Stall && stalls != nil && stalls.Place.Has(x.Path.A):
		return stalls
	case x.Severity < Warning:
		return nil
	case silence != nil:
		place.Host = true
	}
	return s.begin(e, place, x.Cause, e.Now.Add(-x.Gap))
}

// dueTo reports whether a problem of a node itself explains the bad paths of an incident at that node.
func (i *Incident) dueTo(now time.Time, x Symptom) bool {
	// A stall holds up all links of a host. Loss or a cut that has stayed on one link lies in the network.
	onOneLink := i.Place.Link != AllLinks && now.Sub(i.Began()) > x.Gap+timeError
	if x.Cause == Stall && (onOneLink || i.fencedByNetwork()) {
		return false
	}

	silence := i.Cause <= Cut || i.beganWith(now.Add(-x.Gap), false)
	longEnough := 2*x.Gap >= i.gap
	return silence && longEnough && now.Sub(i.Began()) < ownWithin+x.Gap
}

// weighStop records evidence of a Corosync that does not run. Loss or delay that goes on when it runs again is the fault
// from then on.
func (i *Incident) weighStop(now time.Time, cause Cause) {
	switch {
	case cause == Corosync:
		i.stopped = now
	case cause.IsStatistical() && !i.stopped.IsZero() && now.Sub(i.stopped) > activeFor:
		delete(i.Evidence, Corosync)
	}
}
