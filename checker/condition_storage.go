package checker

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// listMounts touches no storage, and so cannot hang.
var listMounts = incident.Command{"grep", "/mnt/pve", "/proc/mounts"}

// storageConditions reports the nodes whose status is stale. That is critical if HA waits for a guest there.
func storageConditions(f *facts) []condition {
	stale := staleStatuses(f)
	if len(stale) == 0 {
		return nil
	}

	c := condition{Condition: incident.KindStorage.Condition(Warning, f.now)}

	var nodes []NodeRef
	var starting []string
	for _, w := range stale {
		nodes = append(nodes, f.ref(f.nodeID(w.Node)))
		c.Since = instants.Earlier(c.Since, w.Since)

		for _, v := range f.in.Proxmox.Services {
			if v.Node != w.Node {
				continue
			}
			if _, starts := slices.BinarySearch(f.in.Proxmox.Starting, v.SID); starts {
				starting = append(starting, v.SID)
			}
		}
	}

	c.instruction = incident.Instruction{Action: incident.ActionRestoreStorage, Target: nodesTarget(nodes...), Command: listMounts}
	c.account.fault = incident.Fault{
		Where: c.instruction.Target,
		Text:  format.Textf("%s no status: a storage hangs there, or pvestatd does not run", namesAnd(nodes, "reports", "report")),
	}

	if len(starting) > 0 {
		c.Severity = Critical
		c.account.add(incident.EffectGuests, format.Textf("HA's start of %s has not finished", format.Few(starting)))
	}
	c.account.add(incident.EffectAtStake, format.TextOf("a guest that needs such a storage cannot start or migrate"))

	return []condition{c}
}
