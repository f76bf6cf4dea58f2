package checker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Reserve says whether HA can restart its guests on the other nodes if a node or a site fails. It sums up the answer of
// package placement.
type Reserve struct {
	// Kind and Name are those of the NextFailure.
	Kind whatif.Element `json:"kind"`
	Name string         `json:"name"`

	// Holds is No if a guest is stranded, and Yes if all restart and everything was examined.
	Holds  Tri `json:"holds"`
	Guests int `json:"guests"`

	// Stranded counts the guests that no node of HA's choice suits, and Doubtful those that only some of them may suit.
	Stranded int `json:"stranded,omitempty"`
	Doubtful int `json:"doubtful,omitempty"`

	// Guest is the id of the first stranded one, or else of the first doubtful one. Obstacle is its reason.
	Guest    string             `json:"guest,omitempty"`
	Obstacle placement.Obstacle `json:"obstacle,omitzero"`

	// Needed is the memory of the guests, and Available that of the other nodes, in bytes. Both are 0 if one is unknown.
	Needed    int64 `json:"needed,omitempty"`
	Available int64 `json:"available,omitempty"`

	// Tight says that the guests have room only if HA spreads them.
	Tight bool `json:"tight,omitempty"`

	// FromReplica counts the guests that start from a replica, and so lose what they have written since it was made.
	FromReplica   int       `json:"from_replica,omitempty"`
	OldestReplica time.Time `json:"oldest_replica,omitzero"`

	// Unexamined has the facts that are unknown.
	Unexamined []placement.Reason `json:"unexamined,omitempty"`
}

// ReplicaClause returns "2 start from replicas that are up to 3 days old", or "" for no guest.
func ReplicaClause(guests int, oldest time.Duration) string {
	age := format.Rough(max(oldest, time.Minute).Round(time.Minute))

	switch guests {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("1 starts from a replica that is %s old", age)
	}

	return fmt.Sprintf("%d start from replicas that are up to %s old", guests, age)
}

// NeedsReserve reports whether a failure is that of a node or a site, after which HA has guests to restart and may do so.
func NeedsReserve(f *NextFailure) bool {
	ofHosts := f.Kind == whatif.ElementNode || f.Kind == whatif.ElementSite

	return ofHosts && f.Now.Managed > 0 && len(f.Now.Keeps) > 0
}

// Reserves returns the reserves for those of some failures that need one, the weakest first. It takes long with many guests.
func Reserves(next []NextFailure, c *proxmox.Placement) (all []Reserve) {
	if c.Disarm != "" {
		return nil
	}

	for i := range next {
		if f := &next[i]; NeedsReserve(f) {
			var lost []string
			for _, n := range slices.Concat(f.Nodes, f.Now.Loses) {
				lost = append(lost, n.Name)
			}
			all = append(all, summarize(f, c.Reserve(lost)))
		}
	}

	slices.SortStableFunc(all, func(a, b Reserve) int { return slices.Compare(b.weakness(), a.weakness()) })

	return all
}

func (r *Reserve) weakness() []int64 {
	return []int64{int64(r.Stranded), int64(r.Doubtful), int64(len(r.Unexamined)), r.Needed - r.Available}
}

func summarize(f *NextFailure, answer placement.Reserve) Reserve {
	r := Reserve{Kind: f.Kind, Name: f.Name, Guests: len(answer.Guests), Tight: answer.Tight}
	for _, g := range answer.Guests {
		r.count(g)
	}
	slices.Sort(r.Unexamined)

	unsized := slices.Contains(r.Unexamined, placement.NoMemory) || slices.Contains(r.Unexamined, placement.Unread)
	if !unsized && answer.Available > 0 {
		r.Needed, r.Available = answer.Needed, answer.Available
	}

	switch {
	case r.Stranded > 0:
		r.Holds = No
	case r.Doubtful == 0 && len(r.Unexamined) == 0:
		r.Holds = Yes
	}

	return r
}

func (r *Reserve) count(g placement.Recovery) {
	for _, gap := range g.Gaps {
		if !slices.Contains(r.Unexamined, gap.Fact) {
			r.Unexamined = append(r.Unexamined, gap.Fact)
		}
	}

	switch {
	case g.Fate == placement.Stopped:
		if r.Stranded++; r.Stranded == 1 {
			r.Guest, r.Obstacle = g.ID, g.Obstacle
		}
		return

	case g.Fate != placement.Restart && g.Obstacle.Reason != placement.Unread:
		if r.Doubtful++; r.Guest == "" {
			r.Guest, r.Obstacle = g.ID, g.Obstacle
		}
	}

	if !g.Replica.IsZero() {
		r.FromReplica++
		r.OldestReplica = instants.Earlier(cmp.Or(r.OldestReplica, g.Replica), g.Replica)
	}
}

// Memory returns a clause about the memory of some guests, such as "HA's guests". It is empty if that is unknown.
func (r *Reserve) Memory(guests string) string {
	if r.Needed == 0 {
		return ""
	}

	text := fmt.Sprintf("%s need %s, and the other nodes have %s available", guests, format.Bytes(r.Needed), format.Bytes(r.Available))
	if r.Tight && r.Stranded == 0 {
		text += ", which is enough if HA spreads them"
	}

	return text
}

// Hindrance returns a clause about the guests that may not restart, or "".
func (r *Reserve) Hindrance() string {
	count, fate := r.Stranded, format.Plural(r.Stranded, "fits", "fit")+" nowhere else"
	if count == 0 {
		count, fate = r.Doubtful, "may not restart"
	}

	switch count {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("guest %s %s: %s", r.Guest, fate, r.Obstacle)
	}

	return fmt.Sprintf("%d guests %s, such as %s: %s", count, fate, r.Guest, r.Obstacle)
}

// Gaps returns a clause about what was not examined, or "".
func (r *Reserve) Gaps() string {
	if len(r.Unexamined) == 0 {
		return ""
	}

	var facts []string
	for _, reason := range r.Unexamined {
		facts = append(facts, reason.Fact())
	}

	return "not checked: " + format.List(facts)
}

// FailingReplication describes the replication jobs of one node that keep failing.
type FailingReplication struct {
	Source string
	Jobs   int

	// Guest is the id of the guest with the oldest of their replicas.
	Guest string
	placement.Replica
}

// FailingReplications returns those of the nodes that run.
func FailingReplications(c *proxmox.Placement) (all []FailingReplication) {
	failing := map[string][]placement.Replica{}
	for i := range c.Demands {
		for _, r := range c.Demands[i].Replicas {
			if r.Failures >= proxmox.ReplicationKeepsFailing && !r.Disabled {
				failing[c.Demands[i].ID] = append(failing[c.Demands[i].ID], r)
			}
		}
	}

	for _, n := range c.Nodes {
		found := FailingReplication{Source: n.Name}
		for _, group := range c.Guests {
			if group.Node == n.Name && !n.Away {
				found.add(group.IDs, failing)
			}
		}
		if found.Jobs > 0 {
			all = append(all, found)
		}
	}

	return all
}

func (f *FailingReplication) add(guests []string, failing map[string][]placement.Replica) {
	for _, id := range guests {
		for _, r := range failing[id] {
			if f.Jobs++; f.Jobs == 1 || r.Synced.Before(f.Synced) {
				f.Guest, f.Replica = id, r
			}
		}
	}
}
