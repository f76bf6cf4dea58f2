package agent

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// This file decides when the agent asks Corosync more often than usual. That can start about eight processes a second.

// changingFor is how long after a change it does so. An old problem can last for weeks.
const changingFor = time.Minute

// changing reports whether something is changing: a downtime or an incident has begun recently, or an incident may be about
// to end.
func changing(rep *checker.Report, now time.Time) bool {
	newDowntime := func(p checker.Path) bool { return p.Gap > 0 && time.Duration(p.Gap) < changingFor }
	unsettled := func(i checker.Incident) bool { return incidentChanges(&i, now) }

	return slices.ContainsFunc(rep.Paths, newDowntime) || slices.ContainsFunc(faultsOf(rep), unsettled)
}

// incidentChanges reports whether Corosync may have news about an incident. A line that loses a little has harmless
// incidents all day: the probes tell its loss, and a link flap is over when the link is back.
func incidentChanges(i *checker.Incident, now time.Time) bool {
	quiet := now.Sub(i.LastEvidence)
	young := now.Sub(i.Opened) < changingFor
	harmless := i.Worst <= checker.Warning && i.TokenLosses == 0

	switch {
	case harmless && i.Cause.IsLossOrDelay():
		return false
	case harmless && i.Cause == incident.Knet:
		return young && quiet <= time.Second
	}

	return young || quiet > time.Second && quiet < changingFor
}
