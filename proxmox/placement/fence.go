package placement

import (
	"slices"
	"time"
)

// Recovery is what becomes of a guest of HA after its node was fenced.
type Recovery struct {
	ID, Node string

	// Fate is Restart, Stopped or Unknown. Stopped for lack of memory means that no node has room: HA tries all the same.
	Fate Fate

	// Obstacle says why the Fate is not Restart.
	Obstacle Obstacle

	// Gaps has what could not be checked. They do not change the Fate.
	Gaps []Gap

	// Replica is the time of the oldest replica from which it may start. It is zero if it needs none, or none is known.
	Replica time.Time
}

// Reserve says whether the remaining nodes can carry HA's guests of some lost ones. Sizes are in bytes.
type Reserve struct {
	Guests []Recovery

	// Needed is the memory of these guests, and Available that of the nodes that take guests. Both leave out what is
	// unknown, for which a guest has a Gap with the fact NoMemory or Unread.
	Needed, Available int64

	// Tight says that the guests which restart have room only if HA spreads them well.
	Tight bool

	// StorageLosses has the storages that guests may lose, also those of the remaining nodes.
	StorageLosses []StorageLoss
}

// Fence returns what becomes of HA's guests if nodes are lost, and the others keep quorum.
func (c *Cluster) Fence(lost []string) []Recovery { return c.Reserve(lost).Guests }

// Reserve is Fence with the sums of memory.
func (c *Cluster) Reserve(lost []string) Reserve { return c.ReserveAfter(Loss{Nodes: lost}) }

// ReserveAfter is Reserve for a loss that may include a site or Ceph.
func (c *Cluster) ReserveAfter(loss Loss) Reserve {
	r := c.restartsAfter(loss.Nodes)
	r.StorageLosses = c.StorageLosses(loss)
	r.mindStorageLosses()

	return r
}

// restartsAfter returns the Reserve if all storages go on.
func (c *Cluster) restartsAfter(lost []string) (r Reserve) {
	if c.Disarm != "" {
		return r
	}

	ch := c.without(lost)
	free := ch.room()
	for _, node := range ch.open {
		r.Available += max(free[resource{node: node}], 0)
	}

	guests := slices.DeleteFunc(slices.Clone(ch.guests), func(g *guest) bool { return !g.active() || !slices.Contains(lost, g.Node) })
	for _, g := range guests {
		ch.narrow(g, byRecovery, free)
		if g.demand != nil {
			r.Needed += g.demand.Memory
		}
	}

	targets := func(g *guest) []string { return g.needs.Start.among(ch.candidates(g).likely) }
	ch.packWay(guests, byRecovery, free, targets)
	worst := ch.worstCase(guests, byRecovery, free, targets)

	for _, g := range guests {
		r.Guests = append(r.Guests, ch.recovery(g))
		r.Tight = r.Tight || ch.crowding(g, targets(g), byRecovery, worst) != ""
	}

	return r
}

func (ch *choice) recovery(g *guest) Recovery {
	c := ch.candidates(g)
	sure, reason := ch.reaches(c, g.needs.Start)
	targets := g.needs.Start.among(c.likely)

	fates := [...]Fate{surely: Restart, perhaps: Unknown, never: Stopped}
	r := Recovery{ID: g.id, Node: g.Node, Fate: fates[sure], Gaps: ch.gapsOn(g, targets, byRecovery)}
	if sure != surely {
		r.Obstacle = g.obstacle(byRecovery, reason)
	}

	if g.demand == nil {
		return r
	}
	for _, replica := range g.demand.Replicas {
		usable := slices.Contains(targets, replica.Node) && !replica.Synced.IsZero()
		if usable && (r.Replica.IsZero() || replica.Synced.Before(r.Replica)) {
			r.Replica = replica.Synced
		}
	}

	return r
}
