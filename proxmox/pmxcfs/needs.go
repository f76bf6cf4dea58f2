package pmxcfs

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// needs is what a guest's configuration asks of the node that runs it. It follows check_local_resources and
// scan_local_volumes in PVE/QemuMigrate.pm and its helpers, and the migration of containers in PVE/LXC/Migrate.pm.
type needs struct {
	shape shape

	hardware bool     // something of the host itself, by its path or address, without which it does not start
	mappings []string // devices and directories by the names of their mappings: "pci/gpu"
	volumes  []volume

	// idle has the volumes that only a migration needs: unused ones, and those of snapshots and pending changes.
	idle []volume

	// bound says that a migration refuses the hardware. That of a container does not look at its devices.
	bound bool

	// commonDevice says that a start needs a device which many hosts have: a CD drive or a built-in serial port.
	commonDevice bool

	// identity says that it has a uid, and pending that it has pending changes.
	identity, pending bool

	// idleDrive says that a snapshot or a pending change names a drive of the host.
	idleDrive bool

	// unchecked has the settings that are not known to be harmless.
	unchecked []placement.Gap

	// cold says that the VM migrates only while it is stopped, whatever its mappings allow.
	cold bool

	// hook is the storage of the hook script, and snippets has those of its own files for cloud-init.
	hook     string
	snippets []string
	lock     string
}

// volume is a disk, mount point or CD image.
type volume struct {
	storage    string
	name       string
	size       int64 // 0: none is stated
	replicated bool  // a replication job would copy it
	generated  bool  // any node with that storage makes it anew, as for cloud-init
	image      bool  // a CD image, which no migration copies
	linked     bool  // a linked clone of a template's disk
	snapshot   bool  // a snapshot refers to it

	added placement.Addition
}

// configLine captures the key and the value of a line. Keys of LXC may also be followed by "=" (LXC/Config.pm parse_pct_config).
var configLine = regexp.MustCompile(`^([a-z][\w.-]*)\s*[:=](.*)`)

// parseNeeds reads the configuration of a VM or container. Sections, which begin with "[", are snapshots and pending changes.
func parseNeeds(text string) *needs {
	n := &needs{}

	section := ""
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "[") {
			section = strings.ToLower(strings.Trim(line, "[] \r\n"))
			continue
		}

		match := configLine.FindStringSubmatch(line)
		if match == nil || strings.Contains(section, ":") && !isPending(section) { // Such a section has Proxmox VE's own notes.
			continue
		}

		key, value := strings.TrimRight(match[1], "0123456789"), strings.TrimSpace(match[2])
		n.pending = n.pending || isPending(section)
		if section != "" || key == "unused" {
			n.addIdle(key, value, section != "" && !isPending(section))
		} else {
			n.add(key, value)
		}
	}

	return n
}

// isPending reports whether a section has the pending changes of a VM or of a container.
func isPending(section string) bool { return section == "pending" || section == "pve:pending" }

// volumeKeys are the keys of disks, mount points and CD images.
var volumeKeys = []string{"ide", "sata", "scsi", "virtio", "efidisk", "tpmstate", "rootfs", "mp"}

// add notes one line of a configuration. The key lacks its number.
func (n *needs) add(key, value string) {
	n.shape.add(key, value)
	if slices.Contains(volumeKeys, key) {
		n.addVolume(parseOptions(value))
		return
	}

	switch key {
	case "hostpci", "usb":
		options := parseOptions(value)
		switch {
		case options["mapping"] != "":
			n.mappings = append(n.mappings, strings.TrimPrefix(key, "host")+"/"+options["mapping"])
		case key == "hostpci":
			n.bind()
		case !strings.EqualFold(cmp.Or(options["host"], options[""]), "spice"):
			n.bound = true // QEMU starts without a USB device, and attaches it when it appears.
		}

	case "virtiofs":
		options := parseOptions(value)
		n.mappings = append(n.mappings, "directory/"+cmp.Or(options["dirid"], options[""]))

	case "serial":
		if builtInSerial.MatchString(value) {
			n.bound, n.commonDevice = true, true
		} else if value != "socket" {
			n.bind()
		}

	case "dev":
		n.hardware = n.hardware || !everyHostHas.MatchString(properties(value, "path")["path"])

	case "lxc.mount.entry":
		n.hardware = n.hardware || mountNeedsHost(value)

	case "parallel":
		n.bind()

	case "ivshmem":
		n.bound = true // A start creates the shared memory.

	case "meta":
		n.identity = parseOptions(value)["uid"] != ""

	case "amd-sev", "intel-tdx":
		n.cold = true

	case "vga":
		options := properties(value, "type")
		if options["type"] == "virtio-gl" { // QEMU cannot migrate it, and a start needs a GPU (QemuServer.pm print_vga_device).
			n.cold = true
			n.doubt(placement.Setting, "vga: virtio-gl")
		}
		if options["clipboard"] == "vnc" { // It migrates live only if it was started with a recent machine type.
			n.doubt(placement.Setting, "vga: clipboard=vnc")
		}

	case "hugepages":
		n.doubt(placement.HugePages, "")

	case "numa":
		if parseOptions(value)["hostnodes"] != "" {
			n.doubt(placement.NUMA, "")
		}

	case "hookscript":
		n.hook, _, _ = strings.Cut(value, ":")

	case "cicustom":
		for _, file := range parseOptions(value) {
			storage, _, _ := strings.Cut(file, ":")
			n.snippets = append(n.snippets, storage)
		}

	case "lock":
		n.lock = value

	default:
		if !harmless(key, value) {
			n.doubt(placement.Setting, key)
		}
	}
}

