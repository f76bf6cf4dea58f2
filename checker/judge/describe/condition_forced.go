package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// ForcedClauses says who was forced to have quorum, and what the danger is.
func ForcedClauses(f *facts.Facts) []format.Text {
	here, others := facts.GroupOf(f, f.Refs(f.Daemon.Members)), facts.GroupOf(f, facts.NonMembers(f))

	return []format.Text{
		format.Textf("%s %s forced to have quorum", here, here.Verb("was", "were")),
		format.Textf("guests may run twice unless %s %s off", others, others.Verb("is", "are")),
	}
}

// ForcedInstruction returns the action that keeps both sides from running the same guests after a forced quorum. If the other nodes
// have enough votes, HA may already have started the guests there, so this side is the one to power off.
func ForcedInstruction(f *facts.Facts) incident.Instruction {
	others := facts.NonMembers(f)

	in := incident.Instruction{Action: incident.ActionKeepOff, Target: facts.GroupOf(f, others).Target()}
	if facts.QuorateAsConfigured(f, checker.IDsOf(others), true) {
		in.Target.Across = f.Refs(f.Daemon.Members)
	}

	return in
}

// forcedConditions reports a forced quorum, unless the incident of a network partition already does.
func forcedConditions(f *facts.Facts, open []checker.Incident) []Condition {
	if !facts.ForcedQuorum(f) || DividingIncident(f, open) != nil {
		return nil
	}

	// While the nodes return one by one, the incident of the partition is still open and has reported the forced quorum. A new
	// condition would page for it a second time.
	if slices.ContainsFunc(open, func(i checker.Incident) bool { return i.Result.ForcedFor > 0 && facts.FaultLasts(f, &i) }) {
		return nil
	}

	clauses := ForcedClauses(f)
	c := Condition{
		Condition:   incident.KindForcedQuorum.Condition(checker.Critical, f.Now),
		instruction: ForcedInstruction(f),
	}
	c.Account.Fault = incident.Fault{Where: checker.NodesTarget(f.Refs(f.Daemon.Members)...), Text: clauses[0]}
	c.Account.add(incident.EffectAtStake, clauses[1])

	return []Condition{c}
}
