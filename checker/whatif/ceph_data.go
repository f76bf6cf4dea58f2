package whatif

import (
	"math/bits"
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// cephDataAdvice is what helps against a pool that blocks.
const cephDataAdvice = "for Ceph's pools, use a CRUSH rule and a size that leave min_size copies after the loss of any node or site; " +
	"a stretched pool also needs copies in enough sites"

// cephAdviceFor returns what helps against the failures that may stop Ceph.
func cephAdviceFor(failures []Failure) (advice []string) {
	if slices.ContainsFunc(failures, func(f Failure) bool { return f.Ceph.AtStake() && f.Ceph != CephBlocked }) {
		advice = append(advice, cephAdvice)
	}
	if slices.ContainsFunc(failures, func(f Failure) bool { return f.Ceph == CephBlocked }) {
		advice = append(advice, cephDataAdvice)
	}

	return advice
}

// PlaceData adds what Ceph says about its pools to a Ceph, which may be nil. They are not examined if an OSD is on none of
// the hosts.
func (c *Ceph) PlaceData(data proxmox.CephData, hosts []Host) {
	if c == nil {
		return
	}

	if data.Unknown != "" {
		c.Data = &proxmox.CephData{Unknown: data.Unknown}
		return
	}

	c.Data = &proxmox.CephData{Pools: data.Pools, Sites: data.Sites}
	for _, name := range data.Hosts {
		i := slices.IndexFunc(hosts, func(h Host) bool { return h.runs(proxmox.CephMonitor{Name: name}) })
		if i < 0 {
			c.Data = &proxmox.CephData{Unknown: "it has OSDs on " + name + ", which is not a node of this cluster"}
			return
		}
		c.Data.Hosts = append(c.Data.Hosts, hosts[i].Name)
	}
}

// DataExamined reports whether it is known where the pools of this Ceph, which may be nil, have their copies.
func (c *Ceph) DataExamined() bool { return c.examined() && c.Data != nil && c.Data.Unknown == "" }

// Unexamined returns a clause about what is not known of this Ceph, which may be nil, or "".
func (c *Ceph) Unexamined() string {
	switch {
	case c == nil, c.DataExamined():
		return ""
	case !c.examined():
		return c.String()
	case c.Data == nil:
		return "Ceph's pools were not checked"
	}

	return "Ceph's pools were not checked: " + c.Data.Unknown
}

// healthyData returns the pools without their degraded placement groups. Where these would have their missing copies is unknown.
func (c *Ceph) healthyData() *proxmox.CephData {
	if !c.DataExamined() {
		return c.Data
	}

	healthy := proxmox.CephData{Hosts: c.Data.Hosts, Pools: slices.Clone(c.Data.Pools), Sites: c.Data.Sites}
	for i := range healthy.Pools {
		healthy.Pools[i].Degraded = nil
	}

	return &healthy
}

// degraded returns the names of the pools that lack copies now.
func (c *Ceph) degraded() (names []string) {
	if !c.DataExamined() {
		return nil
	}

	for _, p := range c.Data.Pools {
		if len(p.Degraded) > 0 {
			names = append(names, p.Name)
		}
	}

	return names
}

// poolsWithVerb returns "Ceph's pool vm blocks" or "Ceph's pools vm and ct block".
func poolsWithVerb(names []string, singular, plural string) string {
	return poolNames(names) + " " + format.Plural(len(names), singular, plural)
}

// poolNames returns "Ceph's pool vm" or "Ceph's pools vm and ct".
func poolNames(names []string) string {
	return format.Plural(len(names), "Ceph's pool ", "Ceph's pools ") + format.Few(names)
}

// pool is a proxmox.CephPool in the terms of a layout.
type pool struct {
	name  string
	fatal []uint64 // it blocks without all nodes of any of these sets
}

// cephHosts returns the node of each host with OSDs, by the index of that host. Ceph's data must be examined.
func (l *layout) cephHosts() map[int]uint64 {
	nodes := map[int]uint64{}
	for host, name := range l.Ceph.Data.Hosts {
		for i, n := range l.Nodes {
			if n.Name == name {
				nodes[host] = 1 << i
			}
		}
	}

	return nodes
}

// placePools returns the pools of the layout. A node that was removed has given its copies to others, so its sets are left out.
func (l *layout) placePools() (pools []pool) {
	if !l.Ceph.DataExamined() {
		return nil
	}

	nodes := l.cephHosts()
	for _, p := range l.Ceph.Data.Pools {
		placed := pool{name: p.Name}
		for _, hosts := range slices.Concat(p.Fatal, p.Degraded) {
			var set uint64
			for _, host := range hosts {
				set |= nodes[host]
			}
			if !slices.ContainsFunc(hosts, func(host int) bool { return nodes[host] == 0 }) {
				placed.fatal = append(placed.fatal, set)
			}
		}
		pools = append(pools, placed)
	}

	return pools
}

// blockedPools returns the names of the pools of which some running nodes reach too few copies.
func (l *layout) blockedPools(w *connectivity, clients uint64) (names []string) {
	if len(l.pools) == 0 {
		return nil
	}

	// A view has the nodes that some client reaches, and those of a site that stretch mode goes on without.
	type view struct{ reached, givenUp uint64 }

	var views []view
	for client := range each(clients) {
		var v view
		for node := range each(l.running(w)) {
			if l.cephReaches(w, seat{client, l.site[client]}, seat{node, l.site[node]}) {
				v.reached |= 1 << node
			}
		}
		v.givenUp = l.givenUp(w, seat{client, l.site[client]}, v.reached)
		if !slices.Contains(views, v) {
			views = append(views, v)
		}
	}

	blocks := func(fatal uint64) bool {
		return slices.ContainsFunc(views, func(v view) bool { return fatal&(v.reached|v.givenUp) == 0 })
	}
	for _, p := range l.pools {
		if slices.ContainsFunc(p.fatal, blocks) {
			names = append(names, p.name)
		}
	}

	return names
}

// poolSpare returns how many arbitrary nodes may fail at once before a pool blocks.
func (l *layout) poolSpare() int {
	spare := MaxNodes
	for _, p := range l.pools {
		for _, fatal := range p.fatal {
			spare = min(spare, bits.OnesCount64(fatal&^l.whole.down)-1)
		}
	}

	return max(0, spare)
}
