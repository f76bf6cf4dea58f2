package preflight

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// State is what is known about a cluster at one moment.
type State struct {
	Ceph    *Ceph // nil: it was not asked
	HasCeph bool  // the cluster has Ceph, even if no agent says so
	NoCeph  bool  // this node has no ceph.conf, so the agent need not have read one

	IgnoreGuests bool   // guests that go down, or are not known to arrive, are no condition
	Agent        string // the URL at which the report was read, for links; may be empty

	// Judge says whether the way and the ring stand some migrations. Without it, they are not examined.
	Judge func(Traffic) Passage

	name    string
	cluster whatif.Cluster // with its present state
	stakes  map[uint32]whatif.Stake
	report  *checker.Report // nil: there is no agent

	obstacle *obstacle // nil: costs can be computed
}

// obstacle is a state that decides every question.
type obstacle struct {
	verdict Verdict
	reason  string
}

// FromReport returns the state in an agent's report. c is the cluster's corosync.conf, for the rules of its quorum.
// now comes from the agent's clock.
func FromReport(c whatif.Cluster, r *checker.Report, now time.Time) (*State, error) {
	standing := r.Standing
	switch {
	case standing == nil:
		return nil, fmt.Errorf("the agent of %s does not report the state of a cluster: it is too old, or does not monitor a cluster", r.Node.Name)
	case r.Cluster.Name != c.Conf.ClusterName || r.Cluster.ConfigVersion != c.Conf.Version:
		return nil, fmt.Errorf("the agent monitors version %d of cluster %q, but %s is version %d of %q",
			r.Cluster.ConfigVersion, r.Cluster.Name, c.Conf.File, c.Conf.Version, c.Conf.ClusterName)
	}

	in, err := present.Input(c, present.Evidence{Report: r, AgentNow: now})

	s := &State{name: r.Cluster.Name, cluster: in.Cluster, report: r, stakes: present.Stakes(r)}
	s.cluster.Nodes = nil
	for _, n := range r.Cluster.Nodes {
		s.cluster.Nodes = append(s.cluster.Nodes, model.Node{ID: n.ID, Name: n.Name, Site: n.Site})
	}

	blind := len(standing.Next) == 0 || err != nil
	switch old := checker.AgeOf(r, now); {
	case old.Ahead():
		s.obstacle = &obstacle{Unknown, "The agent's report is dated " + format.Whole(-old.Duration()) + " in the future, so its age is unknown"}
	case old.Outdated():
		s.obstacle = &obstacle{Unknown, "The agent hangs: its report is " + format.Whole(old.Duration()) + " old"}
	case standing.Ground == checker.ReasonReset, blind && standing.State == checker.NotSafe:
		s.obstacle = &obstacle{No, "The cluster is not safe: " + standing.Reason.String()}
	case blind:
		s.obstacle = &obstacle{Unknown, "The state of the cluster is unknown: " + standing.Reason.String()}
	case lacksProxmoxFiles(r):
		s.obstacle = &obstacle{Unknown, "The state of HA and the guests is unknown: /etc/pve of " + r.Node.Name + " is not ready"}
	}

	return s, nil
}

// lacksProxmoxFiles reports whether the agent runs on a node of Proxmox VE, and cannot read the status of HA. That is so
// for some seconds after each start of Corosync, until pmxcfs has connected to it.
func lacksProxmoxFiles(r *checker.Report) bool {
	return r.HA != nil && r.HA.Mux != checker.Unknown && r.HA.State == ""
}

// FromCorosync returns the state that the local daemon shows. It knows the members, and the links of this node.
func FromCorosync(c whatif.Cluster, status *corosync.Status) *State {
	s := &State{name: c.Conf.ClusterName, cluster: c}
	in, err := present.Input(c, present.Evidence{Daemon: status, Cautious: true})

	switch {
	case status.Daemon != corosync.DaemonRunning || status.Stale || !status.Quorum.Known:
		s.obstacle = &obstacle{Unknown, "Neither an agent nor Corosync answers: " + cmp.Or(status.Reason, "the votes were not read")}
	case !status.Quorum.Quorate:
		s.obstacle = &obstacle{No, "This node has no quorum"}
	case err != nil && len(status.Members) == 0:
		s.obstacle = &obstacle{Unknown, "Neither an agent nor Corosync answers: the members were not read"}
	case err != nil:
		s.obstacle = &obstacle{Unknown, "Corosync has a member that " + c.Conf.File + " does not name"}
	default:
		s.cluster = in.Cluster
	}

	return s
}
