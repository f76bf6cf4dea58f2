package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// forcedClauses says who was forced to have quorum, and what the danger is.
func forcedClauses(f *facts) []format.Text {
	here, others := groupOf(f, f.refs(f.daemon.members)), groupOf(f, nonMembers(f))

	return []format.Text{
		format.Textf("%s %s forced to have quorum", here, here.verb("was", "were")),
		format.Textf("guests may run twice unless %s %s off", others, others.verb("is", "are")),
	}
}

// forcedInstruction keeps the two sides from running the same guests. If the other nodes have enough votes, HA may have
// started the guests there already, so it is this side that should give way.
func forcedInstruction(f *facts) incident.Instruction {
	others := nonMembers(f)

	in := incident.Instruction{Action: incident.ActionKeepOff, Target: groupOf(f, others).target()}
	if quorateAsConfigured(f, idsOf(others), true) {
		in.Target.Across = f.refs(f.daemon.members)
	}

	return in
}

// forcedConditions reports a forced quorum, unless the incident of a cut does.
func forcedConditions(f *facts, open []Incident) []condition {
	if !forcedQuorum(f) || dividingIncident(f, open) != nil {
		return nil
	}

	// While the nodes return one by one, the incident of the cut has told it already.
	if slices.ContainsFunc(open, func(i Incident) bool { return i.Result.ForcedFor > 0 && lasts(f, &i) }) {
		return nil
	}

	clauses := forcedClauses(f)
	c := condition{
		Condition:   incident.KindForcedQuorum.Condition(Critical, f.now),
		instruction: forcedInstruction(f),
	}
	c.account.fault = incident.Fault{Where: nodesTarget(f.refs(f.daemon.members)...), Text: clauses[0]}
	c.account.add(incident.EffectAtStake, clauses[1])

	return []condition{c}
}
