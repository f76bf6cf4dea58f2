// Package host reads what the agent and the commands need to know about the machine that they run on: files on a file
// system that may hang, Corosync's key and log, addresses and installed packages.
package host
