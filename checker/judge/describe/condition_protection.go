package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file reports lapses: protection that is switched off or missing, such as disarmed HA or a stopped agent. A lapse appears in the
// headline at once. It becomes a condition, and so causes an alert, only when it seems forgotten.

// protectionConditions reports the lapses that have outlasted any planned work.
func protectionConditions(f *facts.Facts) (conditions []Condition) {
	if l := f.Protection.Disarmed; l.Forgotten() {
		conditions = append(conditions, Condition{
			Condition:   incident.KindHADisarmed.Condition(checker.Warning, l.Since),
			Account:     DisarmedAccount(f),
			instruction: incident.Instruction{Action: incident.ActionArmHA, Command: incident.Command{"ha-manager", "crm-command", "arm-ha"}},
		})
	}

	if nodes, l := facts.AgentsAway(f, facts.Lapse.Forgotten); len(nodes) > 0 {
		c := Condition{Condition: incident.KindAgentAway.Condition(checker.Warning, l.Since), Account: awayAccount(f, nodes, l)}
		c.Nodes = nodes
		c.instruction = incident.Instruction{Action: incident.ActionStartAgent, Target: c.Account.Fault.Where, Command: checker.Systemctl("restart", "quorumwatch")}
		conditions = append(conditions, c)
	}

	return slices.Concat(conditions, maintenanceConditions(f), reliefConditions(f), replicationConditions(f))
}

// disarmedFindings reports disarmed HA without any delay.
func disarmedFindings(f *facts.Facts) []checker.Finding {
	l := f.Protection.Disarmed
	if !l.Active() {
		return nil
	}

	a := DisarmedAccount(f)
	found := checker.Finding{Code: checker.CodeDisarmed, Severity: checker.Info, Subject: "HA", Title: format.Textf("%s: %s", a.Fault.Text, a.Effects[0].Text)}
	if l.Forgotten() {
		found.Severity, found.Incident = checker.Warning, incident.KindHADisarmed.Traits().Key
	}

	return []checker.Finding{found}
}

// DisarmedAccount describes HA that is disarmed, or is being disarmed. It has one effect.
func DisarmedAccount(f *facts.Facts) (a account) {
	state, effect := "disarmed", "if a node fails meanwhile, HA will not restart its guests"
	if f.In.Proxmox.HA.State == proxmox.HADisarming {
		state, effect = "disarming", "a node whose watchdog is still open can be fenced"
	}

	a.Fault.Text = format.Textf("HA is %s", state)
	if l := f.Protection.Disarmed; l.Forgotten() {
		a.Fault.Text = format.Textf("HA has been %s for %s", state, format.Rough(l.Lasted))
	}
	a.add(incident.EffectAtStake, format.TextOf(effect))

	return a
}

// awayAccount describes members whose agent does not answer.
func awayAccount(f *facts.Facts, ids []uint32, l facts.Lapse) (a account) {
	nodes := f.Refs(ids)
	agents := format.Plural(len(nodes), "the agent on ", "the agents on ") + checker.ListNodes(nodes)

	a.Fault.Where = checker.NodesTarget(nodes...)
	a.Fault.Text = format.Textf("%s %s not answer", agents, format.Plural(len(nodes), "does", "do"))
	if len(nodes) == 1 && l.Forgotten() {
		a.Fault.Text = format.Textf("%s has not answered for %s", agents, format.Rough(l.Lasted))
	}
	a.add(incident.EffectAtStake, format.Textf("%s in the cluster, but %s paths are not monitored",
		facts.NamesWithVerb(nodes, "is", "are"), format.Plural(len(nodes), "its", "their")))

	return a
}

// HALapse says that somebody has switched HA off, or is zero.
func HALapse(f *facts.Facts) format.Text {
	lrms := slices.DeleteFunc(slices.Clone(f.Health.Waits), func(w facts.HAWait) bool { return w.Fault != incident.HALRM })

	switch {
	case f.Protection.Disarmed.Active() && f.In.Proxmox.HA.State == proxmox.HADisarming:
		return DisarmedAccount(f).Fault.Text
	case f.Protection.Disarmed.Active():
		return format.Textf("%s and will not restart any guest", DisarmedAccount(f).Fault.Text)
	case len(lrms) > 1 && allStopped(lrms):
		// Older versions of Proxmox VE cannot disarm HA, so administrators stop the LRMs instead. If the LRMs stay stopped,
		// haConditions reports that.
		return format.TextOf("HA is stopped and will not restart any guest")
	}

	return format.Text{}
}

// Lapses names the protection that is missing now.
func Lapses(f *facts.Facts) (all []format.Text) {
	if text := HALapse(f); !text.IsZero() {
		all = append(all, text)
	}
	if nodes, l := facts.AgentsAway(f, facts.Lapse.Active); len(nodes) > 0 {
		all = append(all, awayAccount(f, nodes, l).Fault.Text)
	}
	if nodes, l := facts.InMaintenance(f, facts.Lapse.Active); len(nodes) > 0 {
		all = append(all, maintenanceText(f, nodes, l))
	}
	if len(f.Relieved) > 0 {
		all = append(all, reliefText(f))
	}
	if len(f.In.FailingReplications) > 0 {
		all = append(all, replicationText(f))
	}

	return all
}
