package pmxcfs

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// offering returns /etc/pve of the nodes n1 to n3, with one guest on n1 and another on n3, both managed by HA.
func offering(kind, config, rules string) fstest.MapFS {
	dir := map[string]string{"qemu": "qemu-server", "lxc": "lxc"}[kind]
	sid := map[string]string{"qemu": "vm:100", "lxc": "ct:100"}[kind]

	files := map[string]string{
		".members": `{"nodename": "n1", "version": 1, "cluster": {"name": "c", "version": 1, "nodes": 3, "quorate": 1},
			"nodelist": {"n1": {"id": 1, "online": 1}, "n2": {"id": 2, "online": 1}, "n3": {"id": 3, "online": 1}}}`,
		".vmlist": `{"ids": {"100": {"node": "n1", "type": "` + kind + `", "version": 1}, "200": {"node": "n3", "type": "qemu", "version": 2}}}`,

		"nodes/n1/" + dir + "/100.conf": config,
		"nodes/n3/qemu-server/200.conf": "scsi0: ceph:vm-200-disk-0",

		"ha/manager_status": `{"service_status": {"` + sid + `": {"node": "n1", "state": "started"}, "vm:200": {"node": "n3", "state": "started"}}}`,
		"ha/rules.cfg":      rules,
		"ha/groups.cfg":     rules,
		"ha/resources.cfg":  "vm: 100\n\tgroup north\n",

		"storage.cfg": "dir: local\n\tpath /var/lib/vz\n\nlvmthin: thin\n\tvgname pve\n\nzfspool: tank\n\tpool tank\n\n" +
			"rbd: ceph\n\tpool rbd\n\nlvm: san\n\tshared 1\n\nnfs: north\n\tnodes n1,n2\n",
		"mapping/pci.cfg": "gpu\n\tmap id=10de:2231,node=n1,path=0000:01:00.0\n\tmap id=10de:2231,node=n3,path=0000:02:00.0\n",
		"ceph.conf":       "[mon.n1]\n",
	}
	if strings.Contains(config, "tank") {
		files["replication.cfg"] = "local: 100-0\n\ttarget n2\n\nlocal: 100-1\n\ttarget n3\n\tdisable\n"
	}

	host := fstest.MapFS{}
	for name, text := range files {
		host[pveDir+"/"+name] = &fstest.MapFile{Data: []byte(text)}
	}

	return host
}

var placements = []struct{ name, kind, config, rules, want string }{
	{"shared disks", "qemu", "scsi0: ceph:vm-100-disk-0,size=8G\nvirtio1: file=san:vm-100-disk-1\nide2: none,media=cdrom", "", " []"},
	{"a local disk", "qemu", "scsi0: ceph:d\nefidisk0: thin:vm-100-disk-1,size=4M", "", "disk []"},
	{"a local CD image", "qemu", "ide2: local:iso/debian.iso,media=cdrom", "", "disk []"},
	{"cloud-init", "qemu", "ide2: thin:vm-100-cloudinit,media=cdrom", "", " []"},
	{"an unused disk and a snapshot", "qemu", "unused0: thin:d\nscsihw: virtio-scsi\n[old]\nscsi0: thin:d", "", " []"},
	{"a replica and an old one", "qemu", "scsi0: tank:vm-100-disk-0", "", " []"},
	{"a disk of another guest", "qemu", "scsi0: tank:vm-7-disk-0", "", "disk []"},
	{"a local disk that claims to be shared", "qemu", "scsi0: thin:vm-100-disk-0,shared=1", "", "disk []"},
	{"one that replication skips", "qemu", "scsi0: tank:a\nscsi1: tank:b,replicate=0", "", "disk []"},
	{"the storage of one site", "qemu", "scsi0: north:100/disk.qcow2", "", "storage [n2]"},
	{"a disk of the host", "qemu", "scsi1: /dev/disk/by-path/pci-0000:00:17.0-ata-1,size=1T", "", "device []"},
	{"one that all hosts have", "qemu", "scsi1: /dev/mapper/lun,shared=1", "", " []"},
	{"a PCI device", "qemu", "hostpci0: 0000:01:00,pcie=1", "", "device []"},
	{"a mapped one", "qemu", "hostpci0: mapping=gpu", "", "device [n3]"},
	{"a mapped one and a replica", "qemu", "hostpci0: mapping=gpu\nscsi0: tank:d", "", "device [n3]"},
	{"a USB device", "qemu", "usb0: host=046d:c52b", "", " []"},
	{"virtual USB and serial ports", "qemu", "usb0: spice\nserial0: socket", "", " []"},
	{"a container", "lxc", "rootfs: ceph:vm-100-disk-0\ndev0: /dev/net/tun", "", " []"},
	{"a bind mount", "lxc", "rootfs: ceph:d\nmp0: /srv/media,mp=/media", "", "device []"},
	{"a container's device", "lxc", "lxc.mount.entry: /dev/dri dev/dri none bind", "", "device []"},
	{"a strict rule", "qemu", "", "node-affinity: r\n\tresources vm:100\n\tnodes n1\n\tstrict 1\n", "rule []"},
	{"a preference", "qemu", "", "node-affinity: r\n\tresources vm:100\n\tnodes n1\n", " []"},
	{"a restricted group", "qemu", "", "group: north\n\tnodes n1,n2\n\trestricted 1\n", "rule [n2]"},
	{"guests that stay apart", "qemu", "", "resource-affinity: r\n\tresources vm:100,vm:200\n\taffinity negative\n", "rule [n2]"},
}

