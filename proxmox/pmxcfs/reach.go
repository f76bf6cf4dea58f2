package pmxcfs

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// choice is the other nodes to which a guest could go, and the reason that last took some of them away.
type choice struct {
	nodes []string
	limit placement.Reason
	doubt placement.Reason
}

// others returns a choice of all nodes but one.
func (o *offers) others(own string) choice {
	return choice{nodes: slices.DeleteFunc(slices.Clone(o.nodes), func(node string) bool { return node == own })}
}

// keep removes the nodes that are not allowed.
func (c *choice) keep(reason placement.Reason, allowed []string) {
	c.drop(reason, func(node string) bool { return !slices.Contains(allowed, node) })
}

func (c *choice) drop(reason placement.Reason, forbidden func(node string) bool) {
	before := len(c.nodes)
	if c.nodes = slices.DeleteFunc(c.nodes, forbidden); len(c.nodes) < before {
		c.limit = reason
	}
}

// keepStorage removes the nodes that lack a storage.
func (c *choice) keepStorage(s storage) {
	if s.nodes != nil {
		c.keep(placement.Storage, s.nodes)
	}
}

// keepSnippet removes the nodes that lack the storage of a snippet. On a local storage, each node has its own files.
func (c *choice) keepSnippet(s storage) {
	c.keepStorage(s)
	if !s.shared {
		c.doubt = placement.Snippet
	}
}

func (c *choice) reach() placement.Reach {
	r := placement.Reach{Limit: c.limit, Doubt: c.doubt}
	if c.limit != "" && len(c.nodes) > 0 {
		r.Nodes = c.nodes
	}

	return r
}

// narrowStart removes the nodes on which a guest could not start as they are. n is nil if its needs are unknown.
func (o *offers) narrowStart(c *choice, g *proxmox.Guest, n *needs) {
	if n == nil {
		c.keep(placement.Unread, nil)
		return
	}

	if n.hardware {
		c.keep(placement.Device, nil)
	}
	if n.commonDevice {
		c.doubt = placement.Device
	}
	o.narrowCommon(c, n)

	// A VM does not start from a storage that no longer allows its content (QemuServer.pm check_volume_storage_type).
	if g.Kind == proxmox.VM && o.refusesContent(g, n) {
		c.keep(placement.Storage, nil)
	}

	for _, name := range n.snippets {
		c.keepSnippet(o.storages[name])
	}

	for _, v := range n.volumes {
		s := o.storages[v.storage]
		switch {
		case s.shared, v.generated:
		case s.foreign():
			c.doubt = placement.Storage
		case v.replicated && !v.borrowedBy(g.ID):
			c.keep(placement.Disk, o.replicas(g.ID))
		default:
			c.keep(placement.Disk, nil)
		}
		c.keepStorage(s)
	}

	if n.lock != "" && !slices.Contains(removedLocks, n.lock) {
		c.doubt = placement.Locked
	}
}

// refusesContent reports whether storage.cfg forbids one of the volumes with which a guest runs.
func (o *offers) refusesContent(g *proxmox.Guest, n *needs) bool {
	return slices.ContainsFunc(n.volumes, func(v volume) bool { return o.storages[v.storage].refuses(g.Kind, v) })
}

// removedLocks are those that the manager removes after a fence (HA/Manager.pm fence_recovery_cleanup).
var removedLocks = []string{"backup", "mounted", "migrate", "clone", "rollback", "snapshot", "snapshot-delete", "suspending", "suspended"}

// narrowCommon removes the nodes that lack what both a start and a migration need.
func (o *offers) narrowCommon(c *choice, n *needs) {
	for _, name := range n.mappings {
		c.keep(placement.Device, o.mappings[name])
	}
	if n.hook != "" {
		c.keepSnippet(o.storages[n.hook])
	}
}

// The kinds of local storage whose volumes a migration copies, and those with which a container keeps its snapshots.
var (
	copiedKinds   = []string{"dir", "btrfs", "zfspool", "lvmthin", "lvm"}
	snapshotKinds = []string{"btrfs", "zfspool"}
)

