package migrate

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// sourceGuests is what the guests of the source mean for the rate of migrations.
type sourceGuests struct {
	// managed says that HA may have a guest there.
	managed bool

	// workers is how many migrations HA then runs at once, or 0 if that is unknown.
	workers int

	localDisks bool
	rebalance  bool

	// unthrottled has the guests with a replication job that has no rate.
	unthrottled []string

	// unknown says that the guests there may have such a job, or HA may rebalance, without the agent seeing it.
	unknown bool
}

func (c *Case) sourceGuests() (g sourceGuests) {
	ha := c.report.HA
	isSource := func(name string) bool {
		return slices.ContainsFunc(c.from, func(n checker.Node) bool { return n.Name == name })
	}

	if view := c.report.Proxmox; view != nil {
		g.unknown = slices.ContainsFunc(view.Missing, func(m proxmox.Missing) bool { return m.Topic != proxmox.TopicCeph })
	}

	switch {
	case ha == nil:
		g.managed = g.unknown
		return g
	case ha.Placement == nil, g.unknown:
		g.unknown = true
		g.managed = slices.ContainsFunc(ha.Nodes, func(n checker.HANode) bool { return isSource(n.Name) && n.Armed != checker.No }) || len(ha.Nodes) == 0
		return g
	}

	g.rebalance = ha.Placement.Rebalance && ha.Placement.Disarm == ""
	for _, group := range ha.Placement.Guests {
		if !isSource(group.Node) {
			continue
		}

		if group.State != placement.Unmanaged {
			g.managed = true
			g.workers = ha.Placement.Workers
		}
		if needs := group.Needs; needs != nil {
			g.localDisks = g.localDisks || needs.LocalDisks
			g.unknown = g.unknown || needs.Move.Doubt == placement.Unread
			if needs.Unthrottled {
				g.unthrottled = append(g.unthrottled, group.IDs...)
			}
		}
	}

	return g
}

// mindGuests adds what escapes a limit. HA passes on only the target of a request (API2/Qemu.pm migrate_vm), and the
// migration of a replicated guest first runs its job, at the job's own rate (PVE/Replication.pm).
func (a *Answer) mindGuests(g sourceGuests) {
	a.Workers = g.workers
	a.guests = g

	each := a.Network.Limit
	if a.Limit > 0 {
		each = max(a.Limit/Rate(max(g.workers, 1)), 1)
		if !g.managed || g.workers > 0 {
			a.DatacenterLimit = each
		}
	}
	if each == 0 || a.Verdict > preflight.Conditional {
		return
	}

	add := func(topic, text string) {
		a.Checks = append(a.Checks, preflight.Check{Topic: topic, Mark: preflight.Condition, Text: text})
	}

	if len(g.unthrottled) > 0 {
		remedy := "Its own lowest rate, 1 MB/s, is too high."
		if megabytes := int64(each) * 1024 / 1e6; megabytes > 0 {
			remedy = fmt.Sprintf("Limit it first: pvesr update JOB --rate %d", megabytes)
		}
		add("replication", fmt.Sprintf("A migration of %s first runs a replication job, which ignores bwlimit. %s", format.Few(g.unthrottled), remedy))
	}
	if g.unknown {
		add("guests", "The agent has not read all about the guests of "+a.Source+". Their replication jobs and HA's rebalancing may exceed the limit.")
	}
	if g.rebalance {
		add("rebalance", "HA may start another migration at any time (ha-auto-rebalance). Only the limit in datacenter.cfg holds for it.")
	}
}
