package preflight

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// forbidden returns why the agent's page tells people not to take an action, or "". The votes may allow it all the same,
// but people must get one answer.
func (s *State) forbidden(action whatif.Action) string {
	stopsMember := len(without(action.Stop, s.cluster.Present.Absent)) > 0
	if s.report == nil || len(action.Stop) > 0 && !stopsMember {
		return ""
	}

	if standing := s.report.Standing; standing.State == checker.NotSafe {
		return "The cluster is not safe: " + standing.Reason.String() + "."
	}

	i := slices.IndexFunc(s.report.Incidents, func(i checker.Incident) bool {
		return i.Instruction.Avoid == incident.AvoidStopOfAnyNode || i.Instruction.Avoid == incident.AvoidStopOnThisSide
	})
	if i >= 0 && stopsMember {
		return "Do not stop any node until this fault is repaired: " + s.report.Incidents[i].Fault.Text.String() + "."
	}

	return ""
}
