package placement

import (
	"cmp"
	"maps"
	"slices"
)

// load is what guests take from a node, in bytes.
type load struct {
	memory int64

	space map[share]int64
}

// share is the space of a storage, counted in one of two ways: with thin disks as if they were empty, or as if they were full.
// Only the first refuses a guest.
type share struct {
	storage string
	full    bool
}

// loadOf returns the load of a volume that is copied.
func loadOf(v Volume) load {
	l := load{space: map[share]int64{{v.Storage, true}: v.Size}}
	if !v.Thin {
		l.space[share{v.Storage, false}] = v.Size
	}

	return l
}

func (l load) plus(other load) load {
	sum := load{memory: l.memory + other.memory, space: maps.Clone(l.space)}
	for s, size := range other.space {
		if sum.space == nil {
			sum.space = map[share]int64{}
		}
		sum.space[s] += size
	}

	return sum
}

// copied returns the size of all disks that have to be copied.
func (l load) copied() (bytes int64) {
	for s, size := range l.space {
		if s.full {
			bytes += size
		}
	}

	return bytes
}

// room is what the nodes have left. It has no entry for what is unknown, and that refuses nothing.
type room map[resource]int64

// resource is a storage of a node, or without one its memory.
type resource struct {
	node string
	share
}

// room returns what the open nodes have, less what HA is already moving there.
func (ch *choice) room() room {
	r := room{}
	for _, node := range ch.open {
		h := ch.host(node)
		if h.Memory != nil {
			r[resource{node: node}] = h.Memory.forGuests()
		}
		for _, s := range h.Storages {
			if s.Total > 0 {
				r[resource{node, share{s.Name, false}}], r[resource{node, share{s.Name, true}}] = s.Free, s.Free
			}
		}
	}

	for _, g := range ch.guests {
		if g.Target != "" && !slices.Contains(ch.closed, g.Node) {
			r.take(g.Target, ch.try(g, g.Target, byMigration).load)
		}
	}

	return r
}

// lacks returns what a node has too little of for a load.
func (r room) lacks(node string, l load) (o Obstacle) {
	for s, size := range l.space {
		if left, short := r.short(resource{node, s}, size); short && !s.full && (o.Name == "" || s.storage < o.Name) {
			o = Obstacle{Reason: NoSpace, Node: node, Name: s.storage, Need: size, Have: left}
		}
	}
	if left, short := r.short(resource{node: node}, l.memory); short && o.Reason == "" {
		o = Obstacle{Reason: NoMemory, Node: node, Need: l.memory, Have: left}
	}

	return o
}

// short returns what is left of a resource, and whether that is known to be less than a size.
func (r room) short(what resource, size int64) (int64, bool) {
	left, known := r[what]

	return max(left, 0), known && size > max(left, 0)
}

// holds reports whether a node has space for a load even if all thin disks are full.
func (r room) holds(node string, l load) bool {
	for s, size := range l.space {
		if _, short := r.short(resource{node, s}, size); short {
			return false
		}
	}

	return true
}

// overdrawn returns the reason if more was taken than a node has of something that a load needs, and otherwise "".
func (r room) overdrawn(node string, l load) Reason {
	if l.memory > 0 && r[resource{node: node}] < 0 {
		return NoMemory
	}
	for s := range l.space {
		if r[resource{node, s}] < 0 {
			return NoSpace
		}
	}

	return ""
}

func (r room) take(node string, l load)     { r.change(node, l, -1) }
func (r room) giveBack(node string, l load) { r.change(node, l, +1) }

func (r room) change(node string, l load, sign int64) {
	add := func(what resource, bytes int64) {
		if left, known := r[what]; known {
			r[what] = left + sign*bytes
		}
	}

	add(resource{node: node}, l.memory)
	for s, size := range l.space {
		add(resource{node, s}, size)
	}
}

// bundle is guests that go to one node together. Most have one.
type bundle struct {
	guests []*guest

	// options has the nodes that suit all of them, those without a Gap first.
	options []option

	// chosen is the option that pack has taken, or nil.
	chosen *option

	// obstacle is why pack has taken none, if there was one.
	obstacle Obstacle
}

// option is a node for a bundle.
type option struct {
	node string
	load load
	sure bool
}

// bundles puts guests that run together into one bundle. nodesOf returns the nodes that suit a guest.
func (ch *choice) bundles(guests []*guest, w way, nodesOf func(*guest) []string) (all []*bundle) {
	byFirst := map[*guest]*bundle{}
	for _, g := range guests {
		first := g
		if len(g.together) > 0 {
			first = g.together[0]
		}

		nodes := nodesOf(g)
		b := byFirst[first]
		if b == nil {
			b = &bundle{}
			for _, node := range nodes {
				b.options = append(b.options, option{node: node, sure: true})
			}
			byFirst[first], all = b, append(all, b)
		}

		g.bundle, b.guests = b, append(b.guests, g)
		b.options = slices.DeleteFunc(b.options, func(o option) bool { return !slices.Contains(nodes, o.node) })
		for i, o := range b.options {
			t := ch.try(g, o.node, w)
			b.options[i] = option{o.node, o.load.plus(t.load), o.sure && len(t.gaps) == 0}
		}
	}

	for _, b := range all {
		slices.SortStableFunc(b.options, func(x, y option) int { return compareBools(y.sure, x.sure) })
	}

	return all
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}

	return -1
}