// doubt notes a setting that is not compared with what the nodes offer.
func (n *needs) doubt(fact placement.Reason, key string) {
	const most, longest = 8, 40 // Each Report has them.

	gap := placement.Gap{Fact: fact, Name: strings.Clone(key[:min(len(key), longest)])}
	if len(n.unchecked) < most && !slices.Contains(n.unchecked, gap) {
		n.unchecked = append(n.unchecked, gap)
	}
}

// dateVolumes notes when the volumes were added. earlier is the configuration before it changed, or nil.
func (n *needs) dateVolumes(earlier *needs, changed func() time.Time) {
	var old []volume
	if earlier != nil {
		old = slices.Concat(earlier.volumes, earlier.idle)
	}

	for _, volumes := range [][]volume{n.volumes, n.idle} {
		for i, v := range volumes {
			same := func(w volume) bool { return w.storage == v.storage && w.name == v.name && w.replicated }

			if k := slices.IndexFunc(old, same); k >= 0 {
				volumes[i].added = old[k].added
			} else if v.replicated {
				volumes[i].added = placement.Addition{At: changed(), Seen: earlier != nil}
			}
		}
	}
}

// namesStorage reports whether a guest has a volume on a storage that only storage.cfg can define. n may be nil.
func (n *needs) namesStorage() bool {
	return n != nil && slices.ContainsFunc(n.volumes, func(v volume) bool { return v.storage != "local" })
}

// bind notes something of the host that a start needs, and with which no migration succeeds.
func (n *needs) bind() {
	n.hardware = true
	n.bound = true
}

// addIdle notes an unused volume, or a line of a snapshot or of a pending change.
func (n *needs) addIdle(key, value string, snapshot bool) {
	if !slices.Contains(volumeKeys, key) && key != "unused" && key != "vmstate" {
		return
	}

	var old needs
	old.addVolume(parseOptions(value))
	n.idleDrive = n.idleDrive || old.bound

	for _, v := range old.volumes {
		v.snapshot = snapshot && key != "vmstate"
		n.idle = append(n.idle, v)
	}
}

// everyHostHas matches what containers mount or pass through that is no hardware.
var everyHostHas = regexp.MustCompile(`^/dev/(net|net/tun|fuse|kmsg|random|urandom|null|zero|full|loop-control)/?$`)

var builtInSerial = regexp.MustCompile(`^/dev/ttyS[0-3]$`)

// virtualFileSystems have no source on the host.
var virtualFileSystems = []string{"proc", "sysfs", "tmpfs", "devtmpfs", "devpts", "mqueue", "cgroup", "cgroup2"}

// mountNeedsHost reports whether a container does not start on a node that lacks the source of an lxc.mount.entry. That
// has the format of fstab. With the option "optional", LXC goes on when the mount fails (lxc.container.conf(5)).
func mountNeedsHost(entry string) bool {
	fields := append(strings.Fields(entry), "", "", "", "")
	source, fileSystem, options := fields[0], fields[2], strings.Split(fields[3], ",")

	return !slices.Contains(options, "optional") && !slices.Contains(virtualFileSystems, fileSystem) && !everyHostHas.MatchString(source)
}

// linkedClone matches the name of a volume that begins with that of its base, such as base-90-disk-0/vm-100-disk-0.
var linkedClone = regexp.MustCompile(`(^|/)base(vol)?-\d+-[^/]*/`)

// ownerInName captures the number of the guest in a name such as vm-100-disk-0, or 100/vm-100-disk-0.qcow2 in a directory.
var ownerInName = regexp.MustCompile(`^(?:(\d+)/|(?:vm|subvol|base|basevol)-(\d+)-)`)

// borrowedBy reports whether a volume is named after another guest. Neither a migration nor a replication copies it then.
func (v volume) borrowedBy(guest int) bool {
	match := ownerInName.FindStringSubmatch(v.name)

	return match != nil && !v.linked && match[1]+match[2] != strconv.Itoa(guest)
}

func (n *needs) addVolume(options map[string]string) {
	source := cmp.Or(options["file"], options["volume"], options[""])
	storage, name, onStorage := strings.Cut(source, ":")

	switch {
	case source == "none":
	case strings.HasPrefix(source, "/") && isOn(options["shared"]): // Proxmox VE ignores that option for a volume.
	case source == "cdrom": // It is the host's drive (QemuServer/Drive.pm get_cdrom_path).
		n.bound, n.commonDevice = true, true
	case strings.HasPrefix(source, "/"), !onStorage:
		n.bind()
	default:
		n.volumes = append(n.volumes, volume{
			storage:    storage,
			name:       name,
			size:       parseSize(options["size"]),
			replicated: options["media"] != "cdrom" && isOn(cmp.Or(options["replicate"], "1")),
			generated:  strings.Contains(name, "-cloudinit"),
			image:      options["media"] == "cdrom",
			linked:     linkedClone.MatchString(name),
		})
	}
}

// parseOptions parses "local-lvm:vm-100-disk-0,size=32G". The value without a key has the key "".
func parseOptions(text string) map[string]string {
	options := map[string]string{}
	for option := range strings.SplitSeq(text, ",") {
		key, value, named := strings.Cut(strings.TrimSpace(option), "=")
		if !named {
			key, value = "", key
		}
		options[key] = value
	}

	return options
}

func isOn(text string) bool { return slices.Contains([]string{"1", "on", "yes", "true"}, text) }
