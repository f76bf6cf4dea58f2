package migrate

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// traffic is what the guests that move mean for the rate of migrations.
type traffic struct {
	// workers is how many migrations HA runs at once on a node, or 0 if it moves no guest.
	workers int

	// atOnce is how many of these guests HA moves at once, and most how many it could move with more guests on their nodes.
	atOnce, most int

	rebalance bool

	// unthrottled has the guests with a replication job that has no rate.
	unthrottled []string

	// unknown says that the guests are unknown, so HA may move any number.
	unknown bool
}

// trafficOf returns the traffic of the guests that have a target.
func (c *Case) trafficOf(going []placement.Move) (t traffic) {
	if c.placement == nil {
		return traffic{unknown: true}
	}

	t.rebalance = c.placement.Rebalance && c.placement.Disarm == ""
	managed := map[string]int{}
	for _, m := range going {
		if m.Managed {
			managed[m.Node]++
		}
		if m.Unthrottled {
			t.unthrottled = append(t.unthrottled, m.ID)
		}
	}

	for _, count := range managed {
		t.workers = max(c.placement.Workers, 1)
		t.atOnce += min(count, t.workers)
		t.most += t.workers
	}

	return t
}

// mindGuests adds what escapes a limit. HA passes on only the target of a request (API2/Qemu.pm migrate_vm), and the
// migration of a replicated guest first runs its job, at the job's own rate (PVE/Replication.pm).
func (a *Answer) mindGuests() {
	t := a.traffic

	each := a.Network.Limit
	if a.Limit > 0 {
		each = max(a.Limit/Rate(max(t.most, 1)), 1)
		if !t.unknown {
			a.DatacenterLimit = each
		}
	}
	if a.Limit == 0 && !a.limited {
		return
	}

	if len(t.unthrottled) > 0 {
		remedy := "Its own lowest rate, 1 MB/s, is too high."
		if megabytes := int64(each) * 1024 / 1e6; megabytes > 0 {
			remedy = fmt.Sprintf("Limit it first: pvesr update JOB --rate %d", megabytes)
		}
		a.add("replication", preflight.Condition, "A migration of %s first runs a replication job, which ignores bwlimit. %s", format.Few(t.unthrottled), remedy)
	}
	if t.rebalance {
		a.add("rebalance", preflight.Condition, "HA may start another migration at any time (ha-auto-rebalance). Only the limit in datacenter.cfg holds for it.")
	}
}
