package facts

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestRepairKeepsTheCause has the causes that real daemons went through while they were repaired as advised.
func TestRepairKeepsTheCause(t *testing.T) {
	for _, recurrence := range [][]proxmox.FenceCause{
		{proxmox.FenceCorosyncHung, proxmox.FenceCorosyncStopped, proxmox.FenceNoQuorum, proxmox.FenceRepaired, proxmox.FenceLRMBlocked},
		{proxmox.FenceLRMBlocked, proxmox.FencePmxcfsHung, proxmox.FenceRepaired},
		{proxmox.FenceCRMBlocked, proxmox.FencePmxcfsHung},
	} {
		var r ResetState
		r.Guests = 1

		for _, cause := range recurrence {
			countOn(&Facts{}, &r, &nodeFence{out: proxmox.Fence{Cause: cause, From: fromBulletin}})
		}
		if r.Cause != string(recurrence[0]) {
			t.Errorf("%v is recorded as %s", recurrence, r.Cause)
		}
	}
}
