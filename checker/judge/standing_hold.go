package judge

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The diagnosis is made anew in each Step, and near a threshold it can change several times a second. This file keeps the
// cluster status readable: a worse state is shown at once, but a better state or another recommended action only when the
// previous one has been absent for policy.StatusHolds. The headline always describes the present, and alerts do not wait.

// shownStatus is what the last Report has shown.
type shownStatus struct {
	state  checker.Safety
	action incident.Instruction

	// stateAt and actionAt are when a diagnosis last gave that state and that action.
	stateAt, actionAt time.Time
}

// hold changes a new status so that it keeps the previous state and action where they still apply. It returns what is shown.
func (prev shownStatus) hold(now time.Time, s *checker.ClusterStatus) shownStatus {
	next := shownStatus{state: s.State, action: s.Instruction, stateAt: now, actionAt: now}

	if isImprovement(prev.state, s) && now.Sub(prev.stateAt) < policy.StatusHolds {
		next.state, next.stateAt = prev.state, prev.stateAt
		s.KeepImmediate()
		markImproving(s, prev.state)
		next.action = s.Instruction
	}

	// An action belongs to its state, so a new state brings its own action at once. A safe cluster has nothing left to repair.
	sameAlarm := next.state == prev.state && isAlarming(next.state) && s.Immediate().State != checker.Safe
	if sameAlarm && mayOutlast(prev.action, s.Instruction) && now.Sub(prev.actionAt) < policy.StatusHolds {
		next.action, next.actionAt = prev.action, prev.actionAt
		s.KeepImmediate()
		s.Instruction, s.Advice = prev.action, checker.InstructionText(prev.action)
	}

	return next
}

func isAlarming(state checker.Safety) bool {
	return state == checker.AtRisk || state == checker.NotSafe
}

// isImprovement reports whether a status is better than an alarming state that was shown before it.
func isImprovement(shown checker.Safety, s *checker.ClusterStatus) bool {
	if s.State == checker.SafetyUnknown {
		// Each new ring passes through Unknown for a moment. Any other missing data is no improvement, and must be visible at once.
		return isAlarming(shown) && s.Diagnosis == checker.DiagnosisChanging
	}

	return isAlarming(shown) && s.State < shown
}

// markImproving gives a better status the state that is still shown.
func markImproving(s *checker.ClusterStatus, shown checker.Safety) {
	switch s.State { // The headlines of the good states would contradict the state that is shown.
	case checker.Safe:
		s.Reason = format.TextOf("the cluster has only just recovered")
		s.Headline = s.Reason
	case checker.Recovering:
		s.Reason = format.TextOf("the fault has only just stopped, and may return")
		s.Headline = s.Reason
	}
	if !isAlarming(s.State) {
		s.Detail = format.Textf("the state will change when the cluster has been stable for %s", format.Whole(policy.StatusHolds))
	}

	s.Diagnosis, s.State, s.Ground = checker.DiagnosisImproving, shown, checker.ReasonCalm
	if s.Instruction.Action == "" { // Programs may rely on an action in every alarming state.
		s.Instruction = incident.Instruction{Action: incident.ActionNone}
		s.Advice = checker.InstructionText(s.Instruction)
	}
}

// mayOutlast reports whether the shown action may stay in place of a different one.
func mayOutlast(shown, next incident.Instruction) bool {
	switch {
	case shown.Action == next.Action: // The details of the same action are always the present ones.
		return false
	case incident.AsksForWork(next) && !incident.AsksForWork(shown): // Nobody must be told to wait while there is work to do.
		return false
	case next.Action == incident.ActionAwaitHA && !incident.AsksForWork(shown): // The ring is whole, and the headline is about guests.
		return false
	case slices.Contains(reconnecting, shown.Action) && !incident.AsksForWork(next):
		// The answers have returned, which leaves no doubt. Somebody who is still told to repair the network could break it again.
		return false
	case next.Avoid != "" && next.Avoid != shown.Avoid: // A new warning against a harmful command must not be hidden.
		return false
	}

	return isGeneral(shown) && isGeneral(next)
}

// reconnecting are the general actions that make silent nodes or paths answer again.
var reconnecting = []incident.Action{incident.ActionRepair, incident.ActionStartOrRepair, incident.ActionBringBack}

// generalActions ask to wait, or to look after the network or the load. They do no harm if they are a few seconds old or late.
var generalActions = slices.Concat(reconnecting, []incident.Action{
	incident.ActionNone, incident.ActionFindCause, incident.ActionAwaitRing, incident.ActionWatch, incident.ActionAwaitHA,
	incident.ActionStopLoss, incident.ActionLimitTraffic, incident.ActionReduceLoad, incident.ActionStopDeviceLoss,
})

// isGeneral reports whether an instruction has such an action, and nothing that is only right at one moment: a deadline, a
// command, a change of the configuration or of HA, or the claim that a link is down or that a silent node still runs.
func isGeneral(in incident.Instruction) bool {
	timed := in.Deadline != nil || len(in.Saves) > 0
	changesCluster := len(in.Command) > 0 || in.Mitigation != nil || in.Disarm
	claims := len(in.Down) > 0 || len(in.Running) > 0

	return slices.Contains(generalActions, in.Action) && !timed && !changesCluster && !claims
}
