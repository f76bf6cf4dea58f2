package placement

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// This file holds the engine to a world that carries migrations out, one by one, and fails them as Proxmox VE would. The
// world shares no code with the engine, and knows what the engine cannot, such as the flags of a named CPU.

const gib = 1 << 30

type worldNode struct {
	name        string
	maintenance bool
	free        int64 // for guests. The node needs 4 GiB more for itself.
	cpus        int
	generation  int // of the CPU. Each has the flags of the earlier ones.
	qemu        int // 9 is 9.2, and 10 is 10.2.
	bridges     []string
	space       map[string]int64 // of the active storages

	amd, hugePages bool
	server         int   // the version of qemu-server
	leftovers      []int // the guests whose cloud-init drive lies there

	// silent says that no agent runs there, and mute that pvestatd has not reported.
	silent, mute bool
}

type worldGuest struct {
	id, node        string
	vm, ha          bool
	memory, disk    int64
	cores           int
	cpu             BaseKind
	generation      int // that it needs: at its start for a named CPU, and in a migration for that of the host
	machine, pinned int
	bridge, storage string
	replica         string
	synced, locked  bool
	allowed         []string // by a strict rule
	partner, enemy  string

	// used is the part of a thin disk that takes space, and 0 for another disk.
	used int64

	// job is the state of its replication: "", failing, disabled, removed, or lacking a disk.
	job string

	huge, cloudInit bool
}

type world struct {
	nodes  []*worldNode
	guests []*worldGuest
}

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// newWorld generates a cluster whose nodes n0 and n1 have the guests. With gaps, some nodes do not tell all, and
// some guests depend on what no node tells.
func newWorld(seed uint64, gaps bool) *world {
	r := rand.New(rand.NewPCG(seed, 105))
	rarely := func() bool { return r.IntN(8) == 0 }
	w := &world{}

	for i := range 3 + r.IntN(4) {
		n := &worldNode{
			name: fmt.Sprint("n", i), maintenance: i > 2 && rarely(), free: int64(4+r.IntN(80)) * gib, cpus: pick(r, 8, 16, 32),
			generation: pick(r, 1, 2, 2, 3), qemu: pick(r, 9, 10, 10), bridges: []string{"vmbr0"},
			space:  map[string]int64{"zfs": int64(r.IntN(200)) * gib, "nfs": 1000 * gib},
			silent: rarely() && gaps, mute: rarely() && gaps,
		}
		if i < 2 || r.IntN(3) > 0 {
			n.bridges = append(n.bridges, "vmbr1")
		}
		if i >= 2 && rarely() {
			delete(n.space, pick(r, "zfs", "nfs"))
		}
		if gaps {
			n.amd, n.hugePages, n.server = rarely(), !rarely(), pick(r, 1, 2, 2, 2)
			n.leftovers = []int{100 + r.IntN(4)}
		}
		w.nodes = append(w.nodes, n)
	}

	for i := range 1 + r.IntN(12) {
		home := w.nodes[r.IntN(2)]
		g := &worldGuest{
			id: fmt.Sprint("ct:", 100+i), node: home.name, vm: r.IntN(4) > 0, ha: r.IntN(2) == 0, locked: r.IntN(30) == 0,
			memory: pick[int64](r, 1, 2, 4, 8, 16, 32) * gib, disk: int64(1+r.IntN(60)) * gib,
			bridge: pick(r, "vmbr0", "vmbr0", "vmbr1"), storage: pick(r, "nfs", "nfs", "zfs"),
		}
		if g.vm {
			g.id, g.cores, g.machine = fmt.Sprint("vm:", 100+i), min(pick(r, 2, 4, 12, 24), home.cpus), 9+r.IntN(home.qemu-8)
			g.cpu = pick(r, GenericCPU, GenericCPU, HostCPU)
			if rarely() {
				g.pinned = g.machine
			} else if !gaps {
				g.machine = 9
			}
			g.huge, g.cloudInit = gaps && rarely(), gaps && g.storage == "zfs" && r.IntN(2) == 0
			if gaps && rarely() {
				g.cpu = NamedCPU
			}
			g.generation = map[BaseKind]int{GenericCPU: r.IntN(home.generation + 1), HostCPU: home.generation, NamedCPU: 1 + r.IntN(home.generation)}[g.cpu]
		}
		if g.storage == "zfs" && r.IntN(2) == 0 {
			g.replica, g.synced = pick(r, w.nodes[2:]...).name, !rarely()
		}
		if gaps && g.replica != "" {
			g.job = pick(r, "", "", "failing", "disabled", "removed", "lacking")
			g.synced = g.synced && g.job != "removed"
		}
		if gaps && g.storage == "zfs" && r.IntN(2) == 0 {
			g.used, g.disk = g.disk, g.disk*pick[int64](r, 1, 1, 4)
		}
		w.addRule(r, g)
		w.guests = append(w.guests, g)
	}

	return w
}

