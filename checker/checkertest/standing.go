package checkertest

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// standing returns the Standing of a Report. Its failures come from the real engine.
func (c Cluster) standing(r *checker.Report, state State) *checker.ClusterStatus {
	present := &whatif.Present{}
	engine := whatif.Cluster{Present: present,
		Quorum: votequorum.Config{Provider: r.Quorum.Provider, NodeVotes: map[uint32]int{}}}

	if c.Device {
		engine.Quorum.Device = &votequorum.Device{Host: r.Device.Host, Algorithm: r.Device.Algorithm, Votes: r.Device.Votes}
	}

	var siteB []uint32
	stakes := map[uint32]whatif.Stake{}
	for _, n := range r.Cluster.Nodes {
		engine.Nodes = append(engine.Nodes, model.Node{ID: n.ID, Name: n.Name, Site: n.Site})
		engine.Quorum.NodeVotes[n.ID] = n.Votes
		stakes[n.ID] = whatif.Stake{Armed: checker.Yes, Guests: 4, Managed: 3}
		if c.far(n) {
			siteB = append(siteB, n.ID)
		}
	}
	for _, l := range r.Cluster.Links {
		engine.Links = append(engine.Links, model.Link{Number: l.Number})
	}

	line := func(link int) (paths []whatif.Pairs) {
		for _, n := range r.Cluster.Nodes {
			if !c.far(n) {
				paths = append(paths, whatif.Pairs{Link: link, Node: n.ID, Peers: siteB})
			}
		}
		return paths
	}

	s := &checker.ClusterStatus{Diagnosis: checker.DiagnosisSafe, State: checker.Safe, Ground: checker.ReasonNone, Next: []checker.NextFailure{}, Present: present}
	s.Cabling = &checker.Cabling{DeviceKnown: c.Device, Users: &checker.LinkUsers{StorageKnown: true}}
	switch state {
	case Healthy:
		s.Reason = format.TextOf(fmt.Sprintf("any %d nodes may fail, but not site a", r.Quorum.SpareNodes))
		if r.Quorum.SpareNodes < 2 {
			s.Reason = format.TextOf([]string{"no node may fail", "any one node may fail, but not site a"}[r.Quorum.SpareNodes])
		}
	case Degraded:
		s.Diagnosis, s.State, s.Ground = checker.DiagnosisExposed, checker.AtRisk, checker.ReasonFailingLink
		s.Reason = format.TextOf("the network between sites a and b loses packets")
		present.Failing = line(len(engine.Links) - 1)
		present.Pauses = []whatif.WritePause{{Link: len(engine.Links) - 1}}
		if c.Device {
			present.NoDevice = siteB
		}
		if len(engine.Links) > 1 {
			present.Down = line(0)
		}
	case Split:
		s.Diagnosis, s.State, s.Ground = checker.DiagnosisSplit, checker.NotSafe, checker.ReasonSplit
		s.Reason, s.Detail = format.TextOf("the cluster has split"), r.Outcome.Effect
		present.Absent, present.Apart = siteB, siteB
	}
	s.Headline = s.Reason

	if prospect, err := whatif.Stand(engine, stakes); err == nil && r.Quorum.Quorate {
		s.Next, s.SpareNodes = prospect.Next, prospect.SpareNodes
	}

	return s
}

// WithOwnMachine returns a report whose machines are only the reporting node with its present cabling, unless it lists some.
func WithOwnMachine(r *checker.Report) *checker.Report {
	if r.Standing == nil || r.Standing.Cabling == nil || len(r.Standing.Machines) > 0 {
		return r
	}

	report, s := *r, *r.Standing
	s.Machines = []checker.Machine{{Node: r.Node, Ports: s.Ports, Cabling: *s.Cabling}}
	report.Standing = &s

	return &report
}
