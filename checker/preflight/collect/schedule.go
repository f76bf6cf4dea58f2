package collect

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// schedule returns the jobs that use the network, or nil if they are unknown.
func (n Node) schedule(ctx context.Context, host *netdev.Snapshot) *migrate.Schedule {
	if n.Proxmox.Placement == nil || !n.Proxmox.Known(proxmox.PartGuests) { // /etc/pve may hang.
		return nil
	}

	read, err := pmxcfs.ReadSchedule(n.Root)
	if err != nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	s := &migrate.Schedule{Jobs: []migrate.Scheduled{}, BackupLimit: migrate.Rate(read.BackupLimit)}
	storages := n.Proxmox.Placement.Storages

	for _, job := range read.Jobs {
		found := migrate.Scheduled{Load: job.Load, ID: job.ID, Limit: migrate.Rate(job.Limit), Own: job.Own}

		if job.Load == proxmox.Backup {
			k := slices.IndexFunc(storages, func(s placement.SharedStorage) bool { return s.Name == job.Storage })
			if k < 0 {
				continue
			}
			found.Fleecing, found.PBS, found.Node = job.Fleecing, storages[k].Kind == "pbs", job.Node
			found.WithVMs, found.WithContainers = n.nodesWith(&job, proxmox.VM), n.nodesWith(&job, proxmox.Container)
			if servers := storages[k].Servers; len(servers) > 0 {
				found.Via = toward(host, netip.Addr{}, n.lookUp(ctx, servers[0]))
			}
		}

		s.Jobs = append(s.Jobs, found)
	}

	return s
}

// nodesWith returns the nodes on which a backup job covers a guest of some kind.
func (n Node) nodesWith(job *proxmox.ScheduledJob, kind proxmox.GuestKind) (nodes []string) {
	for i := range n.Proxmox.Guests {
		if g := &n.Proxmox.Guests[i]; g.Kind == kind && !slices.Contains(nodes, g.Node) && job.Covers(g) {
			nodes = append(nodes, g.Node)
		}
	}
	slices.Sort(nodes)

	return nodes
}