// narrowMove removes the nodes to which HA cannot migrate a guest. HA passes --force and --with-local-disks
// (HA/Resources/PVEVM.pm), so a local disk needs no replica.
func (o *offers) narrowMove(c *choice, g *proxmox.Guest, n *needs) {
	switch {
	case n.bound:
		c.keep(placement.Device, nil)
	case n.idleDrive && g.Kind == proxmox.VM:
		c.keep(placement.IdleDrive, nil)
	case n.hardware:
		c.doubt = placement.Device
	}
	o.narrowCommon(c, n)

	// A guest runs on when its storage no longer allows its content, but no migration begins (QemuServer.pm
	// check_storage_availability, LXC/Migrate.pm prepare).
	if o.refusesContent(g, n) {
		c.keep(placement.Storage, nil)
	}

	for _, v := range slices.Concat(n.volumes, n.idle) {
		s := o.storages[v.storage]
		c.keepStorage(s)

		switch {
		case s.shared, v.generated:
		case s.foreign():
			c.doubt = placement.Storage
		case v.image:
			c.keep(placement.Image, nil)
		case v.linked:
			c.keep(placement.Clone, nil)
		case v.borrowedBy(g.ID):
			c.keep(placement.Borrowed, nil)
		case !slices.Contains(copiedKinds, s.kind):
			c.keep(placement.Disk, nil)
		case !v.snapshot, g.Kind == proxmox.Container && slices.Contains(snapshotKinds, s.kind):
		case g.Kind == proxmox.VM && v.replicated:
			c.keep(placement.Snapshot, o.replicas(g.ID))
		default:
			c.keep(placement.Snapshot, nil)
		}
	}
}

// needsOf returns what a guest asks of the other nodes.
func (o *offers) needsOf(g *proxmox.Guest, n *needs) placement.Needs {
	start, move := o.others(g.Node), o.others(g.Node)
	o.narrowStart(&start, g, n)
	o.narrowMove(&move, g, n)

	return placement.Needs{
		Start:       start.reach(),
		Move:        move.reach(),
		Cold:        n.cold || slices.ContainsFunc(n.mappings, func(name string) bool { return !o.liveMappings[name] }),
		Lock:        n.lock,
		LocalDisks:  slices.ContainsFunc(n.volumes, func(v volume) bool { return !v.image && o.storages[v.storage].unshared() }),
		Foreign:     o.onUnknownStorage(n),
		Unthrottled: slices.ContainsFunc(o.jobs[g.ID], func(job placement.Replica) bool { return job.Rate == 0 && !job.Removed }),
	}
}

// onUnknownStorage reports whether a guest has a volume on a foreign storage, or a snippet on one that is not defined.
func (o *offers) onUnknownStorage(n *needs) bool {
	foreign := func(v volume) bool { return o.storages[v.storage].foreign() }
	undefined := func(name string) bool { return name != "" && !o.storages[name].defined() }

	return slices.ContainsFunc(slices.Concat(n.volumes, n.idle), foreign) || slices.ContainsFunc(n.snippets, undefined) || undefined(n.hook)
}

// groupByNeeds groups the guests whose configuration was read. Snapshot.Settle adds what HA does with them.
func (o *offers) groupByNeeds(guests []proxmox.Guest, known map[int]guest) []placement.Group {
	shared := map[string]*placement.Needs{fmt.Sprint(placement.Needs{}): nil}

	var grouper placement.Grouper
	for i := range guests {
		g := &guests[i]
		if known[g.ID].needs == nil {
			continue
		}

		needs := o.needsOf(g, known[g.ID].needs)
		key := fmt.Sprint(needs)
		if _, seen := shared[key]; !seen {
			shared[key] = &needs
		}
		grouper.Add(g.SID(), placement.Situation{Needs: shared[key]})
	}

	return grouper.Groups
}
