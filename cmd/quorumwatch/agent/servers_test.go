package agent_test

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

const (
	nasAddress = "192.0.2.200"
	guestMAC   = "bc:24:11:00:00:01"
)

// serverCase is a cluster of a1, a2, b1 and b2 with a QDevice. vm:100 runs on a1, and vm:101 on b1.
type serverCase struct {
	name    string
	storage string // the section of storage.cfg

	onA1      bool              // a1 has nasAddress, beside its ring address
	macs      map[string]string // by address
	sites     map[string]string // by storage
	unmanaged bool              // HA does not manage vm:101
	ceph      *proxmox.CephData

	deviceSite string // "": a site of its own; "unknown": the settings name none

	want []string
}

// serverFiles are the files of one of its nodes.
type serverFiles struct {
	serverCase
	node string
}

func (f serverFiles) Open(name string) (fs.File, error) {
	now := time.Now().Unix()

	resources, services := "vm: 100\n", `"vm:100": {"node": "a1", "state": "started", "running": 1}`
	if !f.unmanaged {
		resources, services = resources+"\nvm: 101\n", services+`, "vm:101": {"node": "b1", "state": "started", "running": 1}`
	}

	files := map[string]string{
		"usr/share/perl5/PVE/pvecfg.pm": "", "etc/hostname": f.node, "sys/class/net/vmbr0/bridge/stp_state": "",
		"proc/cpuinfo": "vendor_id: GenuineIntel\nflags: aes",

		"etc/pve/.vmlist":                       `{"ids": {"100": {"node": "a1", "type": "qemu", "version": 1}, "101": {"node": "b1", "type": "qemu", "version": 2}}}`,
		"etc/pve/nodes/a1/qemu-server/100.conf": "memory: 1024\nnet0: virtio=" + guestMAC + ",bridge=vmbr0",
		"etc/pve/nodes/b1/qemu-server/101.conf": "memory: 1024\nscsi0: nas:101/vm-101-disk-0.raw,size=8G",
		"etc/pve/storage.cfg":                   f.storage,
		"etc/pve/ha/resources.cfg":              resources,
		"etc/pve/ha/manager_status":             fmt.Sprintf(`{"master_node": "b2", "timestamp": %d, "service_status": {%s}}`, now, services),
		"etc/pve/.rrd":                          fmt.Sprintf("pve-vm-9.0/100:60:a:running:0:%d\npve-vm-9.0/101:60:b:running:0:%[1]d\n", now),
	}
	if f.ceph != nil {
		files["etc/pve/ceph.conf"] = "[mon.a1]\n[mon.b1]\n[mon.tie]\n"
	}

	var members []string
	for i, node := range []string{"a1", "a2", "b1", "b2"} {
		members = append(members, fmt.Sprintf(`%q: {"id": %d, "online": 1}`, node, i+1))
		files["etc/pve/nodes/"+node+"/lrm_status"] = fmt.Sprintf(`{"state": "active", "mode": "active", "timestamp": %d}`, now)
		files["etc/pve/.rrd"] += fmt.Sprintf("pve2-node/%s:1::%d:0:8:0:0:%d:%d\npve2-storage/%[1]s/nas:%[2]d:9:1\n", node, now, 64<<30, 1<<30)
	}
	files["etc/pve/.members"] = fmt.Sprintf(`{"nodename": %q, "cluster": {"name": "two", "nodes": 4, "quorate": 1}, "nodelist": {%s}}`,
		f.node, strings.Join(members, ","))

	all := fstest.MapFS{}
	for name, text := range files {
		all[name] = &fstest.MapFile{Data: []byte(text)}
	}

	return all.Open(name)
}

func (s serverCase) prepare(c *cluster) {
	for name, n := range c.nodes {
		n.config.Proxmox = proxmox.NewFollower(proxmox.Feed{Reader: pmxcfs.New(serverFiles{s, name})})
		n.config.Settings.Sites = map[string]string{"a1": "a", "a2": "a", "b1": "b", "b2": "b"}
		n.config.Settings.StorageSites = s.sites
		if s.deviceSite != "unknown" {
			n.config.Settings.DeviceSite = cmp.Or(s.deviceSite, "basement")
		}

		n.config.Host = dropping(time.Now())
		n.config.Host.Neighbours = func(of []netip.Addr) (macs []string) {
			for _, addr := range of {
				macs = append(macs, strings.Fields(s.macs[addr.String()])...)
			}
			return macs
		}
		if s.ceph != nil {
			n.config.Ceph = func(context.Context) proxmox.CephData { return *s.ceph }
		}
		if s.onA1 && name == "a1" {
			n.addrs = append(slices.Clone(n.addrs), netip.MustParseAddr(nasAddress))
		}
		n.rebuild()
	}
}

