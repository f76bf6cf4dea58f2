package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// storage losses returns the shared storages that guests may lose in an action, the worst first. Ceph has a line of its own.
func (s *State) storageLosses(action whatif.Action) []placement.StorageLoss {
	c, stopping := s.placement(), s.stoppingMembers(action)
	if c == nil || len(action.Stop) == 0 || len(stopping) == 0 && action.Site == "" {
		return nil
	}

	all := c.StorageLosses(placement.Loss{Nodes: stopping, Site: action.Site})

	return slices.DeleteFunc(all, func(o placement.StorageLoss) bool { return o.Obstacle.Reason == placement.CephData })
}

// checkStorages says which storages stop in an action, and of which that is unknown.
func (s *State) checkStorages(action whatif.Action) []Check {
	var sentences, unplaced []string
	mark := Note

	for _, o := range s.storageLosses(action) {
		if o.Harm == placement.Unchecked {
			unplaced = append(unplaced, o.Obstacle.Name)
			continue
		}

		sentences = append(sentences, storageLossSentences(o))
		if len(o.Staying) > 0 || !s.IgnoreGuests {
			mark = Condition
		}
	}
	if s.hangsGuests(action) != "" {
		mark = Refusal
	}

	checks := []Check{{"storage", mark, strings.Join(slices.Compact(sentences), " ")}}
	if unplaced = slices.Compact(slices.Sorted(slices.Values(unplaced))); len(unplaced) > 0 {
		const text = "It is unknown %s, so guests may lose their disks. Add the location to the 'sites' setting."
		checks = append(checks, Check{topicUnknown, Unseen, fmt.Sprintf(text, checker.WhereStoragesAre(unplaced))})
	}

	return checks
}

// storageLossSentences says why a storage stops, and who needs it.
func storageLossSentences(o placement.StorageLoss) string {
	users := slices.Concat(o.Staying, o.Leaving)
	named := guests{count: len(users), names: users}
	need := format.Plural(len(users), "has its disks", "have their disks")

	switch {
	case o.Obstacle.Reason == placement.StorageAtSite:
		return fmt.Sprintf("Storage %s is at this site, and %s %s there.", o.Obstacle.Name, named.String(), need)
	case o.Server != "":
		return fmt.Sprintf("The server of storage %s is %s on %s, and %s %s there. Move it first.",
			o.Obstacle.Name, o.Server, o.Obstacle.Node, named.String(), need)
	}

	return fmt.Sprintf("%s is a server of storage %s, and %s %s there.", o.Obstacle.Node, o.Obstacle.Name, named.String(), need)
}

// hangsGuests returns the reason for a no if guests of the nodes that stay lose a storage, and otherwise "". A server
// that is a guest counts even if HA would restart it.
func (s *State) hangsGuests(action whatif.Action) string {
	for _, o := range s.storageLosses(action) {
		stops := o.Harm == placement.Fails || o.Harm == placement.MayFail && o.Server != ""
		if stops && len(o.Staying) > 0 {
			return fmt.Sprintf("Storage %s would stop too, and %s on other nodes would hang.", o.Obstacle.Name, format.Count(len(o.Staying), "guest"))
		}
	}

	return ""
}
