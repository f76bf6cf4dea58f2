package checker

import "github.com/quorumwatch/quorumwatch/checker/incident"

// Record returns the faults of the Report as lists and pages about the past show them: see incident.Record.
func (r *Report) Record() (open, past []Incident) {
	return incident.Record(incident.OnePerFault(r.Incidents, r.Lasting, r.Past))
}
