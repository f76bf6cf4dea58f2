package checker

import (
	"fmt"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// This file refuses a Report from another program if its views would be much larger than itself. No agent makes such
// a Report. The readers bound the size of the JSON text before they decode it. The package is pure.

// The limits, which docs/agent.md states.
const (
	maxNodes     = 1024
	maxSites     = 128
	maxIncidents = 1000

	// maxSwitches is one for each link of each node of a cluster. Preflight compares their names and failures.
	maxSwitches = 64 * totem.MaxLinks

	// maxSameKey applies to open incidents. A finding is shown once for each that has its key.
	maxSameKey = 4

	// maxName is in bytes, as in DNS. The views repeat a name for each pair of nodes.
	maxName = 253

	// maxPaths bounds the views that have a cell for each pair of nodes and each link. It holds maxNodes hosts, which have
	// one link for IPv4 and one for IPv6.
	maxPaths = 2 * maxNodes * maxNodes
)

// BoundsError says which part of a Report is past a limit.
type BoundsError struct {
	// Place is the path of a field in the JSON form, such as "cluster.nodes".
	Place  string
	Reason string
}

func (e *BoundsError) Error() string { return e.Place + ": " + e.Reason }

// CheckBounds returns nil if a Report is within the limits.
func CheckBounds(r *Report) *BoundsError {
	if e := checkLengths(r); e != nil {
		return e
	}
	if e := checkNodes(r.Cluster.Nodes); e != nil {
		return e
	}

	keys := map[string]int{}
	for i := range r.Incidents {
		key := r.Incidents[i].Key
		if keys[key]++; keys[key] > maxSameKey {
			return &BoundsError{"incidents", fmt.Sprintf("more than %d have the key %.40q", maxSameKey, key)}
		}
	}

	return nil
}

func checkLengths(r *Report) *BoundsError {
	nodes, links := len(r.Cluster.Nodes), len(r.Cluster.Links)

	partitions := 0
	if r.Outcome != nil {
		partitions = len(r.Outcome.Partitions)
	}

	for _, list := range []struct {
		place        string
		length, most int
	}{
		{"cluster.nodes", nodes, maxNodes},
		{"cluster.links", links, min(totem.MaxLinks, maxPaths/max(nodes*nodes, 1))},
		{"outcome.partitions", partitions, maxNodes},
		{"incidents", len(r.Incidents), maxIncidents},
		{"noted", len(r.Noted), maxIncidents},
		{"past", len(r.Past), maxIncidents},
		{"lasting", len(r.Lasting), maxIncidents},
		{"standing.machines.cabling.switches", countSwitches(r.Standing), maxSwitches},
	} {
		if list.length > list.most {
			return &BoundsError{list.place, fmt.Sprintf("%d elements; at most %d are accepted", list.length, list.most)}
		}
	}

	return nil
}

// countSwitches returns the number of different switches. s may be nil.
func countSwitches(s *ClusterStatus) int {
	if s == nil {
		return 0
	}

	ids := map[uint32]bool{}
	for k := range s.Machines {
		for _, uplink := range s.Machines[k].Cabling.Switches {
			ids[uplink.ID] = true
		}
	}
	return len(ids)
}

func checkNodes(nodes []Node) *BoundsError {
	sites := map[string]bool{}

	for i := range nodes {
		n := &nodes[i]
		if len(n.Name) > maxName || len(n.Site) > maxName {
			return &BoundsError{"cluster.nodes", fmt.Sprintf("node %d or its site has a name of more than %d bytes", n.ID, maxName)}
		}
		sites[n.Site] = true
	}

	if len(sites) > maxSites {
		return &BoundsError{"cluster.nodes", fmt.Sprintf("%d sites; at most %d are accepted", len(sites), maxSites)}
	}

	return nil
}
