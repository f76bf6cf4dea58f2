package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// A Condition is a fault without a location in the network, such as a missing QDevice. It becomes a separate incident, unless an
// incident of the paths explains it.
type Condition struct {
	incident.Condition

	Account     account
	instruction incident.Instruction
}

// Conditions returns the conditions that hold now, and the findings about them. ofRing has the incidents of paths and hosts. The
// findings are made here, and not by package rules, because each names its incident.
func Conditions(f *facts.Facts, prev *incident.Conditions, ofRing *incident.State, alarms policy.Alarms) ([]Condition, []checker.Finding) {
	open := ofRing.Open

	present, findings := deviceConditions(f, prev, open)
	present = append(present, unstableConditions(f, alarms, ofRing)...)
	present = append(present, badLinkConditions(f, open)...)
	present = append(present, spareConditions(f)...)
	present = append(present, forcedConditions(f, open)...)

	present = append(present, protectionConditions(f)...)
	findings = slices.Concat(findings, disarmedFindings(f), maintenanceFindings(f), reliefFindings(f))

	ofHA, aboutHA := haConditions(f)
	present = append(present, ofHA...)
	findings = append(findings, aboutHA...)

	ofHosts, aboutHosts := hostConditions(f, prev)
	present = append(present, ofHosts...)
	findings = append(findings, aboutHosts...)

	return present, findings
}

// PresentCondition sets the text and the recommended action of the incident of a condition that holds.
func PresentCondition(f *facts.Facts, i *checker.Incident, c *Condition) {
	c.Account.Fault.Past = pastFault(f, i)
	describe(i, c.Account)
	instruct(f, i, onServices(f, c.instruction))
}

// EndedCondition puts the text of an incident into the past tense, and removes its recommended action. Its condition no longer holds.
func EndedCondition(f *facts.Facts, i *checker.Incident) {
	past := pastFault(f, i)

	instruct(f, i, incident.Instruction{Action: incident.ActionNone})
	if !past.IsZero() {
		describe(i, account{Fault: incident.Fault{Where: pastTarget(f, i), Text: past, Past: past}})
	}
}

// pastTarget returns the nodes that a condition has affected. This is its last location, unless some nodes had recovered by then.
func pastTarget(f *facts.Facts, i *checker.Incident) incident.Target {
	switch {
	case slices.Equal(i.Peak.Nodes, i.Place.Side), namesRemovedNode(f, i):
		return i.Fault.Where
	case i.Fault.Where.Address != "":
		return pastDeviceTarget(f, i.Peak)
	}

	return checker.NodesTarget(f.Refs(i.Peak.Nodes)...)
}

func namesRemovedNode(f *facts.Facts, i *checker.Incident) bool {
	return slices.ContainsFunc(i.Peak.Nodes, func(node uint32) bool { return f.Node(node) == nil })
}

// pastFault says what was wrong in the incident of a condition. It is empty if that cannot be said.
func pastFault(f *facts.Facts, i *checker.Incident) format.Text {
	if len(f.Nodes) == 0 {
		// corosync.conf has not been read yet, so the absence of the condition is no evidence that it has ended.
		return format.Text{}
	}

	if namesRemovedNode(f, i) {
		// The node has left corosync.conf, so only the stored text still has its name.
		return i.Fault.Past
	}

	lasted, nodes := incident.LastedText(i, format.Rough), checker.ListNodes(f.Refs(i.Peak.Nodes))

	switch i.Kind {
	case policy.Unstable:
		return format.Textf("the cluster was unstable for %s", lasted)
	case incident.KindForcedQuorum:
		return format.Textf("quorum was forced for %s", lasted)
	case incident.KindNoSpareVote:
		return format.Textf("the cluster had no spare vote for %s", lasted)
	case incident.KindPort, incident.KindDisk, incident.KindStorage:
		return hostPastFault(i, nodes, lasted)
	case incident.KindHALink:
		return format.Textf("HA depended on an unreliable link for %s", lasted)
	case incident.KindHADisarmed:
		return format.Textf("HA was disarmed for %s", lasted)
	case incident.KindMaintenance:
		return format.Textf("%s in maintenance for %s", facts.NamesWithVerb(f.Refs(i.Peak.Nodes), "was", "were"), lasted)
	case incident.KindRelief:
		return format.Textf("the emergency timers were set for %s", lasted)
	case incident.KindReplication:
		return format.Textf("the replication from %s failed for %s", nodes, lasted)
	case incident.KindAgentAway:
		return format.Textf("%s ran without an agent for %s", nodes, lasted)
	case incident.KindHAManager:
		return format.Textf("no HA manager was working for %s", lasted)
	case incident.KindHALRM:
		return format.Textf("pve-ha-lrm on %s did not work for %s", nodes, lasted)
	case incident.KindHAFence, incident.KindHARecovery, incident.KindHAError:
		return format.Textf("guests of %s were in the HA state %s for %s", nodes, string(i.Traits().HAFault), lasted)
	}

	return devicePastFault(f, i)
}
