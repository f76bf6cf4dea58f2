package votequorum

import (
	"maps"
	"slices"
)

// Cluster is the complete state that determines quorum: the votequorum of every running node, and the quorum device's
// server with its clients. It is immutable: each method returns a new Cluster.
type Cluster struct {
	cfg     Config
	daemons map[uint32]daemon
	chance  map[uint32]bool // nodes whose result depends on the order of messages
	files   map[uint32]int  // ev_tracking of nodes that do not run
	device  device
	near    []uint32 // all nodes that reach the device's server, running or not
}

// Cluster returns a cluster in which all nodes have started and joined, and reach the device's server. c must be a
// result of Effective.
func (c Config) Cluster() Cluster {
	return c.Stopped().Split(c.Nodes()).Reach(c.Nodes()...)
}

// Stopped returns a cluster without running nodes.
func (c Config) Stopped() Cluster {
	return Cluster{cfg: c, daemons: map[uint32]daemon{}, chance: map[uint32]bool{}, files: map[uint32]int{}, device: newDevice(c)}
}

// Split returns the cluster after its memberships have changed to partitions. A node in none of them is down. A node
// that was down has started, and was alone before it joined the others. Existing partitions are not changed.
func (cl Cluster) Split(partitions ...[]uint32) Cluster {
	cl = cl.clone()
	var changed, sorted [][]uint32
	for _, p := range partitions {
		if len(p) > 0 {
			sorted = append(sorted, slices.Sorted(slices.Values(p)))
		}
	}
	started := cl.startAndStop(sorted)
	for _, p := range sorted {
		if slices.Contains(started, p[0]) || !slices.Equal(cl.daemons[p[0]].members, p) {
			changed = append(changed, p)
			cl.device.meet(p)
		}
	}
	chance := cl.device.chance(changed)
	cl.device.vote(changed)
	for _, p := range changed {
		cl.form(p)
	}
	cl.pollAll() // an unchanged partition may have lost the device's vote
	for _, n := range chance {
		cl.chance[n] = true
	}
	return cl
}

func (cl *Cluster) startAndStop(partitions [][]uint32) (started []uint32) {
	named := slices.Concat(partitions...)
	for _, n := range cl.Running() {
		if !slices.Contains(named, n) {
			cl.files[n] = cl.daemons[n].tracked
			delete(cl.daemons, n)
			delete(cl.chance, n)
			cl.device.stop(n)
		}
	}
	for _, n := range named {
		if _, runs := cl.daemons[n]; !runs {
			cl.daemons[n] = cl.cfg.start(n, cl.files[n])
			cl.daemons = cl.exchange([]uint32{n}, 0)
			cl.device.start(n)
			if slices.Contains(cl.near, n) {
				cl.device.clients[n] = newcomer
			}
			started = append(started, n)
		}
	}
	return started
}

// form makes p one ring. The token may start at any node. The result is that for a start at the lowest node, with
// chance set if the start makes a difference.
func (cl *Cluster) form(p []uint32) {
	after := cl.exchange(p, 0)
	for _, n := range p {
		cl.chance[n] = false
	}
	for start := 1; start < len(p); start++ {
		other := cl.exchange(p, start)
		for _, n := range p {
			a, b := after[n], other[n]
			cl.chance[n] = cl.chance[n] || !a.alike(&b)
		}
	}
	cl.daemons = after
}

// exchange is one synchronization: every node begins, sends its nodeinfo when it has the token, receives those of all
// others, takes the device's vote, and counts once more (votequorum_sync_init, _process, _activate).
func (cl *Cluster) exchange(p []uint32, start int) map[uint32]daemon {
	daemons := maps.Clone(cl.daemons)
	for _, n := range p {
		d := daemons[n].clone()
		d.synchronize(p)
		daemons[n] = d
	}
	for i := range p {
		multicast(daemons, p, p[(start+i)%len(p)])
	}
	cl.poll(daemons, p)
	for _, n := range p {
		d := daemons[n]
		d.recalculate(false, false)
		daemons[n] = d
	}
	return daemons
}

func multicast(daemons map[uint32]daemon, members []uint32, from uint32) {
	sender := daemons[from]
	info := sender.info()
	for _, n := range members {
		d := daemons[n]
		d.receive(from, info)
		daemons[n] = d
	}
}

// poll is votequorum_qdevice_poll of every member's corosync-qdevice.
func (cl *Cluster) poll(daemons map[uint32]daemon, members []uint32) {
	for _, n := range members {
		d := daemons[n]
		if vote := cl.device.casts[n]; vote != d.us().flags.vote {
			d.edit(func(us *peer) { us.flags.vote = vote })
			daemons[n] = d
			multicast(daemons, members, n)
		}
	}
}

