package facts

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// readDisks returns the system disks that have a fault: this node's, and those in current bulletins. A frozen disk
// can silence the agent of its node, so a disk of the last Step keeps its fault until that agent reports again.
func readDisks(f *Facts, prev []checker.NodeDisk) (disks []checker.NodeDisk) {
	if own := ownDisk(f); own.Fault != "" && f.Local.ID != 0 {
		disks = append(disks, checker.NodeDisk{Node: f.Ref(f.Local.ID), Disk: own})
	}

	for _, v := range f.Views {
		if fault := numbered(checker.DiskFaults, v.Disk.Fault); fault != "" && f.Node(v.Node) != nil && f.Current(v) {
			disks = append(disks, checker.NodeDisk{Node: f.Ref(v.Node), Fault: fault, Free: v.Disk.Free})
		}
	}
	for _, d := range prev {
		if p := f.Peer(d.Node.ID); len(f.Nodes) == 0 || (p != nil && !f.Current(p.View)) {
			disks = append(disks, d)
		}
	}
	slices.SortFunc(disks, func(a, b checker.NodeDisk) int { return strings.Compare(a.Node.Name, b.Node.Name) })

	return disks
}

// ownDisk adds the log to what the file system shows. After one failed write, pmxcfs refuses all others until it is
// restarted (pmxcfs/database.c, memdb.c).
func ownDisk(f *Facts) checker.Disk {
	disk, failed := f.In.Disk, f.In.FenceLog.DiskError

	// On a full disk, the journal may miss the restart of pmxcfs. A later write by the LRM also shows that pmxcfs works again.
	lrm, _ := f.In.Proxmox.HA.LRM(f.OwnName)
	stopped := !failed.IsZero() && !lrm.Stamp.After(failed.Add(proxmox.LRMRound))

	switch {
	case !stopped || disk.Fault.StopsPmxcfs():
	case disk.Fault == checker.DiskLow && disk.Free == 0:
		disk.Fault = checker.DiskFull
	default:
		disk.Fault = checker.DiskFailed
	}

	return disk
}

// DiskOf returns the fault of a node's system disk, or "".
func (f *Facts) DiskOf(node uint32) checker.DiskFault {
	if k := slices.IndexFunc(f.Disks, func(d checker.NodeDisk) bool { return d.Node.ID == node }); k >= 0 {
		return f.Disks[k].Fault
	}

	return ""
}

// diskCauses are the causes of a countdown that a disk explains.
var diskCauses = map[checker.DiskFault]proxmox.FenceCause{
	checker.DiskFull:   proxmox.FenceDiskFull,
	checker.DiskFrozen: proxmox.FenceDiskFrozen,
	checker.DiskFailed: proxmox.FenceDiskFailed,
}

// belowPmxcfs returns the faulty disk as the cause of this node's countdown, if the given cause is only its symptom. Restarting the
// daemon that seems to hang would not help.
func belowPmxcfs(f *Facts, cause proxmox.FenceCause) proxmox.FenceCause {
	symptoms := []proxmox.FenceCause{
		proxmox.FencePmxcfsHung, proxmox.FencePmxcfsStopped, proxmox.FenceLRMBlocked, proxmox.FenceCRMBlocked,
		proxmox.FenceRepaired, proxmox.FenceUnrenewed,
	}
	if disk, faulty := diskCauses[f.DiskOf(f.Local.ID)]; faulty && slices.Contains(symptoms, cause) {
		return disk
	}

	return cause
}

// afterDisk corrects the cause of a countdown in the moment after the repair of the disk, in which pmxcfs still seems to hang.
func (own *ownState) afterDisk(f *Facts, cause proxmox.FenceCause) proxmox.FenceCause {
	const answersWithin = 3 * time.Second

	switch disk, faulty := diskCauses[f.DiskOf(f.Local.ID)]; {
	case faulty && cause == disk:
		own.diskAt = f.Now
	case cause == proxmox.FencePmxcfsHung && f.Within(own.diskAt, answersWithin):
		return proxmox.FenceRepaired
	}

	return cause
}
