package placement

import (
	"cmp"
	"slices"
	"strings"
)

// Offline is the Reason for a guest whose node is no member.
const Offline Reason = "offline"

// Request asks to migrate guests by hand.
type Request struct {
	// From has the nodes whose guests leave, and To the nodes that may take them. They have none in common.
	From, To []string

	// Guests has the ids of those that leave. If it is empty, all do.
	Guests []string
}

// Move is the migration of one guest. docs/migrate.md describes its JSON.
type Move struct {
	ID   string `json:"id"`
	Node string `json:"node"`

	// To is empty if the guest stays. Obstacle then says why.
	To       string   `json:"to,omitempty"`
	Obstacle Obstacle `json:"obstacle,omitzero"`

	// Fate is Live or Restart, or Blocks if it stays.
	Fate Fate `json:"fate"`

	// Gaps has what could not be checked. With one, the guest may not arrive.
	Gaps []Gap `json:"unchecked,omitempty"`

	// Managed says that HA carries out the migration.
	Managed bool `json:"managed,omitempty"`

	// With is a guest that takes this one along, because they must run together.
	With string `json:"with,omitempty"`

	// Memory is the configured size. Sent is the part that a live migration sends, and Copy the size of the disks that it copies.
	Memory int64 `json:"memory,omitempty"`
	Sent   int64 `json:"-"`
	Copy   int64 `json:"copy,omitempty"`

	// LocalDisks and Unthrottled are those of its Needs.
	LocalDisks  bool `json:"-"`
	Unthrottled bool `json:"-"`
}

// Plan is the answer to a Request.
type Plan struct {
	// Moves has the guests by their numbers.
	Moves []Move

	// Left has the memory that stays available for guests on each target that takes guests, if that is known.
	Left map[string]int64
}

// Find returns the id and the node of the guest with an id or a number, if it may run.
func (c *Cluster) Find(name string) (id, node string) {
	for _, group := range c.Guests {
		for _, id := range group.IDs {
			if group.State != Down && (id == name || strings.HasSuffix(id, ":"+name)) {
				return id, group.Node
			}
		}
	}

	return "", ""
}

// Migrate chooses a target for each guest of a Request. It places at least as many as a first fit does.
func (c *Cluster) Migrate(r Request) Plan {
	ch := c.without(nil)
	online := ch.open
	ch.open = slices.DeleteFunc(slices.Clone(online), func(node string) bool { return !slices.Contains(r.To, node) })

	asked := func(g *guest) bool {
		return slices.Contains(r.From, g.Node) && (len(r.Guests) == 0 || slices.Contains(r.Guests, g.id))
	}
	guests := slices.DeleteFunc(slices.Clone(ch.guests), func(g *guest) bool {
		return g.State == Down || !asked(g) && !slices.ContainsFunc(g.together, asked)
	})

	free := ch.room()
	for _, g := range guests {
		ch.narrow(g, byMigration, free)
	}
	ch.packWay(guests, byMigration, free, func(g *guest) []string {
		nodes, _ := ch.byHand(g, online)
		return nodes
	})

	plan := Plan{Left: map[string]int64{}}
	for _, g := range guests {
		plan.Moves = append(plan.Moves, ch.moveByHand(g, online))
	}
	for _, node := range ch.open {
		if bytes, known := ch.packed[resource{node: node}]; known {
			plan.Left[node] = max(bytes, 0)
		}
	}

	return plan
}

// byHand returns the open nodes to which the administrator can migrate a guest so that it stays there, or else why there
// are none. online has all nodes on which HA may run it.
func (ch *choice) byHand(g *guest, online []string) ([]string, Reason) {
	if reason := ch.held(g); reason != "" {
		return nil, reason
	}

	nodes := ch.open
	for _, limit := range []struct {
		reason Reason
		allows func(node string) bool
	}{
		{NoNode, func(string) bool { return true }},
		{g.needs.Move.Limit, g.needs.Move.Has},
		{NoReplica, g.keepsReplication},
		{Rule, g.allowedByRules(online)},
		{Stalled, func(node string) bool { return g.State == Unmanaged || !ch.stalled(node) }},
	} {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !limit.allows(node) })
		if len(nodes) == 0 {
			return nil, limit.reason
		}
	}

	return nodes, ""
}

// held returns why a guest cannot be migrated now to any node, or "".
func (ch *choice) held(g *guest) Reason {
	source := ch.Node(g.Node)

	switch {
	case source.Away:
		return Offline
	case g.needs.Lock != "":
		return Locked
	case g.needs.Cold:
		return NotLive
	case g.State == Unmanaged:
		return ""
	case ch.Disarm != "":
		return Disarmed
	case ch.NoManager, ch.stalled(g.Node):
		return Stalled
	case g.State == Frozen:
		return Restarting
	case g.State == Failed:
		return InError
	case g.State == Recovering, g.Target != "", source.Maintenance:
		return Moving
	}

	return ""
}

// keepsReplication reports whether a node is one to which a guest may migrate as far as its replication goes. qm refuses
// a replicated VM for a node without a job (API2/Qemu.pm migrate_vm). HA forces that, and the replication then fails.
func (g *guest) keepsReplication(node string) bool {
	d := g.demand

	return d == nil || g.container() || len(d.Replicas) == 0 || d.replicaOn(node).Node != ""
}

// allowedByRules returns a test for the nodes to which HA moves a guest on request, and where it then leaves it
// (HA/Manager.pm queue_resource_motion, select_service_node).
func (g *guest) allowedByRules(online []string) func(node string) bool {
	stays := g.preferred(online)
	if g.affinity != nil && slices.Contains(g.affinity.NoFailback, g.id) {
		stays = slices.DeleteFunc(slices.Clone(online), func(node string) bool { return len(g.preferred([]string{node})) == 0 })
	}

	return func(node string) bool {
		isThere := func(other *guest) bool { return other.Node == node || other.Target == node }

		return slices.Contains(stays, node) && !slices.ContainsFunc(g.apart, isThere)
	}
}

// moveByHand returns the Move of a guest after pack.
func (ch *choice) moveByHand(g *guest, online []string) Move {
	m := Move{ID: g.id, Node: g.Node, To: g.planned(), Fate: Blocks, Managed: g.State != Unmanaged}
	m.LocalDisks, m.Unthrottled = g.needs.LocalDisks, g.needs.Unthrottled
	if g.demand != nil {
		m.Memory = g.demand.Memory
	}

	if m.To == "" {
		// If it has nodes itself, a guest to which a rule ties it has none, or has taken them.
		_, reason := ch.byHand(g, online)
		m.Obstacle = g.obstacle(byMigration, cmp.Or(reason, Rule))

		return m
	}

	m.Fate, m.Gaps, m.Copy = Restart, ch.gapsOn(g, []string{m.To}, byMigration), ch.try(g, m.To, byMigration).load.copied()
	if !g.container() {
		m.Fate = Live
	}
	if !g.container() && g.demand != nil {
		m.Sent = cmp.Or(min(g.demand.Used, m.Memory), m.Memory)
	}

	if doubt := g.needs.Move.Doubt; doubt != "" {
		m.Gaps = withGaps(m.Gaps, Gap{Fact: doubt})
	}
	if g.tiedToStopped {
		m.Gaps = withGaps(m.Gaps, Gap{Fact: Rule})
	}
	if first := g.bundle.guests[0]; first != g {
		m.With = first.id
	}

	return m
}