// Reach returns the cluster when only the given nodes reach the device's server, with unchanged memberships. Without a
// node, the server is down. The nodes lose the server, and then find it, one at a time in ascending order; for another
// order, call Reach for one node after the other.
func (cl Cluster) Reach(nodes ...uint32) Cluster {
	cl = cl.clone()
	cl.near = nodes
	cl.device.reach(nodes, func(n uint32) bool { return cl.daemons[n].quorate })
	cl.pollAll()
	return cl
}

func (cl *Cluster) pollAll() {
	for _, p := range cl.Partitions() {
		cl.poll(cl.daemons, p)
	}
}

// Leave returns the cluster after node was stopped in order and the rest of its membership has formed a new one. This
// differs from a failure only with allow_downscale: the others then reduce their expected votes to the number of
// remaining nodes (votequorum_exec_exit_fn).
func (cl Cluster) Leave(node uint32) Cluster {
	cl = cl.clone()
	leaver := cl.daemons[node]
	if cl.cfg.AllowDownscale {
		leaver.edit(func(us *peer) { us.flags.leaving = true })
		cl.daemons[node] = leaver
		multicast(cl.daemons, leaver.members, node)
	}
	rest := slices.DeleteFunc(slices.Clone(leaver.members), func(n uint32) bool { return n == node })
	var partitions [][]uint32
	for _, p := range cl.Partitions() {
		if slices.Contains(p, node) {
			p = rest
		}
		partitions = append(partitions, p)
	}
	return cl.Split(partitions...)
}

// Window returns the cluster after last_man_standing_window has passed on all nodes.
func (cl Cluster) Window() Cluster {
	cl = cl.clone()
	for n, d := range cl.daemons {
		d.windowEnds()
		cl.daemons[n] = d
	}
	return cl
}

// Running returns the running nodes, ascending.
func (cl Cluster) Running() []uint32 { return slices.Sorted(maps.Keys(cl.daemons)) }

// Partitions returns the current memberships, ordered by their lowest nodes.
func (cl Cluster) Partitions() [][]uint32 {
	var out [][]uint32
	for _, n := range cl.Running() {
		if p := cl.daemons[n].members; p[0] == n {
			out = append(out, slices.Clone(p))
		}
	}
	return out
}

// Result returns the quorum state of node, and false if it does not run.
func (cl Cluster) Result(node uint32) (Result, bool) {
	d, ok := cl.daemons[node]
	if !ok {
		return Result{}, false
	}
	return d.result(), true
}

// Chance reports whether the result of node depends on the order in which the nodes receive each other's messages.
func (cl Cluster) Chance(node uint32) bool { return cl.chance[node] }

// History returns the state of node that a formula such as Outcome needs to continue from here.
func (cl Cluster) History(node uint32) History {
	d := cl.daemons[node]
	return d.history()
}

func (cl Cluster) clone() Cluster {
	daemons := map[uint32]daemon{}
	for n, d := range cl.daemons {
		daemons[n] = d.clone()
	}
	cl.daemons, cl.chance, cl.files = daemons, maps.Clone(cl.chance), maps.Clone(cl.files)
	cl.device = cl.device.clone()
	return cl
}

// reach sets the nodes that reach the server. First the others disconnect, then new ones connect, one at a time in
// ascending order. A disconnected node casts no vote. There are two exceptions, which last until the membership
// changes: lms with wait_for_all in a quorate membership (qdevice_net_algo_lms_disconnected), and 2nodelms.
func (d *device) reach(nodes []uint32, quorate func(uint32) bool) {
	for _, n := range slices.Sorted(maps.Keys(d.members)) {
		if d.connected(n) && !slices.Contains(nodes, n) {
			delete(d.clients, n)
			keeps := d.algorithm == twoNodeLMS || d.algorithm == lms && d.cfg.WaitForAll && quorate(n)
			d.casts[n] = d.casts[n] && keeps
			d.vote(nil)
		}
	}
	for _, n := range slices.Sorted(maps.Keys(d.members)) {
		if !d.connected(n) && slices.Contains(nodes, n) {
			d.clients[n] = newcomer
			d.vote([][]uint32{{n}})
		}
	}
}

func (d device) clone() device {
	d.members, d.formed, d.clients, d.casts = maps.Clone(d.members), maps.Clone(d.formed), maps.Clone(d.clients), maps.Clone(d.casts)
	return d
}

// chance returns the nodes for which the order of questions matters: lms rejects a new client while another partition has
// the vote, which that partition may be about to lose.
func (d device) chance(changed [][]uint32) []uint32 {
	old, come := d.asking(changed)
	back := slices.Clone(come)
	slices.Reverse(back)
	var after []device
	for _, order := range [][]uint32{slices.Concat(old, come), slices.Concat(come, old), slices.Concat(old, back)} {
		other := d.clone()
		other.ask(order)
		after = append(after, other)
	}
	return slices.DeleteFunc(slices.Concat(old, come), func(n uint32) bool {
		return !slices.ContainsFunc(after, func(o device) bool { return o.casts[n] != after[0].casts[n] || o.clients[n] != after[0].clients[n] })
	})
}
