package migrate

import (
	"cmp"
	"fmt"
	"slices"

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

	// sources has the nodes that the guests leave.
	sources []string

	// jobs has the replication jobs that the migrations may run first, and copies the disks whose storage has its own limit.
	jobs, copies []transfer

	// unknown says that the guests are unknown, so HA may move any number.
	unknown bool
}

// transfer is data of a guest for which the limit in datacenter.cfg does not hold.
type transfer struct {
	guest   string
	managed bool
	storage string // empty for a replication job
	limit   Rate   // 0: none
}

// above returns those of some transfers that may be faster than a rate.
func above(all []transfer, rate Rate) []transfer {
	return slices.DeleteFunc(slices.Clone(all), func(t transfer) bool { return t.limit > 0 && t.limit <= rate })
}

func guestsOf(all []transfer) string {
	var ids []string
	for _, t := range all {
		ids = append(ids, t.guest)
	}

	return format.Few(slices.Compact(ids))
}

// addTransfers notes those of a guest that goes to any of some nodes. d is nil if its size is unknown.
func (t *traffic) addTransfers(m placement.Move, d *placement.Demand, targets []string) {
	if d = cmp.Or(d, &placement.Demand{}); m.Unthrottled && len(d.Replicas) == 0 {
		t.jobs = append(t.jobs, transfer{guest: m.ID})
	}

	replicas := 0
	for _, job := range d.Replicas {
		if slices.Contains(targets, job.Node) && !job.Removed {
			replicas++
			t.jobs = append(t.jobs, transfer{guest: m.ID, limit: Rate(job.Rate)})
		}
	}

	for _, v := range d.Volumes {
		if byJob := v.Replicated && replicas == len(targets); v.Limit != 0 && !byJob {
			t.copies = append(t.copies, transfer{guest: m.ID, managed: m.Managed, storage: v.Storage, limit: Rate(max(v.Limit, 0))})
		}
	}
}

// trafficOf returns the traffic of the guests that have a target.
func (c *Case) trafficOf(going []placement.Move) (t traffic) {
	if c.placement == nil {
		return traffic{unknown: true, sources: namesOf(c.from)}
	}

	t.rebalance = c.placement.Rebalance && c.placement.Disarm == ""
	managed, demands := map[string]int{}, c.placement.DemandsByID()
	for _, m := range going {
		if m.Managed {
			managed[m.Node]++
		}

		targets := namesOf(c.to)
		if m.To != "" {
			targets = []string{m.To}
		}
		t.sources = append(t.sources, m.Node)
		t.addTransfers(m, demands[m.ID], targets)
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
func (c *Case) mindGuests(a *Answer) {
	t := a.traffic
	jobsTakeTheWay := c.checkReplicationNetwork(a)

	var each Rate // that one transfer may have
	switch {
	case a.Limit > 0:
		each = max(a.Limit/Rate(max(t.most, 1)), 1)
		if !t.unknown {
			a.DatacenterLimit = each
		}
	case a.limited:
		each = max(a.Network.Limit, c.provenRate()/Rate(max(t.atOnce, 1)))
	default:
		return
	}

	if fast := above(t.jobs, each); len(fast) > 0 && jobsTakeTheWay {
		remedy := "The lowest rate that a job accepts, 1 MB/s, is too high."
		if megabytes := int64(each) * 1024 / 1e6; megabytes > 0 {
			remedy = fmt.Sprintf("Limit it first: pvesr update JOB --rate %d", megabytes)
		}
		a.add("replication", preflight.Condition, "A migration of %s first runs a replication job, which ignores bwlimit and has %s. %s",
			guestsOf(fast), fast[0].limitWords(), remedy)
	}

	// The option --bwlimit of root replaces the limit of a storage (PVE/Storage.pm get_bandwidth_limit).
	fast := slices.DeleteFunc(above(t.copies, each), func(t transfer) bool { return a.Limit > 0 && !t.managed })
	if len(fast) > 0 {
		a.add("storage", preflight.Condition, "Storage %s has %s, which replaces that of datacenter.cfg for the disks of %s. Set migration=%d in its bwlimit first.",
			fast[0].storage, fast[0].limitWords(), guestsOf(fast), int64(each))
	}

	if t.rebalance {
		a.add("rebalance", preflight.Condition, "HA may start another migration at any time (ha-auto-rebalance). Only the limit in datacenter.cfg applies to such a migration.")
	}
}

func (t transfer) limitWords() string {
	switch {
	case t.limit > 0:
		return "a limit of " + t.limit.String()
	case t.storage != "":
		return "the limit 0 (none)"
	}

	return "no limit"
}

// checkReplicationNetwork judges the network of the replication jobs, if they have their own. It reports whether they
// leave through the ports of the migration, so that its proven rate holds for them.
func (c *Case) checkReplicationNetwork(a *Answer) bool {
	settings := c.facts.Settings
	if !settings.ReplicationApart || len(a.traffic.jobs) == 0 {
		return true
	}

	// The same question, with the way of replication in place of that of migrations.
	other := *c
	other.facts = &Facts{Settings: Settings{Origin: settings.Origin, Network: settings.ReplicationNetwork}, Hosts: c.facts.Hosts, Ways: map[string]Way{}}

	samePorts := len(c.farEnd()) > 0
	for _, n := range c.farEnd() {
		way := c.facts.Ways[n.Name]
		other.facts.Ways[n.Name] = Way{Migration: way.Replication, Links: way.Links}
		samePorts = samePorts && compare(way.Migration, way.Replication) >= SharesPort
	}

	network := "the network of the host names"
	if settings.ReplicationNetwork.IsValid() {
		network = settings.ReplicationNetwork.String()
	}
	text := fmt.Sprintf("A migration of %s first runs a replication job over %s, for which no safe rate is known.", guestsOf(a.traffic.jobs), network)

	links := other.links()
	switch i := slices.IndexFunc(links, Link.Shared); {
	case i >= 0 && !(samePorts && a.Links[i].Shared()):
		a.add("replication", preflight.Condition, "%s Link %d shares its %s.", text, links[i].Number, sharedPart(links[i].Shares))
	case samePorts:
		return true
	case !other.apart(links):
		a.add("replication", preflight.Unseen, "%s It is unknown whether a Corosync link shares a port or an uplink with that network.", text)
	}

	return false
}
