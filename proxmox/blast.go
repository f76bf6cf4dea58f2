package proxmox

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// Blast is the effect of lost nodes on the HA services that ran there.
type Blast struct {
	Moves []Move // services that restart elsewhere, ascending by SID
	Stuck []Move // services that no node can run at present
	Short []Move // services that HA starts, but perhaps on a node with too little memory
	Known bool   // false: HA, guests, rules or the fate of a service are unknown, and the lists may be incomplete
}

// Move is an HA service of a lost node.
type Move struct {
	SID, From string

	// Replica is the time of the oldest replica from which it may start; zero: it needs none, or that is unknown.
	Replica time.Time
}

// BlastRadius predicts which services restart elsewhere if nodes are lost and the others keep quorum. A service counts as
// restarting only if it can start on every node that the manager may choose. Without a node's files, only the rules are
// known, and neither storages nor devices.
func (s *Snapshot) BlastRadius(lost ...string) Blast {
	b := Blast{Known: s.Known(PartHA) && s.Known(PartGuests) && s.Known(PartRules)}

	for _, r := range s.placement().Fence(lost) {
		switch move := (Move{r.ID, r.Node, r.Replica}); {
		case r.Fate == placement.Restart:
			b.Moves = append(b.Moves, move)
		case r.Obstacle.Reason == placement.NoMemory:
			b.Short = append(b.Short, move)
		case r.Fate == placement.Stopped:
			b.Stuck = append(b.Stuck, move)
		default:
			b.Known = false
		}
	}

	for _, moves := range [][]Move{b.Moves, b.Stuck, b.Short} {
		slices.SortFunc(moves, func(a, b Move) int { return cmp.Compare(a.SID, b.SID) })
	}

	return b
}

// SID returns the guest's id as an HA service.
func (g Guest) SID() string {
	if g.Kind == Container {
		return "ct:" + strconv.Itoa(g.ID)
	}
	return "vm:" + strconv.Itoa(g.ID)
}
