package story

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Curable returns the incident for which the agents propose a setting, or nil. The Report may be nil.
func Curable(r *checker.Report) *checker.Incident {
	if r == nil {
		return nil
	}

	for k := range r.Incidents {
		if i := &r.Incidents[k]; i.Instruction.Cure != nil {
			return i
		}
	}

	return nil
}

// Tolerates reports whether the only faults of a Report are lasting ones that Corosync tolerates. The Report may be nil.
func Tolerates(r *checker.Report) bool {
	return r != nil && len(r.Incidents) == 0 && slices.ContainsFunc(r.Noted, func(i checker.Incident) bool { return i.Tolerated })
}
