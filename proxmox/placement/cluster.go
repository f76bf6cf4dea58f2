// Package placement predicts where the guests of Proxmox VE go, and whether they arrive: when the administrator migrates
// them (Migrate), when their nodes stop (Stop), and when these are lost (Reserve). All three compare a guest's Demand with
// a node's Offer in the same way, and share out the room in the same way.
//
// HA chooses a node by its rules and by the load alone. It does not look at storages or devices, and it does not remember
// a failed migration (HA/Manager.pm select_service_node). This package has no model of the load. It promises a move or
// a restart only if every node that the rules leave can take the guest. The package is pure.
package placement

import "slices"

// Cluster is all that decides where guests go. DESIGN.md describes its JSON.
type Cluster struct {
	Policy Policy `json:"shutdown_policy"`

	// Disarm is the resource mode while HA is disarming or disarmed, and otherwise empty.
	Disarm DisarmMode `json:"disarm,omitempty"`

	// Workers is the number of migrations that HA runs at once on a node.
	Workers int `json:"max_workers"`

	// Rebalance says that HA starts migrations by itself.
	Rebalance bool `json:"auto_rebalance,omitempty"`

	// RebalanceOnStart says that HA chooses a node anew when a guest is started.
	RebalanceOnStart bool `json:"rebalance_on_start,omitempty"`

	// NoManager says that no manager works.
	NoManager bool `json:"no_manager,omitempty"`

	// Stalled has the nodes whose LRM does not work. The manager chooses them all the same.
	Stalled []string `json:"stalled,omitempty"`

	Nodes  []Node  `json:"nodes"`
	Guests []Group `json:"guests"`

	// Demands has the guests that may run and whose configuration was read, ascending by number. Offers has the nodes.
	Demands []Demand `json:"demands,omitempty"`
	Offers  []Offer  `json:"offers,omitempty"`

	// Storages has the shared storages, ascending by name. The Volumes of a Demand say which of them a guest uses.
	Storages []SharedStorage `json:"storages,omitempty"`

	// DeviceGuest is the id of the guest that has the hardware address of the QDevice's server, if one is known to.
	DeviceGuest string `json:"device_guest,omitempty"`

	// DeviceNode is the node that has the address of that server itself, if one is known to.
	DeviceNode string `json:"device_node,omitempty"`

	// DeviceBeyond says where that server is if it is neither, or may be neither. It is nil otherwise.
	DeviceBeyond *Whereabouts `json:"device_beyond,omitempty"`

	// Affinities, Together and Apart are the rules that the manager applies. Each guest is in at most one of the
	// Affinities, and in at most one list of Together.
	Affinities []Affinity `json:"affinities,omitempty"`
	Together   [][]string `json:"together,omitempty"`
	Apart      [][]string `json:"apart,omitempty"`
}

// Policy is the shutdown_policy of datacenter.cfg.
type Policy string

// The policies that matter here. With any but Migrate, a shutdown stops the guests (HA/LRM.pm shutdown_request).
const (
	Conditional Policy = "conditional"
	Migrate     Policy = "migrate"
)

// DisarmMode says what a disarmed HA does with its guests.
type DisarmMode string

// The modes. With Freeze, HA still receives every request to stop or migrate a guest, and discards it.
const (
	Freeze DisarmMode = "freeze"
	Ignore DisarmMode = "ignore"
)

// Node is a node as HA sees it.
type Node struct {
	Name string `json:"name"`

	// Maintenance says that the node is in maintenance, or that this was requested.
	Maintenance bool `json:"maintenance,omitempty"`

	// Away says that the node is offline, or is being fenced.
	Away bool `json:"away,omitempty"`
}

// Affinity is a node affinity rule, or a group of Proxmox VE 8.
type Affinity struct {
	Guests []string `json:"guests"`
	Nodes  []Rank   `json:"nodes"`
	Strict bool     `json:"strict,omitempty"`

	// FromRules says that it is no group, so that failback can be turned off for a single guest.
	FromRules bool `json:"from_rules,omitempty"`

	// NoFailback has those of the Guests that HA leaves on a node of a lower priority.
	NoFailback []string `json:"no_failback,omitempty"`
}

