package placement

import (
	"strings"
	"time"
)

// Demand is the size of one guest, and what it takes from the node that runs it. Sizes are in bytes.
type Demand struct {
	// ID is that of HA, such as "vm:100".
	ID string `json:"id"`

	// Name is empty for a reader who may not see it.
	Name string `json:"name,omitempty"`

	// Memory is the configured maximum. It is 0 if that is unknown.
	Memory int64 `json:"memory,omitempty"`

	// Used is the memory that the guest occupies on its node now. It is 0 if that is unknown.
	Used int64 `json:"used,omitempty"`

	// CPUs is sockets times cores. It is 0 for a container, which starts on a node with fewer CPUs, too.
	CPUs int `json:"cpus,omitempty"`

	// Arch is x86_64 or aarch64, as in Host. It is empty for a VM that has the architecture of its node.
	Arch string `json:"arch,omitempty"`

	// CPU is zero for a container, and for a VM without KVM. Any processor runs these.
	CPU CPU `json:"cpu,omitzero"`

	// Machine is the version to which the machine type is pinned, such as "9.2". It is empty for the newest that QEMU has.
	Machine string `json:"machine,omitempty"`

	// QEMU is the version that runs the VM, such as "10.0.2". It is empty if that is unknown.
	QEMU string `json:"qemu,omitempty"`

	// Identity says that its configuration has a uid, and Pending that it has changes which apply when the guest stops.
	Identity bool `json:"identity,omitempty"`
	Pending  bool `json:"pending,omitempty"`

	// Started is when the process of the guest began, by the clock of its node. It is zero if that is unknown.
	Started time.Time `json:"-"`

	Volumes []Volume `json:"volumes,omitempty"`

	// Bridges has the bridges and virtual networks of its network devices.
	Bridges []string `json:"bridges,omitempty"`

	// MACs has the addresses of these devices, in lower case.
	MACs []string `json:"-"`

	// Replicas has its replication jobs.
	Replicas []Replica `json:"replicas,omitempty"`

	// NewestDisk is when the guest got the last of the disks that its jobs copy.
	NewestDisk Addition `json:"-"`

	// CloudInit is the kind of local storage that has its cloud-init drive, as in Host. It is empty if it has none there.
	CloudInit string `json:"cloud_init,omitempty"`

	// Unchecked has the settings that may depend on the node, and with which no Offer is compared.
	Unchecked []Gap `json:"unchecked,omitempty"`
}

// Addition is when a disk came into a configuration.
type Addition struct {
	At time.Time

	// Seen says that the agent saw the configuration without the disk. Otherwise the disk may be older.
	Seen bool
}

// CPU is the processor that a VM is configured to see.
type CPU struct {
	// Type is the name in the configuration, such as "host" or "x86-64-v2-AES".
	Type string   `json:"type"`
	Base BaseKind `json:"base"`

	// Flags has the flags that the VM needs besides those of Base, in ascending order. They are spelled as in Host.
	Flags Flags `json:"flags,omitempty"`
}

// Flags are the features of a processor. They are one text in JSON, because a Report may have those of thousands of VMs.
type Flags []string

// MarshalText separates the flags with spaces.
func (f Flags) MarshalText() ([]byte, error) { return []byte(strings.Join(f, " ")), nil }

// UnmarshalText reads what MarshalText wrote.
func (f *Flags) UnmarshalText(text []byte) error {
	*f = strings.Fields(string(text))
	return nil
}

// BaseKind says where a virtual processor gets its flags from.
type BaseKind string

// The kinds.
const (
	// GenericCPU has only flags that every processor with KVM has.
	GenericCPU BaseKind = "generic"

	// HostCPU has the flags of the node on which the VM was started. It starts anywhere, and QEMU does not check the target
	// of a migration.
	HostCPU BaseKind = "host"

	// NamedCPU is a model such as Skylake-Server, whose flags only QEMU knows. They are among those of the node that runs
	// the VM, and QEMU refuses to start without one.
	NamedCPU BaseKind = "named"
)

// Volume is what a guest has on one storage, as far as it is of one kind.
type Volume struct {
	Storage string `json:"storage"`

	// Size is the sum of the configured sizes. Unsized says that a volume states none, such as an unused disk.
	Size    int64 `json:"size,omitempty"`
	Unsized bool  `json:"unsized,omitempty"`

	// Local says that a migration copies it. Otherwise the storage only has to be active on the target.
	Local bool `json:"local,omitempty"`

	// Replicated says that it is local, and that the guest's replication jobs copy it.
	Replicated bool `json:"replicated,omitempty"`

	// Idle says that only a migration needs it, and a start does not: it is unused, or belongs to a snapshot.
	Idle bool `json:"idle,omitempty"`

	// Thin says that it is local, and that its copy takes only the space that is in use. That is unknown.
	Thin bool `json:"thin,omitempty"`

	// Limit is the storage's own limit for the copy, in KiB/s, or NoLimit. It is 0 if that of datacenter.cfg holds.
	Limit int64 `json:"bwlimit,omitempty"`
}

// NoLimit is the Limit of a storage that lifts the limit of datacenter.cfg.
const NoLimit = -1

// Replica is the copy that a replication job keeps on another node.
type Replica struct {
	Node string `json:"node"`

	// Disabled says that the job no longer runs, so that its copy only gets older.
	Disabled bool `json:"disabled,omitempty"`

	// Removed says that the job is marked for removal. Its state and its copy no longer count.
	Removed bool `json:"removed,omitempty"`

	// Rate is the job's limit in KiB/s, or 0.
	Rate int64 `json:"rate,omitempty"`

	// Known says that the guest's node has told the state of the job. Otherwise the fields below are zero.
	Known bool `json:"known"`

	// Synced is when the last successful run began. It is zero if there was none, so that there is no copy.
	Synced time.Time `json:"synced,omitzero"`

	// Failures is the number of runs that have failed since.
	Failures int `json:"failures,omitempty"`

	// Lacks says that the guest has got a disk since Synced, and MayLack that it may have.
	Lacks   bool `json:"lacks_disk,omitempty"`
	MayLack bool `json:"may_lack_disk,omitempty"`
}

// DemandsByID returns the Demands by their ids.
func (c *Cluster) DemandsByID() map[string]*Demand {
	demands := make(map[string]*Demand, len(c.Demands))
	for i := range c.Demands {
		demands[c.Demands[i].ID] = &c.Demands[i]
	}

	return demands
}

// Names returns the names of the guests that have one, by their ids.
func (c *Cluster) Names() map[string]string {
	names := make(map[string]string, len(c.Demands))
	for k := range c.Demands {
		names[c.Demands[k].ID] = c.Demands[k].Name
	}

	return names
}
