package whatif

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// paths maps each path between two nodes to its delay and loss.
type paths map[trace.Path]model.Process

// lines returns the paths as a network of the model.
func (p paths) lines() (out model.Lines) {
	for path, process := range p {
		out = append(out, model.Line{Paths: []trace.Path{path}, Process: process})
	}
	slices.SortFunc(out, func(a, b model.Line) int { return a.Paths[0].Compare(b.Paths[0]) })
	return out
}

// expect returns how often the token is expected to be lost, or nil if there is no basis for that. Each of the Runs is a round of the model.
func (j *judge) expect(c *Cluster, network paths) *forecast.Rate {
	rng, rounds := rand.New(rand.NewPCG(1, 0x666f7265)), int(ringTime(len(c.Nodes), time.Duration(j.Runs)*forecast.Round)/forecast.Round)

	switch {
	case j.Network.impaired():
		return forecast.Assume(c.Cluster, network.lines(), rng, rounds)
	case j.record != nil && j.Propose:
		if f := forecast.Predict(c.Cluster, j.past().sample, rng, func() bool { rounds--; return rounds > 0 && j.checkpoint() == nil }); f.Enough {
			return &f.TokenLoss
		}
	}

	return nil
}

// ringTime converts the simulated time for a ring of five nodes to one that costs as much with another number of nodes.
func ringTime(nodes int, five time.Duration) time.Duration {
	return five * 25 / time.Duration(max(nodes*nodes, 25))
}
