package pmxcfs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

func put(host fstest.MapFS, files map[string]string) fstest.MapFS {
	for name, text := range files {
		host[name] = &fstest.MapFile{Data: []byte(text)}
	}

	return host
}

const cpuModels = "cpu-model: lean\n\tflags +avx;+sse4.2\n\ncpu-model: like-host\n\treported-model host\n\tflags -aes\n"

var demands = []struct{ kind, config, want string }{
	{"qemu", "", `"memory":536870912,"cpus":1,"cpu":{"type":"kvm64","base":"generic"}`},
	{"qemu", "memory: current=2048\nsockets: 2\ncores: 4\nvcpus: 1\nkvm: 0", `"memory":2147483648,"cpus":8`},
	{"qemu", "memory: lots\nkvm: 0\narch: aarch64\n[old]\nmemory: 16\ncores: 9", `"cpus":1,"arch":"aarch64"`},
	{"qemu", "memory: 16\nkvm: 0\nmachine: type=pc-q35-9.2+pve1,viommu=intel", `"memory":16777216,"cpus":1,"machine":"9.2"`},
	{"qemu", "memory: 16\nkvm: 0\nmachine: q35\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr1\nnet1: e1000=BC:24:11:00:00:02,bridge=vmbr1\nnet2: virtio",
		`"memory":16777216,"cpus":1,"bridges":["vmbr1"]`},
	{"lxc", "arch: amd64\ncores: 64\nnet0: name=eth0,bridge=lan,hwaddr=BC:24:11:00:00:03", `"memory":536870912,"arch":"x86_64","bridges":["lan"]`},
	{"lxc", "rootfs: thin:a,size=1.5G\nmp0: thin:b,mp=/b,size=512M\nmp1: ceph:c,size=1T\nunused0: thin:d\n[old]\nrootfs: thin:a,size=1G",
		`"memory":536870912,"volumes":[{"storage":"thin","size":2147483648,"local":true,"replicated":true,"thin":true},{"storage":"ceph","size":1099511627776},` +
			`{"storage":"thin","unsized":true,"local":true,"replicated":true,"idle":true,"thin":true}]`},
	{"qemu", "kvm: 0\nscsi0: tank:a,size=1K,replicate=0\nide2: tank:vm-100-cloudinit,media=cdrom,size=4M",
		`"memory":536870912,"cpus":1,"volumes":[{"storage":"tank","size":1024,"local":true},{"storage":"tank","size":4194304}],` +
			`"replicas":[{"node":"n2","known":false},{"node":"n3","disabled":true,"known":false}],"cloud_init":"zfs"`},
}

func TestDemands(t *testing.T) {
	for _, test := range demands {
		d := New(offering(test.kind, test.config, "")).readPVE(time.Now()).Placement.Demands[0]
		if got, _ := json.Marshal(d); string(got) != `{"id":"`+d.ID+`",`+test.want+"}" {
			t.Errorf("%q:\ngot  %s\nwant %s", test.config, got, test.want)
		}
		if want := strings.Count(test.config, "BC:24:11"); len(d.MACs) != want || want > 0 && !strings.HasPrefix(d.MACs[0], "bc:24:11") {
			t.Errorf("%q has the addresses %v", test.config, d.MACs)
		}
	}
}

func TestCPUTypes(t *testing.T) {
	types := cpuTypes{custom: parseSections(cpuModels), resolved: map[string]placement.CPU{}}

	for line, want := range map[string]string{
		"x86-64-v2-AES":                           "generic [aes pni popcnt sse4_1 sse4_2 ssse3]",
		"cputype=x86-64-v2-AES,flags=-aes;+pcid":  "generic [pcid pni popcnt sse4_1 sse4_2 ssse3]",
		"flags=+spec-ctrl;+md-clear":              "named [md_clear]",
		"Skylake-Server":                          "named []",
		"host,flags=+aes":                         "host []",
		"custom-lean":                             "generic [avx sse4_2]",
		"custom-like-host":                        "host []",
		"custom-that-somebody-removed,flags=+aes": "named [aes]",
	} {
		if cpu := types.resolve(line); fmt.Sprint(cpu.Base, " ", cpu.Flags) != want {
			t.Errorf("%s: got %+v, want %s", line, cpu, want)
		}
	}
}

