package pmxcfs

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// newStorages has those of Proxmox VE 9.3, and one of another maker.
const newStorages = "rbd: ceph\n\nrbd: disks\n\tcontent vm-vol\n\nrbd: volumes\n\tcontent ct-vol\n\nrbd: states\n\tcontent vm-state\n\n" +
	"nvmeof: array\n\tportals 10.0.0.9\n\nlinstor: foreign\n"

// TestFates compares what becomes of a guest of n1 after a fence, and in maintenance.
func TestFates(t *testing.T) {
	const restart, stopped, unknown, live, blocks = placement.Restart, placement.Stopped, placement.Unknown, placement.Live, placement.Blocks

	for _, test := range []struct {
		kind, config       string
		fence, maintenance placement.Fate
	}{
		{"qemu", "usb0: host=1a86:55d4", restart, blocks},
		{"qemu", "usb0: 1-2.3,usb3=1", restart, blocks},
		{"qemu", "ivshmem: size=32", restart, blocks},
		{"qemu", "serial0: /dev/ttyS0", unknown, blocks},
		{"qemu", "ide2: cdrom,media=cdrom", unknown, blocks},
		{"qemu", "serial0: /dev/ttyUSB0", stopped, blocks},
		{"qemu", "usb0: mapping=stick", stopped, blocks},
		{"qemu", "usb0: host=1a86:55d4\nhostpci0: 0000:01:00", stopped, blocks},

		{"lxc", "lxc.mount.entry: /dev/ttyUSB3 dev/ttyUSB3 none bind,optional,create=file", restart, restart},
		{"lxc", "lxc.mount.entry = /dev/dri  dev/dri  none optional,bind 0 0", restart, restart},
		{"lxc", "lxc.mount.entry: /dev/null sys/module/apparmor/parameters/enabled none bind 0 0", restart, restart},
		{"lxc", "lxc.mount.entry: none dev/shm tmpfs nodev 0 0", restart, restart},
		{"lxc", "dev0: mode=0666,path=/dev/net/tun", restart, restart},
		{"lxc", "lxc.mount.entry: /srv/optional optional none bind", stopped, unknown},
		{"lxc", "dev0: /dev/ttyUSB0", stopped, unknown},

		{"qemu", "scsi0: disks:vm-100-disk-0", restart, live},
		{"lxc", "rootfs: volumes:vm-100-disk-0", restart, restart},
		{"qemu", "scsi0: array:nvme-eui.00a1", restart, live},
		{"qemu", "scsi0: foreign:vm-100-disk-0", unknown, unknown},
		{"qemu", "scsi0: states:vm-100-disk-0", stopped, blocks},
		{"qemu", "scsi0: volumes:vm-100-disk-0", stopped, blocks},
	} {
		c := New(put(offering(test.kind, test.config, ""), map[string]string{pveDir + "/storage.cfg": newStorages})).readPVE(time.Now()).Placement

		fence, maintenance := c.Fence([]string{"n1"})[0].Fate, c.Stop([]string{"n1"})[0].Maintenance
		if fence != test.fence || maintenance != test.maintenance {
			t.Errorf("%q: %s and %s, want %s and %s", test.config, fence, maintenance, test.fence, test.maintenance)
		}
	}
}

// TestIdentity stops n1 in a rolling update. The versions are those of pve-manager on n1, n2 and n3.
func TestIdentity(t *testing.T) {
	const uid = "meta: rtime=1762300000000,uid=abcdefghijklmnopqrst\n"

	for _, test := range []struct {
		kind, config, versions string
		want                   placement.Fate
		to                     string
		doubted                bool
	}{
		{"lxc", uid, "9.3.1 9.3.1 9.2.33", placement.Restart, "", false},
		{"lxc", uid, "9.3.1 9.2.20 9.2.4", placement.Blocks, "", false},
		{"qemu", uid, "9.3.1 9.2.20 8.4.14", placement.Blocks, "", false},
		{"qemu", uid, "9.3.1 9.2.20 9.3.0", placement.Unknown, "n3", false},
		{"lxc", uid, "9.2.20 9.2.20 9.2.4", placement.Restart, "", false},
		{"lxc", uid, "9.3.1 9.3.1 ", placement.Restart, "", true},
		{"lxc", "[pve:pending]\nmemory: 1024", "9.3.1 9.2.20 9.2.20", placement.Blocks, "", false},
		{"qemu", "[PENDING]\nmemory: 1024", "9.3.1 9.2.20 9.2.20", placement.Live, "", false},
		{"lxc", "meta: ctime=1\n[old]\n" + uid, "9.3.1 9.2.20 9.2.20", placement.Restart, "", true},
	} {
		inventories := map[string]*proxmox.Inventory{}
		for i, version := range strings.Split(test.versions, " ") {
			inventories[[]string{"n1", "n2", "n3"}[i]] = &proxmox.Inventory{Host: placement.Host{Manager: version}}
		}

		c := New(offering(test.kind, test.config, "")).readPVE(time.Now()).Placement
		p := proxmox.WithInventories(c, inventories).Stop([]string{"n1"})[0]

		doubted := strings.Contains(placement.GapWords(p.Gaps), placement.OldNode.Fact())
		if p.Maintenance != test.want || p.Remedy.To != test.to || doubted != test.doubted {
			t.Errorf("%q on %s: %+v", test.config, test.versions, p)
		}
	}
}

// TestFailback has a VM that prefers n1, and whose storage only n2 has besides.
func TestFailback(t *testing.T) {
	const rule, group = "node-affinity: r\n\tresources vm:100\n\tnodes n1", "group: north\n\tnodes n1"

	for _, test := range []struct {
		rules, version string
		want           placement.Remedy
	}{
		{rule, "5.2.8", placement.Remedy{Action: placement.Send, To: "n2", Pin: true}},
		{rule + ",n2,n3", "5.2.8", placement.Remedy{Action: placement.Send, To: "n2"}},
		{group, "4.0.7", placement.Remedy{Action: placement.Send, To: "n2"}},
		{group, "5.2.8", placement.Remedy{Action: placement.Stop}},
	} {
		host := put(offering("qemu", "scsi0: north:100/disk.qcow2", ""), map[string]string{pveDir + "/ha/rules.cfg": test.rules})
		if test.rules == group {
			host = put(host, map[string]string{pveDir + "/ha/rules.cfg": "", pveDir + "/ha/groups.cfg": group})
		}

		// Any node may be the manager.
		c := proxmox.WithInventories(New(host).readPVE(time.Now()).Placement, map[string]*proxmox.Inventory{"n3": {Host: placement.Host{HAManager: test.version}}})
		if got := c.Stop([]string{"n1"})[0].Remedy; got != test.want {
			t.Errorf("%q with %s: %+v", test.rules, test.version, got)
		}
	}
}