// Rank is a node of an Affinity. The highest priority is preferred.
type Rank struct {
	Node     string `json:"node"`
	Priority int    `json:"priority"`
}

// Group is the guests that are in the same Situation.
type Group struct {
	Situation

	// IDs are those of HA, such as "vm:100".
	IDs []string `json:"ids"`
}

// Situation is where a guest is, and what it needs. Guests with equal needs share one pointer.
type Situation struct {
	Node string `json:"node"`

	// Target is the node to which HA is moving it.
	Target string `json:"target,omitempty"`
	State  State  `json:"state,omitempty"`

	// Needs is nil if any node will do.
	Needs *Needs `json:"needs,omitempty"`
}

// State is what HA does with a guest.
type State string

// The states. A guest that HA has stopped, or is stopping, is left out of a Cluster.
const (
	Unmanaged  State = ""
	Started    State = "started"
	Recovering State = "recovery"
	Frozen     State = "freeze"
	Failed     State = "error"

	// Down is a guest that does not run, but whose node HA's rules still count: it has failed, or is frozen.
	Down State = "down"
)

// Needs is what a guest's configuration asks of other nodes.
type Needs struct {
	// Start is where the guest could start without a migration, as after a fence.
	Start Reach `json:"start,omitzero"`

	// Move is where a migration can take it, with its local disks.
	Move Reach `json:"move,omitzero"`

	// Cold says that this VM migrates only while it is stopped.
	Cold bool   `json:"cold,omitempty"`
	Lock string `json:"lock,omitempty"`

	// LocalDisks says that a migration copies or replicates disks.
	LocalDisks bool `json:"local_disks,omitempty"`

	// Foreign says that it is unknown whether all nodes share a storage: storage.cfg lacks it, or it is another maker's plug-in.
	Foreign bool `json:"foreign_storage,omitempty"`

	// Unthrottled says that the guest has a replication job without a rate.
	Unthrottled bool `json:"unthrottled,omitempty"`
}

// Reach is a set of nodes. The zero value has all of them.
type Reach struct {
	// Limit is the last reason that took nodes away. Nodes counts only if there is one.
	Limit Reason   `json:"limit,omitempty"`
	Nodes []string `json:"nodes,omitempty"`

	// Doubt is a need of which /etc/pve does not show whether these nodes meet it.
	Doubt Reason `json:"doubt,omitempty"`
}

// Has reports whether a node is in the set.
func (r Reach) Has(node string) bool { return r.Limit == "" || slices.Contains(r.Nodes, node) }

// among returns those of some nodes that are in the set.
func (r Reach) among(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !r.Has(node) })
}

// Reason says why a guest cannot move or start, or why that is unknown.
type Reason string

// The reasons.
const (
	Device     Reason = "device"
	Disk       Reason = "disk"
	Storage    Reason = "storage"
	Rule       Reason = "rule"
	Unread     Reason = "unread"
	Image      Reason = "image"
	Snapshot   Reason = "snapshot"
	Clone      Reason = "clone"
	Borrowed   Reason = "owner"
	IdleDrive  Reason = "idle-drive"
	Snippet    Reason = "snippet"
	NotLive    Reason = "not-live"
	Locked     Reason = "lock"
	NoNode     Reason = "no-node"
	Moving     Reason = "moving"
	Arriving   Reason = "arriving"
	Restarting Reason = "frozen"
	InError    Reason = "error"
	Disarmed   Reason = "disarmed"
	Stalled    Reason = "stalled"
)

// Node returns the node of that name, or the zero value.
func (c *Cluster) Node(name string) Node {
	if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return c.Nodes[i]
	}

	return Node{}
}

// Grouper collects guests into groups, in the order of their first guests.
type Grouper struct {
	Groups []Group
	index  map[Situation]int
}

// Add puts a guest into its group.
func (g *Grouper) Add(id string, s Situation) {
	i, known := g.index[s]
	if !known {
		if g.index == nil {
			g.index = map[Situation]int{}
		}

		i = len(g.Groups)
		g.index[s] = i
		g.Groups = append(g.Groups, Group{Situation: s})
	}

	g.Groups[i].IDs = append(g.Groups[i].IDs, id)
}