func TestContentOfStorage(t *testing.T) {
	for _, test := range []struct {
		kind, config string
		want         placement.Reason
	}{
		{"qemu", "scsi0: nas:100/a.qcow2\nide2: nas:vm-100-cloudinit,media=cdrom", ""},
		{"qemu", "ide2: nas:iso/a.iso,media=cdrom", placement.Storage},
		{"lxc", "rootfs: nas:100/a.raw", placement.Storage},
	} {
		host := put(offering(test.kind, test.config, ""), map[string]string{pveDir + "/storage.cfg": "nfs: nas\n\tcontent backup,images\n\nrbd: ceph\n"})

		var got placement.Reason
		if needs := New(host).readPVE(time.Now()).Placement.Guests[0].Needs; needs != nil {
			got = needs.Move.Limit
		}
		if got != test.want {
			t.Errorf("%q: got %q, want %q", test.config, got, test.want)
		}
	}
}

// sampleRRD has the lines of n1 as a real node wrote them, but for the cache. n2 has Proxmox VE 8, and n3 has fallen silent.
const sampleRRD = `pve-node-9.0/n1:1657::1798266905:89.99:2:1:0:25273536512:6283595776:0:0:270553174016:17182167040:0:0:18989940736:5000:98.10:4.16:0.00:0.00:0.00
pve2-node/n1:1357::1798266705:89.99:2:1:0:25273536512:1:0:0:1:1:0:0
pve-storage-9.0/n1/nas:1798266905:270553174016:17180184576
pve-storage-9.0/n1/gone:1798266875:270553174016:17181421568
pve2-node/n2:1651::1798266907:89.99:8:1:0:9000:1000:0:0:1:1:0:0
pve-node-9.0/n3:1645::1798266800:89.99:2:1:0:25273536512:6280179712:0:0:1:1:0:0:18993356800:0
pve-storage-9.0/n3/nas:1798266800:270553174016:17179987968
pve-vm-9.0/100:3600:a:running:0:1798266905:1:0:536870912:100:0:0:0:0:U:U:300:0:0:0:0:0:0
pve2.3-vm/200:60:b:running:0:1798266905:1:0:536870912:200:0:0:0:0:U:U
`

var sampleAt = time.Unix(1798266910, 0)

func TestOffers(t *testing.T) {
	c := New(put(offering("qemu", "", ""), map[string]string{pveDir + "/.rrd": sampleRRD})).readPVE(sampleAt).Placement

	want := []placement.Offer{
		{
			Node: "n1", CPUs: 2, Memory: &placement.Memory{Total: 25273536512, Available: 18989940736, Cache: 5000},
			Storages: []placement.Space{{Name: "nas", Total: 270553174016, Free: 270553174016 - 17180184576}},
		},
		{Node: "n2", CPUs: 8, Memory: &placement.Memory{Total: 9000, Available: 8000}},
		{Node: "n3"},
	}
	if !reflect.DeepEqual(c.Offers, want) {
		t.Errorf("got %+v", c.Offers)
	}
	if a, b := c.Demands[0], c.Demands[1]; a.Used != 300 || b.Used != 200 || a.Started.Unix() != 1798266905-3600 {
		t.Errorf("got %+v", c.Demands)
	}
}

