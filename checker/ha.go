package checker

import (
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// HA is the state of Proxmox VE's HA: which nodes reset themselves when they lose quorum, and when.
type HA struct {
	Known  bool      `json:"known"`  // Proxmox VE was read; if false, the other fields are empty
	State  string    `json:"state"`  // standby, armed, disarming, disarmed; "" unknown
	Since  time.Time `json:"since"`  // when this state was first seen
	Master string    `json:"master"` // the node whose CRM is manager; "" none or unknown
	Nodes  []HANode  `json:"nodes"`  // by name

	Mux    Tri       `json:"mux,omitzero"`    // this node's watchdog-mux runs
	Booted time.Time `json:"booted,omitzero"` // when it started, as it does at boot

	// GuestGroups says where the guests could start. It is absent if that is unknown, or there are no guests.
	GuestGroups []proxmox.GuestGroup `json:"guest_groups,omitempty"`

	// Placement is what decides where HA takes the guests of a node that stops. It is absent without /etc/pve.
	Placement *proxmox.Placement `json:"placement,omitempty"`
}

// Disarmed reports whether HA is disarmed or is being disarmed, so that it restarts no guest.
func (h *HA) Disarmed() bool { return DisarmRequested(proxmox.HAState(h.State)) }

// HANode is one node's watchdog.
type HANode struct {
	Name     string `json:"name"`
	Armed    Tri    `json:"armed"`    // resets itself about a minute after losing quorum
	Counting Tri    `json:"counting"` // its watchdog is not being renewed
	Reason   string `json:"reason"`   // for both
	Basis    string `json:"basis"`    // source of the countdown: lock, log, lrm_status, cut, quorum, bulletin; "" unknown
	NoReturn *Until `json:"no_return,omitempty"`
	Reset    *Until `json:"reset,omitempty"`
	Guests   int    `json:"guests"` // guests that run or may run there

	// Maintenance says that its LRM is in maintenance. Placement also knows of a request for that.
	Maintenance bool `json:"maintenance,omitempty"`

	// These describe a running countdown.
	Cause    proxmox.FenceCause `json:"cause,omitempty"`
	Deadline *Seconds           `json:"deadline,omitempty"` // time left to begin a repair that a renewal follows in time
	Certain  bool               `json:"certain,omitempty"`  // its watchdog-mux has given up
	Silent   bool               `json:"silent,omitempty"`   // nothing is heard of the node, so it may be off already
}

// Until is the time left until an event whose instant is not known exactly; negative once it has passed. Valid while
// the node is Counting.
type Until struct {
	Earliest Seconds `json:"earliest"`
	Likely   Seconds `json:"likely"`
	Latest   Seconds `json:"latest"`
}

// Imminent reports whether the time is too short to be worth a number.
func (u Until) Imminent() bool { return u.Earliest.Duration() < 2*time.Second }

// String returns one figure, which is the earliest: "41 s".
func (u Until) String() string {
	return format.Whole(max(0, u.Earliest.Duration()).Truncate(time.Second))
}

// ResetCost is the cost of the resets after a cut, as Proxmox VE's HA would handle them.
type ResetCost struct {
	Resets   []NodeRef `json:"resets"`             // armed nodes that lose quorum
	In       *Until    `json:"in,omitempty"`       // time until their resets, first to last, if the cut lasts
	Guests   int       `json:"guests"`             // guests that run or may run on those nodes
	Names    []string  `json:"names,omitempty"`    // names of up to 20 of these guests
	Restarts int       `json:"restarts"`           // HA services that start again elsewhere
	Stuck    int       `json:"stuck"`              // HA services that cannot start anywhere
	Complete bool      `json:"complete,omitempty"` // guests and services are known, so that the counts are complete

	// Conditional says that no node is known to keep quorum, without which HA restarts nothing.
	Conditional bool `json:"conditional,omitempty"`

	// OthersUnarmed says that the quorum of other nodes is unknown, but that HA is not armed on any of them.
	OthersUnarmed bool `json:"others_unarmed,omitempty"`

	// Short counts further HA services that HA starts, but perhaps on a node with too little memory.
	Short int `json:"short_of_memory,omitempty"`

	// FromReplica counts those of Restarts that start from a replica, and ReplicaAge is the age of the oldest one at the cut.
	FromReplica int     `json:"from_replica,omitempty"`
	ReplicaAge  Seconds `json:"replica_age,omitempty"`
}

// Caveats returns what follows the number of restarts: their condition, and clauses about missing data and memory.
func (t ResetCost) Caveats() (text string) {
	if t.Conditional && t.Restarts > 0 {
		text = " if the other nodes keep quorum"
	}
	if t.FromReplica > 0 {
		text += "; " + ReplicaClause(t.FromReplica, t.ReplicaAge.Duration())
	}
	if t.Short > 0 {
		text += fmt.Sprintf("; %d may not find enough memory", t.Short)
	}
	return text
}

// Fence says which nodes will be fenced, and when.
func (t ResetCost) Fence() Statement {
	return Statement{Who: Subject{ListAllNodes(t.Resets), len(t.Resets) > 1}, Verb: IsFenced, Coming: true, In: t.In}
}

// Foreseen says who will be fenced by a cut that has yet to change the membership. It has no figure, because the one that
// the reader must act on is the deadline of the repair, which comes later and is shorter.
func (t ResetCost) Foreseen() format.Text {
	fence := t.Fence()
	fence.In = nil

	return format.Textf("%s in about a minute", fence)
}

// String describes the resets, such as "b1 and b2 will be fenced in 61 s: 14 guests will go down, and HA will restart 9".
func (t ResetCost) String() string {
	if t.Guests == 0 {
		return t.Fence().String()
	}

	return t.Fence().String() + ": " + t.GuestsText()
}

// GuestsText says what becomes of the guests. It is empty if none is known.
func (t ResetCost) GuestsText() string {
	if t.Guests == 0 {
		return ""
	}

	return format.Count(t.Guests, "guest") + " will go down" + t.RecoveryText()
}

// RecoveryText continues a clause about the guests that go down with what HA will do for them. It may be empty.
func (t ResetCost) RecoveryText() (text string) {
	if t.Restarts > 0 {
		text = fmt.Sprintf(", and HA will restart %d", t.Restarts)
	}
	text += t.Caveats()
	if t.Stuck > 0 {
		text += fmt.Sprintf("; %d cannot start on any node", t.Stuck)
	}

	return text
}

func DisarmRequested(s proxmox.HAState) bool {
	return s == proxmox.HADisarmed || s == proxmox.HADisarming
}
