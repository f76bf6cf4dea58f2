package placement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// reasonWords has a few words for each Reason.
var reasonWords = map[Reason]string{
	Device:     "passed-through device",
	NotLive:    "no live migration",
	Disk:       "local storage",
	Image:      "local CD image",
	Snapshot:   "snapshot on local storage",
	Clone:      "linked clone on local storage",
	Borrowed:   "local disk that is named after another guest",
	IdleDrive:  "host drive in a snapshot or a pending change",
	FailedJob:  "its replication fails",
	OldMachine: "HA may choose a node with an older QEMU",
	OldNode:    "HA may choose a node with an older Proxmox VE",
	Snippet:    "local snippet, which other nodes may lack",
	Storage:    "storage that other nodes lack",
	Rule:       "HA rule",
	NoNode:     "no other node accepts guests",
	Stalled:    "the HA manager or an LRM does not work",
	Locked:     "locked, for example by a backup",
	Unread:     "not read yet",
	Offline:    "its node is not a cluster member",
	Moving:     "HA is moving it",
	Restarting: "HA has frozen it",
	InError:    "it is in the HA error state",
	Disarmed:   "HA is disarmed",
	Unplaced:   "the location of a storage",
	CephData:   "Ceph's data",
	NoReplica:  "no target has its replica",
	NoMemory:   "HA may choose a node with too little memory",
	NoSpace:    "HA may choose a node with too little space",
}

// String returns a clause or a few words, such as "pve4 has no bridge vmbr2" or "passed-through device".
func (o Obstacle) String() string {
	if words := o.storageLossWords(); words != "" {
		return words
	}
	if o.Node == "" {
		return cmp.Or(reasonWords[o.Reason], string(o.Reason))
	}

	switch o.Reason {
	case OtherCPU:
		return fmt.Sprintf("the CPU of %s does not match: it needs %s", o.Node, o.Name)
	case FewCPUs:
		return fmt.Sprintf("it has %d cores, and %s has %s", o.Need, o.Node, format.Count(int(o.Have), "CPU"))
	case OldQEMU:
		return fmt.Sprintf("the QEMU of %s is older than %s", o.Node, o.Name)
	case OldNode:
		return fmt.Sprintf("%s runs Proxmox VE %s, but the guest's identity needs %s or later", o.Node, o.Name, IdentitySince)
	case Inactive:
		return fmt.Sprintf("storage %s is not active on %s", o.Name, o.Node)
	case NoBridge:
		return fmt.Sprintf("%s has no bridge %s", o.Node, o.Name)
	case NoReplica:
		return o.Node + " has no replica of it"
	case NewDisk:
		return "its replica on " + o.Node + " lacks a disk that was added since"
	case JobRemoved:
		return "its replication job to " + o.Node + " is being removed"
	case NoSpace:
		return fmt.Sprintf("it needs %s of storage %s, and %s are left on %s", format.Bytes(o.Need), o.Name, format.Bytes(o.Have), o.Node)
	}

	return fmt.Sprintf("it needs %s of memory, and %s are left on %s", format.Bytes(o.Need), format.Bytes(o.Have), o.Node)
}

// factWords has the words for each fact of a target that can be unknown, in the order of an answer.
var factWords = []struct {
	fact  Reason
	words string
}{
	{NoMemory, "memory"},
	{FewCPUs, "number of CPUs"},
	{OtherCPU, "CPU type"},
	{OldQEMU, "QEMU version"},
	{Inactive, "storages"},
	{NoSpace, "disk space"},
	{NoBridge, "bridges"},
	{NoReplica, "replicas"},
	{FailedJob, "whether its replication works again"},
	{NewDisk, "whether the replica has all disks"},
	{DisabledJob, "the old replica of a disabled job"},
	{OtherVendor, "another vendor's CPU"},
	{OldMachine, "the older QEMU"},
	{OldServer, "a qemu-server that may be older"},
	{OldNode, "a Proxmox VE that may be older"},
	{ThinDisk, "whether its thin disks fit"},
	{Leftover, "a possible leftover cloud-init volume"},
}

// Fact names what a Gap with the reason leaves unchecked, such as "bridges".
func (r Reason) Fact() string {
	for _, f := range factWords {
		if f.fact == r {
			return f.words
		}
	}

	return cmp.Or(ownFactWords[r], Obstacle{Reason: r}.String())
}

// ownFactWords has the words for what can be unknown about a guest itself.
var ownFactWords = map[Reason]string{
	Unread:    "the configuration",
	Rule:      "an HA rule that names a stopped guest",
	Storage:   "a storage of an unknown kind",
	HugePages: "free huge pages",
	NUMA:      "the NUMA nodes of the host",
	Setting:   "settings that may depend on the host",
}

// GapWords lists what some gaps leave open: "memory and bridges on pve3 and pve4; the configuration".
func GapWords(gaps []Gap) string {
	var facts, nodes, own []string
	for _, f := range factWords {
		if slices.ContainsFunc(gaps, func(g Gap) bool { return g.Node != "" && g.Fact == f.fact }) {
			facts = append(facts, f.words)
		}
	}

	for _, g := range gaps {
		switch {
		case g.Node != "":
			nodes = append(nodes, g.Node)
		case g.Name != "":
			own = append(own, "the setting "+g.Name)
		default:
			own = append(own, g.Fact.Fact())
		}
	}
	slices.Sort(nodes)
	slices.Sort(own)

	parts := slices.Compact(own)
	if len(nodes) > 0 {
		parts = slices.Insert(parts, 0, format.List(facts)+" on "+format.Few(slices.Compact(nodes)))
	}

	return strings.Join(parts, "; ")
}