// planned returns the node that pack has chosen for a guest, or "".
func (g *guest) planned() string {
	if g.bundle == nil || g.bundle.chosen == nil {
		return ""
	}

	return g.bundle.chosen.node
}

func (b *bundle) memory() int64 {
	if len(b.options) == 0 {
		return 0
	}

	return b.options[0].load.memory
}

// blocked returns what keeps a bundle from a node after the choices so far.
func (b *bundle) blocked(o *option, r room) Obstacle {
	for _, g := range b.guests {
		if slices.ContainsFunc(g.apart, func(other *guest) bool { return other.planned() == o.node }) {
			return Obstacle{Reason: Rule}
		}
	}

	return r.lacks(o.node, o.load)
}

// heuristic is a way to fill the nodes: the order of the bundles, and which of two options is the better one.
type heuristic struct {
	order  func(a, b *bundle) int
	better func(r room, a, b *option) int
}

// heuristics returns them in the order of preference. The first copies least and spreads the guests. The others often
// find room where it does not: best fit, and first fit in three orders.
func heuristics() []heuristic {
	left := func(r room, o *option) int64 { return r[resource{node: o.node}] }

	asGiven := func(_, _ *bundle) int { return 0 }
	largest := func(a, b *bundle) int { return cmp.Compare(b.memory(), a.memory()) }
	smallest := func(a, b *bundle) int { return largest(b, a) }
	hardest := func(a, b *bundle) int { return cmp.Or(len(a.options)-len(b.options), largest(a, b)) }

	first := func(room, *option, *option) int { return 0 }
	tightest := func(r room, a, b *option) int { return cmp.Compare(left(r, a), left(r, b)) }
	emptiest := func(r room, a, b *option) int {
		return cmp.Or(cmp.Compare(a.load.copied(), b.load.copied()), tightest(r, b, a))
	}

	return []heuristic{{hardest, emptiest}, {hardest, tightest}, {asGiven, first}, {largest, first}, {smallest, first}}
}

// fill chooses a node for each bundle that finds room. It returns what is left, how many guests it has placed, and how
// many of them without a Gap.
func (h heuristic) fill(bundles []*bundle, free room) (left room, placed, sure int) {
	left = maps.Clone(free)
	for _, b := range bundles {
		b.chosen = nil
	}

	for _, b := range slices.SortedStableFunc(slices.Values(bundles), h.order) {
		isSure := func(o *option) bool { return o.sure && left.holds(o.node, o.load) }

		for i := range b.options {
			o := &b.options[i]
			improves := b.chosen == nil || cmp.Or(compareBools(isSure(b.chosen), isSure(o)), h.better(left, o, b.chosen)) < 0
			if improves && b.blocked(o, left).Reason == "" {
				b.chosen = o
			}
		}
		if b.chosen == nil {
			continue
		}

		if isSure(b.chosen) {
			sure += len(b.guests)
		}
		placed += len(b.guests)
		left.take(b.chosen.node, b.chosen.load)
	}

	return left, placed, sure
}

// pack chooses nodes for as many guests as any heuristic can, and returns what is left.
func pack(bundles []*bundle, free room) room {
	var best heuristic
	mostPlaced, mostSure := -1, -1
	for _, h := range heuristics() {
		if _, placed, sure := h.fill(bundles, free); cmp.Or(placed-mostPlaced, sure-mostSure) > 0 {
			best, mostPlaced, mostSure = h, placed, sure
		}
	}

	left, _, _ := best.fill(bundles, free)
	for _, b := range bundles {
		for i := range b.options {
			if b.chosen == nil {
				b.obstacle = closer(b.obstacle, b.blocked(&b.options[i], left))
			}
		}
	}

	return left
}

// packWay is pack for guests that go one way. It leaves no node in the Reach of those that find no room.
func (ch *choice) packWay(guests []*guest, w way, free room, nodesOf func(*guest) []string) {
	ch.packed = pack(ch.bundles(guests, w, nodesOf), free)

	for _, g := range guests {
		// HA's own rules are weighed elsewhere, where the order of its choices is open.
		if o := g.bundle.obstacle; o.Reason == NoMemory || o.Reason == NoSpace {
			*g.reach(w) = Reach{Limit: o.Reason}
			g.narrowed[w] = o
		}
	}
}

// worstCase returns what is left if each guest goes to all of its nodes at once. A node that is not overdrawn then has
// room whatever HA chooses.
func (ch *choice) worstCase(guests []*guest, w way, free room, nodesOf func(*guest) []string) room {
	left := maps.Clone(free)
	for _, g := range guests {
		for _, node := range nodesOf(g) {
			left.take(node, ch.try(g, node, w).load)
		}
	}

	return left
}

// crowding returns the reason if a guest may land on a node that is overdrawn, and otherwise "".
func (ch *choice) crowding(g *guest, nodes []string, w way, left room) Reason {
	for _, node := range nodes {
		if reason := left.overdrawn(node, ch.try(g, node, w).load); reason != "" {
			return reason
		}
	}

	return ""
}
