package placement

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// This file decides whether one node suits one guest. room.go adds what several guests take together.

// The reasons that lie in what a node offers.
const (
	OtherCPU  Reason = "cpu-type"
	FewCPUs   Reason = "cpus"
	OldQEMU   Reason = "qemu"
	Inactive  Reason = "inactive-storage"
	NoBridge  Reason = "bridge"
	NoReplica Reason = "replica"
	NoSpace   Reason = "space"
	NoMemory  Reason = "memory"

	JobRemoved Reason = "job-removed"
	NewDisk    Reason = "new-disk"
	OldNode    Reason = "pve-version"
)

// The reasons that are only ever the fact of a Gap, or of a fate that is unknown.
const (
	FailedJob   Reason = "replication"
	DisabledJob Reason = "job-disabled"
	OldMachine  Reason = "machine"
	OldServer   Reason = "qemu-server"
	OtherVendor Reason = "cpu-vendor"
	ThinDisk    Reason = "thin-disk"
	Leftover    Reason = "leftover"

	HugePages Reason = "hugepages"
	NUMA      Reason = "numa"
	Setting   Reason = "setting"
)

// Obstacle is why a guest does not arrive. The zero value means that nothing is known to keep it from that.
type Obstacle struct {
	Reason Reason `json:"reason"`

	// Node is the node that comes closest to taking the guest. It is empty if the reason lies in the guest.
	Node string `json:"node,omitempty"`

	// Name is what the node lacks: a bridge, a storage, a flag or vendor of the CPU, an architecture, or a version of QEMU.
	// For OldNode it is the version of Proxmox VE that the node has.
	Name string `json:"name,omitempty"`

	// Need and Have are bytes or CPUs.
	Need int64 `json:"need,omitempty"`
	Have int64 `json:"have,omitempty"`
}

// Gap is a fact that could not be checked.
type Gap struct {
	// Fact is the Reason that could not be ruled out.
	Fact Reason `json:"fact"`

	// Node is the target. It is empty if the unknown fact is one of the guest.
	Node string `json:"node,omitempty"`

	// Name is the key of a Setting.
	Name string `json:"name,omitempty"`
}

// riskAmong returns the first fact with which a migration may well fail, or "". Other gaps are only facts that nobody has seen.
func riskAmong(gaps []Gap) Reason {
	for _, gap := range gaps {
		if gap.Fact == FailedJob || gap.Fact == OldMachine {
			return gap.Fact
		}
	}

	return ""
}

// withGaps adds the gaps that a list lacks.
func withGaps(all []Gap, more ...Gap) []Gap {
	for _, gap := range more {
		if !slices.Contains(all, gap) {
			all = append(all, gap)
		}
	}

	return all
}

// way is how a guest gets to another node.
type way int

const (
	byMigration way = iota
	byRecovery
)

// reach returns the nodes that a guest's configuration leaves for a way.
func (g *guest) reach(w way) *Reach {
	if w == byRecovery {
		return &g.needs.Start
	}

	return &g.needs.Move
}

// host is a node with its Offer. Its Host is never nil.
type host struct {
	Offer

	// cpuTypes has the types of CPU with which VMs run there.
	cpuTypes map[string]bool

	// lacking caches flagLacking, by the name of the other node.
	lacking map[string]string
}

func (ch *choice) host(node string) *host {
	h := ch.hosts[node]
	if h == nil {
		h = &host{Offer: ch.Offer(node), cpuTypes: map[string]bool{}, lacking: map[string]string{}}
		h.Host = cmp.Or(h.Host, &Host{})
		ch.hosts[node] = h
	}

	return h
}

// flagLacking returns the vendor or a flag of another node's CPU that this one does not have; "" if there is none.
func (h *host) flagLacking(other *host) string {
	name, known := h.lacking[other.Node]
	if known {
		return name
	}

	if name = firstMissing(other.Host.Flags, h.Host.Flags); other.Host.Vendor != h.Host.Vendor {
		name = cmp.Or(other.Host.Vendor, name)
	}
	h.lacking[other.Node] = name

	return name
}

func firstMissing(wanted, present []string) string {
	for _, name := range wanted {
		if !slices.Contains(present, name) {
			return name
		}
	}

	return ""
}

// trial compares one guest with one node, as if no other guest moved.
type trial struct {
	*Demand
	way      way
	live     bool
	from, to *host

	obstacle Obstacle
	gaps     []Gap
	load     load
}

// try returns what keeps a guest from a node, what is unknown about that, and what the guest would take there.
func (ch *choice) try(g *guest, node string, w way) *trial {
	t := &trial{Demand: g.demand, way: w, from: ch.host(g.Node), to: ch.host(node)}
	t.live = w == byMigration && !g.container() && !g.needs.Cold

	if g.demand == nil {
		t.gaps = []Gap{{Fact: Unread}}
		return t
	}

	t.checkArch()
	if !g.container() {
		t.checkCPUs()
		t.checkCPUType()
		t.checkQEMU()
		t.checkReceiver()
		t.checkCloudInit()
	}
	if t.way == byMigration {
		t.checkJob(!g.container())
		t.checkIdentity()
	}
	if t.way == byMigration && g.container() {
		t.checkContainerTarget()
	}
	t.checkVolumes()
	t.checkBridges()
	t.checkMemory()

	return t
}

