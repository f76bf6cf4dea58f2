package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// hostConditions reports the faults of the nodes' ports, disks and storages, as conditions and as findings.
func hostConditions(f *facts.Facts, prev *incident.Conditions) (conditions []Condition, findings []checker.Finding) {
	conditions = slices.Concat(portConditions(f, prev), DiskConditions(f), StorageConditions(f))

	for k := range conditions {
		c := &conditions[k]
		nodes := c.Account.Fault.Where.Nodes
		c.Nodes = slices.Sorted(slices.Values(checker.IDsOf(nodes)))

		findings = append(findings, checker.Finding{
			Code:     (&checker.Incident{Key: c.Key}).Traits().Finding,
			Severity: c.Severity,
			Subject:  checker.Names(nodes),
			Title:    c.Account.Fault.Text,
			Details:  c.Account.effectTexts(),
			Advice:   checker.InstructionWords(c.instruction).String(),
			Incident: c.Key,
		})
	}

	return conditions, findings
}

// hostPastFault says what was wrong in an incident about hardware. It is empty for any other.
func hostPastFault(i *checker.Incident, nodes, lasted string) format.Text {
	switch i.Kind {
	case incident.KindPort:
		return format.Textf("a port of %s was faulty for %s", nodes, lasted)
	case incident.KindDisk:
		return format.Textf("the system disk of %s was short of space or not writable for %s", nodes, lasted)
	case incident.KindStorage:
		return format.Textf("%s reported no status for %s", nodes, lasted)
	}

	return format.Text{}
}
