package agent_test

import (
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// replicaFiles are the files of a node in a cluster with one guest of HA. That runs on a1, and has a replica on b1.
type replicaFiles struct {
	name    string
	cluster *cluster
	synced  time.Time

	failures, availableGiB atomic.Int64
	noBridge, a1Gone       atomic.Bool
}

func (f *replicaFiles) Open(name string) (fs.File, error) {
	now := time.Now()
	files := map[string]string{
		"usr/share/perl5/PVE/pvecfg.pm": "", "etc/hostname": f.name, "sys/class/net/lo/mtu": "",
		"proc/cpuinfo": "vendor_id: GenuineIntel\nflags: aes " + strings.Repeat("filler ", 200),

		"etc/pve/.vmlist":                       `{"ids": {"100": {"node": "a1", "type": "qemu", "version": 1}}}`,
		"etc/pve/nodes/a1/qemu-server/100.conf": "memory: 8192\nscsi0: tank:vm-100-disk-0,size=8G\nnet0: virtio,bridge=vmbr7",
		"etc/pve/storage.cfg":                   "zfspool: tank\n",
		"etc/pve/replication.cfg":               "local: 100-0\n\ttarget b1\n",
		"etc/pve/ha/resources.cfg":              "vm: 100\n",
		"etc/pve/ha/rules.cfg":                  "node-affinity: r\n\tresources vm:100\n\tnodes a1,b1\n\tstrict 1\n",
		"etc/pve/ha/manager_status": fmt.Sprintf(`{"master_node": "b2", "timestamp": %d, "service_status": {"vm:100": {"node": "a1", "state": "started", "running": 1}}}`,
			now.Unix()),
		"etc/pve/.rrd": fmt.Sprintf("pve-vm-9.0/100:60:secret:running:0:%d\n", now.Unix()),
	}
	if !f.noBridge.Load() {
		files["sys/class/net/vmbr7/bridge/stp_state"] = ""
	}
	if f.name == "a1" {
		files[proxmox.ReplicationStateFile] = fmt.Sprintf(`{"100":{"local/b1":{"last_sync":%d,"fail_count":%d}}}`, f.synced.Unix(), f.failures.Load())
	}

	var members []string
	for _, n := range f.cluster.conf.Nodes {
		online := map[bool]int{true: 1}[n.Name != "a1" || !f.a1Gone.Load()]
		members = append(members, fmt.Sprintf(`%q: {"id": %d, "online": %d}`, n.Name, n.ID, online))

		files["etc/pve/nodes/"+n.Name+"/lrm_status"] = fmt.Sprintf(`{"state": "active", "mode": "active", "timestamp": %d}`, now.Unix())
		files["etc/pve/.rrd"] += fmt.Sprintf("pve2-node/%s:1::%d:0:8:0:0:%d:%d\npve2-storage/%[1]s/tank:%[2]d:9:1\n",
			n.Name, now.Unix(), 64<<30, (64-f.availableGiB.Load())<<30)
	}
	files["etc/pve/.members"] = fmt.Sprintf(`{"nodename": %q, "cluster": {"name": "c", "nodes": 5, "quorate": 1}, "nodelist": {%s}}`,
		f.name, strings.Join(members, ","))

	all := fstest.MapFS{}
	for name, text := range files {
		all[name] = &fstest.MapFile{Data: []byte(text)}
	}

	return all.Open(name)
}

// TestReserve follows the facts that only a1 and b1 know, from their files through the bulletins into what b2 says.
func TestReserve(t *testing.T) {
	files := map[string]*replicaFiles{}
	prepare := func(c *cluster) {
		for name, n := range c.nodes {
			files[name] = &replicaFiles{name: name, cluster: c, synced: time.Now().Add(-72 * time.Hour)}
			files[name].availableGiB.Store(16)
			n.config.Proxmox = proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(files[name])})
			n.rebuild()
		}
	}

	inPreparedBubble(t, 2, prepare, func(c *cluster) {
		expect := func(after time.Duration, holds checker.Tri, texts ...string) *checker.Report {
			c.t.Helper()
			c.pass(after)

			r := c.nodes["b2"].Report()
			said := r.Standing.Reason.String()
			for _, row := range view.New(r).Next {
				said += "\n" + row.Cost()
			}
			for _, f := range r.Findings {
				said += fmt.Sprintf("\n%s %s: %s", f.Severity, f.Code, f.Title)
			}

			// A low reserve opens no incident. Only the failing replication does.
			incidents := min(int(files["a1"].failures.Load()), 1)
			if all := r.Standing.Reserves; len(all) == 0 || all[0].Holds != holds || r.Standing.State != checker.Safe || len(r.Incidents) != incidents {
				c.t.Fatalf("%s with reserves %+v and incidents %v:\n%s", r.Standing.State, all, r.Incidents, said)
			}
			for _, text := range texts {
				if !strings.Contains(said, text) {
					c.t.Errorf("%q is missing in:\n%s", text, said)
				}
			}

			return r
		}

		expect(0, checker.Yes, "the cluster survives", "need 8 GiB", "1 starts from a replica that is 3 days old")

		files["b1"].noBridge.Store(true)
		expect(20*time.Second, checker.No, "quorum survives", "but 1 guest of", "cannot restart on another node", "info low-reserve", "b1 has no bridge vmbr7")

		files["b1"].noBridge.Store(false)
		files["b2"].availableGiB.Store(6)
		files["a1"].failures.Store(3)
		expect(20*time.Second, checker.No, "it needs 8 GiB of memory, and 5 GiB are left on b1",
			"warning replication-failing: the replication of vm:100 from a1 to b1 has failed 3 times in a row; the replica is 3 days old")

		files["b2"].availableGiB.Store(16)
		c.nodes["b1"].stop()
		c.nodes["a1"].stop()
		files["b2"].a1Gone.Store(true)
		c.pass(75 * time.Second)

		placed := c.nodes["b2"].Report().HA.Placement
		if placed.Offer("b1").Host != nil || !placed.Demands[0].Replicas[0].Known {
			c.t.Errorf("a running node without an agent is unknown, and the replicas of a lost one are known; got %+v and %+v", placed.Offers, placed.Demands)
		}
	})
}