// addRule gives some guests of HA a rule, and each at most one.
func (w *world) addRule(r *rand.Rand, g *worldGuest) {
	var last *worldGuest
	if len(w.guests) > 0 {
		last = w.guests[len(w.guests)-1]
	}
	free := last != nil && last.ha && last.allowed == nil && last.partner+last.enemy == ""

	switch kind := r.IntN(6); {
	case !g.ha:
	case kind == 0:
		g.allowed = []string{g.node, pick(r, w.nodes[2:]...).name}
	case kind == 1 && free && last.node == g.node:
		g.partner, last.partner = last.id, g.id
	case kind == 2 && free && last.node != g.node:
		g.enemy, last.enemy = last.id, g.id
	}
}

func (w *world) node(name string) *worldNode {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *worldNode) bool { return n.name == name })]
}

func (w *world) guest(id string) *worldGuest {
	return w.guests[slices.IndexFunc(w.guests, func(g *worldGuest) bool { return g.id == id })]
}

func (w *world) clone() *world {
	c := &world{}
	for _, n := range w.nodes {
		c.nodes = append(c.nodes, new(*n))
		c.node(n.name).space = maps.Clone(n.space)
	}
	for _, g := range w.guests {
		c.guests = append(c.guests, new(*g))
	}

	return c
}

// start starts a guest on a node, and returns why that fails, or "".
func (w *world) start(g *worldGuest, n *worldNode) string {
	_, active := n.space[g.storage]

	for reason, fails := range map[string]bool{
		"maintenance": n.maintenance,
		"rule":        g.allowed != nil && !slices.Contains(g.allowed, n.name) || g.enemy != "" && w.guest(g.enemy).node == n.name,
		"cores":       g.cores > n.cpus,
		"flags":       g.cpu != HostCPU && g.generation > n.generation,
		"machine":     g.pinned > n.qemu,
		"bridge":      !slices.Contains(n.bridges, g.bridge),
		"storage":     !active,
		"memory":      g.memory > n.free,
		"huge pages":  g.huge && !n.hugePages,
	} {
		if fails {
			return reason
		}
	}

	n.free -= g.memory
	g.node = n.name

	return ""
}

// migrate migrates a guest, and returns why that fails, or "". forced is how HA does it by its own choice.
func (w *world) migrate(id, to string, forced bool) string {
	g, n := w.guest(id), w.node(to)
	copies := g.storage == "zfs" && (g.replica != to || !g.synced)
	from, size := w.node(g.node), cmp.Or(g.used, g.disk)

	switch {
	case g.locked:
		return "lock"
	case g.generation > n.generation, g.machine > n.qemu:
		return "state"
	case g.vm && g.replica != "" && g.replica != to && !forced:
		return "replication"
	case g.vm && (n.amd != from.amd || n.server < from.server):
		return "receiver"
	case g.replica == to && (g.job == "failing" || g.job == "removed" && g.vm):
		return "job"
	case g.cloudInit && slices.ContainsFunc(n.leftovers, func(number int) bool { return fmt.Sprint("vm:", number) == id }):
		return "leftover"
	case copies && size > n.space["zfs"]:
		return "space"
	}

	why := w.start(g, n)
	if why == "" && copies {
		n.space["zfs"] -= size
	}

	return why
}

