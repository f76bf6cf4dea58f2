package pmxcfs

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// readOwn reads the node's own files, which do not hang together with /etc/pve: the state of its watchdog, its tasks
// and its inventory.
func (r *Reader) readOwn(now time.Time) proxmox.Snapshot {
	host := r.host
	s := proxmox.Snapshot{At: now}
	if !exists(host, "usr/share/perl5/PVE/pvecfg.pm") {
		return s // not a Proxmox VE node
	}
	origin := proxmox.Origin{Source: proxmox.FromFiles, At: now}
	if exists(host, "run") {
		s.Watchdog = proxmox.Watchdog{Active: present(host, "run/watchdog-mux.active"), Mux: present(host, "run/watchdog-mux.sock")}
		if info, err := fs.Stat(host, "run/watchdog-mux.sock"); err == nil && info.ModTime().Unix() > 0 {
			s.Watchdog.Started = info.ModTime()
		}
		s.Origins[proxmox.PartWatchdog] = origin
	}
	if text, err := readFile(host, "var/log/pve/tasks/active"); err == nil {
		s.Tasks = parseActive(string(text))
		s.Origins[proxmox.PartTasks] = origin
	}
	var runs []proxmox.ReplicationRun
	if data, err := readFile(host, proxmox.ReplicationStateFile); err == nil {
		runs, _ = proxmox.ParseReplication(data) // A damaged file has no runs.
	}
	s.Tasks = append(s.Tasks, replicationTasks(runs)...)
	s.Inventory = r.inventory.read(host, now, runs)
	if text, err := readFile(host, "etc/hostname"); err == nil {
		s.View, _, _ = strings.Cut(strings.TrimSpace(string(text)), ".") // like PVE::INotify nodename
	}
	return s
}

// addOwn adds the result of readOwn to the data from /etc/pve.
func addOwn(s *proxmox.Snapshot, own proxmox.Snapshot) {
	s.View = cmp.Or(s.View, own.View)
	s.Watchdog, s.Tasks, s.Inventory = own.Watchdog, own.Tasks, own.Inventory
	for _, part := range []proxmox.Part{proxmox.PartWatchdog, proxmox.PartTasks} {
		if own.Known(part) {
			s.Origins[part] = proxmox.Origin{Source: proxmox.FromFiles, At: own.At, View: s.View}
		}
	}
	for i := range s.Tasks {
		s.Tasks[i].Node = s.View
	}
	slices.SortStableFunc(s.Tasks, func(a, b proxmox.Task) int { return b.Start.Compare(a.Start) })
}

// present returns whether a file exists, or Unknown if that cannot be determined.
func present(host fs.FS, name string) proxmox.Tri {
	_, err := fs.Stat(host, name)
	switch {
	case err == nil:
		return proxmox.Yes
	case errors.Is(err, fs.ErrNotExist):
		return proxmox.No
	}
	return proxmox.Unknown
}
