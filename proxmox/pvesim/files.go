package pvesim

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

// Host is one node of a Cluster as its agent sees it: the root directory and the journal.
type Host struct {
	cluster *Cluster
	id      uint32
	files   fstest.MapFS
	made    time.Time // when files was made
}

// Host returns a node's files and journal.
func (c *Cluster) Host(node uint32) *Host { return &Host{cluster: c, id: node} }

// Open opens a file. Below /etc/pve it waits while pmxcfs hangs.
func (h *Host) Open(name string) (fs.File, error) {
	c := h.cluster
	c.mu.Lock()
	defer c.mu.Unlock()

	n := c.node(h.id)
	for strings.HasPrefix(name, "etc/pve/") && n.pmxcfs == blocked && !c.closed {
		changed := c.changed
		c.mu.Unlock()
		<-changed
		c.mu.Lock()
	}

	if h.files == nil || !h.made.Equal(c.now) {
		h.files, h.made = c.files(n), c.now
	}
	return h.files.Open(name)
}

// Follow calls line for each line of the journal of this boot, until ctx ends.
func (h *Host) Follow(ctx context.Context, _ time.Duration, line func(logs.Event), _ ...string) error {
	for read := 0; ; {
		h.cluster.mu.Lock()
		log, changed := h.cluster.node(h.id).log, h.cluster.changed
		h.cluster.mu.Unlock()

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
func (c *Cluster) files(n *node) fstest.MapFS {
	m := fstest.MapFS{
		"etc/hostname": {Data: []byte(n.Name + "\n")}, "usr/share/perl5/PVE/pvecfg.pm": {},
		"run": directory(c.now), "etc/pve": directory(c.now),
	}
	if !n.mux.exited && !n.mux.disabled {
		m["run/watchdog-mux.sock"] = &fstest.MapFile{ModTime: n.mux.started}
	}
	if n.armed() {
		m["run/watchdog-mux.active"] = directory(c.now)
	}
	if n.pmxcfs == notRunning {
		return m
	}

	m["etc/pve/local"] = &fstest.MapFile{Mode: 0o555}
	if n.quorate || n.removed {
		m["etc/pve/local"].Mode = 0o777
	}
	if n.removed {
		m["etc/pve/.members"] = jsonFile(object{"nodename": n.Name})
		return m
	}

	nodes := object{}
	for _, o := range c.nodes {
		if !o.removed {
			nodes[o.Name] = object{"id": o.ID, "online": bit(slices.Contains(n.online, o.ID)), "ip": o.Addr.String()}
		}
	}
	m["etc/pve/.members"] = jsonFile(object{"nodename": n.Name, "cluster": object{"name": c.name, "quorate": bit(n.quorate)}, "nodelist": nodes})

	c.haFiles(m, &n.db)
	c.guestFiles(m, n)
	return m
}

// haFiles adds the status files and the locks.
func (c *Cluster) haFiles(m fstest.MapFS, db *database) {
	const locks = "etc/pve/priv/lock/"

	nodes, services := object{}, object{}
	for _, n := range c.nodes {
		nodes[n.Name] = db.nodes[n.ID].state

		l := db.lrms[n.ID]
		m["etc/pve/nodes/"+n.Name+"/lrm_status"] = jsonFile(object{"state": l.state, "mode": l.mode, "timestamp": l.at.Unix()})
		if at := db.locks[n.ID].at; !at.IsZero() {
			m[locks+"ha_agent_"+n.Name+"_lock"] = directory(at)
		}
	}
	for _, v := range db.services {
		services[fmt.Sprint("vm:", v.ID)] = object{"node": c.node(v.Node).Name, "state": v.state}
	}

	status := object{"master_node": db.master, "timestamp": db.managed.Unix(), "node_status": nodes, "service_status": services}
	if db.disarm != "" {
		status["disarm"] = object{"mode": "freeze", "state": db.disarm}
	}
	m["etc/pve/ha/manager_status"] = jsonFile(status)
	if at := db.locks[managerLock].at; !at.IsZero() {
		m[locks+"ha_manager_lock"] = directory(at)
	}
}

// guestFiles adds the list of guests and their status, which ages on nodes that are offline.
func (c *Cluster) guestFiles(m fstest.MapFS, n *node) {
	ids := object{}
	var rrd strings.Builder

	for _, g := range c.guests(&n.db) {
		ids[fmt.Sprint(g.ID)] = object{"node": c.node(g.Node).Name, "type": "qemu", "version": 1}
		m[fmt.Sprintf("etc/pve/nodes/%s/qemu-server/%d.conf", c.node(g.Node).Name, g.ID)] = &fstest.MapFile{Data: []byte(g.conf())}

		at, status, online := c.now, "running", slices.Contains(n.online, g.Node)
		if !online {
			at = n.db.nodes[g.Node].seen
		}
		known := online && c.node(g.Node).on // Otherwise this is the last report of its node.
		if g.Stopped || known && c.down[g.ID] || !c.guestsStopped.IsZero() && at.After(c.guestsStopped) {
			status = "stopped"
		}
		started := c.booted
		if again, ok := c.restarted[g.ID]; ok && !again.After(at) {
			started = again
		}
		fmt.Fprintf(&rrd, "pve-vm-9.0/%d:%d:%s:%s:0:%d:1\n", g.ID, at.Unix()-started.Unix(), g.Name, status, at.Unix())
	}

	m["etc/pve/.vmlist"] = jsonFile(object{"ids": ids})
	m["etc/pve/.rrd"] = &fstest.MapFile{Data: []byte(rrd.String())}
}

func (g guest) conf() string {
	if g.Name == "" {
		return "onboot: 1\n"
	}
	return "name: " + g.Name + "\n"
}
