package checker

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file has what a Reserve says about shared storages.

// lossOf returns what a failure takes from the guests.
func lossOf(f *NextFailure) (loss placement.Loss) {
	for _, n := range slices.Concat(f.Nodes, f.Now.Loses) {
		loss.Nodes = append(loss.Nodes, n.Name)
	}
	if f.Kind == whatif.ElementSite && len(f.Sites) == 1 {
		loss.Site = f.Sites[0]
	}

	switch {
	case f.Now.Ceph == whatif.CephLost:
		loss.Ceph = placement.Fails
	case f.Now.Ceph.AtStake(): // A guest may have its disks in another pool.
		loss.Ceph = placement.MayFail
	}

	return loss
}

// countStorageLosses adds what the storages do to the guests of the other nodes. The worst storage loss comes first.
func (r *Reserve) countStorageLosses(all []placement.StorageLoss) {
	counted := map[string]bool{}

	for _, o := range all {
		if o.Harm == placement.Unchecked {
			r.addUnexamined(o.Obstacle.Reason)
			if o.Obstacle.Reason == placement.Unplaced && !slices.Contains(r.Unplaced, o.Obstacle.Name) {
				r.Unplaced = append(r.Unplaced, o.Obstacle.Name)
			}
			continue
		}

		if r.StorageLoss.Reason == "" {
			r.StorageLoss = o.Obstacle
		}
		for _, id := range o.Staying {
			switch {
			case counted[id]:
			case o.Harm == placement.Fails:
				r.Hanging++
			default:
				r.MayHang++
			}
			counted[id] = true
		}
	}
}

// hangingClause returns a clause about the guests of the other nodes that lose a storage, or "".
func (r *Reserve) hangingClause() string {
	count, fate := r.Hanging, "will hang"
	if count == 0 {
		count, fate = r.MayHang, "may hang"
	}
	if count == 0 {
		return ""
	}

	return fmt.Sprintf("%s on the other nodes %s", format.Count(count, "guest"), fate)
}

// WhereStoragesAre returns "where storage nas is" or "where storages nas and san are".
func WhereStoragesAre(names []string) string {
	return format.Plural(len(names), "where storage ", "where storages ") + format.Few(names) + format.Plural(len(names), " is", " are")
}
