package metrics

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// alerts sends the incidents and the outage, and whether the agent alerts about them. The rules in examples/prometheus
// follow those decisions, so that both channels are quiet in the same cases.
func (s *sender) alerts() {
	r := s.r
	for k := range r.Incidents {
		i := &r.Incidents[k]
		s.gauge(incidents, 1, i.Key, i.Cause.String(), i.Severity.String())
		if i.Muted != "" {
			s.gauge(incidentMuted, 1, i.Key)
		}
	}

	var left checker.Seconds
	if r.Silence != nil {
		left = r.Silence.Left
	}
	s.seconds(silence, left)

	if !r.Clustered() {
		return
	}
	s.bool(shuttingDown, r.Alerts.ShuttingDown)

	k := slices.IndexFunc(r.Alerts.Open, func(a checker.Alert) bool { return a.Outage != nil })
	if k < 0 {
		// A loss of quorum that is not planned opens an outage, which no silence mutes.
		planned := r.Silence != nil || r.Alerts.PlannedQuorumLoss || r.Alerts.ShuttingDown
		s.bool(outageMuted, planned || ringMaySettle(r.Standing))
		return
	}

	a := &r.Alerts.Open[k]
	s.gauge(openOutage, 1, a.Incident.Traits().Runbook)
	s.bool(outageRecovered, a.Phase == outage.PhaseRecovered)

	// The agent does not hold back good news, but after a muted alarm the rules must not begin to alert because of it.
	s.bool(outageMuted, a.Held || !a.Phase.Bad() && a.Incident.Muted != "")
}

// ringMaySettle reports whether the cluster is not safe only because its ring is forming, or was a few seconds ago. That is
// normal for a moment when nodes start or stop. If it lasts, the agent opens an outage.
func ringMaySettle(status *checker.ClusterStatus) bool {
	if status == nil {
		return false
	}
	justSettled := status.Diagnosis == checker.DiagnosisImproving && status.State == checker.NotSafe

	return justSettled || status.Diagnosis == checker.DiagnosisForming || status.Diagnosis == checker.DiagnosisUnsettled
}
