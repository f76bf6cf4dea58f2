// Package pvesim simulates pmxcfs, the LRM, the CRM and watchdog-mux of each node of a Proxmox VE cluster, for the demo and
// for tests. It follows the sources of pve-ha-manager 5.2 and the logs of real runs. It is the reference for the agents, so
// it shares no constant with them, and they see it only through files and log lines.
//
// It has no clock and no goroutine: Step advances it, with the state of each node's Corosync. A watchdog that is not
// renewed fences its node, whose guests go down. HA starts them again when the lock of that node has expired.
//
// Limits: guests start at once, and HA recovers them to the node of the manager, whatever its rules and its memory are.
package pvesim
