package pmxcfs

import (
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// qemuPackage is the Debian package of Proxmox VE's QEMU.
const qemuPackage = "pve-qemu-kvm"

// inventoryReader reads what only this node knows. None of its files is in /etc/pve.
type inventoryReader struct {
	at     time.Time
	latest *proxmox.Inventory

	packages map[string]*proxmox.InstalledPackage

	cloudInits map[string][]int
	listedAt   time.Time

	// software has the processor and QEMU. They are read again when version, that of the package, changes.
	software *proxmox.Inventory
	version  string
}

// read returns the inventory, which it renews as often as the guests are read.
func (r *inventoryReader) read(host fs.FS, now time.Time, runs []proxmox.ReplicationRun) *proxmox.Inventory {
	if r.latest != nil && now.Sub(r.at) < listsEvery {
		return r.latest
	}

	if version := r.installed(host, qemuPackage); r.software == nil || version != r.version {
		r.software, r.version = readSoftware(host, version), version
	}

	if now.Sub(r.listedAt).Abs() >= volumesEvery {
		r.cloudInits, r.listedAt = readCloudInits(host), now
	}

	inv := *r.software
	inv.Host.QEMUServer = proxmox.UpstreamVersion(r.installed(host, "qemu-server"))
	inv.Host.Manager = proxmox.UpstreamVersion(r.installed(host, "pve-manager"))
	inv.Host.HAManager = proxmox.UpstreamVersion(r.installed(host, "pve-ha-manager"))
	inv.Host.Container = proxmox.UpstreamVersion(r.installed(host, "pve-container"))
	inv.Host.CloudInits, inv.Host.Backup = r.cloudInits, readBackupDefaults(host)
	inv.Host.Bridges, inv.Host.BridgesKnown = readBridges(host)
	inv.Cache, inv.MinCache = parseARC(textOf(host, "proc/spl/kstat/zfs/arcstats"))
	inv.Replicas = proxmox.ReplicaStates(runs)

	r.at, r.latest = now, &inv

	return r.latest
}

// installed returns the version of a package, or "" if it is unknown.
func (r *inventoryReader) installed(host fs.FS, name string) string {
	if r.packages[name] == nil {
		r.packages[name] = &proxmox.InstalledPackage{Name: name}
	}

	return r.packages[name].Version(host)
}

// textOf returns the content of a file, or "" if it cannot be read.
func textOf(host fs.FS, name string) string {
	data, err := readFile(host, name)
	if err != nil {
		return ""
	}

	return string(data)
}

// readSoftware reads the processor, and the versions of QEMU up to the installed one.
func readSoftware(host fs.FS, version string) *proxmox.Inventory {
	inv := &proxmox.Inventory{Host: parseCPUInfo(textOf(host, "proc/cpuinfo"))}
	inv.Host.Flags = forGuests(inv.Host.Flags, textOf(host, "usr/share/kvm/recognized-CPUID-flags-"+inv.Host.Arch))

	inv.Host.QEMU = proxmox.UpstreamVersion(version)
	log := textOf(host, "var/log/dpkg.log.1") + textOf(host, "var/log/dpkg.log")
	inv.QEMUs = proxmox.ParseInstallations(log, qemuPackage, version, time.Local)

	return inv
}

// parseCPUInfo parses the first processor of /proc/cpuinfo.
func parseCPUInfo(text string) (h placement.Host) {
	first, _, _ := strings.Cut(text, "\n\n")

	for line := range strings.Lines(strings.Clone(first)) {
		key, value, _ := strings.Cut(line, ":")

		switch value = strings.TrimSpace(value); strings.TrimSpace(key) {
		case "vendor_id", "CPU implementer":
			h.Vendor = value
		case "flags":
			h.Arch, h.Flags = x86, strings.Fields(value)
		case "Features":
			h.Arch, h.Flags = arm, strings.Fields(value)
		}
	}
	slices.Sort(h.Flags)

	return h
}

// forGuests removes the flags that QEMU does not know, such as those of power management. They differ between processors
// that are the same for a guest. recognized is QEMU's list, which it has only for x86_64.
func forGuests(flags []string, recognized string) []string {
	bare := strings.NewReplacer("_", "", "-", "", ".", "")

	known := strings.Fields(bare.Replace(recognized))
	if len(known) == 0 {
		return flags
	}

	return slices.DeleteFunc(flags, func(flag string) bool { return !slices.Contains(known, bare.Replace(flag)) })
}

// guestPorts are the prefixes of the interfaces that Proxmox VE makes for each guest.
var guestPorts = []string{"tap", "veth", "fwbr", "fwpr", "fwln"}

// readBridges returns the bridges, among which are the virtual networks of SDN. /sys does not tell those of Open vSwitch
// from other virtual interfaces, so with Open vSwitch all of these count.
func readBridges(host fs.FS) (bridges []string, known bool) {
	const dir = "sys/class/net/"

	entries, err := fs.ReadDir(host, strings.TrimSuffix(dir, "/"))
	if err != nil {
		return nil, false
	}

	openVSwitch := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "ovs-system" })
	for _, e := range entries {
		name := e.Name()

		switch {
		case slices.ContainsFunc(guestPorts, func(prefix string) bool { return isNumbered(name, prefix) }):
		case exists(host, dir+name+"/bridge"), openVSwitch && !exists(host, dir+name+"/device"):
			bridges = append(bridges, name)
		}
	}

	return bridges, true
}

// isNumbered reports whether a name consists of a prefix, a digit, and perhaps more.
func isNumbered(name, prefix string) bool {
	rest, found := strings.CutPrefix(name, prefix)

	return found && strings.IndexAny(rest, "0123456789") == 0
}

// parseARC parses the size of ZFS's cache and its minimum, from lines such as "c_min 4 1073741824". It rounds the size
// down to GiB, because each change is sent to the other nodes.
func parseARC(text string) (size, least int64) {
	for line := range strings.Lines(text) {
		name, rest, _ := strings.Cut(line, " ")
		value := strings.TrimSpace(rest[strings.LastIndexByte(rest, ' ')+1:])

		switch name {
		case "size":
			size = wholeNumber(value, 56) >> 30 << 30
		case "c_min":
			least = wholeNumber(value, 56)
		}
	}

	return size, least
}
