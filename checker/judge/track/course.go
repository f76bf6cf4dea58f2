package track

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// faultCourse returns whether the fault of an incident on the ring lasts, is expected back, or is over.
func faultCourse(f *facts.Facts, i *checker.Incident) incident.Course {
	// The symptoms of a fault fade for some seconds after its repair. A ring that only has to form again shows the repair earlier.
	endedWithCut := i.Cause.IsLossOrDelay() && !i.Silent && facts.AwaitsRing(f)
	isRepaired := describe.Repaired(f, i) || facts.CutEnded(f, i) || endedWithCut

	switch {
	case facts.FaultLasts(f, i) && !isRepaired:
		return incident.Lasts
	case facts.ExpectedBack(f, i):
		return incident.ExpectedBack
	}

	return incident.Over
}
