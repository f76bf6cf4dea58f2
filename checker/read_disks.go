package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// NodeDisk is the faulty system disk of a node.
type NodeDisk struct {
	Node NodeRef `json:"node"`
	Disk
}

// readDisks returns the system disks that have a fault: this node's, and those in current bulletins.
func readDisks(f *facts) (disks []NodeDisk) {
	if own := ownDisk(f); own.Fault != "" && f.local.ID != 0 {
		disks = append(disks, NodeDisk{f.ref(f.local.ID), own})
	}

	for _, v := range f.views {
		if fault := numbered(diskFaults, v.Disk.Fault); fault != "" && f.node(v.Node) != nil && f.current(v) {
			disks = append(disks, NodeDisk{f.ref(v.Node), Disk{fault, v.Disk.Free}})
		}
	}
	slices.SortFunc(disks, func(a, b NodeDisk) int { return strings.Compare(a.Node.Name, b.Node.Name) })

	return disks
}

// ownDisk adds the log to what the file system shows. After one failed write, pmxcfs refuses all others until it is
// restarted (pmxcfs/database.c, memdb.c).
func ownDisk(f *facts) Disk {
	disk, failed := f.in.Disk, f.in.FenceLog.DiskError

	// On a full disk the journal may miss the restart. A later status of the LRM shows it, too.
	lrm, _ := f.in.Proxmox.HA.LRM(f.ownName)
	stopped := !failed.IsZero() && !lrm.Stamp.After(failed.Add(proxmox.LRMRound))

	switch {
	case !stopped || disk.Fault.stopsPmxcfs():
	case disk.Fault == DiskLow && disk.Free == 0:
		disk.Fault = DiskFull
	default:
		disk.Fault = DiskFailed
	}

	return disk
}

// diskOf returns the fault of a node's system disk, or "".
func (f *facts) diskOf(node uint32) DiskFault {
	if k := slices.IndexFunc(f.disks, func(d NodeDisk) bool { return d.Node.ID == node }); k >= 0 {
		return f.disks[k].Fault
	}

	return ""
}

// diskCauses are the causes of a countdown that a disk explains.
var diskCauses = map[DiskFault]proxmox.FenceCause{
	DiskFull:   proxmox.FenceDiskFull,
	DiskFrozen: proxmox.FenceDiskFrozen,
	DiskFailed: proxmox.FenceDiskFailed,
}

// belowPmxcfs returns the disk as the cause of this node's countdown, if the given cause is only its symptom.
func belowPmxcfs(f *facts, cause proxmox.FenceCause) proxmox.FenceCause {
	symptoms := []proxmox.FenceCause{
		proxmox.FencePmxcfsHung, proxmox.FencePmxcfsStopped, proxmox.FenceLRMBlocked, proxmox.FenceCRMBlocked,
		proxmox.FenceRepaired, proxmox.FenceUnrenewed,
	}
	if disk, faulty := diskCauses[f.diskOf(f.local.ID)]; faulty && slices.Contains(symptoms, cause) {
		return disk
	}

	return cause
}

// afterDisk corrects the cause of a countdown in the moment after the repair of the disk, in which pmxcfs still seems to hang.
func (own *ownState) afterDisk(f *facts, cause proxmox.FenceCause) proxmox.FenceCause {
	const answersWithin = 3 * time.Second

	switch disk, faulty := diskCauses[f.diskOf(f.local.ID)]; {
	case faulty && cause == disk:
		own.diskAt = f.now
	case cause == proxmox.FencePmxcfsHung && f.within(own.diskAt, answersWithin):
		return proxmox.FenceRepaired
	}

	return cause
}

// DiskBulletin returns what the reporting node tells its peers about its system disk.
func (r *Report) DiskBulletin() mesh.Disk {
	if r.Standing == nil {
		return mesh.Disk{}
	}

	for _, d := range r.Standing.Disks {
		if d.Node.ID == r.Node.ID {
			return mesh.Disk{Fault: numberOf(diskFaults, d.Fault), Free: d.Free}
		}
	}

	return mesh.Disk{}
}
