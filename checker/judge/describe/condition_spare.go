package describe

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// sparePagedAfter is how long a cluster may be without a spare vote before that is paged. A reboot or a repair takes
// less.
const sparePagedAfter = time.Hour

// spareConditions reports a cluster in which no node may fail any more, because nodes or the quorum device have been
// missing for a long time. No other incident reports a node that was shut down cleanly and then forgotten.
func spareConditions(f *facts.Facts) []Condition {
	since := f.NoSpareSince
	if f.Ago(since) < sparePagedAfter {
		return nil
	}

	c := Condition{Condition: incident.KindNoSpareVote.Condition(checker.Critical, since)}
	c.Account.Fault.Text = format.Textf("the cluster has had no spare vote for %s", format.Rough(f.Ago(since)))

	if missing := f.Refs(facts.ForgottenNodes(f)); len(missing) > 0 {
		c.Account.add(incident.EffectVotes, format.Textf("%s missing", facts.NamesWithVerb(missing, "is", "are")))
		c.instruction = incident.Instruction{Action: incident.ActionBringBack, Target: checker.NodesTarget(missing...)}
	} else {
		c.Account.add(incident.EffectVotes, format.Textf("the QDevice is not providing its vote"))
		c.instruction = incident.Instruction{Action: incident.ActionRepairDevice, Target: deviceHost(f)}
	}
	c.Account.Fault.Where = c.instruction.Target
	if facts.ForcedQuorum(f) {
		// Bringing the missing nodes back after a forced quorum could run guests twice.
		c.instruction = ForcedInstruction(f)
	}
	c.Account.add(incident.EffectAtStake, format.Textf("if one more node fails, the cluster will lose quorum"))

	return []Condition{c}
}
