package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Disarmed HA and an agent that is away are in the headline at once, and become conditions when they seem forgotten.

// protectionConditions reports the lapses that have outlasted any planned work.
func protectionConditions(f *facts) (conditions []condition) {
	if l := f.protection.Disarmed; l.forgotten() {
		conditions = append(conditions, condition{
			Condition:   incident.KindHADisarmed.Condition(Warning, l.Since),
			account:     disarmedAccount(f),
			instruction: incident.Instruction{Action: incident.ActionArmHA, Command: incident.Command{"ha-manager", "crm-command", "arm-ha"}},
		})
	}

	if nodes, l := agentsAway(f, lapse.forgotten); len(nodes) > 0 {
		c := condition{Condition: incident.KindAgentAway.Condition(Warning, l.Since), account: awayAccount(f, nodes, l)}
		c.Nodes = nodes
		c.instruction = incident.Instruction{Action: incident.ActionStartAgent, Target: c.account.fault.Where, Command: systemctl("restart", "quorumwatch")}
		conditions = append(conditions, c)
	}

	return conditions
}

// disarmedFindings reports disarmed HA at once.
func disarmedFindings(f *facts) []Finding {
	l := f.protection.Disarmed
	if !l.active() {
		return nil
	}

	a := disarmedAccount(f)
	found := Finding{Code: CodeDisarmed, Severity: Info, Subject: "HA", Title: format.Textf("%s: %s", a.fault.Text, a.effects[0].Text)}
	if l.forgotten() {
		found.Severity, found.Incident = Warning, incident.KindHADisarmed.Traits().Key
	}

	return []Finding{found}
}

// disarmedAccount describes HA that is disarmed, or is being disarmed. It has one effect.
func disarmedAccount(f *facts) (a account) {
	state, effect := "disarmed", "no node is fenced, and HA restarts no guest"
	if f.in.Proxmox.HA.State == proxmox.HADisarming {
		state, effect = "disarming", "a node whose watchdog is still open can be fenced"
	}

	a.fault.Text = format.Textf("HA is %s", state)
	if l := f.protection.Disarmed; l.forgotten() {
		a.fault.Text = format.Textf("HA has been %s for %s", state, format.Rough(l.Lasted))
	}
	a.add(incident.EffectAtStake, format.TextOf(effect))

	return a
}

// awayAccount describes members whose agent is away.
func awayAccount(f *facts, ids []uint32, l lapse) (a account) {
	nodes := f.refs(ids)
	agents := format.Plural(len(nodes), "the agent on ", "the agents on ") + listed(nodes)

	a.fault.Where = nodesTarget(nodes...)
	a.fault.Text = format.Textf("%s %s not answer", agents, format.Plural(len(nodes), "does", "do"))
	if len(nodes) == 1 && l.forgotten() {
		a.fault.Text = format.Textf("%s has not answered for %s", agents, format.Rough(l.Lasted))
	}
	a.add(incident.EffectAtStake, format.Textf("%s in the cluster, but no probe measures %s paths",
		namesAnd(nodes, "is", "are"), format.Plural(len(nodes), "its", "their")))

	return a
}

// haLapse says that somebody has switched HA off, or is zero.
func haLapse(f *facts) format.Text {
	lrms := slices.DeleteFunc(slices.Clone(f.health.Waits), func(w haWait) bool { return w.Fault != incident.HALRM })

	switch {
	case f.protection.Disarmed.active() && f.in.Proxmox.HA.State == proxmox.HADisarming:
		return disarmedAccount(f).fault.Text
	case f.protection.Disarmed.active():
		return format.Textf("%s and restarts no guest", disarmedAccount(f).fault.Text)
	case len(lrms) > 1 && allStopped(lrms): // Older versions have no other way. That becomes a fault of HA's daemons.
		return format.TextOf("HA is stopped and restarts no guest")
	}

	return format.Text{}
}

// lapses names the protection that is missing now.
func lapses(f *facts) (all []format.Text) {
	if text := haLapse(f); !text.IsZero() {
		all = append(all, text)
	}
	if nodes, l := agentsAway(f, lapse.active); len(nodes) > 0 {
		all = append(all, awayAccount(f, nodes, l).fault.Text)
	}

	return all
}

// onProtection words an action that ends a lapse.
func (in worded) onProtection() wording {
	switch in.Action {
	case incident.ActionArmHA:
		return step("when the work is done, run `%s` on any node", in.Command)
	case incident.ActionStartAgent:
		return step("run `%s` on %s", in.Command, listed(in.Target.Nodes)).
			note("If that does not help, `journalctl -u quorumwatch -n 50` there shows why")
	}

	return wording{}
}
