package incident

import (
	"slices"
	"time"
)

// hosts opens and continues the incidents about faults of a node itself, such as a stall or a stopped Corosync.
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
		if !slices.Equal(i.Place.Side, place.Side) || (place.Link != AllLinks && i.Place.Link != AllLinks && i.Place.Link != place.Link) {
			continue
		}
		if i.inactive && i.Cause != x.Cause {
			// The incident is about another fault that has ended. Any busy host stalls, so a stall gets a separate key ("3/host")
			// instead of taking over the alert and the history of a serious fault.
			place.Host = place.Host || (x.Cause == Stall && (i.Worst == Critical || i.outweighsStalls()))
			continue
		}
		if i.inactive && x.Severity >= Warning {
			return s.begin(e, i.Named, x.Cause, e.Now.Add(-x.Gap))
		}
		if i.Place.Host || i.Cause.IsLocal() {
			return i
		}
		silence = i
	}

	switch stalls := s.stalls(); {
	case silence != nil && silence.dueTo(e.Now, x):
		// The fault of the node explains why the paths to it are bad. Both are one incident.
		return silence
	case x.Cause == Stall && stalls != nil && stalls.Place.Has(x.Path.A):
		return stalls
	case x.Severity < Warning:
		return nil
	case silence != nil:
		// The paths to the node have an unrelated incident, so this fault needs a separate key.
		place.Host = true
	}
	return s.begin(e, place, x.Cause, e.Now.Add(-x.Gap))
}

// dueTo reports whether a problem of a node itself explains the bad paths of an incident at that node.
func (i *Incident) dueTo(now time.Time, x Symptom) bool {
	// A stall affects all links of a host. Packet loss or a cut that has stayed on one link lies in the network.
	onOneLink := i.Place.Link != AllLinks && now.Sub(i.Began()) > x.Gap+timeError
	if x.Cause == Stall && (onOneLink || i.fencedByNetwork()) {
		return false
	}

	silence := i.Cause <= Cut || i.beganWith(now.Add(-x.Gap), false)
	longEnough := 2*x.Gap >= i.gap
	return silence && longEnough && now.Sub(i.Began()) < ownWithin+x.Gap
}

// weighStop records evidence that Corosync is not running. If packet loss or latency continues after Corosync has restarted, that
// evidence is dropped, because it would otherwise outrank the network fault forever.
func (i *Incident) weighStop(now time.Time, cause Cause) {
	switch {
	case cause == Corosync:
		i.stopped = now
	case cause.IsStatistical() && !i.stopped.IsZero() && now.Sub(i.stopped) > activeFor:
		delete(i.Evidence, Corosync)
	}
}
