package scorecard

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// OpenCases returns written-out cases with several heavy faults, in which an agent has been seen to name too large a place
// or to act late. They count in the table like generated cases, so none of them is an order for a rule.
func OpenCases() []Case {
	const (
		ms, s      = time.Millisecond, time.Second
		begin, end = 15 * s, 95 * s
	)

	at := func(nodes ...uint32) []uint32 { return nodes }
	open := func(name string, cluster scenario.Cluster, faults ...fault.Fault) Case {
		for k := range faults {
			faults[k].From, faults[k].Until = begin+faults[k].From, end
		}
		return Case{Name: name, Seed: 1, Kind: Open, Cluster: cluster, Distance: 2 * ms, Faults: faults}
	}
	armed := func(c Case) Case {
		c.Armed = true
		return c
	}
	device := func(algorithm string) *scenario.Device {
		return &scenario.Device{Algorithm: algorithm, TieBreaker: "lowest"}
	}

	return []Case{
		armed(open("heavy-loss-at-one-of-six", scenario.Cluster{Sites: []int{3, 3}, Links: 1, Unnamed: true},
			fault.Fault{What: fault.Loses, Nodes: at(6), Link: fault.AllLinks, Loss: 0.6})),

		armed(open("heavy-loss-at-one-of-three", scenario.Cluster{Sites: []int{2, 1}, Links: 1, Unnamed: true},
			fault.Fault{What: fault.Loses, Nodes: at(3), Link: fault.AllLinks, Loss: 0.2})),

		armed(open("two-losses-at-once", scenario.Cluster{Sites: []int{4}, Links: 1},
			fault.Fault{What: fault.Loses, Nodes: at(1), Link: fault.AllLinks, Loss: 0.6},
			fault.Fault{What: fault.Loses, Nodes: at(3), Link: fault.AllLinks, Loss: 0.2, From: 100 * ms})),

		open("cut-and-two-killed-daemons", scenario.Cluster{Sites: []int{1, 1, 1}, Links: 1, Unnamed: true},
			fault.Fault{What: fault.Silent, Nodes: at(2), Link: fault.AllLinks},
			fault.Fault{What: fault.CorosyncKilled, Nodes: at(1, 2), From: 6200 * ms}),

		armed(open("lossy-line-without-a-node", scenario.Cluster{Sites: []int{3, 3}, Links: 1, Device: device("ffsplit")},
			fault.Fault{What: fault.PowerOff, Nodes: at(5)},
			fault.Fault{What: fault.Loses, Nodes: at(4, 5, 6), Link: fault.AllLinks, Loss: 0.2, From: 16900 * ms})),

		open("leave-over-two-dead-links", scenario.Cluster{Sites: []int{4, 2}, Links: 3, Unnamed: true},
			fault.Fault{What: fault.Silent, Nodes: at(6), Link: 0},
			fault.Fault{What: fault.Silent, Nodes: at(5, 6), Link: 1, From: 18 * s},
			fault.Fault{What: fault.CorosyncStopped, Nodes: at(6), From: 19300 * ms}),

		open("killed-daemon-dead-pair-and-loss", scenario.Cluster{Sites: []int{3, 3}, Links: 1, Device: device("lms")},
			fault.Fault{What: fault.CorosyncKilled, Nodes: at(3)},
			fault.Fault{What: fault.Silent, Nodes: at(4), Peers: at(1), Link: fault.AllLinks},
			fault.Fault{What: fault.Loses, Nodes: at(2), Link: fault.AllLinks, Loss: 0.6, From: 2500 * ms}),
	}
}
