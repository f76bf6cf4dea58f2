package pmxcfs

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

const (
	// statusFor is how long a report of pvestatd is valid. It sends one every 10 s.
	statusFor = time.Minute

	// sameRound is how far a storage's report may lie behind that of another one of its node. pvestatd reports only active
	// storages, and pmxcfs keeps the last line of the others for five minutes.
	sameRound = 15 * time.Second
)

// reports is what pvestatd has reported, as .rrd has it (pve-manager Service/pvestatd.pm).
type reports struct {
	guests   map[int]guestStatus
	nodes    map[string]nodeStatus
	storages map[string]map[string]storageStatus // by node and name
}

// guestStatus is the latest status of a guest.
type guestStatus struct {
	at      time.Time
	name    string
	running proxmox.Tri
	uptime  time.Duration
	used    int64
}

// nodeStatus is the latest status of a node.
type nodeStatus struct {
	at     time.Time
	cpus   int
	memory *placement.Memory
}

// storageStatus is the latest status of a storage on one node.
type storageStatus struct {
	at          time.Time
	total, used int64
}

// rrdLine is the fields of a line, of which the first is its key without the kind.
type rrdLine []string

// number returns a field, and false if it is missing or "U".
func (l rrdLine) number(field int) (int64, bool) {
	if field >= len(l) {
		return 0, false
	}
	n, err := strconv.ParseUint(l[field], 10, 56)
	if err != nil {
		return 0, false
	}

	return int64(n), true
}

// count is number for a field in which 0 stands for unknown.
func (l rrdLine) count(field int) int64 {
	n, _ := l.number(field)
	return n
}

// parseRRD parses .rrd. The second name of each kind is that before Proxmox VE 9, whose lines are shorter. A node that was
// upgraded has both for some minutes.
func parseRRD(text string) reports {
	r := reports{guests: map[int]guestStatus{}, nodes: map[string]nodeStatus{}, storages: map[string]map[string]storageStatus{}}

	var fields rrdLine
	for line := range strings.Lines(text) {
		kind, rest, _ := strings.Cut(strings.TrimRight(line, "\n\x00"), "/")
		fields = slices.AppendSeq(fields[:0], strings.SplitSeq(rest, ":"))

		switch {
		case strings.HasPrefix(kind, "pve-vm-"), kind == "pve2.3-vm":
			r.addGuest(fields)
		case strings.HasPrefix(kind, "pve-node-"), kind == "pve2-node":
			r.addNode(fields)
		case strings.HasPrefix(kind, "pve-storage-"), kind == "pve2-storage":
			r.addStorage(fields)
		}
	}

	return r
}

// addGuest notes the line of a guest. The status of a VM is QEMU's, such as "paused": every status except "stopped" means
// that it runs.
func (r *reports) addGuest(l rrdLine) {
	const uptime, name, status, ctime, usedInside, usedOnHost = 1, 2, 3, 5, 9, 16

	id, err := strconv.Atoi(l[0])
	at, timed := l.number(ctime)
	if err != nil || !timed || l[status] == "" {
		return
	}

	s := guestStatus{
		at: time.Unix(at, 0), name: l[name], running: proxmox.TriOf(l[status] != "stopped"),
		uptime: time.Duration(min(l.count(uptime), at)) * time.Second, used: cmp.Or(l.count(usedOnHost), l.count(usedInside)),
	}
	if s.at.After(r.guests[id].at) {
		r.guests[id] = s
	}
}

func (r *reports) addNode(l rrdLine) {
	const ctime, cpus, total, used, available, cache = 3, 5, 8, 9, 16, 17

	if len(l) <= ctime {
		return
	}

	s := nodeStatus{at: time.Unix(l.count(ctime), 0), cpus: int(min(l.count(cpus), 1<<20))}
	if taken, known := l.number(used); known && l.count(total) > 0 {
		left, stated := l.number(available)
		if !stated {
			left = max(l.count(total)-taken, 0)
		}
		s.memory = &placement.Memory{Total: l.count(total), Available: left, Cache: l.count(cache)}
	}

	if s.at.After(r.nodes[l[0]].at) {
		r.nodes[strings.Clone(l[0])] = s
	}
}

func (r *reports) addStorage(l rrdLine) {
	const ctime, total, used = 1, 2, 3

	if len(l) <= ctime {
		return
	}

	node, name, _ := strings.Cut(strings.Clone(l[0]), "/")
	if r.storages[node] == nil {
		r.storages[node] = map[string]storageStatus{}
	}

	s := storageStatus{at: time.Unix(l.count(ctime), 0), total: l.count(total), used: l.count(used)}
	if s.at.After(r.storages[node][name].at) {
		r.storages[node][name] = s
	}
}

// storagesAt returns the time of a node's newest report about a storage.
func (r *reports) storagesAt(node string) (newest time.Time) {
	for _, s := range r.storages[node] {
		if s.at.After(newest) {
			newest = s.at
		}
	}

	return newest
}

// times returns the time of each node's newest entry, or nil without any. That of the node is enough: pvestatd still
// sends it when a dead metric server aborts its other reports.
func (r *reports) times() map[string]int64 {
	if len(r.nodes)+len(r.storages) == 0 {
		return nil
	}

	newest := map[string]int64{}
	for node, s := range r.nodes {
		newest[node] = s.at.Unix()
	}
	for node := range r.storages {
		newest[node] = max(newest[node], r.storagesAt(node).Unix())
	}

	return newest
}

// offer returns what a node offers at a time, according to its recent reports.
func (r *reports) offer(node string, now time.Time) placement.Offer {
	o := placement.Offer{Node: node}
	if s := r.nodes[node]; now.Sub(s.at) <= statusFor {
		o.Memory, o.CPUs = s.memory, s.cpus
	}

	newest := r.storagesAt(node)
	if now.Sub(newest) > statusFor {
		return o
	}

	for name, s := range r.storages[node] {
		if newest.Sub(s.at) <= sameRound {
			o.Storages = append(o.Storages, placement.Space{Name: name, Total: s.total, Free: max(s.total-s.used, 0)})
		}
	}
	slices.SortFunc(o.Storages, func(a, b placement.Space) int { return cmp.Compare(a.Name, b.Name) })

	return o
}

// applyTo sets whether a guest runs at a time, and since when.
func (s guestStatus) applyTo(g *proxmox.Guest, now time.Time) {
	if now.Sub(s.at) <= statusFor {
		if g.Running = s.running; s.running == proxmox.Yes {
			g.Started = s.at.Add(-s.uptime)
		}
	} else {
		g.WasStopped = s.running == proxmox.No
	}
}