// ownFiles returns those of a node whose QEMU was upgraded at a time.
func ownFiles(upgraded time.Time) map[string]string {
	stamp := func(t time.Time) string { return t.Local().Format(time.DateTime) }

	return map[string]string{
		"usr/share/perl5/PVE/pvecfg.pm": "",
		"proc/cpuinfo": "processor\t: 0\nvendor_id\t: GenuineIntel\nmodel\t\t: 85\nmodel name\t: Xeon Gold 6130\nflags\t\t: sse4_2 hwp aes\n" +
			"vmx flags\t: vnmi\n\nprocessor\t: 1\nflags\t\t: other\n",
		"usr/share/kvm/recognized-CPUID-flags-x86_64": "aes avx sse4.2\n",
		"proc/spl/kstat/zfs/arcstats":                 "9 1 0x01 147 39984 1 2\nname     type data\nc_min    4    1000\nsize     4    3758096384\nl2_size  4    7\n",

		"var/lib/dpkg/status": "Package: pve-qemu-kvm\nVersion: 10.0.2-4\n\nPackage: qemu-server\nVersion: 9.2.6\n\n" +
			"Package: pve-manager\nVersion: 9.3.1\n\nPackage: pve-ha-manager\nVersion: 5.2.8\n\nPackage: pve-container\nVersion: 6.1.30\n",
		"etc/vzdump.conf":    "#bwlimit: KBPS\nbwlimit: 5000\nfleecing: 1,storage=thin\n",
		"var/log/dpkg.log.1": stamp(upgraded.AddDate(0, 0, -20)) + " startup archives unpack\n",
		"var/log/dpkg.log":   stamp(upgraded) + " upgrade pve-qemu-kvm:amd64 9.2.0-7 10.0.2-4\n" + stamp(upgraded) + " status installed pve-qemu-kvm:amd64 10.0.2-4\n",

		"sys/class/net/vmbr0/bridge/stp_state": "", "sys/class/net/tapas/bridge/stp_state": "", "sys/class/net/fwbr100i0/bridge/stp_state": "",
		"sys/class/net/eno1/device/vendor": "", "sys/class/net/vmbr1/mtu": "",

		proxmox.ReplicationStateFile: `{"100":{"local/n2":{"last_sync":1798000000,"last_try":1798266000,"fail_count":4,"error":"no space"}}}`,
		pveDir + "/.rrd":             sampleRRD,
	}
}

func TestInventory(t *testing.T) {
	for upgraded, running := range map[time.Duration]string{time.Minute: "9.2.0", 2 * time.Hour: "10.0.2"} {
		s := readAt(New(put(offering("qemu", "scsi0: tank:a", ""), ownFiles(sampleAt.Add(-upgraded)))), sampleAt)

		data, _ := json.Marshal(s.Inventory)
		told, err := proxmox.ParseInventory(data)
		if err != nil {
			t.Fatal(err)
		}
		c := proxmox.WithInventories(s.Placement, map[string]*proxmox.Inventory{"n1": told, "n2": told})

		host := &placement.Host{
			Arch: "x86_64", Vendor: "GenuineIntel", Flags: placement.Flags{"aes", "sse4_2"},
			QEMU: "10.0.2", QEMUServer: "9.2.6", Bridges: []string{"tapas", "vmbr0"}, BridgesKnown: true,
			Manager: "9.3.1", HAManager: "5.2.8", Container: "6.1.30", Backup: &placement.BackupDefaults{Limit: 5000, Fleecing: true},
		}
		if !reflect.DeepEqual(c.Offers[0].Host, host) || c.Offers[2].Host != nil || s.Placement.Offers[0].Host != nil {
			t.Errorf("got %+v", c.Offers[0].Host)
		}
		if reported, told := c.Offers[0].Memory.Cache, c.Offers[1].Memory.Cache; reported != 5000-1000 || told != 9000-1000 {
			t.Errorf("ZFS gives back %d and %d", reported, told)
		}

		replicas := []placement.Replica{{Node: "n2", Known: true, Synced: time.Unix(1798000000, 0), Failures: 4}, {Node: "n3", Disabled: true}}
		if d := c.Demands[0]; d.QEMU != running || !reflect.DeepEqual(d.Replicas, replicas) || c.Demands[1].QEMU != "" {
			t.Errorf("%s after an upgrade: %+v", upgraded, c.Demands)
		}
	}
}

func TestBridgesOfOpenVSwitch(t *testing.T) {
	host := put(put(fstest.MapFS{}, ownFiles(sampleAt)), map[string]string{"sys/class/net/ovs-system/mtu": "", "sys/class/net/tap100i0/mtu": ""})
	if got, known := readBridges(host); fmt.Sprint(got, known) != "[ovs-system tapas vmbr0 vmbr1] true" {
		t.Errorf("got %v", got)
	}
	if _, known := readBridges(fstest.MapFS{}); known {
		t.Error("without /sys the bridges are known")
	}
}

