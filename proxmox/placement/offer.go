package placement

import (
	"net/netip"
	"slices"
)

// Offer is what one node has for guests. Sizes are in bytes.
type Offer struct {
	Node string `json:"node"`

	// Memory is nil, and CPUs is 0, unless the node has reported within the last minute.
	Memory *Memory `json:"memory,omitempty"`
	CPUs   int     `json:"cpus,omitempty"`

	// Storages has the storages that are active on the node, by name. It is empty if they are unknown.
	Storages []Space `json:"storages,omitempty"`

	// Host is nil unless the node's agent has told it.
	Host *Host `json:"host,omitempty"`
}

// Memory is the memory of a node.
type Memory struct {
	Total int64 `json:"total"`

	// Available is what the kernel can hand out without swapping. It does not include Cache.
	Available int64 `json:"available"`

	// Cache is the part of ZFS's cache that ZFS gives back on demand. It is 0 if that is unknown.
	Cache int64 `json:"cache,omitempty"`
}

// forGuests returns what more guests may take. The node keeps a part for its own programs, and for what QEMU needs besides
// the memory of each VM.
func (m *Memory) forGuests() int64 {
	const least, share = 1 << 30, 64

	return m.Available + m.Cache - max(least, m.Total/share)
}

// Space is a storage that is active on a node.
type Space struct {
	Name string `json:"name"`

	// Total is 0 if the storage does not tell its size. Free means nothing then.
	Total int64 `json:"total"`
	Free  int64 `json:"free"`
}

// Host is what only a node itself can read. An empty field is unknown, unless its comment says otherwise.
type Host struct {
	// Arch is x86_64 or aarch64.
	Arch string `json:"arch,omitempty"`

	// Vendor and Flags describe the processor, as /proc/cpuinfo does. Flags are in ascending order.
	Vendor string `json:"vendor,omitempty"`
	Flags  Flags  `json:"flags,omitempty"`

	// QEMU is the installed version, such as "10.0.2".
	QEMU string `json:"qemu,omitempty"`

	// QEMUServer is the installed version of Proxmox VE's package qemu-server, such as "9.2.6".
	QEMUServer string `json:"qemu_server,omitempty"`

	// Manager, HAManager and Container are the versions of pve-manager, pve-ha-manager and pve-container.
	Manager   string `json:"pve_manager,omitempty"`
	HAManager string `json:"pve_ha_manager,omitempty"`
	Container string `json:"pve_container,omitempty"`

	// Backup is nil if the node's vzdump.conf is unknown.
	Backup *BackupDefaults `json:"vzdump,omitempty"`

	// CloudInits has the numbers of the guests with a cloud-init drive on the node, for each kind of storage that it could list.
	CloudInits map[string][]int `json:"cloud_inits,omitempty"`

	// Bridges has the bridges and virtual networks that exist, in ascending order. It counts only with BridgesKnown.
	Bridges      []string `json:"bridges,omitempty"`
	BridgesKnown bool     `json:"bridges_known"`

	// Network is the migration network of datacenter.cfg, and Addresses has the node's addresses in it. Network is invalid if
	// none is set, or if the addresses are unknown.
	Network   netip.Prefix `json:"network,omitzero"`
	Addresses []netip.Addr `json:"addresses,omitempty"`
}

// BackupDefaults is what a node's vzdump.conf sets for the backup jobs that do not set it themselves.
type BackupDefaults struct {
	// Limit is in KiB/s, and 0 if there is none.
	Limit    int64 `json:"bwlimit,omitempty"`
	Fleecing bool  `json:"fleecing,omitempty"`
}

// Offer returns what a node offers. Everything is unknown for a node that c lacks.
func (c *Cluster) Offer(node string) Offer {
	if i := slices.IndexFunc(c.Offers, func(o Offer) bool { return o.Node == node }); i >= 0 {
		return c.Offers[i]
	}

	return Offer{Node: node}
}
