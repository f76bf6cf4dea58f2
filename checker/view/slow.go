package view

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// Tolerated returns the lasting faults that Corosync tolerates, whether their incidents are still open or only noted.
func Tolerated(r *checker.Report) []*checker.Incident {
	return slices.DeleteFunc(openAndNoted(r), func(i *checker.Incident) bool { return !i.Tolerated })
}

// FaultTexts returns a clause for the fault of each incident.
func FaultTexts(incidents []*checker.Incident) (texts []string) {
	for _, i := range incidents {
		texts = append(texts, i.Fault.Text.String())
	}

	return texts
}

// SlowFaults returns the faults of paths that go on and still let packets pass: loss, waits and gaps. The most urgent is first.
func SlowFaults(r *checker.Report) []*checker.Incident {
	return slices.DeleteFunc(openAndNoted(r), func(i *checker.Incident) bool {
		slow := i.Cause.IsLossOrDelay() || i.Steady || i.Verdict.Kind == policy.Gap
		goesOn := i.Severity >= checker.Warning && incident.AsksForWork(i.Instruction)
		cut := i.Silent && i.Verdict.Kind != policy.Gap || len(i.Lost) > 0

		return cut || !i.Tolerated && !(slow && goesOn)
	})
}

// SlowSubject returns the slow fault that the headline is about, or nil.
func SlowSubject(r *checker.Report) *checker.Incident {
	slow := SlowFaults(r)
	if len(slow) == 0 || r.Standing == nil || r.Outcome != nil || Resetting(r) {
		return nil
	}

	problems, _ := problemsOf(r)
	first := problems[0].Incident
	if !slices.Contains(slow, first) || first.Key != r.Standing.Incident && r.Standing.State != checker.Safe {
		return nil
	}

	return first
}

func openAndNoted(r *checker.Report) []*checker.Incident {
	all := incident.Moment{Now: r.At}.Order(r.Incidents)
	for k := range r.Noted {
		all = append(all, &r.Noted[k])
	}

	return all
}

// IncludesPath reports whether the words for the fault of an incident include a path.
func IncludesPath(i *checker.Incident, p incident.Path) bool {
	return i.Place.Concerns(p) && i.Fault.Where.Includes(p)
}
