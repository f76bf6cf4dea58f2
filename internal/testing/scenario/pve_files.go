package scenario

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Host is one node of a PVE as its agent sees it: the root directory and the journal.
type Host struct {
	pve   *PVE
	id    uint32
	files fstest.MapFS
	made  time.Time // when files was made
}

// Host returns a node's files and journal.
func (p *PVE) Host(node uint32) *Host { return &Host{pve: p, id: node} }

// Open opens a file. Below /etc/pve it waits while pmxcfs hangs.
func (h *Host) Open(name string) (fs.File, error) {
	p := h.pve
	p.mu.Lock()
	defer p.mu.Unlock()

	n := p.node(h.id)
	for strings.HasPrefix(name, "etc/pve/") && n.pmxcfs == blocked && !p.closed {
		changed := p.changed
		p.mu.Unlock()
		<-changed
		p.mu.Lock()
	}

	if h.files == nil || !h.made.Equal(p.now) {
		h.files, h.made = p.files(n), p.now
	}
	return h.files.Open(name)
}

// Follow calls line for each line of the journal of this boot, until ctx ends.
func (h *Host) Follow(ctx context.Context, _ time.Duration, line func(logs.Event), _ ...string) error {
	for read := 0; ; {
		h.pve.mu.Lock()
		log, changed := h.pve.node(h.id).log, h.pve.changed
		h.pve.mu.Unlock()

		for ; read < len(log); read++ {
			line(log[read])
		}

		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
	}
}

type object = map[string]any

func jsonFile(v object) *fstest.MapFile {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return &fstest.MapFile{Data: data}
}

func directory(at time.Time) *fstest.MapFile {
	return &fstest.MapFile{Mode: fs.ModeDir | 0o700, ModTime: at.Truncate(time.Second)}
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// files returns the files of a node.
func (p *PVE) files(n *pveNode) fstest.MapFS {
	m := fstest.MapFS{
		"etc/hostname": {Data: []byte(n.Name + "\n")}, "usr/share/perl5/PVE/pvecfg.pm": {},
		"run": directory(p.now), "etc/pve": directory(p.now),
	}
	if !n.mux.exited && !n.mux.disabled {
		m["run/watchdog-mux.sock"] = &fstest.MapFile{ModTime: n.mux.started}
	}
	if n.armed() {
		m["run/watchdog-mux.active"] = directory(p.now)
	}
	if n.pmxcfs == notRunning {
		return m
	}

	m["etc/pve/local"] = &fstest.MapFile{Mode: 0o555}
	if n.quorate || n.standalone {
		m["etc/pve/local"].Mode = 0o777
	}
	if n.standalone {
		m["etc/pve/.members"] = jsonFile(object{"nodename": n.Name})
		return m
	}

	nodes := object{}
	for _, o := range p.nodes {
		if !o.removed {
			nodes[o.Name] = object{"id": o.ID, "online": bit(slices.Contains(n.online, o.ID)), "ip": ManagementAddr(o.ID).String()}
		}
	}
	m["etc/pve/.members"] = jsonFile(object{"nodename": n.Name, "cluster": object{"name": "scenario", "quorate": bit(n.quorate)}, "nodelist": nodes})

	p.haFiles(m, &n.db)
	p.guestFiles(m, n)
	return m
}

// haFiles adds the status files and the locks.
func (p *PVE) haFiles(m fstest.MapFS, db *database) {
	const locks = "etc/pve/priv/lock/"

	nodes, services := object{}, object{}
	for _, n := range p.nodes {
		nodes[n.Name] = db.nodes[n.ID].state

		l := db.lrms[n.ID]
		m["etc/pve/nodes/"+n.Name+"/lrm_status"] = jsonFile(object{"state": l.state, "mode": l.mode, "timestamp": l.at.Unix()})
		if at := db.locks[n.ID].at; !at.IsZero() {
			m[locks+"ha_agent_"+n.Name+"_lock"] = directory(at)
		}
	}
	for _, v := range db.services {
		services[fmt.Sprint("vm:", v.vmid)] = object{"node": p.node(v.node).Name, "state": v.state}
	}

	m["etc/pve/ha/manager_status"] = jsonFile(object{
		"master_node": db.master, "timestamp": db.managed.Unix(), "node_status": nodes, "service_status": services,
	})
	if at := db.locks[managerLock].at; !at.IsZero() {
		m[locks+"ha_manager_lock"] = directory(at)
	}
}

// guestFiles adds the list of guests and their status, which ages on nodes that are offline.
func (p *PVE) guestFiles(m fstest.MapFS, n *pveNode) {
	ids := object{}
	var rrd strings.Builder

	for _, g := range p.guests(&n.db) {
		ids[fmt.Sprint(g.vmid)] = object{"node": p.node(g.node).Name, "type": "qemu", "version": 1}
		m[fmt.Sprintf("etc/pve/nodes/%s/qemu-server/%d.conf", p.node(g.node).Name, g.vmid)] = &fstest.MapFile{Data: fmt.Appendf(nil, "name: guest%d\n", g.vmid)}

		at, status := p.now, "running"
		if !slices.Contains(n.online, g.node) {
			at = n.db.nodes[g.node].seen
		}
		awaited := g.state != "" && p.node(g.node).awaitsLRM && p.node(g.node).on
		if g.wanted() == "stopped" || awaited || !p.guestsStopped.IsZero() && at.After(p.guestsStopped) {
			status = "stopped"
		}
		fmt.Fprintf(&rrd, "pve-vm-9.0/%d:1:guest%[1]d:%s:0:%d:1\n", g.vmid, status, at.Unix())
	}

	m["etc/pve/.vmlist"] = jsonFile(object{"ids": ids})
	m["etc/pve/.rrd"] = &fstest.MapFile{Data: []byte(rrd.String())}
}
