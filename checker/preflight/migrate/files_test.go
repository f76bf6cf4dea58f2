package migrate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
	"github.com/quorumwatch/quorumwatch/proxmox/pmxcfs"
)

// Guests as the web interface creates them, without their disks.
const (
	usualVM = `#A note: with a colon
agent: 1
bios: ovmf
boot: order=scsi0;ide2;net0
ciuser: admin
cores: 2
cpu: x86-64-v2-AES
ide2: none,media=cdrom
ipconfig0: ip=dhcp
machine: q35
memory: 2048
meta: creation-qemu=10.0.2,ctime=1760000000
name: web
net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1
numa: 0
onboot: 1
ostype: l26
rng0: source=/dev/urandom
scsihw: virtio-scsi-single
serial0: socket
smbios1: uuid=6b9a8c0e-0000-4000-8000-000000000000
sockets: 1
tags: prod
vga: qxl
vmgenid: 6b9a8c0e-0000-4000-8000-000000000001
`
	usualCT = `arch: amd64
cores: 1
features: nesting=1
hostname: dns
memory: 512
net0: name=eth0,bridge=vmbr0,firewall=1,hwaddr=BC:24:11:00:00:02,ip=dhcp,type=veth
ostype: debian
swap: 512
unprivileged: 1
lxc.init.cwd: /
lxc.signal.halt: SIGTERM
`

	onZFS  = "scsi0: tank:vm-100-disk-0,size=8G\n"
	toA2   = "local: 100-0\n\ttarget a2\n"
	usedUp = "bwlimit: migration=10240\n"
)

// files describes a cluster whose only guest has the number 100, and runs on a1. HA manages it, and keeps it on a1 and a2.
type files struct {
	guest, jobs, datacenter string

	// tank has more lines for the storage of that name.
	tank string

	failures uint16

	// target changes what the agent of a2 tells, and way what a1 knows.
	target func(*placement.Host)
	way    func(scene)
}

// scene reads the files as an agent does. a2 has 64 GiB of memory available, and 400 GiB on each storage.
func (f files) scene(t *testing.T) scene {
	kind, dir, id := "qemu", "qemu-server", "vm:100"
	if strings.HasPrefix(f.guest, usualCT) {
		kind, dir, id = "lxc", "lxc", "ct:100"
	}

	const gib = checkertest.GiB
	at := time.Now().Unix()
	rrd := fmt.Sprintf("pve-vm-9.0/100:60:guest:running:0:%d\n", at)
	inventories := map[string]*proxmox.Inventory{}
	for _, node := range []string{"a1", "a2", "b1"} {
		rrd += fmt.Sprintf("pve-node-9.0/%s:99::%d:1:16:1:0:%d:1:0:0:1:1:0:0:%d:0\n", node, at, 128*gib, 64*gib)
		for _, storage := range []string{"nas", "tank", "thin", "thick", "local"} {
			rrd += fmt.Sprintf("pve-storage-9.0/%s/%s:%d:%d:%d\n", node, storage, at, 500*gib, 100*gib)
		}

		inventories[node] = &proxmox.Inventory{QEMUs: []proxmox.Installation{{Version: "10.0.2"}}, Host: placement.Host{
			Arch: "x86_64", Vendor: "GenuineIntel", Flags: strings.Fields("aes pni popcnt sse4_1 sse4_2 ssse3"), QEMU: "10.0.2", QEMUServer: "9.0.21",
			Bridges: []string{"vmbr0"}, BridgesKnown: true, CloudInits: map[string][]int{"lvm": {7}},
		}}
	}
	inventories["a1"].Replicas = []proxmox.ReplicaState{{Guest: 100, Node: "a2", Synced: uint32(at - 60), Failures: f.failures}}
	if f.target != nil {
		f.target(&inventories["a2"].Host)
	}

	host := fstest.MapFS{}
	for name, text := range map[string]string{
		".members": `{"nodename": "a1", "cluster": {"name": "c", "quorate": 1},
			"nodelist": {"a1": {"id": 1, "online": 1}, "a2": {"id": 2, "online": 1}, "b1": {"id": 3, "online": 1}}}`,
		".vmlist":           `{"ids": {"100": {"node": "a1", "type": "` + kind + `", "version": 1}}}`,
		".rrd":              rrd,
		"ha/manager_status": `{"service_status": {"` + id + `": {"node": "a1", "state": "started"}}}`,
		"ha/rules.cfg":      "node-affinity: r\n\tresources " + id + "\n\tnodes a1,a2\n\tstrict 1\n",
		"storage.cfg":       "nfs: nas\n\nlvmthin: thin\n\nlvm: thick\n\nzfspool: tank\n" + f.tank,
		"replication.cfg":   f.jobs,
		"datacenter.cfg":    "ha: shutdown_policy=migrate\n" + f.datacenter,

		"nodes/a1/" + dir + "/100.conf": f.guest,
	} {
		host["etc/pve/"+name] = &fstest.MapFile{Data: []byte(text)}
	}

	pve := pmxcfs.New(host).Read(t.Context())
	for pve.Placement == nil && len(pve.Faults) > 0 && pve.Faults[0].Kind == proxmox.Hanging { // The machine is busy.
		pve = pmxcfs.New(host).Read(t.Context())
	}

	s := newScene()
	s.HA.Placement = nil
	text, err := json.Marshal(proxmox.WithInventories(pve.Placement, inventories))
	if err = cmp.Or(err, json.Unmarshal(text, &s.HA.Placement)); err != nil {
		t.Fatal(err)
	}

	m := pve.Migration
	s.Settings = Settings{Origin: Read, Limit: Rate(m.Limit), ReplicationApart: m.ReplicationApart, ReplicationNetwork: m.ReplicationNetwork}
	if f.way != nil {
		f.way(s)
	}

	return s
}

