package placement

import (
	"fmt"
	"slices"
)

// This file says which shared storages fail with some nodes or a site, and what that does to the guests.

// The reasons that concern the servers of shared storages.
const (
	NoServer      Reason = "server"       // a server of the storage is a lost node, or a guest of one
	StorageAtSite Reason = "storage-site" // the storage is at the lost site
	NoCeph        Reason = "ceph"         // the cluster's own Ceph stops

	// These two are the facts of a Gap.
	Unplaced Reason = "storage-place"
	CephData Reason = "ceph-data"
)

// Harm is what a Loss does to a storage.
type Harm int

// The harms, in ascending order.
const (
	Unharmed Harm = iota

	// Unchecked means that it is unknown where the storage is.
	Unchecked

	// MayFail means that it has other servers, or that HA may restart its server.
	MayFail
	Fails
)

// Loss is what fails at once.
type Loss struct {
	Nodes []string

	// Site is the site that loses its power, with all that is there. It is empty if only nodes fail.
	Site string

	// Ceph is what that does to the cluster's own Ceph.
	Ceph Harm
}

// StorageLoss is a shared storage that a Loss may take from running guests.
type StorageLoss struct {
	Harm Harm

	// Obstacle has the cause, and the name of the storage.
	Obstacle Obstacle

	// Server is the id of the guest that serves the storage, if it is one on a lost node.
	Server string

	// Leaving has the guests of the lost nodes that need the storage, and Staying those of the other nodes.
	Leaving, Staying []string
}

// StorageLosses returns the storages that running guests may lose, the worst first.
func (c *Cluster) StorageLosses(loss Loss) []StorageLoss {
	all := make([]StorageLoss, len(c.Storages))
	for i := range c.Storages {
		all[i] = c.storageLossOf(&c.Storages[i], loss)
	}
	if !slices.ContainsFunc(all, func(o StorageLoss) bool { return o.Harm != Unharmed }) {
		return nil
	}

	c.addUsers(all, loss.Nodes)
	for range all { // Each round follows one more link of a chain.
		c.passOn(all)
	}

	all = slices.DeleteFunc(all, func(o StorageLoss) bool { return o.Harm == Unharmed || len(o.Leaving)+len(o.Staying) == 0 })
	slices.SortStableFunc(all, func(a, b StorageLoss) int { return int(b.Harm - a.Harm) })

	return all
}

// storageLossOf returns what a loss does to a storage itself.
func (c *Cluster) storageLossOf(s *SharedStorage, loss Loss) StorageLoss {
	storageLoss := func(harm Harm, reason Reason) StorageLoss {
		return StorageLoss{Harm: harm, Obstacle: Obstacle{Reason: reason, Name: s.Name}}
	}

	lost := slices.DeleteFunc(slices.Clone(s.Hosts), func(h Server) bool { return !slices.Contains(loss.Nodes, h.Node) })
	allFound := len(s.Hosts) > 0 && !s.Beyond

	switch {
	case s.Ceph && loss.Ceph != Unharmed:
		return storageLoss(loss.Ceph, NoCeph)
	case s.Ceph && s.Unsure:
		return storageLoss(Unchecked, CephData)
	case s.Ceph:

	case len(lost) > 0:
		o := storageLoss(MayFail, NoServer)
		o.Obstacle.Node, o.Server = lost[0].Node, lost[0].Guest
		if allFound && len(lost) == len(s.Hosts) && !slices.ContainsFunc(lost, c.restarts) {
			o.Harm = Fails
		}
		return o

	case allFound:
	case s.Site != "" && s.Site == loss.Site:
		return storageLoss(Fails, StorageAtSite)
	case s.Site == "" && (s.Unsure || loss.Site != ""):
		return storageLoss(Unchecked, Unplaced)
	}

	return storageLoss(Unharmed, "")
}

// restarts reports whether a server is a guest that HA tries to start elsewhere.
func (c *Cluster) restarts(s Server) bool {
	return s.Guest != "" && slices.ContainsFunc(c.Guests, func(g Group) bool { return g.State == Started && slices.Contains(g.IDs, s.Guest) })
}

