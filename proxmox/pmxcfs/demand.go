package pmxcfs

import (
	"cmp"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// shape is the lines of a guest's configuration that say how large it is, and what it is connected to. An empty text
// stands for the default.
type shape struct {
	memory, sockets, cores  string
	arch, cpu, kvm, machine string
	bridges, macs           []string
}

// machineVersion captures the version in a machine type such as pc-q35-9.2+pve1.
var machineVersion = regexp.MustCompile(`-(\d+\.\d+)`)

// add notes one line of a configuration.
func (s *shape) add(key, value string) {
	value = strings.Clone(value) // Otherwise the whole file stays in memory.

	switch key {
	case "memory":
		s.memory = properties(value, "current")["current"]
	case "sockets":
		s.sockets = value
	case "cores":
		s.cores = value
	case "arch":
		s.arch = value
	case "cpu":
		s.cpu = value
	case "kvm":
		s.kvm = value
	case "net":
		s.addNetwork(parseOptions(value))
	case "machine":
		if match := machineVersion.FindStringSubmatch(properties(value, "type")["type"]); match != nil {
			s.machine = match[1]
		}
	}
}

// addNetwork notes a network device. Its address has the key hwaddr or macaddr, or the name of its model.
func (s *shape) addNetwork(options map[string]string) {
	if bridge := options["bridge"]; bridge != "" && !slices.Contains(s.bridges, bridge) {
		s.bridges = append(s.bridges, bridge)
	}

	for _, value := range options {
		if mac, err := net.ParseMAC(value); err == nil && len(value) == len("bc:24:11:00:00:00") {
			s.macs = append(s.macs, mac.String())
		}
	}
	slices.Sort(s.macs)
}

// containerArchs has the hosts on which the architectures of containers run.
var containerArchs = map[string]string{"amd64": x86, "i386": x86, "arm64": arm, "armhf": arm}

// The architectures of hosts.
const (
	x86 = "x86_64"
	arm = "aarch64"
)

// demandOf returns what a guest takes from a node, as far as /etc/pve shows it. status is its latest one.
func (o *offers) demandOf(g *proxmox.Guest, n *needs, status guestStatus) placement.Demand {
	const defaultMemory = "512" // MiB, for VMs and containers

	s := &n.shape
	d := placement.Demand{
		ID: g.SID(), Name: g.Name, Memory: wholeNumber(cmp.Or(s.memory, defaultMemory), 32) << 20,
		Volumes: o.volumesOf(n), Bridges: s.bridges, MACs: s.macs, Unchecked: n.unchecked,
		Identity: n.identity, Pending: n.pending,
	}

	for _, v := range n.volumes {
		switch s := o.storages[v.storage]; {
		case !s.unshared():
		case v.generated:
			d.CloudInit = cmp.Or(listedKinds[s.kind], s.kind)
		case v.added.At.After(d.NewestDisk.At):
			d.NewestDisk = v.added
		}
	}

	if g.Kind == proxmox.Container {
		d.Arch = containerArchs[s.arch]
	} else {
		d.Arch, d.Machine = s.arch, s.machine
		d.CPUs = int(max(wholeNumber(s.sockets, 15), 1) * max(wholeNumber(s.cores, 15), 1))
		if isOn(cmp.Or(s.kvm, "1")) {
			d.CPU = o.cpus.resolve(s.cpu)
		}
	}

	if g.Running == proxmox.Yes {
		d.Used = status.used
		if status.uptime > 0 {
			d.Started = status.at.Add(-status.uptime)
		}
	}

	for _, job := range o.jobs[g.ID] {
		if job.Node != g.Node { // After a fence the job still names the node on which HA has started the guest.
			d.Replicas = append(d.Replicas, job)
		}
	}

	return d
}

// wholeNumber parses a number of at most some bits. It returns 0 for any other text.
func wholeNumber(text string, bits int) int64 {
	n, err := strconv.ParseUint(text, 10, bits)
	if err != nil {
		return 0
	}

	return int64(n)
}

// volumesOf sums a guest's volumes by their storage and kind. Snapshots name the same volumes again.
func (o *offers) volumesOf(n *needs) (sums []placement.Volume) {
	all := slices.Concat(n.volumes, n.idle)

	for i, v := range all {
		if slices.ContainsFunc(all[:i], func(w volume) bool { return w.storage == v.storage && w.name == v.name }) {
			continue
		}

		local := !v.image && !v.generated && o.storages[v.storage].unshared()
		needsReplica := local && v.replicated && !o.storages[v.storage].foreign() // A foreign storage may be shared after all.
		kind := placement.Volume{Storage: v.storage, Local: local, Replicated: needsReplica, Idle: i >= len(n.volumes)}
		if s := o.storages[v.storage]; local {
			kind.Thin, kind.Limit = s.thin || strings.HasPrefix(v.name, "subvol-"), s.limit
		}

		k := slices.IndexFunc(sums, func(sum placement.Volume) bool {
			sum.Size, sum.Unsized = 0, false
			return sum == kind
		})
		if k < 0 {
			k, sums = len(sums), append(sums, kind)
		}
		sums[k].Size += v.size
		sums[k].Unsized = sums[k].Unsized || v.size == 0
	}

	return sums
}

var sizeWithUnit = regexp.MustCompile(`^(\d+(?:\.\d+)?)(?:([KMGT])(?:iB)?)?$`)

// parseSize parses a size such as "32G" (PVE/JSONSchema.pm parse_size). It returns 0 for any other text.
func parseSize(text string) int64 {
	const largest = 1 << 52

	match := sizeWithUnit.FindStringSubmatch(text)
	if match == nil {
		return 0
	}

	size, _ := strconv.ParseFloat(match[1], 64) // One that is too large is infinite.
	if match[2] != "" {
		size *= float64(int64(1) << (10 * (1 + strings.Index("KMGT", match[2]))))
	}

	return int64(min(size, largest))
}
