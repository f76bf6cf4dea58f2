package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// deviceState is the history of one node's problem with the device.
type deviceState struct {
	Node    uint32
	Problem checker.DeviceProblem
	Since   time.Time
	Loss    float64   `json:",omitempty"` // The packet loss to the server that the agent of a peer has last reported.
	Seen    time.Time `json:"-"`          // Since when this agent has seen the problem without a break.
	waiting time.Time // Since when the node has lacked connection or vote for no known reason.
}

// readDevice judges the quorum device. It returns nil if the cluster has none.
func readDevice(f *Facts, prev []deviceState) (*checker.Device, []deviceState) {
	var states []deviceState
	if len(f.Nodes) == 0 { // corosync.conf has not been read yet.
		states = prev
	}
	if f.Voting.Device == nil {
		return nil, states
	}

	device := &checker.Device{
		Host:      f.Voting.Device.Host,
		Algorithm: cmp.Or(f.Voting.Device.Algorithm, votequorum.FFSplit),
		Votes:     f.Voting.DeviceVotes(),
	}

	for k := range f.Nodes {
		state := deviceState{Node: f.Nodes[k].ID}
		if i := slices.IndexFunc(prev, func(m deviceState) bool { return m.Node == state.Node }); i >= 0 {
			state = prev[i]
		}

		n := deviceNode(f, &state)
		n.NodeRef = f.Ref(state.Node)
		n.Problem = state.Problem
		n.Since = state.Since

		device.Nodes = append(device.Nodes, n)
		states = append(states, state)
	}

	return device, states
}

// heuristics returns the results of the QDevice heuristics as votequorum.Config has them, or nil if none fails. Nodes without a
// known failure are assumed to pass, because all nodes run the same commands.
func heuristics(d *checker.Device) map[uint32]int {
	fails := func(n checker.DeviceNode) bool {
		return n.Heuristics == checker.No || n.Problem == checker.DeviceHeuristics
	}
	if !slices.ContainsFunc(d.Nodes, fails) {
		return nil
	}

	results := map[uint32]int{}
	for _, n := range d.Nodes {
		results[n.ID] = 1
		if fails(n) {
			results[n.ID] = -1
		}
	}

	return results
}
