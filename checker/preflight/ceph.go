package preflight

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Ceph is what Ceph says about a question.
type Ceph struct {
	OK   checker.Tri
	Text string

	// NeedsNoout says that OSDs stop, and that the flag noout is not set.
	NeedsNoout bool
}

// try is whatif.Try. A yes of Ceph itself replaces the agent's prediction, which may be out of date.
func (s *State) try(action whatif.Action) (whatif.Cost, []whatif.NextFailure, error) {
	cost, meanwhile, err := whatif.Try(s.cluster, s.stakes, action)
	if !cost.Ceph.AtStake() || s.Ceph == nil || s.Ceph.OK != checker.Yes {
		return cost, meanwhile, err
	}
	if s.cluster.Ceph.HasStretchedPools() { // Ceph's ok-to-stop counts copies, but not their sites.
		return cost, meanwhile, err
	}

	withoutCeph := s.cluster
	withoutCeph.Ceph = nil

	return whatif.Try(withoutCeph, s.stakes, action)
}

// checkCeph returns Ceph's answer, or says that there is none although the action may concern Ceph.
func (s *State) checkCeph(action whatif.Action) Check {
	monitors := s.cluster.Ceph
	onDevice := monitors != nil && slices.ContainsFunc(monitors.Monitors, func(m whatif.Monitor) bool { return m.WithDevice })

	switch missing := s.missing(proxmox.TopicCeph); {
	case s.Ceph != nil:
		marks := map[checker.Tri]Mark{checker.Yes: Fine, checker.Unknown: Condition, checker.No: Refusal}
		return Check{"ceph", marks[s.Ceph.OK], s.Ceph.Text}
	case action.Device && onDevice:
		return Check{"ceph", Condition, "A Ceph monitor runs on this server. Check that all other monitors are in quorum: ceph mon stat."}
	case missing != "" && !s.NoCeph:
		return Check{"ceph", unseenIf(s.acceptsUnseen()), "It is unknown whether this affects Ceph: " + missing + "."}
	case action.Device, monitors == nil && !s.HasCeph:
		return Check{}
	case len(action.Links) > 0:
		return Check{"ceph", Condition, "Ceph was not asked. Check that its networks do not use this link's port or switch."}
	}

	return Check{"ceph", Condition, "Ceph was not asked whether its daemons may stop (ok-to-stop). Run 'quorumwatch preflight' on a node, without --agent."}
}
