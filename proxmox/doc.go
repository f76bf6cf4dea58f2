// Package proxmox contains the state of a Proxmox VE cluster as values: nodes, quorum, HA, guests, the tasks that load the network, and
// the version of its configuration. proxmox/api and proxmox/pmxcfs read them. The package also defines the timing of Proxmox VE's HA,
// and uses it to predict when a node resets and which of its HA services restart.
//
// # A Snapshot and its parts
//
// A Snapshot is immutable. It consists of Parts, and each Part has an Origin: its source and the time when it was read.
// A Part without an Origin is unknown, and its fields are zero. Single fields of a known Part can still be unknown
// (Unknown, "", 0, the zero time). Each error while reading is a Fault with a hint.
//
// # Reliability of the sources
//
// Proxmox VE reports the same facts in several places, and some of them are wrong:
//
//   - Quorum comes from /etc/pve/.members, from the mode of /etc/pve/local, or from /cluster/ha/status/manager_status,
//     which uses that mode. The field quorate of /cluster/status comes from a cache in each worker process, which stays wrong until the
//     members change. It is kept as StatusQuorate, only to explain the output of other tools.
//   - A node is online if pmxcfs can reach it. pmxcfs does not update this when the local Corosync dies: Online is then Unknown.
//   - The HA status of an isolated node shows the watchdogs as "standby" 30 s after the cut, while they count down to the reset. So
//     the armed state of a node comes from the LRM's own file, and on the node itself from watchdog-mux.
//   - On a node without quorum the files are out of date. Of two copies of an HA status the later one wins, and Merge prefers a
//     source whose node has quorum, except for the local node's own membership and quorum.
//
// # Fencing
//
// FenceOf computes a node's countdown to its reset from files and logs alone, so a restarted agent gets the same result.
// BlastRadius predicts which HA services restart elsewhere.
package proxmox
