package message

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// deadline adds what prevents the earliest reset of an incident, and by when, unless its instruction says that.
func (m *Message) deadline(i *checker.Incident, r *checker.Report) {
	if !i.Counting() || len(i.Instruction.Saves) > 0 || i.Instruction.Action == incident.ActionAwaitRing {
		return
	}

	first := view.FirstDeadline(r)
	if first != nil && !i.Cause.IsLocal() && first.Instruction() != i.Advice.String() {
		m.add("Deadline", "%s", first.Instruction())
	}
}

// resetGuests adds the names of the guests that the resets of an incident take or took down, and of those that HA has
// started elsewhere.
func (m *Message) resetGuests(i *checker.Incident) {
	for k := range i.Resets[:min(len(i.Resets), maxFences)] {
		r := &i.Resets[k]
		if r.State != outage.ResetPrevented {
			m.add("Guests of "+r.Name, "%s", r.GuestNames())
			m.add("Started by HA", "%s", outage.Restarts(r.Restarted))
		}
	}
}

// costText words the resets of a cut. Beside the deadline of an instruction, which may be nil, it has no countdown of its own.
func costText(cost *checker.ResetCost, deadline *checker.Seconds) string {
	if deadline == nil {
		return cost.String()
	}
	return cost.After(*deadline)
}
