package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// listMounts touches no storage, and so cannot hang.
var listMounts = incident.Command{"grep", "/mnt/pve", "/proc/mounts"}

// StorageConditions reports the nodes whose status is stale. That is critical if HA waits for a guest there.
func StorageConditions(f *facts.Facts) []Condition {
	stale := facts.StaleStatuses(f)
	if len(stale) == 0 {
		return nil
	}

	c := Condition{Condition: incident.KindStorage.Condition(checker.Warning, f.Now)}

	var nodes []checker.NodeRef
	var starting []string
	for _, w := range stale {
		nodes = append(nodes, f.Ref(f.NodeID(w.Node)))
		c.Since = instants.Earlier(c.Since, w.Since)

		for _, v := range f.In.Proxmox.Services {
			if v.Node != w.Node {
				continue
			}
			if _, starts := slices.BinarySearch(f.In.Proxmox.Starting, v.SID); starts {
				starting = append(starting, v.SID)
			}
		}
	}

	c.instruction = incident.Instruction{Action: incident.ActionRestoreStorage, Target: checker.NodesTarget(nodes...), Command: listMounts}
	c.Account.Fault = incident.Fault{
		Where: c.instruction.Target,
		Text:  format.Textf("%s no status: a storage hangs there, or pvestatd is not running", facts.NamesWithVerb(nodes, "reports", "report")),
	}

	if len(starting) > 0 {
		c.Severity = checker.Critical
		c.Account.add(incident.EffectGuests, format.Textf("HA's start of %s has not finished", format.Few(starting)))
	}
	c.Account.add(incident.EffectAtStake, format.TextOf("a guest that needs such a storage cannot start or migrate"))

	return []Condition{c}
}