// refuse notes an obstacle, unless there is one already.
func (t *trial) refuse(o Obstacle) {
	o.Node = t.to.Node
	t.obstacle = cmp.Or(t.obstacle, o)
}

// doubt notes that a fact of the target is unknown.
func (t *trial) doubt(fact Reason) { t.gaps = withGaps(t.gaps, Gap{Fact: fact, Node: t.to.Node}) }

func (t *trial) checkArch() {
	own, other := cmp.Or(t.from.Host.Arch, t.Arch), t.to.Host.Arch

	switch {
	case own == "" || other == "":
		t.doubt(OtherCPU)
	case own != other:
		t.refuse(Obstacle{Reason: OtherCPU, Name: own})
	}
}

// checkCPUs follows config_to_command in QemuServer.pm, which counts sockets times cores, whatever vcpus says.
func (t *trial) checkCPUs() {
	switch {
	case t.to.CPUs == 0:
		t.doubt(FewCPUs)
	case t.CPUs > t.to.CPUs:
		t.refuse(Obstacle{Reason: FewCPUs, Need: int64(t.CPUs), Have: int64(t.to.CPUs)})
	}
}

// checkCPUType follows get_cpu_options in QemuServer/CPUConfig.pm, which enforces all flags of any type but host.
func (t *trial) checkCPUType() {
	// A model that runs on the target is known to work there.
	likeSource := t.CPU.Base == HostCPU && t.live || t.CPU.Base == NamedCPU && !t.to.cpuTypes[t.CPU.Type]
	if !likeSource && len(t.CPU.Flags) == 0 {
		return
	}

	flags := t.to.Host.Flags
	switch missing := firstMissing(t.CPU.Flags, flags); {
	case len(flags) == 0:
		t.doubt(OtherCPU)
	case missing != "":
		t.refuse(Obstacle{Reason: OtherCPU, Name: missing})
	case !likeSource:
	case len(t.from.Host.Flags) == 0:
		t.doubt(OtherCPU)
	case t.to.flagLacking(t.from) == "":
	case t.CPU.Base == HostCPU:
		t.refuse(Obstacle{Reason: OtherCPU, Name: t.to.flagLacking(t.from)})
	default:
		t.doubt(OtherCPU)
	}
}

// checkQEMU follows config_to_command, which refuses a machine type that is newer than QEMU. A live migration keeps the
// type with which the VM was started (QemuMigrate.pm prepare). That may be older than its QEMU, if it came from another node.
func (t *trial) checkQEMU() {
	if t.Machine == "" && !t.live {
		return
	}

	switch needed, installed := cmp.Or(t.Machine, t.QEMU, t.from.Host.QEMU), t.to.Host.QEMU; {
	case needed == "" || installed == "":
		t.doubt(OldQEMU)
	case slices.Compare(release(installed), release(needed)) >= 0:
	case t.Machine != "":
		t.refuse(Obstacle{Reason: OldQEMU, Name: needed})
	default:
		t.doubt(OldMachine)
	}
}

// release returns the first two numbers of a version, which are those of its newest machine type.
func release(version string) []int { return append(numbers(version), 0)[:2] }

// checkReceiver looks for differences with which Proxmox VE does not guarantee a live migration. An older qemu-server may
// not know the options that the source passes, such as nets-host-mtu (QemuMigrate.pm).
func (t *trial) checkReceiver() {
	if !t.live {
		return
	}

	from, to := t.from.Host, t.to.Host
	if t.CPU.Base != "" && from.Vendor != "" && to.Vendor != from.Vendor {
		t.doubt(OtherVendor)
	}

	older := from.QEMUServer == "" || slices.Compare(numbers(to.QEMUServer), numbers(from.QEMUServer)) < 0
	if older && to.QEMUServer != from.QEMUServer {
		t.doubt(OldServer)
	}
}

// checkCloudInit looks for a local cloud-init drive that a fence or a failed migration has left on the target. A migration
// gives other volumes a new name there, but fails for this one (QemuMigrate.pm sync_offline_local_volumes).
func (t *trial) checkCloudInit() {
	if t.CloudInit == "" || t.way != byMigration {
		return
	}

	number, _ := strconv.Atoi(strings.TrimPrefix(t.ID, "vm:")) // No guest has the number 0.
	if present, listed := t.to.Host.CloudInits[t.CloudInit]; !listed || slices.Contains(present, number) {
		t.doubt(Leftover)
	}
}

// checkJob looks at the replication job to the target. A migration runs it first, even if it is disabled, and fails with it
// (QemuMigrate.pm prepare and handle_replication, LXC/Migrate.pm phase1).
func (t *trial) checkJob(vm bool) {
	switch job := t.replicaOn(t.to.Node); {
	case job.Removed && vm:
		t.refuse(Obstacle{Reason: JobRemoved})
	case job.Node == "", job.Removed:
	case !job.Known:
		t.doubt(NoReplica)
	case job.Failures > 0:
		t.doubt(FailedJob)
	}
}

