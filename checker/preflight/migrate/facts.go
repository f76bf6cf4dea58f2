// Package migrate answers whether guests can migrate now: where to, at which rate, and with which commands.
//
// Facts are what one node knows about the way that migrations take; package collect collects them. New joins them with
// that node's Report to a Case. Case.Ask answers from what is known, and Case.Conclude from a Rehearsal, which package
// rehearse runs. This package is pure.
package migrate

import (
	"net/netip"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Facts are what one node knows about migrations. docs/migrate.md describes their JSON.
type Facts struct {
	Node     string   `json:"node"`
	Settings Settings `json:"settings"`

	// Hosts has the addresses of the nodes' host names.
	Hosts map[string]netip.Addr `json:"hosts"`

	// Ways has this node's interfaces towards each other node.
	Ways map[string]Way `json:"ways"`

	// Jobs has this node's latest jobs, the newest first. It is nil if they cannot be read.
	Jobs    []Job    `json:"jobs"`
	Running []string `json:"running,omitempty"` // such as "backup of guest 104"

	// Failures has this node's migrations that failed after the last success to their target, the newest first.
	Failures []Failure `json:"failures,omitempty"`

	// Rehearsals has the results that the agent remembers, the newest first.
	Rehearsals []Result `json:"rehearsals,omitempty"`

	// Schedule has the backups and replications that use the network. It is nil if they cannot be read.
	Schedule *Schedule `json:"schedule,omitempty"`

	// RunningUnknown says that the list of running jobs was not read.
	RunningUnknown bool `json:"running_unknown,omitempty"`
}

// Schedule is the jobs that run by themselves.
type Schedule struct {
	Jobs []Scheduled `json:"jobs"`

	// BackupLimit is that of this node's vzdump.conf, or 0.
	BackupLimit Rate `json:"vzdump_bwlimit,omitempty"`
}

// Scheduled is a backup to a shared storage, or a replication.
type Scheduled struct {
	Load  proxmox.Load `json:"load"`
	ID    string       `json:"id"`
	Limit Rate         `json:"bwlimit,omitempty"` // 0: none. Without Own it is that of this node's vzdump.conf.
	Own   bool         `json:"own,omitempty"`     // The job itself sets that limit.

	// Fleecing is unknown if a backup leaves that to vzdump.conf. PBS says that it goes to a Proxmox Backup Server.
	Fleecing proxmox.Tri `json:"fleecing,omitzero"`
	PBS      bool        `json:"pbs,omitempty"`

	// Node is the only node on which a backup runs, or "". WithVMs and WithContainers have the nodes on which it has such guests.
	Node           string   `json:"node,omitempty"`
	WithVMs        []string `json:"with_vms,omitempty"`
	WithContainers []string `json:"with_containers,omitempty"`

	// Via leads from this node to the storage of a backup.
	Via Carrier `json:"via,omitzero"`
}

// Settings are those of datacenter.cfg.
type Settings struct {
	Origin   Origin       `json:"origin"`
	Network  netip.Prefix `json:"network,omitzero"` // invalid: guests go to the address of the target's host name
	Insecure bool         `json:"insecure,omitempty"`
	Limit    Rate         `json:"bwlimit,omitempty"` // 0: none

	// ReplicationApart says that replication has another network. That is invalid for the addresses of the host names.
	ReplicationApart   bool         `json:"replication_apart,omitempty"`
	ReplicationNetwork netip.Prefix `json:"replication_network,omitzero"`
}

// Origin says where Settings come from.
type Origin string

// The origins.
const (
	Read    Origin = "datacenter.cfg"
	Assumed Origin = "assumed" // The node does not run Proxmox VE, whose defaults stand in.
	Unread  Origin = "unknown"
)

// Way has the interfaces through which packets leave for one node. An interface without a name is unknown.
type Way struct {
	Migration Carrier         `json:"migration"`
	Links     map[int]Carrier `json:"links"`

	// Replication counts only with ReplicationApart.
	Replication Carrier `json:"replication,omitzero"`
}

// Carrier is an interface with everything below it.
type Carrier struct {
	Name  string     `json:"name"`
	Below []string   `json:"below,omitempty"`
	Bonds []string   `json:"bonds,omitempty"`
	Ports []nic.Port `json:"ports,omitempty"` // none: the kernel does not show them, as below Tailscale
}

// Job is a backup, replication or migration that has ended, or several in a row.
type Job struct {
	Load    proxmox.Load `json:"load"`
	Target  string       `json:"target,omitempty"` // "": unknown
	Address netip.Addr   `json:"address,omitzero"` // the target's, in a migration
	Tasks   int          `json:"tasks"`
	Start   time.Time    `json:"start"`
	End     time.Time    `json:"end"`

	Rate  Rate `json:"rate,omitempty"`    // the highest mean rate of a task; 0: unknown
	Limit Rate `json:"bwlimit,omitempty"` // the limit of the task with that rate; 0: none

	Effect *Effect `json:"effect,omitempty"` // nil: the history does not cover the job
}

// Failure is the migrations to one target that failed in a row. Guest, At and Reason are those of the last.
type Failure struct {
	Target string    `json:"target,omitempty"` // "": the log does not name it
	Count  int       `json:"count"`
	Guest  string    `json:"guest"`
	At     time.Time `json:"at"`
	Reason string    `json:"reason,omitempty"`
}

// Effect is what the history shows for the time of a Job.
type Effect struct {
	Margin      float64 `json:"margin"`        // the lowest
	Before      float64 `json:"margin_before"` // the usual one before the job; 0: unknown
	TokenLosses uint64  `json:"token_losses"`

	// Links has the effect on the paths to the job's target. It is empty unless all of them were measured.
	Links []LinkEffect `json:"links,omitempty"`
}

// LinkEffect compares a link during a job with the time before.
type LinkEffect struct {
	Link  int            `json:"link"`
	Delay format.Seconds `json:"delay"` // the rise of the round trip's 99th percentile
	Lossy bool           `json:"lossy"` // It lost more probes.
}
