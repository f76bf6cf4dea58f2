package placement

import (
	"cmp"
	"slices"
	"strings"
)

// guest is one guest of a Group, with its rules.
type guest struct {
	Situation
	id string

	// needs is never nil, unlike Needs.
	needs *Needs

	// demand is nil if its configuration was not read.
	demand *Demand

	affinity *Affinity
	together []*guest
	apart    []*guest

	// tiedToStopped says that a rule ties it to a guest that does not run, whose node is unknown.
	tiedToStopped bool

	// narrowed has, for each way, the obstacle behind the Limit of its Reach, if that lies in what the nodes offer.
	narrowed [2]Obstacle
	bundle   *bundle

	// crowds is NoMemory or NoSpace if HA may choose a node that has no room left for it.
	crowds Reason

	// risk is a reason for which its migration may well fail on a node that HA may choose.
	risk Reason

	// gone says that a Remedy has stopped it.
	gone bool
}

func (g *guest) container() bool { return strings.HasPrefix(g.id, "ct:") }

// active reports whether HA moves the guest off a node in maintenance, and whether the node's LRM waits for that.
func (g *guest) active() bool { return g.State == Started || g.State == Recovering }

// choice chooses nodes as HA does while some nodes take no guests.
type choice struct {
	*Cluster
	guests []*guest

	// open has the nodes that take guests, and closed those that the question takes away.
	open, closed []string

	hosts map[string]*host

	// packed is what the nodes have left after packWay.
	packed room
}

func (c *Cluster) without(closed []string) *choice {
	ch := &choice{Cluster: c, closed: closed, hosts: map[string]*host{}}
	ch.open = slices.DeleteFunc(ch.online(), func(node string) bool { return slices.Contains(closed, node) })

	demands := c.DemandsByID()
	nothing := &Needs{}
	for _, group := range c.Guests {
		for _, id := range group.IDs {
			g := &guest{Situation: group.Situation, id: id, needs: cmp.Or(group.Needs, nothing), demand: demands[id]}
			ch.guests = append(ch.guests, g)
			if g.demand != nil && g.Target == "" && g.State != Recovering {
				ch.host(g.Node).cpuTypes[g.demand.CPU.Type] = true
			}
		}
	}

	slices.SortFunc(ch.guests, func(a, b *guest) int { return compareIDs(a.id, b.id) })
	ch.applyRules()

	return ch
}

// online returns the nodes that take guests now, before the question takes any away.
func (ch *choice) online() (nodes []string) {
	for _, n := range ch.Nodes {
		if !n.Away && !n.Maintenance {
			nodes = append(nodes, n.Name)
		}
	}

	return nodes
}

// compareIDs orders guests by their numbers.
func compareIDs(a, b string) int {
	_, first, _ := strings.Cut(a, ":")
	_, second, _ := strings.Cut(b, ":")

	return cmp.Or(cmp.Compare(len(first), len(second)), cmp.Compare(first, second))
}

// applyRules gives each guest of HA its rules.
func (ch *choice) applyRules() {
	byID := map[string]*guest{}
	for _, g := range ch.guests {
		if g.State != Unmanaged {
			byID[g.id] = g
		}
	}
	find := func(ids ...string) (found []*guest) {
		for _, id := range ids {
			if g := byID[id]; g != nil {
				found = append(found, g)
			}
		}

		return found
	}

	for i := range ch.Affinities {
		for _, g := range find(ch.Affinities[i].Guests...) {
			g.affinity = &ch.Affinities[i]
		}
	}

	for _, ids := range slices.Concat(ch.Together, ch.Apart) {
		members := find(ids...)
		for _, g := range members {
			g.tiedToStopped = g.tiedToStopped || len(members) < len(ids)
		}
	}

	bundles := map[string][]string{}
	for _, ids := range ch.Together {
		members := find(ids...)
		for _, g := range members {
			g.together = members
		}
		for _, id := range ids {
			bundles[id] = ids
		}
	}

	// A guest also stays apart from all that run together with the other one (HA/Rules/ResourceAffinity.pm
	// create_implicit_negative_resource_affinity_rules).
	for _, ids := range ch.Apart {
		for _, g := range find(ids...) {
			for _, id := range ids {
				if id == g.id {
					continue
				}
				for _, other := range append(find(id), find(bundles[id]...)...) {
					g.keepApart(other)
					other.keepApart(g)
				}
			}
		}
	}
}

