package checker

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// sparePagedAfter is how long a cluster may be without a spare vote before that is paged. A reboot or a repair takes
// less.
const sparePagedAfter = time.Hour

// spareConditions reports a cluster in which no node may fail any more, because nodes or the quorum device have been
// missing for a long time. No other incident reports a node that was shut down cleanly and then forgotten.
func spareConditions(f *facts) []condition {
	since := f.noSpareSince
	if f.ago(since) < sparePagedAfter {
		return nil
	}

	c := condition{Condition: incident.KindNoSpareVote.Condition(Critical, since)}
	c.account.fault.Text = format.Textf("the cluster has had no spare vote for %s", format.Rough(f.ago(since)))

	if missing := f.refs(forgottenNodes(f)); len(missing) > 0 {
		c.account.add(incident.EffectVotes, format.Textf("%s missing", namesAnd(missing, "is", "are")))
		c.instruction = incident.Instruction{Action: incident.ActionBringBack, Target: nodesTarget(missing...)}
	} else {
		c.account.add(incident.EffectVotes, format.Textf("the QDevice does not vote"))
		c.instruction = incident.Instruction{Action: incident.ActionRepairDevice, Target: deviceHost(f)}
	}
	c.account.fault.Where = c.instruction.Target
	if forcedQuorum(f) { // The missing nodes must stay off.
		c.instruction = forcedInstruction(f)
	}
	c.account.add(incident.EffectAtStake, format.Textf("if one more node fails, the cluster loses quorum"))

	return []condition{c}
}
