package track

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// StepConditions opens, continues and ends the incidents of conditions. ofRing has the incidents of paths and hosts. It
// also returns the findings about the conditions.
func StepConditions(f *facts.Facts, prev *incident.Conditions, ofRing *incident.State, o *outage.Outage, alarms policy.Alarms) (incident.Conditions, []checker.Finding) {
	present, findings := describe.Conditions(f, prev, ofRing, alarms)

	holding := make([]incident.Condition, len(present))
	for k := range present {
		holding[k] = present[k].Condition
	}

	next := prev.Step(f.Now, holding)
	for k := range next.Open {
		i := &next.Open[k]
		mute(f, i)

		ofOutage := i.Kind == incident.KindHALink || i.Kind == policy.Unstable || i.Kind == incident.KindForcedQuorum
		if ofOutage && o.Open() && i.LastEvidence.Equal(f.Now) {
			// These conditions are aspects of the open outage. As separate incidents they would page a second time.
			i.PartOf = o.Key
		}

		if n := slices.IndexFunc(present, func(c describe.Condition) bool { return c.Key == i.Key }); n >= 0 {
			i.Course = incident.Lasts
			describe.PresentCondition(f, i, &present[n])
		} else {
			i.Course = incident.Over
			describe.EndedCondition(f, i)
		}
	}

	return next, findings
}