// stop asks whether a1 may stop.
func (s scene) stop(t *testing.T) (*preflight.Answer, string) {
	return s.ask(t, preflight.Question{Nodes: []string{"a1"}})
}

func (s scene) ask(t *testing.T, q preflight.Question) (*preflight.Answer, string) {
	c, err := whatif.ReadCluster("corosync.conf", conftext.Conf{
		Totem: fmt.Sprintf("cluster_name: %s;config_version: %d", s.Cluster.Name, s.Cluster.ConfigVersion), Links: 2, Nodes: []string{"a1", "a2", "b1"},
	}.Bytes(), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	state, err := preflight.FromReport(c, s.Report, now)
	if err != nil {
		t.Fatal(err)
	}
	state.Judge = Judge(s.Report, s.Facts, s.login, now)

	var text strings.Builder
	a, err := state.Ask(q)
	if err != nil || a.Write(&text) != nil {
		t.Fatal(err)
	}

	return a, text.String()
}

// proven12 puts link 0 on the port of migrations, where 12 MiB/s did no harm.
func proven12(s scene) {
	s.sharePort()
	s.Rehearsals = []Result{{Source: "a1", Target: "a2", At: now, Rate: 12 * MiB, Harmed: true, Delayed: []int{0}}}
}

// replicateOn returns a change after which replication leaves through a port.
func replicateOn(port string, before func(scene)) func(scene) {
	return func(s scene) {
		before(s)
		way := s.Ways["a2"]
		way.Replication = on(port)
		s.Ways["a2"] = way
	}
}

// TestFromFiles asks both for a migration from a1 to a2, and for the stop of a1. Only a guest that cannot move is stopped.
func TestFromFiles(t *testing.T) {
	const yes, but, no = preflight.Yes, preflight.Conditional, preflight.No

	vm := func(lines string) files { return files{guest: usualVM + lines} }
	ct := func(lines string) files { return files{guest: usualCT + lines} }
	to := func(target func(*placement.Host)) files { return files{guest: usualVM, target: target} }
	limited := func(jobs, tank, datacenter string, way func(scene)) files {
		return files{guest: usualVM + onZFS, jobs: jobs, tank: tank, datacenter: datacenter, way: way}
	}
	asWired := func(scene) {}

	for _, test := range []struct {
		name    string
		files   files
		verdict preflight.Verdict
		text    string
	}{
		{"a usual VM", vm("scsi0: nas:100/vm-100-disk-0.qcow2,size=32G\nnuma: 1\nnuma0: cpus=0-1,memory=2048"), yes, ""},
		{"a usual container", ct("rootfs: nas:100/vm-100-disk-0.raw,size=8G"), yes, ""},
		{"working replication", files{guest: usualVM + onZFS, jobs: toA2}, yes, ""},
		{"a disabled job", files{guest: usualVM + onZFS, jobs: toA2 + "\tdisable\n"}, yes, ""},
		{"cloud-init", vm("ide0: thin:vm-100-cloudinit,media=cdrom"), yes, ""},

		{"one failure", files{guest: usualVM + onZFS, jobs: toA2, failures: 1}, but, "The replication of vm:100 to a2 has failed in its last run."},
		{"failures", files{guest: usualCT + "rootfs: tank:subvol-100-disk-0,size=8G", jobs: toA2, failures: 40}, but, "has failed 40 times in a row"},
		{"a job that is being removed", files{guest: usualVM + onZFS, jobs: toA2 + "\tremove_job full\n"}, no, "its replication job to a2 is being removed"},

		{"huge pages", vm("hugepages: 1024"), but, "Not checked: free huge pages."},
		{"NUMA", vm("numa0: cpus=0-1,hostnodes=3,memory=2048,policy=bind"), but, "Not checked: the NUMA nodes of the host."},
		{"arguments", vm("args: -device vfio-pci,host=01:00.0\naffinity: 60-63"), but, "the setting affinity; the setting args."},
		{"a later key", vm("warp_drive0: 1"), but, "the setting warp_drive."},
		{"the host's generator", vm("rng0: /dev/hwrng"), but, "the setting rng."},
		{"a clipboard", vm("vga: std,clipboard=vnc"), but, "the setting vga: clipboard=vnc."},
		{"ids", ct("lxc.idmap = u 0 100000 1000"), but, "the setting lxc.idmap."},
		{"a hook", ct("lxc.hook.pre-start: /root/hook"), but, "the setting lxc.hook.pre-start."},
		{"AMD", to(func(h *placement.Host) { h.Vendor = "AuthenticAMD" }), but, "another vendor's CPU on a2"},
		{"qemu-server", to(func(h *placement.Host) { h.QEMUServer = "9.0.3" }), but, "a qemu-server that may be older on a2"},
		{"an agent that does not tell it", to(func(h *placement.Host) { h.QEMUServer = "" }), but, "a qemu-server that may be older on a2"},
		{"a newer one", to(func(h *placement.Host) { h.QEMUServer = "9.1.0" }), yes, ""},
		{"an older QEMU", to(func(h *placement.Host) { h.QEMU = "9.2.0" }), but, "the older QEMU on a2"},
		{"a volume that is left", files{guest: usualVM + "ide0: thin:vm-100-cloudinit,media=cdrom", target: func(h *placement.Host) { h.CloudInits["lvm"][0] = 100 }},
			but, "a possible leftover cloud-init volume on a2"},
		{"one that cannot be seen", vm("ide0: local:100/vm-100-cloudinit.qcow2,media=cdrom"), but, "a possible leftover cloud-init volume on a2"},
		{"a large quota", ct("rootfs: tank:subvol-100-disk-0,size=500G"), but, "whether its thin disks fit on a2"},
		{"a large thin disk", vm("scsi0: thin:vm-100-disk-0,size=500G"), but, "whether its thin disks fit on a2"},

		{"a large thick disk", vm("scsi0: thick:vm-100-disk-0,size=500G"), no, "it needs 500 GiB of storage thick"},
		{"all of the memory", vm("memory: 65536"), no, "it needs 64 GiB of memory, and 62 GiB are left on a2"},
		{"a disk of another guest", vm("scsi0: thin:vm-7-disk-0,size=8G"), no, "local disk that is named after another guest"},
		{"the CD drive in a snapshot", vm("[old]\nide2: cdrom,media=cdrom"), no, "host drive in a snapshot"},

		{"a slow job", limited(toA2+"\trate 12\n", "", usedUp, proven12), yes, ""},
		{"a fast job", limited(toA2+"\trate 1000\n", "", usedUp, proven12), but, "has a limit of 953 MiB/s. Limit it first: pvesr update JOB --rate 12"},
		{"a fast storage", limited("", "\tbwlimit default=500000\n", usedUp, proven12), but, "Storage tank has a limit of 488 MiB/s"},
		{"a storage without a limit", limited("", "\tbwlimit default=10,migration=0\n", usedUp, proven12), but, "Set migration=12288 in its bwlimit"},
		{"a fast storage whose disks the job copies", limited(toA2+"\trate 12\n", "\tbwlimit default=500000\n", usedUp, proven12), yes, ""},
		{"replication on a link", limited(toA2, "", "replication: secure,network=10.1.0.0/16", asWired), but, "over 10.1.0.0/16, for which no safe rate is known. Link 1 shares its network."},
		{"replication on a link's port", limited(toA2, "", "replication: network=10.7.0.0/16", replicateOn("eno1", asWired)), but, "Link 1 shares its port."},
		{"replication on an unknown port", limited(toA2, "", "replication: network=10.7.0.0/16", asWired), but, "It is unknown whether a Corosync link shares a port or an uplink with that network."},
		{"replication on its own port", limited(toA2, "", "replication: network=10.7.0.0/16", replicateOn("eno7", asWired)), yes, ""},
		{"replication on the proven port", limited(toA2+"\trate 12\n", "", usedUp+"replication: network=10.7.0.0/16", replicateOn("eno0", proven12)), yes, ""},
		{"replication without a network", limited(toA2, "", "migration: network=10.8.0.0/16\nreplication: secure", func(s scene) {
			s.Settings.Network, s.Hosts["a2"] = netip.MustParsePrefix("10.8.0.0/16"), netip.MustParseAddr("10.0.0.2")
		}), but, "over the network of the host names, for which no safe rate is known. Link 0 shares its network."},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := test.files.scene(t)

			a := s.between(t, "a1", "a2").Ask()
			if text := textOf(t, a); a.Verdict != test.verdict || !strings.Contains(text, test.text) {
				t.Errorf("want %v and %q:\n%s", test.verdict, test.text, text)
			}

			stop, text := s.stop(t)
			stopped, told := strings.Contains(stop.Next, "--state stopped"), strings.Contains(text, "Not moved: vm:100 (web) will be shut down")
			if stop.Verdict != min(test.verdict, but) || !strings.Contains(text, test.text) || stopped != (test.verdict == no) || told != stopped {
				t.Errorf("want %q:\n%s", test.text, text)
			}
		})
	}
}

// TestLimitInAnotherUnit has a limit that was meant as 10 Gbit/s, and a way about which nothing is known.
func TestLimitInAnotherUnit(t *testing.T) {
	s := files{guest: usualVM, datacenter: "bwlimit: migration=10\n"}.scene(t)
	clear(s.Ways)

	const want = "is only 10 KiB/s, because its unit is KiB/s. The largest guest will take at least 58 h."
	if a := s.between(t, "a1", "a2").Ask(); a.Verdict == preflight.Yes || !strings.Contains(textOf(t, a), want) {
		t.Errorf("want %q:\n%s", want, textOf(t, a))
	}
}

// TestStopWithFaultyLink: the answer forbids the migrations to the other site, and names those that remain.
func TestStopWithFaultyLink(t *testing.T) {
	s := newScene()
	s.sharePort()
	s.Paths[2].State = checker.PathDegraded

	a, text := s.stop(t)
	for _, want := range []string{"Do not migrate now", "To move guests to a2 only, ask 'quorumwatch preflight migrate a1 a'.", "YES, BUT  The guests cannot migrate now", "vm:103 will be shut down."} {
		if !strings.Contains(text, want) || a.Commands != nil {
			t.Errorf("want %q:\n%s", want, text)
		}
	}
}
