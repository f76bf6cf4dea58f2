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

// Reserve says whether HA can restart its guests on the other nodes if a node or a site fails, and whether the guests
// there keep their storages. It sums up the answer of package placement.
type Reserve struct {
	// Kind and Name are those of the NextFailure.
	Kind whatif.Element `json:"kind"`
	Name string         `json:"name"`

	// Holds is No if a guest is stranded or hangs, and Yes if all restart and everything was examined.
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

	// Tight says that the guests have room only if HA distributes them.
	Tight bool `json:"tight,omitempty"`

	// FromReplica counts the guests that start from a replica, and so lose what they have written since it was made.
	FromReplica   int       `json:"from_replica,omitempty"`
	OldestReplica time.Time `json:"oldest_replica,omitzero"`

	// StorageLoss names a shared storage that fails too, or may. Hanging counts the guests of the other nodes that lose a storage,
	// and MayHang those that may.
	StorageLoss placement.Obstacle `json:"outage,omitzero"`
	Hanging     int                `json:"hanging,omitempty"`
	MayHang     int                `json:"may_hang,omitempty"`

	// Unexamined has the facts that are unknown, and Unplaced the storages of which it is unknown whether they fail too.
	Unexamined []placement.Reason `json:"unexamined,omitempty"`
	Unplaced   []string           `json:"unplaced,omitempty"`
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
func NeedsReserve(f *NextFailure) bool { return LeavesQuorum(f) && f.Now.Managed > 0 }

// LeavesQuorum reports whether a failure is that of a node or a site, after which some nodes keep quorum.
func LeavesQuorum(f *NextFailure) bool {
	return (f.Kind == whatif.ElementNode || f.Kind == whatif.ElementSite) && len(f.Now.Keeps) > 0
}

// Reserves returns the reserves for those of some failures that need one, or may cost a storage. The weakest comes first.
// It takes long with many guests.
func Reserves(next []NextFailure, c *proxmox.Placement) (all []Reserve) {
	for i := range next {
		f := &next[i]
		if !LeavesQuorum(f) {
			continue
		}

		if loss := lossOf(f); NeedsReserve(f) && c.Disarm == "" {
			all = append(all, summarize(f, c.ReserveAfter(loss)))
		} else if storageLosses := c.StorageLosses(loss); slices.ContainsFunc(storageLosses, func(o placement.StorageLoss) bool { return len(o.Staying) > 0 }) {
			all = append(all, summarize(f, placement.Reserve{StorageLosses: storageLosses}))
		}
	}

	slices.SortStableFunc(all, func(a, b Reserve) int { return slices.Compare(b.weakness(), a.weakness()) })

	return all
}

func (r *Reserve) weakness() []int64 {
	return []int64{int64(r.Stranded + r.Hanging), int64(r.Doubtful + r.MayHang), int64(len(r.Unexamined)), r.Needed - r.Available}
}

func summarize(f *NextFailure, answer placement.Reserve) Reserve {
	r := Reserve{Kind: f.Kind, Name: f.Name, Guests: len(answer.Guests), Tight: answer.Tight}
	for _, g := range answer.Guests {
		r.count(g)
	}
	r.countStorageLosses(answer.StorageLosses)
	slices.Sort(r.Unexamined)

	unsized := slices.Contains(r.Unexamined, placement.NoMemory) || slices.Contains(r.Unexamined, placement.Unread)
	if !unsized && answer.Available > 0 {
		r.Needed, r.Available = answer.Needed, answer.Available
	}

	switch {
	case r.Stranded+r.Hanging > 0:
		r.Holds = No
	case r.Doubtful+r.MayHang == 0 && len(r.Unexamined) == 0:
		r.Holds = Yes
	}

	return r
}

func (r *Reserve) addUnexamined(fact placement.Reason) {
	if !slices.Contains(r.Unexamined, fact) {
		r.Unexamined = append(r.Unexamined, fact)
	}
}

func (r *Reserve) count(g placement.Recovery) {
	for _, gap := range g.Gaps {
		r.addUnexamined(gap.Fact)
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
		text += ", which is enough if HA distributes them"
	}

	return text
}

// Hindered reports whether a guest may not restart, or may hang.
func (r *Reserve) Hindered() bool { return r.Guest != "" || r.Hanging+r.MayHang > 0 }

// Hindrance returns a clause about the guests that may not restart or may hang, or "".
func (r *Reserve) Hindrance() string {
	switch stranded, hanging := r.strandedClause(), r.hangingClause(); {
	case hanging == "":
		return stranded
	case stranded == "":
		return fmt.Sprintf("%s: %s", hanging, r.StorageLoss)
	case r.Obstacle == r.StorageLoss:
		return hanging + ", and " + stranded
	default:
		return fmt.Sprintf("%s: %s; and %s", hanging, r.StorageLoss, stranded)
	}
}

// strandedClause returns a clause about the guests that may not restart, or "".
func (r *Reserve) strandedClause() string {
	count, fate := r.Stranded, "cannot restart on another node"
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
		if reason == placement.Unplaced && len(r.Unplaced) > 0 {
			facts = append(facts, WhereStoragesAre(r.Unplaced)+" (see the setting 'sites')")
		} else {
			facts = append(facts, reason.Fact())
		}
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
