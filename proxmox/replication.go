package proxmox

import (
	"encoding/json"
	"time"
)

// This file reads the state of the replication jobs of a Proxmox VE node.

// ReplicationStateFile is where a node keeps the state, below its root.
const ReplicationStateFile = "var/lib/pve-manager/pve-replication-state.json"

// ReplicationRun is the latest run of a replication job. Proxmox VE keeps no earlier ones.
type ReplicationRun struct {
	// Guest is the id of the guest.
	Guest string

	// Target is the target as the file names it, such as local/pve2.
	Target string

	Start   time.Time
	Running bool

	// Took is the duration that the file states, or 0 if it states none.
	Took time.Duration
}

// ParseReplication returns the runs in a state file, in no particular order. The file has states by guest and target, and a running
// job has a pid (guest-common ReplicationState.pm).
func ParseReplication(data []byte) ([]ReplicationRun, error) {
	var guests map[string]map[string]struct {
		PID      Int
		LastTry  Int `json:"last_try"`
		Duration Text
	}
	if err := json.Unmarshal(data, &guests); err != nil {
		return nil, err
	}

	var runs []ReplicationRun
	for guest, targets := range guests {
		for target, state := range targets {
			took, _ := time.ParseDuration(string(state.Duration) + "s") // It is 0 if the text is no number.
			runs = append(runs, ReplicationRun{Guest: guest, Target: target, Start: state.LastTry.Time(), Running: state.PID.N > 0, Took: took})
		}
	}

	return runs, nil
}
