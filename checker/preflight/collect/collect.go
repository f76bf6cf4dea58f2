// Package collect collects what a node knows about migrations: the settings of Proxmox VE, the interfaces that
// migrations and links leave through, and what the history shows for the node's earlier jobs. It only reads.
package collect

import (
	"context"
	"io/fs"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Node is what the agent of a node has.
type Node struct {
	Report  *checker.Report
	History *history.History
	Proxmox *proxmox.Snapshot // nil: the agent does not follow Proxmox VE
	Root    fs.FS             // the root directory, for the logs of tasks

	Resolver corosync.Resolver // for the names of nodes and servers; nil: that of this host
}

// Facts returns the node's facts.
func (n Node) Facts(ctx context.Context) *migrate.Facts {
	f := &migrate.Facts{Node: n.Report.Node.Name, Settings: n.settings(), Hosts: n.hosts(ctx)}
	host, err := netdev.Take()
	if err != nil {
		host = &netdev.Snapshot{} // The ports are then unknown.
	}
	f.Ways = ways(host, n.Report, f)

	if n.Proxmox == nil {
		return f
	}

	index, since := readIndex(n.Root), n.Report.At.Add(-history.MaxAge)
	f.Jobs, f.Failures = readJobs(n.Root, index, since), readFailures(n.Root, index, since)
	for i := range f.Jobs {
		f.Jobs[i].Effect = n.effect(f.Jobs[i])
	}

	f.Schedule = n.schedule(ctx, host)
	f.RunningUnknown = !n.Proxmox.Known(proxmox.PartTasks)
	for _, t := range n.Proxmox.Tasks {
		if t.Running == proxmox.Yes {
			f.Running = append(f.Running, t.String())
		}
	}

	return f
}

func (n Node) settings() migrate.Settings {
	if n.Proxmox == nil {
		// The agent may have been told not to read the files of Proxmox VE.
		if _, err := fs.Stat(n.Root, "var/lib/pve-cluster"); err == nil {
			return migrate.Settings{Origin: migrate.Unread}
		}

		return migrate.Settings{Origin: migrate.Assumed}
	}

	m := n.Proxmox.Migration
	if !m.Known {
		return migrate.Settings{Origin: migrate.Unread}
	}

	return migrate.Settings{
		Origin: migrate.Read, Network: m.Network, Insecure: m.Insecure, Limit: migrate.Rate(m.Limit),
		ReplicationApart: m.ReplicationApart, ReplicationNetwork: m.ReplicationNetwork,
	}
}

// hosts returns the addresses of the nodes' host names. Like Proxmox VE, it asks pmxcfs first, and then the resolver.
func (n Node) hosts(ctx context.Context) map[string]netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	nodes := n.Report.Cluster.Nodes
	addresses := make([]netip.Addr, len(nodes))

	var lookups sync.WaitGroup
	for i, node := range nodes {
		if n.Proxmox != nil {
			member, _ := n.Proxmox.Node(node.Name)
			addresses[i] = member.IP
		}
		if !addresses[i].IsValid() {
			lookups.Go(func() { addresses[i] = n.lookUp(ctx, node.Name) })
		}
	}
	lookups.Wait()

	hosts := map[string]netip.Addr{}
	for i, a := range addresses {
		if a.IsValid() {
			hosts[nodes[i].Name] = a
		}
	}

	return hosts
}

// lookUp returns the first address of a name that other nodes can reach, or an invalid one.
func (n Node) lookUp(ctx context.Context, name string) netip.Addr {
	resolver := n.Resolver
	if resolver == nil {
		resolver = net.DefaultResolver
	}

	addresses, _ := resolver.LookupNetIP(ctx, "ip", name) // The answer says that the address is unknown.
	for _, a := range addresses {
		if !a.IsLoopback() {
			return a.Unmap()
		}
	}

	return netip.Addr{}
}
