package view

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
)

// Mitigable returns the incident for which the agents propose a setting, or nil. The Report may be nil.
func Mitigable(r *checker.Report) *checker.Incident {
	if r == nil {
		return nil
	}

	for k := range r.Incidents {
		if i := &r.Incidents[k]; i.Instruction.Mitigation != nil {
			return i
		}
	}

	return nil
}

// Measures reports whether the agent is still measuring what a change of corosync.conf does to a fault. The Report may be nil.
func Measures(r *checker.Report) bool {
	return r != nil && slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Instruction.Measuring })
}

// Tolerates reports whether the only faults of a Report are lasting ones that Corosync tolerates. The Report may be nil.
func Tolerates(r *checker.Report) bool {
	harms := func(i checker.Incident) bool { return !i.Tolerated }

	return r != nil && len(Tolerated(r)) > 0 && !slices.ContainsFunc(r.Incidents, harms)
}
