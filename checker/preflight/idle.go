package preflight

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// idle reports whether all members are known to run no guest and to hold no watchdog, as before the last step of the shutdown
// of the whole cluster. Then a loss of quorum costs nothing. What Ceph forbids stays forbidden.
func (s *State) idle() bool {
	r := s.report
	if r == nil {
		return false
	}

	current := s.obstacle == nil || s.obstacle.verdict == No
	knowsHA := r.HA != nil && r.HA.State != ""
	knowsGuests := s.missing(proxmox.TopicGuests) == ""
	if !current || !knowsHA || !knowsGuests {
		return false
	}
	if s.Ceph != nil && s.Ceph.OK != checker.Yes {
		return false
	}

	return !slices.ContainsFunc(r.Cluster.Nodes, func(n checker.Node) bool {
		stake, known := s.stakes[n.ID]
		return n.Member != checker.No && (!known || stake.Armed != checker.No || stake.Guests > 0)
	})
}
