package pmxcfs

import (
	"slices"
	"strings"
)

// harmlessKeys ask nothing of a node that needs and shape do not note. They lack their numbers, and come from the schemas
// in QemuServer.pm of qemu-server 9.2.26 and in LXC/Config.pm of pve-container 6.1.30.
var harmlessKeys = strings.Fields(`
	arch cores cpulimit cpuunits description memory nameserver net onboot ostype parent protection searchdomain snaptime
	startup tags template

	acpi agent allow-ksm audio autostart balloon bios boot bootdisk cpu freeze hotplug keephugepages keyboard kvm localtime
	machine migrate_downtime migrate_speed name reboot scsihw shares smbios sockets spice_enhancements startdate tablet
	tdf vcpus vmgenid vmstatestorage watchdog
	cipassword citype ciupgrade ciuser ipconfig sshkeys

	cmode console debug entrypoint env features hostname swap timezone tty unprivileged
	lxc.cap.drop lxc.cap.keep lxc.mount.auto lxc.pty.max lxc.tty.max lxc.uts.name`)

// harmlessFamilies begin keys of LXC that act only within the container. A rule for devices does not need the device.
var harmlessFamilies = []string{
	"lxc.cgroup.devices.", "lxc.cgroup2.devices.", "lxc.environment", "lxc.init.", "lxc.prlimit.", "lxc.signal.", "lxc.sysctl.",
}

// harmless reports whether a line of a configuration is known to work on any node.
func harmless(key, value string) bool {
	switch key {
	case "rng":
		return properties(value, "source")["source"] != "/dev/hwrng"
	case "lxc.apparmor.profile":
		return value == "unconfined" || value == "generated"
	}

	return slices.Contains(harmlessKeys, key) || slices.ContainsFunc(harmlessFamilies, func(f string) bool { return strings.HasPrefix(key, f) })
}
