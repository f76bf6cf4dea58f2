package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// maintenanceConditions reports the nodes whose maintenance seems forgotten.
func maintenanceConditions(f *facts.Facts) []Condition {
	nodes, l := facts.InMaintenance(f, facts.Lapse.Forgotten)
	if len(nodes) == 0 {
		return nil
	}

	c := Condition{Condition: incident.KindMaintenance.Condition(checker.Warning, l.Since)}
	c.Nodes, c.instruction = nodes, endMaintenance(f, nodes)
	c.Account.Fault = incident.Fault{Where: c.instruction.Target, Text: maintenanceText(f, nodes, l)}
	c.Account.add(incident.EffectAtStake, format.TextOf("HA will not start guests there, even if another node fails"))

	return []Condition{c}
}

// maintenanceFindings reports maintenance as soon as it begins, whereas the condition waits until it seems forgotten.
func maintenanceFindings(f *facts.Facts) []checker.Finding {
	nodes, l := facts.InMaintenance(f, facts.Lapse.Active)
	if len(nodes) == 0 {
		return nil
	}

	found := checker.Finding{Code: checker.CodeMaintenance, Severity: checker.Info, Subject: "HA", Title: maintenanceText(f, nodes, l)}
	found.Advice = checker.InstructionWords(endMaintenance(f, nodes)).String()
	if l.Forgotten() {
		found.Severity, found.Incident = checker.Warning, incident.KindMaintenance.Traits().Key
	}

	return []checker.Finding{found}
}

func endMaintenance(f *facts.Facts, nodes []uint32) incident.Instruction {
	return incident.Instruction{
		Action:  incident.ActionEndMaintenance,
		Target:  checker.NodesTarget(f.Refs(nodes)...),
		Command: incident.Command{"ha-manager", "crm-command", "node-maintenance", "disable"},
	}
}

// maintenanceText names nodes in maintenance. l is the longest of their lapses.
func maintenanceText(f *facts.Facts, nodes []uint32, l facts.Lapse) format.Text {
	if len(nodes) == 1 && l.Forgotten() {
		return format.Textf("%s has been in maintenance for %s", f.NodeName(nodes[0]), format.Rough(l.Lasted))
	}

	return format.Textf("%s in maintenance", facts.NamesWithVerb(f.Refs(nodes), "is", "are"))
}