// FuzzDemands checks that no file gives a negative size, and that the engine takes what is read.
func FuzzDemands(f *testing.F) {
	for _, test := range demands {
		f.Add(test.config+"\ncpu: custom-lean,flags=+aes", cpuModels, sampleRRD)
	}

	f.Fuzz(func(t *testing.T, config, models, rrd string) {
		host := put(offering("qemu", config, ""), map[string]string{pveDir + "/virtual-guest/cpu-models.conf": models, pveDir + "/.rrd": rrd})
		c := New(host).readPVE(sampleAt).Placement

		for _, d := range c.Demands {
			if d.Memory < 0 || d.Used < 0 || d.CPUs < 1 {
				t.Errorf("got %+v", d)
			}
		}
		if r := c.Reserve([]string{"n1"}); r.Needed < 0 || r.Available < 0 {
			t.Errorf("got %+v", r)
		}
	})
}

// FuzzInventory checks that a node's own files give an inventory that can be sent, and that any inventory can be used.
func FuzzInventory(f *testing.F) {
	files := ownFiles(sampleAt)
	for name, text := range files {
		f.Add(name, text)
	}
	f.Add("", `{"host":{"flags":"b a","addresses":["fe80::1%x"]},"cache":-5,"qemus":[{"version":"1","since":-1}],"replicas":[{"g":100,"n":"n2"}]}`)

	f.Fuzz(func(t *testing.T, name, text string) {
		host := put(offering("qemu", "scsi0: tank:a", ""), files)
		if _, isOwn := files[name]; isOwn {
			put(host, map[string]string{name: text})
		}

		s := readAt(New(host), sampleAt)
		if _, err := json.Marshal(s.Inventory); err != nil {
			t.Error(err)
		}

		told, _ := proxmox.ParseInventory([]byte(text))
		c := proxmox.WithInventories(s.Placement, map[string]*proxmox.Inventory{"n1": told, "n2": s.Inventory})
		if _, err := json.Marshal(c); err != nil {
			t.Error(err)
		}
		for _, o := range c.Offers {
			if o.Memory != nil && o.Memory.Cache < 0 {
				t.Errorf("got %+v", o.Memory)
			}
		}
	})
}

// TestRealGuests reads files of Proxmox VE 9.2 with running VMs. Real migrations of 103 and 104 to pve3 failed there, because
// the storage "extra" was not active, and because that node had two CPUs.
func TestRealGuests(t *testing.T) {
	names, _ := filepath.Glob("testdata/real-guests/*")
	host := fstest.MapFS{}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}

		if name = strings.Replace(filepath.Base(name), "dot-", ".", 1); strings.HasSuffix(name, ".conf") {
			name = "nodes/pve1/qemu-server/" + name
		}
		host[pveDir+"/"+name] = &fstest.MapFile{Data: data}
	}
	put(host, map[string]string{pveDir + "/ha/manager_status": `{"node_status": {"pve2": "maintenance"}, "service_status": {
		"vm:102": {"node": "pve1", "state": "started"}, "vm:103": {"node": "pve1", "state": "started"}, "vm:104": {"node": "pve1", "state": "started"}}}`})

	var got []string
	c := New(host).readPVE(time.Unix(1799131046, 0)).Placement
	for _, r := range c.Fence([]string{"pve1"}) {
		got = append(got, fmt.Sprint(r.ID, " ", r.Obstacle.Reason, " ", r.Obstacle.Name))
	}

	if want := []string{"vm:102  ", "vm:103 inactive-storage extra", "vm:104 cpus "}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q", got)
	}
	if d := c.Demands[3]; d.Memory != 64<<20 || d.Bridges[0] != "vmbr0" || !d.Volumes[0].Local || d.Volumes[0].Size != 16<<20 {
		t.Errorf("got %+v", d)
	}
}
