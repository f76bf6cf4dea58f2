// Package pmxcfs reads the state of a Proxmox VE cluster from the files of a node: /etc/pve, which is the FUSE file system of pmxcfs, and a
// few files below /run and /var. It needs neither a token nor the network, and never writes.
//
// /etc/pve is readable by root and the group www-data. The times of the agent locks, which make the fence countdown exact, require root.
//
// # When /etc/pve fails
//
// The local pmxcfs answers reads from memory, even without quorum, when writes hang or fail. But a FUSE file system can hang
// permanently. So /etc/pve is read in a goroutine with a deadline, and not read again before that has returned; the other files are read
// independently. Without pmxcfs, /etc/pve is an empty directory, and everything is unknown. A pmxcfs that is not connected to Corosync does
// not have the members: it is reported as Detached.
package pmxcfs
