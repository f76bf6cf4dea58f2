package describe

import (
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file reminds the administrator to undo the emergency step, which sets longer Corosync timers at run time (emergency.go).

// KeepRelief replaces all advice to reload Corosync while the emergency timers are needed.
const KeepRelief = "do not reload Corosync or change corosync.conf until the only working link is repaired: a reload discards the emergency timers"

// reliefConditions reports emergency timers that are no longer needed and seem forgotten.
func reliefConditions(f *facts.Facts) []Condition {
	l := f.Protection.Relief
	if !l.Forgotten() || len(f.Relieved) == 0 || facts.NeedsRelief(f) {
		return nil
	}

	c := Condition{Condition: incident.KindRelief.Condition(checker.Warning, l.Since)}
	c.Nodes, c.instruction = f.Relieved, endRelief(f)
	c.Account.Fault = incident.Fault{Where: c.instruction.Target, Text: reliefText(f)}
	c.Account.add(incident.EffectAtStake, format.TextOf("Corosync takes longer to detect a failed node"))

	return []Condition{c}
}

// reliefFindings reports emergency timers as soon as they are set.
func reliefFindings(f *facts.Facts) []checker.Finding {
	if len(f.Relieved) == 0 {
		return nil
	}

	found := checker.Finding{Code: checker.CodeRelief, Severity: checker.Info, Subject: "corosync", Title: reliefText(f), Advice: KeepRelief}
	if !facts.NeedsRelief(f) {
		found.Severity, found.Advice = checker.Warning, checker.InstructionWords(endRelief(f)).String()
	}
	if len(reliefConditions(f)) > 0 {
		found.Incident = incident.KindRelief.Traits().Key
	}

	return []checker.Finding{found}
}

// endRelief returns the instruction to undo the emergency step.
func endRelief(f *facts.Facts) incident.Instruction {
	return incident.Instruction{Action: incident.ActionEndRelief, Target: checker.NodesTarget(f.Refs(f.Relieved)...)}
}

func reliefText(f *facts.Facts) format.Text {
	return format.Textf("the emergency timers are set on %s", facts.GroupOf(f, f.Refs(f.Relieved)))
}
