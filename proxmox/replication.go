package proxmox

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file reads the state of the replication jobs of a Proxmox VE node.

// ReplicationStateFile is where a node keeps the state, below its root.
const ReplicationStateFile = "var/lib/pve-manager/pve-replication-state.json"

// ReplicationKeepsFailing is a number of failed runs in a row. Proxmox VE makes the third one a quarter of an hour after the
// first (ReplicationState.pm job_status).
const ReplicationKeepsFailing = 3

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

	// Synced is the start of the last run that succeeded, and zero if none has. Failures counts the runs since.
	Synced   time.Time
	Failures int
}

// ReplicaState is the state of a replication job in an Inventory. Its keys are short, because a node may have hundreds.
type ReplicaState struct {
	Guest    int    `json:"g"`
	Node     string `json:"n"`
	Synced   uint32 `json:"s,omitempty"` // in seconds since 1970; 0: never
	Failures uint16 `json:"f,omitempty"`
}

// ReplicaStates returns the states of the jobs that replicate to other nodes, ascending by guest and node.
func ReplicaStates(runs []ReplicationRun) (states []ReplicaState) {
	for _, run := range runs {
		node, toNode := strings.CutPrefix(run.Target, "local/")
		if guest, err := strconv.Atoi(run.Guest); err == nil && toNode {
			states = append(states, ReplicaState{
				Guest: guest, Node: node, Synced: uint32(max(run.Synced.Unix(), 0)), Failures: uint16(min(run.Failures, math.MaxUint16)),
			})
		}
	}
	slices.SortFunc(states, func(a, b ReplicaState) int { return cmp.Or(cmp.Compare(a.Guest, b.Guest), cmp.Compare(a.Node, b.Node)) })

	return states
}

// ParseReplication returns the runs in a state file, in no particular order. The file has states by guest and target, and a running
// job has a pid (guest-common ReplicationState.pm).
func ParseReplication(data []byte) ([]ReplicationRun, error) {
	var guests map[string]map[string]struct {
		PID      Int
		LastTry  Int `json:"last_try"`
		LastSync Int `json:"last_sync"`
		Failures Int `json:"fail_count"`
		Duration Text
	}
	if err := json.Unmarshal(data, &guests); err != nil {
		return nil, err
	}

	var runs []ReplicationRun
	for guest, targets := range guests {
		for target, state := range targets {
			took, _ := time.ParseDuration(string(state.Duration) + "s") // It is 0 if the text is no number.
			runs = append(runs, ReplicationRun{
				Guest: guest, Target: target, Start: state.LastTry.Time(), Running: state.PID.N > 0, Took: took,
				Synced: state.LastSync.Time(), Failures: int(max(state.Failures.N, 0)),
			})
		}
	}

	return runs, nil
}