// firstFit returns how many guests arrive if each goes to the first node that takes it.
func (w *world) firstFit(targets []string) (arrived int) {
	for _, g := range w.guests {
		ids := slices.DeleteFunc([]string{g.id, g.partner}, func(id string) bool { return id == "" })

		for _, to := range targets {
			next := w.clone()
			fails := func(id string) bool { return next.migrate(id, to, false) != "" }
			if !slices.Contains(targets, w.guest(g.id).node) && !slices.ContainsFunc(ids, fails) {
				w, arrived = next, arrived+len(ids)
			}
		}
	}

	return arrived
}

func flagsOf(generation int) []string { return []string{"aes", "avx2", "avx512f"}[:generation] }

// told returns what the agents tell about the world.
func (w *world) told() *Cluster {
	c := &Cluster{Policy: Migrate, Workers: 4}
	for _, n := range w.nodes {
		c.Nodes = append(c.Nodes, Node{Name: n.name, Maintenance: n.maintenance})

		o := Offer{Node: n.name}
		if !n.mute {
			o.Memory, o.CPUs = &Memory{Total: 256 * gib, Available: n.free/2 + 4*gib, Cache: n.free / 2}, n.cpus
			o.Storages = []Space{{Name: "local", Total: gib}}
			for name, free := range n.space {
				o.Storages = append(o.Storages, Space{Name: name, Total: 2000 * gib, Free: free})
			}
		}
		if !n.silent {
			o.Host = &Host{Arch: "x86_64", Flags: flagsOf(n.generation), QEMU: fmt.Sprint(n.qemu, ".2.0"), Bridges: n.bridges, BridgesKnown: true}
			o.Host.Vendor = map[bool]string{false: "GenuineIntel", true: "AuthenticAMD"}[n.amd]
			o.Host.QEMUServer, o.Host.CloudInits = fmt.Sprint("9.0.", 8+n.server), map[string][]int{"zfs": n.leftovers}
		}
		c.Offers = append(c.Offers, o)
	}

	for _, g := range w.guests {
		c.Guests, c.Demands = append(c.Guests, g.group()), append(c.Demands, g.demand(w.node(g.node)))
		if g.allowed != nil {
			c.Affinities = append(c.Affinities, Affinity{Guests: []string{g.id}, Nodes: []Rank{{Node: g.allowed[0]}, {Node: g.allowed[1]}}, Strict: true})
		}
		if g.partner > g.id {
			c.Together = append(c.Together, []string{g.id, g.partner})
		}
		if g.enemy > g.id {
			c.Apart = append(c.Apart, []string{g.id, g.enemy})
		}
	}

	return c
}

func (g *worldGuest) group() Group {
	s := Situation{Node: g.node, Needs: &Needs{LocalDisks: g.storage == "zfs"}}
	if g.ha {
		s.State = Started
	}
	if g.locked {
		s.Needs.Lock = "backup"
	}
	if g.storage == "zfs" {
		s.Needs.Start = Reach{Limit: Disk, Nodes: slices.DeleteFunc([]string{g.replica}, func(node string) bool { return node == "" })}
	}

	return Group{s, []string{g.id}}
}