// TestServers follows storage.cfg, the nodes' addresses, the guests' and Ceph's answers into what b2 says.
func TestServers(t *testing.T) {
	const (
		nfs   = "nfs: nas\n\tserver " + nasAddress + "\n"
		rbd   = "rbd: nas\n"
		plain = "Safe: the cluster survives the loss of any one site"
		doubt = "Safe: quorum survives the loss of any one site"
	)
	basement := map[string]string{"nas": "basement"}
	pool := func(fatal ...[]int) *proxmox.CephData {
		return &proxmox.CephData{Hosts: []string{"a1", "a2", "b1", "b2"}, Pools: []proxmox.CephPool{{Name: "vm", Fatal: fatal}}}
	}
	withQuorum := func(members ...string) *proxmox.CephData {
		data := pool([]int{0, 1, 2}, []int{0, 2, 3})
		data.Quorum = &proxmox.CephQuorum{Monitors: []proxmox.CephMonitor{{Name: "a1"}, {Name: "b1"}, {Name: "tie"}}, Members: members}
		return data
	}

	for _, test := range []serverCase{
		{name: "a NAS whose place is given", storage: nfs, sites: basement, want: []string{plain}},
		{name: "a guest outside of HA", storage: nfs, sites: basement, unmanaged: true, want: []string{doubt}},
		{
			name: "a NAS at an unknown site", storage: nfs, macs: map[string]string{nasAddress: "00:11:32:00:00:01"}, sites: map[string]string{"nsa": "a"},
			want: []string{doubt, "it is unknown where storage nas is", "Not checked: where storage nas is", `names "nsa", which is not a shared storage`},
		},
		{
			name: "a NAS at a site", storage: nfs, sites: map[string]string{"nas": "a"},
			want: []string{doubt, "storage nas needs site a", "1 guest on the other nodes will hang: storage nas is at that site"},
		},
		{
			name: "a node", storage: nfs, onA1: true,
			want: []string{doubt, "storage nas needs a1\n", "1 guest on the other nodes will hang: storage nas needs a1"},
		},
		{
			name: "a guest", storage: nfs, macs: map[string]string{nasAddress: guestMAC},
			want: []string{doubt, "1 guest on the other nodes may hang: storage nas needs a1"},
		},
		{
			name: "the QDevice is a guest", storage: nfs, sites: basement, macs: map[string]string{deviceHost: guestMAC},
			want: []string{"any one node, but not of site a, and the QDevice runs on a1", "the QDevice will fail together with a1"},
		},
		{
			name: "the QDevice is behind a router", storage: nfs, sites: basement, deviceSite: "unknown",
			want: []string{doubt + ", but it is unknown where the QDevice runs", "this requires the QDevice to keep running"},
		},
		{
			name: "the QDevice is a machine at an unknown site", storage: nfs, sites: basement, deviceSite: "unknown",
			macs: map[string]string{deviceHost: "00:11:32:00:00:02"}, want: []string{doubt + ", but it is unknown where the QDevice runs"},
		},
		{name: "the QDevice is at a site", storage: nfs, sites: basement, deviceSite: "a", want: []string{"any one node, but not of site a"}},
		{name: "all monitors run", storage: rbd, ceph: withQuorum("a1", "b1", "tie"), want: []string{plain}},
		{
			name: "a monitor is down", storage: rbd, ceph: withQuorum("a1", "tie"),
			want: []string{"At risk: Ceph's monitor b1 is down", "leaves Ceph without quorum (1 of 3 monitors, 2 needed)"},
		},
		{
			name: "a monitor was down when Ceph last answered", storage: rbd,
			ceph: &proxmox.CephData{Unknown: "Ceph does not answer", Quorum: withQuorum("a1", "tie").Quorum},
			want: []string{"At risk: Ceph's monitor b1 is down"},
		},
		{name: "Ceph by site", storage: rbd, ceph: pool([]int{0, 1, 2}, []int{0, 2, 3}), want: []string{plain}},
		{
			name: "Ceph by host", storage: rbd, ceph: pool([]int{0, 1}, []int{0, 2}, []int{1, 2}),
			want: []string{"the cluster survives the loss of any one node, but not of site a (for Ceph)", "Ceph's pool vm will be below min_size and block I/O"},
		},
		{
			name: "Ceph does not answer", storage: rbd, ceph: &proxmox.CephData{Unknown: "Ceph does not answer"},
			want: []string{doubt, "Ceph's pools were not checked: Ceph does not answer", "Not checked: Ceph's data"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			inBubbleOf(t, twoSitesConf("ffsplit"), test.prepare, func(c *cluster) {
				c.pass(5 * time.Second)

				said := standingWords(c.nodes["b2"].Report())
				for _, want := range test.want {
					if !strings.Contains(said, want) {
						t.Errorf("%q is missing in:\n%s", want, said)
					}
				}
			})
		})
	}
}

// standingWords returns the headline, the next failures and the findings of a Report.
func standingWords(r *checker.Report) string {
	said := fmt.Sprintf("%s: %s\n%s", r.Standing.Word(), r.Standing.Reason, r.Standing.Detail)
	for _, row := range view.New(r).Next {
		said += "\n" + row.Name + ": " + row.Cost()
	}
	for _, f := range r.Findings {
		said += "\n" + f.Title.String()
	}

	return said
}