func TestGuestGroups(t *testing.T) {
	for _, test := range placements {
		s := New(offering(test.kind, test.config, test.rules)).readPVE(time.Now())
		if len(s.GuestGroups) != 2 || len(s.CephMonitors) != 1 {
			t.Fatalf("%s: groups %v, monitors %v, faults %v", test.name, s.GuestGroups, s.CephMonitors, s.Faults)
		}

		g := s.GuestGroups[0]
		if got := fmt.Sprint(g.Tie, " ", g.Elsewhere); got != test.want || !g.Managed || g.Node != "n1" || g.Count != 1 {
			t.Errorf("%s: got %+v, want %s", test.name, g, test.want)
		}
	}
}

// TestMoves has what the recorded clusters of package preflight lack.
func TestMoves(t *testing.T) {
	for _, test := range []struct{ kind, config, want string }{
		{"qemu", "intel-tdx: tdx", "{ [] } cold"},
		{"qemu", "vga: virtio-gl,memory=256", "{ [] } cold"},
		{"qemu", "scsi0: local:7/vm-100-disk-0.qcow2", "{owner [] }"},
		{"qemu", "scsi0: ceph:vm-7-disk-0", "{ [] }"},
		{"lxc", "rootfs: ceph:d\n[old]\nmp0: /srv,mp=/srv", "{ [] }"},
		{"qemu", "ide2: cdrom,media=cdrom", "{device [] }"},
		{"qemu", "scsi0: local:90/base-90-disk-0.qcow2/100/vm-100-disk-0.qcow2", "{clone [] }"},
		{"qemu", "scsi0: thin:d\n[PENDING]\nscsi1: thin:e\n[special:cloudinit]\nide2: local:iso/a.iso,media=cdrom", "{ [] }"},
		{"qemu", "scsi0: ceph:d\n[old]\nide2: local:iso/a.iso,media=cdrom", "{image [] }"},
		{"qemu", "scsi0: ceph:d\n[old]\nvmstate: north:100/state.raw", "{storage [n2] }"},
		{"qemu", "scsi0: missing:d", "{ [] storage}"},
		{"lxc", "rootfs: ceph:d\nhookscript: north:snippets/hook.sh", "{storage [n2] }"},
	} {
		got := "{ [] }"
		if needs := New(offering(test.kind, test.config, "")).readPVE(time.Now()).Placement.Guests[0].Needs; needs != nil {
			if got = fmt.Sprint(needs.Move); needs.Cold {
				got += " cold"
			}
		}

		if got != test.want {
			t.Errorf("%q: got %s, want %s", test.config, got, test.want)
		}
	}
}

func TestHASettings(t *testing.T) {
	for text, want := range map[string]string{
		"": "conditional 4 false",
		"ha: shutdown_policy=migrate\nmax_workers: 2\ncrs: ha=dynamic,ha-auto-rebalance=1": "migrate 2 true",
		"max_workers: 0\ncrs: ha-auto-rebalance=1":                                         "conditional 4 false",
	} {
		host := offering("qemu", "", "")
		host[pveDir+"/datacenter.cfg"] = &fstest.MapFile{Data: []byte(text)}

		if c := New(host).readPVE(time.Now()).Placement; fmt.Sprintf("%s %d %v", c.Policy, c.Workers, c.Rebalance) != want {
			t.Errorf("%q: got %+v, want %s", text, c, want)
		}
	}
}

func TestUnreadGuest(t *testing.T) {
	host := offering("qemu", "", "")
	delete(host, pveDir+"/nodes/n1/qemu-server/100.conf")

	s := New(host).readPVE(time.Now())
	if g := s.GuestGroups[0]; g.Tie != "unread" {
		t.Errorf("got %+v", g)
	}
	if blast := s.BlastRadius("n1"); blast.Known || len(blast.Moves) > 0 {
		t.Errorf("a restart is promised: %+v", blast)
	}
}

func FuzzPlacement(f *testing.F) {
	for _, test := range placements {
		f.Add(test.config, "gpu\n\tmap node=n2\n")
	}

	f.Fuzz(func(t *testing.T, config, offers string) {
		host := offering("qemu", config, "")
		for _, name := range []string{"storage.cfg", "replication.cfg", "mapping/pci.cfg", "datacenter.cfg"} {
			host[pveDir+"/"+name] = &fstest.MapFile{Data: []byte(offers)}
		}

		s := New(host).readPVE(time.Now())
		if s.Placement != nil && len(s.Placement.Stop([]string{"n1"})) != 1 {
			t.Errorf("got %+v", s.Placement)
		}

		for _, g := range s.GuestGroups {
			if g.Count != 1 || len(g.Elsewhere) > 1 || (g.Tie == "" && g.Elsewhere != nil) {
				t.Errorf("got %+v", g)
			}
		}
	})
}