func (g *worldGuest) demand(home *worldNode) Demand {
	d := Demand{
		ID: g.id, Memory: g.memory, CPUs: g.cores, Bridges: []string{g.bridge}, CPU: CPU{Type: fmt.Sprint(g.cpu, g.generation), Base: g.cpu},
		Volumes: []Volume{{Storage: g.storage, Size: g.disk, Local: g.storage == "zfs", Replicated: g.replica != "", Thin: g.used > 0}},
	}
	if g.vm {
		d.QEMU = fmt.Sprint(g.machine, ".2.0")
	}
	if g.vm && home.server > 0 { // It may have come from a node with an older QEMU, and kept its machine type.
		d.QEMU = fmt.Sprint(home.qemu, ".2.0")
	}
	if g.huge {
		d.Unchecked = []Gap{{Fact: HugePages}}
	}
	if g.cloudInit {
		d.CloudInit = "zfs"
	}
	if g.pinned > 0 {
		d.Machine = fmt.Sprint(g.pinned, ".2")
	}
	if g.cpu == GenericCPU {
		d.CPU.Flags = flagsOf(g.generation)
	}
	if g.replica != "" {
		d.Replicas = []Replica{{Node: g.replica, Known: true, Disabled: g.job == "disabled", Removed: g.job == "removed", Lacks: g.job == "lacking"}}
	}
	if g.job == "failing" {
		d.Replicas[0].Failures = 1
	}
	if g.synced {
		d.Replicas[0].Synced = time.Unix(1e9, 0)
	}

	return d
}

var sources = []string{"n0", "n1"}

func (w *world) targets() (names []string) {
	for _, n := range w.nodes[2:] {
		names = append(names, n.name)
	}

	return names
}

// eachWorld runs a check on generated worlds. Every third one has gaps.
func eachWorld(t *testing.T, check func(seed uint64, w *world, gaps bool)) {
	first := tier.Seed(t, 105)
	for seed := first; seed < first+uint64(tier.Pick(t, 1500, 3000, 100_000)) && !t.Failed(); seed++ {
		check(seed, newWorld(seed, seed%3 == 0), seed%3 == 0)
	}
}

// TestMigrateAgainstWorld: each guest that is promised arrives, and a first fit moves no more.
func TestMigrateAgainstWorld(t *testing.T) {
	var promised, doubted, beyondFirstFit int
	refused, doubts := map[Reason]int{}, map[Reason]int{}

	eachWorld(t, func(seed uint64, w *world, gaps bool) {
		firstFit := w.firstFit(w.targets())
		plan := w.told().Migrate(Request{From: sources, To: w.targets()})
		if len(plan.Moves) != len(w.guests) {
			t.Errorf("seed %d: %d moves for %d guests", seed, len(plan.Moves), len(w.guests))
		}

		placed := 0
		for _, m := range plan.Moves {
			if m.To == "" {
				refused[m.Obstacle.Reason]++
				continue
			}
			placed++

			switch why := w.migrate(m.ID, m.To, false); {
			case len(m.Gaps) > 0 && gaps:
				doubted++
				doubts[m.Gaps[0].Fact]++
			case len(m.Gaps) > 0, why != "":
				t.Errorf("seed %d: %+v fails for %q", seed, m, why)
			default:
				promised++
			}
		}

		for _, g := range w.guests {
			if !gaps && g.partner != "" && w.guest(g.partner).node != g.node {
				t.Errorf("seed %d: %s and %s are parted", seed, g.id, g.partner)
			}
		}
		if !gaps && placed < firstFit {
			t.Errorf("seed %d: a first fit moves %d guests, and the plan %d: %+v", seed, firstFit, placed, plan)
		}
		if !gaps && placed > firstFit {
			beyondFirstFit++
		}
	})

	t.Logf("%d promised, %d doubted, refused %v; better than a first fit in %d clusters", promised, doubted, refused, beyondFirstFit)
	for _, reason := range []Reason{OtherCPU, FewCPUs, OldQEMU, Inactive, NoBridge, NoReplica, NoSpace, NoMemory, Rule, Locked, JobRemoved} {
		if refused[reason] == 0 {
			t.Errorf("no guest was refused for the reason %q", reason)
		}
	}
	for _, fact := range []Reason{FailedJob, OldMachine, OldServer, OtherVendor, ThinDisk, Leftover, HugePages} {
		if doubts[fact] == 0 {
			t.Errorf("no guest was doubted for the fact %q", fact)
		}
	}
}

