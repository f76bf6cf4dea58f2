package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// replicationConditions reports the replications that keep failing, as one fault.
func replicationConditions(f *facts.Facts) []Condition {
	if len(f.In.FailingReplications) == 0 {
		return nil
	}

	c := Condition{Condition: incident.KindReplication.Condition(checker.Warning, f.Now)}
	for _, r := range f.In.FailingReplications {
		c.Nodes = append(c.Nodes, f.NodeID(r.Source))
	}
	slices.Sort(c.Nodes)

	c.instruction = incident.Instruction{
		Action:  incident.ActionRepairReplication,
		Target:  checker.NodesTarget(f.Refs(c.Nodes)...),
		Command: incident.Command{"pvesr", "status"},
	}
	c.Account.Fault = incident.Fault{Where: c.instruction.Target, Text: replicationText(f)}
	c.Account.add(incident.EffectAtStake, format.TextOf("if its node fails, a guest will lose all data written since its last replication"))

	return []Condition{c}
}

// replicationText names the failing replication jobs, with the age of the oldest replica.
func replicationText(f *facts.Facts) format.Text {
	jobs := 0
	for _, r := range f.In.FailingReplications {
		jobs += r.Jobs
	}
	worst := slices.MinFunc(f.In.FailingReplications, func(a, b checker.FailingReplication) int { return a.Synced.Compare(b.Synced) })

	fails, whose := "the replication of "+worst.Guest+" keeps failing", "its replica"
	if jobs > 1 {
		fails, whose = format.Count(jobs, "replication job")+" keep failing", "the replica of "+worst.Guest
	}
	if worst.Synced.IsZero() {
		return format.Textf("%s, and %s was never created", fails, whose)
	}

	return format.Textf("%s, and %s is %s old", fails, whose, format.Rough(max(f.Now.Sub(worst.Synced), 0)))
}
