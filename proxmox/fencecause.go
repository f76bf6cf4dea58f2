package proxmox

import (
	"slices"
	"time"
)

// FenceCause is the reason why a node's watchdog is not renewed.
type FenceCause string

// The causes of a countdown.
const (
	FenceNoQuorum        FenceCause = "quorum"           // the node has no quorum
	FenceCorosyncStopped FenceCause = "corosync-stopped" // its Corosync does not run
	FenceCorosyncHung    FenceCause = "corosync-hung"    // its Corosync does not answer, and the others have lost it
	FencePmxcfsStopped   FenceCause = "pmxcfs-stopped"   // pve-cluster does not run
	FencePmxcfsHung      FenceCause = "pmxcfs-hung"      // /etc/pve does not answer
	FenceRing            FenceCause = "ring"             // the ring does not form or delivers nothing, which blocks all writes to /etc/pve
	FenceJoin            FenceCause = "join"             // pmxcfs is probably sending its database to a new member, and takes no write meanwhile
	FenceLRMBlocked      FenceCause = "lrm-blocked"      // pve-ha-lrm does not renew, although nothing else has failed
	FenceCRMBlocked      FenceCause = "crm-blocked"      // pve-ha-crm is the manager, and neither renews nor releases
	FenceKilled          FenceCause = "ha-killed"        // an HA daemon ended without closing its watchdog
	FenceRepaired        FenceCause = "repaired"         // the cause has ended, but no renewal has been seen yet
	FenceUnrenewed       FenceCause = "unrenewed"        // its lock is not renewed; only the node itself can tell why

	FenceDiskFull   FenceCause = "disk-full"   // the disk below pmxcfs is full
	FenceDiskFrozen FenceCause = "disk-frozen" // writes to it do not return
	FenceDiskFailed FenceCause = "disk-failed" // pmxcfs writes nothing since an error of that disk
)

// OfPmxcfs reports whether the cause makes /etc/pve unreadable.
func (c FenceCause) OfPmxcfs() bool {
	return c == FencePmxcfsStopped || c == FencePmxcfsHung || c == FenceDiskFrozen
}

// WaitsForRing reports whether a ring that lets no write finish looks like this cause.
func (c FenceCause) WaitsForRing() bool {
	return slices.Contains([]FenceCause{FenceRing, FenceJoin, FenceRepaired, FenceUnrenewed, FencePmxcfsHung, FenceLRMBlocked, FenceCRMBlocked}, c)
}

// cause returns why the LRM does not renew, given that it does not.
func (in *FenceInput) cause() FenceCause {
	switch {
	case in.Fault == FenceCorosyncStopped:
		return in.Fault
	case in.Quorate == No:
		return FenceNoQuorum
	case in.Fault != "":
		return in.Fault
	case in.Quorate == Unknown && in.stillValid(in.Log.LostQuorum):
		return FenceNoQuorum
	case in.Passing && (in.Counted || in.local()): // Just after a fault, a late LRM is not blocked.
		return FenceRepaired
	case in.local() && in.Quorate == Yes:
		return FenceLRMBlocked
	}
	return FenceUnrenewed
}

// repairTime returns how long it may take from the start of a repair to the next renewal. membership is the time from a
// cut to the next membership; knet and the ring need less than half of it to take a node back.
func repairTime(cause FenceCause, membership time.Duration) time.Duration {
	rejoin := max(membership/2, leastRejoin)

	switch cause {
	case FenceCorosyncStopped:
		rejoin = max(rejoin, pmxcfsReconnect) + daemonStart
	case FenceCorosyncHung:
		rejoin = max(rejoin, pmxcfsReconnect) + 2*daemonStart
	case FencePmxcfsHung, FenceLRMBlocked, FenceCRMBlocked:
		rejoin += pmxcfsStop
	}

	return rejoin + lrmRetry
}

// manager returns the countdown of a CRM that holds the watchdog as the manager. It returns false if none runs.
//
// A manager that cannot renew its lock closes its watchdog (HA/CRM.pm lost_manager_lock), so a loss of quorum does not
// reset its node. But it cannot do that while it is blocked, in /etc/pve or elsewhere.
func (in *FenceInput) manager() (Fence, bool) {
	if !in.Master || in.Watchdog != Yes || in.HA == HADisarmed || in.Managed.IsZero() || in.beforeBoot(in.Managed) {
		return Fence{}, false
	}

	// Beside an active LRM, the mark of a client does not show whether the CRM has closed its watchdog.
	mayHaveClosed := in.Quorate == No || in.Interrupted.After(in.Managed)
	if mayHaveClosed && in.lrmHolds() != No {
		return Fence{}, false
	}

	f := Fence{Node: in.Node, Armed: Yes, Counting: Yes, From: "lock", Cause: in.cause()}
	f.Why = "its CRM holds the watchdog as the manager, and neither renews nor releases it"
	f.setRenewed(in.fromWholeSecond(in.Managed).within(warningSpan(in.Log.Warned)))
	if f.Cause == FenceLRMBlocked || f.Cause == FenceRepaired {
		f.Cause = FenceCRMBlocked
	}

	patience := lockOverdue
	if in.Passing || f.Cause != FenceCRMBlocked {
		patience = latestNotice
	}

	hangs := in.Fault == FencePmxcfsHung && !in.Passing
	late := in.unrenewedFor(f.Renewed) > patience
	outlived := in.Now.After(f.Reset.Latest.Add(deviceResets))
	return f, (hangs || late) && !outlived
}
