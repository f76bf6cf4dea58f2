package ceph

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

var record = flag.Bool("record", false, "TestRealPools rewrites the answers in testdata")

// osdGlobals keep the data in memory, and the placement groups where they are.
const osdGlobals = `public_addr = 127.0.0.1
cluster_addr = 127.0.0.1
osd_objectstore = memstore
osd_data = %[1]s/osd$id
mgr_data = %[1]s/mgr
osd_pool_default_pg_autoscale_mode = off
osd_crush_update_on_start = false
osd_max_markdown_count = 100
mgr_stats_period = 1
mgr_tick_period = 1
osd_pool_default_read_lease_ratio = 0.2
paxos_propose_interval = 0.1
`

// poolCommands make a pool with a rule by host, one with a rule by site, and one with an erasure code.
const poolCommands = `osd set noout
osd crush rule create-replicated site default datacenter
osd erasure-code-profile set four k=2 m=2 crush-failure-domain=host
osd pool create by-host 16 16
osd pool create by-site 16 16 replicated site
osd pool create coded 16 16 erasure four
`

// startOSDs starts a monitor, a manager, and an OSD for each of poolHosts.
func startOSDs(t *testing.T) *monitors {
	dir := t.TempDir()
	m := &monitors{t: t, conf: filepath.Join(dir, "ceph.conf"), daemons: map[string]*exec.Cmd{}}

	address := "[v2:" + freeAddress(t, "127.0.0.1") + "]"
	text := fmt.Sprintf(realGlobals, dir, address) + "[mon]\npublic_addrv = " + address + "\n[global]\n" + fmt.Sprintf(osdGlobals, dir)
	if err := os.WriteFile(m.conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	monmap := filepath.Join(dir, "monmap")
	m.run("", "monmaptool", "--create", "--fsid", realFSID, "--enable-all-features", "--addv", "m", address, monmap)
	m.run("", "ceph-mon", "--mkfs", "-i", "m", "--monmap", monmap)
	m.start("m", "ceph-mon", "m")
	m.start("mgr", "ceph-mgr", "mgr")

	for id, host := range poolHosts {
		uuid := fmt.Sprintf("%s%d", realFSID[:len(realFSID)-1], id)
		m.run(fmt.Sprintf("osd new %s\nosd crush add %d 1 root=default datacenter=%s host=%s\n", uuid, id, host[:1], host), "ceph")

		if err := os.Mkdir(filepath.Join(dir, fmt.Sprint("osd", id)), 0o700); err != nil {
			t.Fatal(err)
		}
		m.run("", "ceph-osd", "--mkfs", "-i", fmt.Sprint(id), "--osd-uuid", uuid)
		m.start(host, "ceph-osd", fmt.Sprint(id))
	}
	m.run(poolCommands, "ceph")

	return m
}

// awaitPools returns the pools when the OSDs of all but some hosts run, and the groups have adapted to that.
func (m *monitors) awaitPools(stopped []string) (data proxmox.CephData) {
	m.t.Helper()
	m.await(func() string {
		var a answers
		if err := (client{ctl.Exec{}, m.conf}).decode(m.t.Context(), &a.groups, "pg", "dump", "pgs_brief"); err != nil {
			return err.Error()
		}

		for _, g := range a.groups.Stats {
			usesStopped := slices.ContainsFunc(g.Acting, func(id int) bool { return id >= 0 && id < len(poolHosts) && slices.Contains(stopped, poolHosts[id]) })

			// A new primary waits until the read lease of the old one has ended.
			changing := usesStopped && !g.is("stale") || g.is("peering", "activating", "unknown", "wait", "laggy")
			if changing || stopped == nil && !g.is("clean") {
				return fmt.Sprintf("without %v there is the group %+v", stopped, g)
			}
		}

		data = (&Pools{Runner: ctl.Exec{}, Conf: m.conf}).Read(m.t.Context())
		if len(data.Hosts) != len(poolHosts)-len(stopped) || len(data.Pools) < len(poolNames) {
			return fmt.Sprintf("without %v the pools are %+v", stopped, data)
		}
		return ""
	})

	return data
}

// signal sends a signal to the OSDs of some hosts, and returns their ids.
func (m *monitors) signal(signal syscall.Signal, hosts []string) (ids []string) {
	for _, host := range hosts {
		if err := m.daemons[host].Process.Signal(signal); err != nil {
			m.t.Fatal(err)
		}
		ids = append(ids, fmt.Sprint(slices.Index(poolHosts, host)))
	}

	return ids
}

// blocks reports whether any of some hundred writes to a pool hangs.
func (m *monitors) blocks(pool string) bool {
	cmd := exec.CommandContext(m.t.Context(), "timeout", "8", "rados", "--conf", m.conf, "-p", pool,
		"bench", "5", "write", "-b", "8192", "--max-objects", "256", "--no-cleanup")
	out, err := cmd.CombinedOutput()

	const timedOut = 124
	if err != nil && cmd.ProcessState.ExitCode() != timedOut {
		m.t.Fatalf("rados: %v: %s", err, out)
	}

	return err != nil
}

// keep writes Ceph's answers to testdata, if that is asked for.
func (m *monitors) keep(state string) {
	if !*record {
		return
	}

	for _, command := range poolQuestions {
		text, err := client{ctl.Exec{}, m.conf}.run(m.t.Context(), strings.Fields(command)...)
		if err == nil {
			err = os.WriteFile(answerFile(state, command), text, 0o600)
		}
		if err != nil {
			m.t.Fatal(err)
		}
	}
}

// TestRealPools stops the real OSDs of a node and of a site. Writes must hang in the pools for which that was predicted, and in no other.
func TestRealPools(t *testing.T) {
	tier.Nightly(t)
	tier.RealTime(t)
	needPackages(t, "ceph-mon", "ceph-mgr", "ceph-osd")

	m := startOSDs(t)
	for _, test := range []struct {
		state   string
		stop    []string
		blocked []string
	}{
		{"without-node", []string{"c1"}, nil},
		{"without-site", []string{"a1", "a2"}, []string{"by-host", "coded"}},
	} {
		before := m.awaitPools(nil)
		m.keep("healthy")
		cost := costOf(t, before, test.stop...)

		m.run("", "ceph", append([]string{"osd", "down"}, m.signal(syscall.SIGSTOP, test.stop)...)...)
		now := costOf(t, m.awaitPools(test.stop))
		m.keep(test.state)

		t.Logf("without %v the prediction is: %s\nafterwards: %s", test.stop, cost.Text, now.Text)
		for _, pool := range poolNames {
			blocks := m.blocks(pool)
			if blocks != slices.Contains(test.blocked, pool) || blocks != strings.Contains(cost.Text, pool) || blocks != strings.Contains(now.Text, pool) {
				t.Errorf("without %v, pool %s blocks: %v", test.stop, pool, blocks)
			}
		}

		m.signal(syscall.SIGCONT, test.stop)
	}

	m.kill("mgr")
	if data := (&Pools{Runner: ctl.Exec{}, Conf: m.conf}).Read(t.Context()); data.Unknown != "Ceph does not answer" {
		t.Errorf("without a manager the answer is %+v", data)
	}
}