// replicaOn returns the replication job of a guest to a node, or the zero value.
func (d *Demand) replicaOn(node string) Replica {
	if i := slices.IndexFunc(d.Replicas, func(r Replica) bool { return r.Node == node }); i >= 0 {
		return d.Replicas[i]
	}

	return Replica{}
}

func (t *trial) checkVolumes() {
	replica := t.replicaOn(t.to.Node)

	for _, v := range t.Volumes {
		travels := v.Local && t.way == byMigration && !(v.Replicated && !replica.Synced.IsZero())
		if v.Idle && !travels {
			continue
		}

		t.checkStorage(v, travels)

		switch {
		case !v.Replicated:
		case t.way == byRecovery:
			t.checkReplica(replica)
		case replica.Lacks:
			t.doubt(NoSpace) // The job copies the new disk first.
		}
	}
}

// checkReplica looks at the copy from which a guest starts after a fence. HA does not look at the job, so it also starts
// from the old copy of a disabled one (HA/Manager.pm next_state_recovery).
func (t *trial) checkReplica(r Replica) {
	switch {
	case r.Node != "" && !r.Known && !r.Removed:
		t.doubt(NoReplica)
	case r.Synced.IsZero():
		t.refuse(Obstacle{Reason: NoReplica})
	case r.Lacks:
		t.refuse(Obstacle{Reason: NewDisk})
	case r.MayLack:
		t.doubt(NewDisk)
	case r.Disabled:
		t.doubt(DisabledJob)
	}
}

// checkStorage looks for the storage of a volume. One that travels also takes space there.
func (t *trial) checkStorage(v Volume, travels bool) {
	if travels {
		t.load = t.load.plus(loadOf(v))
	}

	switch i := slices.IndexFunc(t.to.Storages, func(s Space) bool { return s.Name == v.Storage }); {
	case len(t.to.Storages) == 0:
		t.doubt(Inactive)
	case i < 0:
		t.refuse(Obstacle{Reason: Inactive, Name: v.Storage})
	case travels && (v.Unsized || t.to.Storages[i].Total == 0):
		t.doubt(NoSpace)
	}
}

func (t *trial) checkBridges() {
	switch missing := firstMissing(t.Bridges, t.to.Host.Bridges); {
	case len(t.Bridges) > 0 && !t.to.Host.BridgesKnown:
		t.doubt(NoBridge)
	case missing != "":
		t.refuse(Obstacle{Reason: NoBridge, Name: missing})
	}
}

// checkMemory counts the configured maximum, because a balloon and KSM promise nothing.
func (t *trial) checkMemory() {
	t.load.memory = t.Memory
	if t.Memory == 0 || t.to.Memory == nil {
		t.doubt(NoMemory)
	}
}

// narrow takes the nodes that do not suit a guest, even if it comes alone, out of its Reach.
func (ch *choice) narrow(g *guest, w way, free room) {
	g.needs = new(*g.needs) // Other guests share it.
	r := g.reach(w)

	var suitable []string
	var closest Obstacle
	for _, node := range r.among(ch.open) {
		t := ch.try(g, node, w)
		if o := cmp.Or(t.obstacle, free.lacks(node, t.load)); o.Reason != "" {
			closest = closer(closest, o)
		} else {
			suitable = append(suitable, node)
		}
	}

	if closest.Reason != "" {
		r.Limit, r.Nodes = closest.Reason, suitable
		g.narrowed[w] = closest
	}
}

// closer returns the obstacle on the node that is nearer to taking a guest. One that lacks only room is nearest.
func closer(a, b Obstacle) Obstacle {
	rank := func(o Obstacle) int {
		return slices.Index([]Reason{OtherCPU, FewCPUs, OldQEMU, Inactive, NoBridge, OldNode, NoSpace, NoMemory}, o.Reason)
	}
	if a.Reason == "" || cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(b.Have, a.Have)) > 0 {
		return b
	}

	return a
}

// obstacle returns the Obstacle for a reason, with what narrow has found out about it.
func (g *guest) obstacle(w way, reason Reason) Obstacle {
	if g.narrowed[w].Reason == reason {
		return g.narrowed[w]
	}

	return Obstacle{Reason: reason}
}

// gapsOn returns what is unknown about a guest on any of some nodes, after packWay.
func (ch *choice) gapsOn(g *guest, nodes []string, w way) (all []Gap) {
	for _, node := range nodes {
		t := ch.try(g, node, w)
		if node == g.planned() && ch.packed.overdrawn(node, t.load) == NoSpace {
			t.doubt(ThinDisk)
		}
		all = withGaps(all, t.gaps...)
	}
	if len(nodes) > 0 && g.demand != nil {
		all = withGaps(all, g.demand.Unchecked...)
	}

	return all
}
