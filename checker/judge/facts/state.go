package facts

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// State is what the readers pass from one Step to the next. Its JSON form is what a restarted agent cannot observe
// again. The names of those fields are part of the stored format.
type State struct {
	started   time.Time
	pauses    worstGaps         // The stalls of this host.
	Paths     []pathReaderState // Sorted by node and link.
	Peers     []peerState       // Sorted by node.
	Incidents incident.State
	daemon    daemonState
	ring      ringState
	ownSide   sideState
	flaps     []flap // Those of all nodes, on paths that carry probes.
	unprobed  []flap // Those of the peers, towards members without an agent.
	repair    repairState
	unrest    unrest
	writes    haWrites
	lossInUse lossInUse
	shutdown  shutdownState
	danger    Danger
	Cuts      []*cutState       // The present cuts, oldest first.
	NoSpare   time.Time         // Since when the cluster has lacked a spare vote that it should have.
	LastCut   int               // The number of the newest cut.
	Changes   []incident.Change // The changes of routes in the last minute.
	drops     []dropState
	standing  StandingState
	HA        haState
	Health    haHealth     `json:",omitzero"`
	Statuses  nodeStatuses `json:",omitzero"`

	Protection protection         `json:",omitzero"`
	LastSeen   []LastSeen         `json:",omitempty"`
	Disks      []checker.NodeDisk `json:",omitempty"`

	// Forced is true if this side had a forced quorum. The agent stores it, so that it can report the end after a reboot.
	Forced bool `json:",omitzero"`

	Device []deviceState // Sorted by node.
}

// Sanitize removes invalid entries from a state that was read from JSON, and restores what follows from it.
func (s State) Sanitize() State {
	s.Cuts = slices.DeleteFunc(s.Cuts, func(c *cutState) bool { return c == nil })
	if s.Forced {
		s.ownSide.Result = outage.ResultForced
	}
	s.Incidents = s.Incidents.Sanitize()
	s.danger.Threats = storedThreats(s.Incidents.Open)
	return s
}