// choose returns any node that HA's rules leave for a guest, or "".
func (w *world) choose(r *rand.Rand, g *worldGuest) string {
	allowed := slices.DeleteFunc(w.targets(), func(node string) bool {
		return w.node(node).maintenance || g.allowed != nil && !slices.Contains(g.allowed, node) || g.enemy != "" && w.guest(g.enemy).node == node
	})

	switch {
	case g.partner != "" && slices.Contains(allowed, w.guest(g.partner).node):
		return w.guest(g.partner).node
	case len(allowed) == 0:
		return ""
	case r.IntN(2) == 0:
		return allowed[0] // So that guests pile up.
	}

	return pick(r, allowed...)
}

// TestStopAgainstWorld follows the advice, and lets HA choose at random for the other guests. Each that is promised arrives.
func TestStopAgainstWorld(t *testing.T) {
	var chosen, sent int

	eachWorld(t, func(seed uint64, w *world, _ bool) {
		r := rand.New(rand.NewPCG(seed, 1))
		all := w.told().Stop(sources)

		for _, p := range all {
			g := w.guest(p.ID)
			guess := map[Reason]bool{NoSpace: g.used > 0, OldQEMU: g.pinned == 0, OldMachine: true, FailedJob: true}
			if p.Remedy.Action == Stop && guess[p.Reason] {
				t.Errorf("seed %d: %+v is stopped on a guess", seed, p)
			}
		}

		// A guest that HA tries to move without a promise may take the room of others, and is a condition.
		if slices.ContainsFunc(all, func(p Prospect) bool { return p.Maintenance == Unknown && p.Remedy.Action == 0 }) {
			return
		}

		r.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
		for _, p := range all {
			to := p.Remedy.To
			switch {
			case p.ByHand != nil:
				to = p.ByHand.To
			case to != "":
				sent++
			case p.Maintenance.Moves():
				chosen++
				if to = w.choose(r, w.guest(p.ID)); to == "" {
					t.Errorf("seed %d: HA finds no node for %+v", seed, p)
				}
			}
			if to == "" {
				continue
			}

			if why := w.migrate(p.ID, to, p.ByHand == nil); why != "" && len(p.Gaps) == 0 {
				t.Errorf("seed %d: %+v fails on %s for %q", seed, p, to, why)
			}
		}
	})

	t.Logf("HA chose for %d guests, and %d were sent", chosen, sent)
	if chosen < 100 || sent < 100 {
		t.Error("the worlds prove too little")
	}
}

// TestReserveAgainstWorld lets HA choose at random after a fence. A guest that is said to restart lacks nothing but
// memory, and that only if the reserve is tight or HA has started a guest for which no room was found.
func TestReserveAgainstWorld(t *testing.T) {
	fates := map[Fate]int{}

	eachWorld(t, func(seed uint64, w *world, _ bool) {
		r := rand.New(rand.NewPCG(seed, 2))
		reserve := w.told().Reserve(sources)

		for _, predicted := range reserve.Guests {
			fates[predicted.Fate]++
			g := w.guest(predicted.ID)
			to := w.choose(r, g)
			if predicted.Obstacle.Reason == NoMemory {
				continue
			}

			why := "no node or no copy"
			if to != "" && (g.storage == "nfs" || g.replica == to && g.synced && g.job != "lacking") {
				why = w.start(g, w.node(to))
			}

			excused := len(predicted.Gaps) > 0 || why == "memory" && reserve.Tight
			if predicted.Fate == Restart && why != "" && !excused || predicted.Fate == Stopped && why == "" {
				t.Errorf("seed %d: %+v, but on %s: %q", seed, predicted, to, why)
			}
		}
	})

	t.Log(fates)
	if fates[Restart] < 100 || fates[Stopped] < 100 {
		t.Error("the worlds prove too little")
	}
}
