package agent

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// This file finds the nodes and guests that are the servers of the storages and of the QDevice.

// maxToldAddresses is the number of addresses above which a node tells none.
const maxToldAddresses = 64

// nodeAddresses is the part of a node's document by which the others see whether it is a server.
type nodeAddresses struct {
	// Addresses is empty if they are unknown.
	Addresses []netip.Addr `json:"addresses,omitempty"`
}

// addressesToTell returns those of this node's addresses that other nodes could use.
func addressesToTell(all []netip.Addr) nodeAddresses {
	usable := slices.DeleteFunc(slices.Clone(all), func(a netip.Addr) bool { return !a.IsGlobalUnicast() })
	if len(usable) > maxToldAddresses {
		return nodeAddresses{}
	}

	return nodeAddresses{usable}
}

// parseAddresses returns the addresses in a peer's document; none if they are invalid.
func parseAddresses(data []byte) []netip.Addr {
	var told nodeAddresses
	if json.Unmarshal(data, &told) != nil {
		return nil
	}

	return told.Addresses
}

// evidence collects what shows where the servers are. inventories are those that still hold.
func (c *capacity) evidence(job *capacityJob, inventories map[string]*proxmox.Inventory) *placement.Evidence {
	e := &placement.Evidence{Servers: job.servers, Sites: job.storageSites, Addresses: map[string][]netip.Addr{}}

	for _, n := range job.pve.Nodes {
		told := c.parsed[n.ID].addresses
		if n.Name == job.pve.View {
			told = job.addresses.Addresses
		}
		if len(told) > 0 && inventories[n.Name] != nil {
			e.Told = append(e.Told, n.Name)
		}

		e.Addresses[n.Name] = append(slices.Clone(told), n.IP)
		if job.plan == nil {
			continue
		}
		for _, ring := range job.plan.addresses {
			if ring.Node == n.ID {
				e.Addresses[n.Name] = append(e.Addresses[n.Name], ring.Addr)
			}
		}
	}

	for _, m := range job.pve.CephMonitors {
		e.CephMonitors = append(e.CephMonitors, m.Address)
	}
	if s := job.report.Standing; s != nil {
		e.CephKnown = s.Ceph.DataExamined()
	}

	return e
}

// unknownStorages reports names in the setting 'sites' that no shared storage has.
func unknownStorages(sites map[string]string, storages []placement.SharedStorage) (all []corosync.Problem) {
	const file = "/etc/pve/storage.cfg"

	for _, name := range slices.Sorted(maps.Keys(sites)) {
		if !slices.ContainsFunc(storages, func(s placement.SharedStorage) bool { return s.Name == name }) {
			all = append(all, corosync.Problem{
				File: file, Key: "sites", Reason: fmt.Sprintf("quorumwatch's setting 'sites' names %q, which is not a shared storage in %s", name, file),
				Hint: "correct the name there: 'pvesm status' lists the storages",
			})
		}
	}

	return all
}