// addUsers gives the storage loss of each storage the running guests that need it.
func (c *Cluster) addUsers(all []StorageLoss, lost []string) {
	homes := make(map[string]string, len(c.Demands))
	for _, group := range c.Guests {
		for _, id := range group.IDs {
			if group.State != Down {
				homes[id] = group.Node
			}
		}
	}

	for i := range all {
		o := &all[i]
		needs := func(v Volume) bool { return v.Storage == o.Obstacle.Name && !v.Idle }

		for k := range c.Demands {
			switch d := &c.Demands[k]; {
			case homes[d.ID] == "", !slices.ContainsFunc(d.Volumes, needs):
			case slices.Contains(lost, homes[d.ID]):
				o.Leaving = append(o.Leaving, d.ID)
			default:
				o.Staying = append(o.Staying, d.ID)
			}
		}
	}
}

// passOn gives each storage whose server is a guest the harm of the storages on which that guest has its disks.
func (c *Cluster) passOn(all []StorageLoss) {
	for i := range c.Storages {
		s := &c.Storages[i]
		for _, below := range all {
			if !slices.ContainsFunc(s.Hosts, func(h Server) bool { return slices.Contains(below.Staying, h.Guest) }) {
				continue
			}

			harm := below.Harm
			if len(s.Hosts) > 1 || s.Beyond {
				harm = min(harm, MayFail)
			}
			if harm > all[i].Harm {
				all[i].Harm, all[i].Obstacle, all[i].Server = harm, below.Obstacle, below.Server
			}
		}
	}
}

// worstStorageLosses returns for each guest of the lost nodes the first storage loss that it suffers.
func worstStorageLosses(all []StorageLoss) map[string]*StorageLoss {
	worst := map[string]*StorageLoss{}
	for i := range slices.Backward(all) {
		for _, id := range all[i].Leaving {
			worst[id] = &all[i]
		}
	}

	return worst
}

// mindStorageLosses corrects the fates of the guests that need a storage of r.StorageLosses.
func (r *Reserve) mindStorageLosses() {
	worst := worstStorageLosses(r.StorageLosses)

	for i := range r.Guests {
		g := &r.Guests[i]

		switch o := worst[g.ID]; {
		case o == nil, g.Fate == Stopped && g.Obstacle.Reason != NoMemory:
		case o.Harm == Unchecked:
			g.Gaps = withGaps(g.Gaps, Gap{Fact: o.Obstacle.Reason})
		case o.Harm == Fails:
			g.Fate, g.Obstacle = Stopped, o.Obstacle
		case g.Fate == Restart:
			g.Fate, g.Obstacle = Unknown, o.Obstacle
		}
	}
}

// withdrawMoves takes back each promise to move a guest whose storage may stop with the nodes. It would hang on its way, or
// on its target.
func (c *Cluster) withdrawMoves(all []Prospect, nodes []string) {
	worst := worstStorageLosses(c.StorageLosses(Loss{Nodes: nodes}))

	for i := range all {
		p, o := &all[i], worst[all[i].ID]
		if o == nil || o.Harm == Unchecked {
			continue
		}

		switch {
		case p.ByHand != nil && p.ByHand.To != "":
			p.ByHand = &Move{ID: p.ID, Node: p.Node, Obstacle: o.Obstacle}
		case p.Maintenance.Moves(), p.Remedy.To != "":
			p.Maintenance, p.Remedy = Unknown, Remedy{}
		default:
			continue
		}

		p.Reason, p.Obstacle, p.Targets = o.Obstacle.Reason, o.Obstacle, nil
		if p.Reboot.Moves() {
			p.Reboot = Unknown
		}
	}
}

// storageLossWords returns the clause for the obstacle of an StorageLoss, and "" for any other.
func (o Obstacle) storageLossWords() string {
	switch o.Reason {
	case NoServer:
		return fmt.Sprintf("storage %s needs %s", o.Name, o.Node)
	case StorageAtSite:
		return "storage " + o.Name + " is at that site"
	case NoCeph:
		return "storage " + o.Name + " needs Ceph"
	}

	return ""
}