func (g *guest) keepApart(other *guest) {
	if other != g && !slices.Contains(g.apart, other) {
		g.apart = append(g.apart, other)
	}
}

// preferred returns those of some nodes that have the guest's highest priority. Nodes that its rule does not name come
// last, or are excluded if it is strict (HA/Rules/NodeAffinity.pm get_node_affinity).
func (g *guest) preferred(nodes []string) []string {
	if g.affinity == nil {
		return slices.Clone(nodes)
	}

	var best []string
	highest := -1
	for _, node := range nodes {
		i := slices.IndexFunc(g.affinity.Nodes, func(r Rank) bool { return r.Node == node })
		named, priority := i >= 0, -1
		if named {
			priority = g.affinity.Nodes[i].Priority
		}

		switch {
		case !named && g.affinity.Strict, priority < highest:
		case priority > highest:
			best = []string{node}
			highest = priority
		default:
			best = append(best, node)
		}
	}

	return best
}

// candidates is the nodes among which HA chooses by their load.
type candidates struct {
	// allowed has those that the rules leave, and likely those of them to which guests of its bundle draw it.
	allowed, likely []string

	// contested says that guests from which it must stay apart may take all of them first.
	contested bool
}

// candidates follows the manager, which first takes the preferred nodes, and only then removes the forbidden ones. So
// even a rule that is not strict can leave none.
func (ch *choice) candidates(g *guest) candidates {
	allowed := g.preferred(ch.open)
	for _, other := range g.apart {
		if ch.settled(other) {
			allowed = slices.DeleteFunc(allowed, func(node string) bool { return node == other.Node })
		}
	}

	rivals := ch.rivals(g, allowed)
	c := candidates{allowed: allowed, likely: allowed, contested: rivals >= len(allowed)}

	var drawn []string
	for _, other := range g.together {
		if other != g && ch.settled(other) && slices.Contains(allowed, other.Node) {
			drawn = append(drawn, other.Node)
		}
	}
	if len(drawn) > 0 && rivals == 0 {
		c.likely = drawn
	}

	return c
}

// settled reports whether a guest is on a node that takes guests, and is not moving.
func (ch *choice) settled(g *guest) bool { return g.Target == "" && slices.Contains(ch.open, g.Node) }

// rivals returns how many of some nodes can be taken by guests that move too, and from which g must stay apart. A guest
// holds the target of a migration even if that fails each time.
func (ch *choice) rivals(g *guest, nodes []string) int {
	isWanted := func(node string) bool { return slices.Contains(nodes, node) }

	count := 0
	var counted []*guest
	for _, other := range g.apart {
		if other.gone || ch.settled(other) || !other.active() || slices.Contains(counted, other) {
			continue
		}
		counted = append(counted, other.together...)

		if isWanted(other.Node) {
			count++
		}
		if slices.ContainsFunc(other.preferred(ch.open), isWanted) {
			count++
		}
	}

	return count
}

func (c *Cluster) stalled(node string) bool { return slices.Contains(c.Stalled, node) }

// certainty says whether HA gets a guest to a node that suits it.
type certainty int

const (
	surely certainty = iota
	perhaps
	never
)

// reaches returns whether HA gets a guest to a node within a Reach, and if not surely, why.
func (ch *choice) reaches(c candidates, r Reach) (certainty, Reason) {
	switch {
	case len(ch.open) == 0:
		return never, NoNode
	case r.Limit != "" && len(r.Nodes) == 0:
		return never, r.Limit
	case len(c.allowed) == 0:
		return never, Rule
	case len(r.among(c.allowed)) == 0:
		return never, r.Limit
	case ch.NoManager, slices.ContainsFunc(c.likely, ch.stalled):
		return perhaps, Stalled
	case len(r.among(c.likely)) < len(c.likely):
		return perhaps, r.Limit
	case c.contested:
		return perhaps, Rule
	case r.Doubt != "":
		return perhaps, r.Doubt
	}

	return surely, ""
}
