package whatif

import (
	"maps"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// healthyNetwork returns the recorded or assumed delays of the paths, without jitter and queues.
func (j *judge) healthyNetwork(c *Cluster) (paths, error) {
	network, err := j.Network.of(c)
	if err == nil && j.Trace != nil {
		maps.Copy(network, healthyPaths(c.Cluster, j.Trace))
	}

	return network, err
}

// healthyPaths returns the delays of the paths in a record, without jitter and queues.
func healthyPaths(c model.Cluster, t *trace.Trace) paths {
	const unhindered = 0.02 // This share of the packets is faster.

	least := map[trace.Path]time.Duration{}
	for _, p := range c.Paths() {
		if s := t.Paths[p]; s != nil && s.First() < s.Next() {
			least[p] = delayQuantile(s, unhindered)
		}
	}

	// Either direction has half of the round trip, and whatever has held its own packets up.
	network := paths{}
	for p, delay := range least {
		if back, known := least[trace.Path{From: p.To, To: p.From, Link: p.Link}]; known {
			delay = min(delay, back)
		}
		network[p] = model.Process{Delay: model.Delay{Usual: delay}}
	}

	return network
}
