package scorecard

import (
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Course is a case that is written out, with what people must be told about it.
type Course struct {
	Case

	// Key and Kind are those of the first message. Without a Key, a message may have any, and likewise for Kind.
	Key, Kind string

	// Most is the most messages. With 0 the agents must be silent, and otherwise they must not.
	Most int
}

func threeNodes(links int) scenario.Cluster {
	return scenario.Cluster{Sites: []int{2, 1}, Links: links}
}

// Courses returns the named courses. Each commit must pass them.
func Courses() []Course {
	const (
		ms, s = time.Millisecond, time.Second
		begin = 15 * s
	)
	b1, all := []uint32{3}, []uint32{1, 2, 3}

	course := func(name string, kind Kind, cluster scenario.Cluster, tail time.Duration, faults ...Fault) Case {
		return Case{Name: name, Seed: 1, Kind: kind, Cluster: cluster, Distance: 2 * ms, Tail: tail, Faults: faults}
	}

	fence := course("fence", Fence, threeNodes(1), 0, Fault{What: Silent, Nodes: b1, Link: AllLinks, From: begin, Until: 100 * s})
	fence.Armed, fence.DeadlineAt = true, 30*s

	return []Course{
		{Case: course("light-loss-on-a-spare", Harmless, threeNodes(2), 0,
			Fault{What: Loses, Nodes: b1, Link: 1, From: begin, Until: 120 * s, Loss: 0.001})},

		{Case: course("light-jitter", Harmless, threeNodes(1), 0,
			Fault{What: Holds, Nodes: b1, Link: AllLinks, From: begin, Until: 120 * s, Every: 7 * s, For: 60 * ms})},

		{Case: course("reboot", PlannedWork, threeNodes(1), 45*s,
			Fault{What: Reboots, Nodes: []uint32{2}, From: begin, Until: 60 * s})},

		{Key: "3", Kind: "loss", Most: 2, Case: course("one-percent", SteadyLoss, threeNodes(1), 0,
			Fault{What: Loses, Nodes: b1, Link: AllLinks, From: begin, Until: 120 * s, Loss: 0.01})},

		{Key: "2", Kind: "loss", Most: 3, Case: course("bad-cable", SteadyLoss, threeNodes(1), 90*s,
			Fault{What: Loses, Nodes: []uint32{2}, Link: AllLinks, From: begin, Until: 75 * s, Loss: 0.05})},

		{Key: "1", Kind: "delay", Most: 2, Case: course("own-queue", Queue, threeNodes(1), 90*s,
			Fault{What: Queues, Nodes: []uint32{1}, Link: AllLinks, From: begin, Until: 85 * s, Wait: 300 * ms, AtPort: true})},

		{Most: 3, Case: course("lossy-spare-is-needed", TwoFaults, threeNodes(2), 0,
			Fault{What: Silent, Nodes: b1, Link: 0, From: 40 * s, Until: 80 * s},
			Fault{What: Loses, Nodes: b1, Link: 1, From: begin, Until: 80 * s, Loss: 0.03})},

		{Key: "3", Most: 3, Case: course("dropouts", Dropouts, threeNodes(1), 0,
			Fault{What: Silent, Nodes: b1, Link: AllLinks, From: begin, Until: 180 * s, Every: 45 * s, For: 2200 * ms})},

		{Key: "2", Most: 2, Case: course("corosync-stalls", CorosyncStall, threeNodes(1), 90*s,
			Fault{What: CorosyncStalls, Nodes: []uint32{2}, From: begin, Until: begin + 4500*ms})},

		{Most: 12, Case: course("hosts-stand-still", Overloaded, threeNodes(1), 0,
			Fault{What: HostStalls, Nodes: all, From: begin, Until: 80 * s, Every: 30 * s, For: 4500 * ms, Random: true})},

		{Key: "3", Kind: "cut", Most: 6, Case: course("cut", Cut, threeNodes(1), 90*s,
			Fault{What: Silent, Nodes: b1, Link: AllLinks, From: begin, Until: 45 * s})},

		{Key: "3", Kind: "cut", Most: 7, Case: fence},
	}
}
