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

// expect finds how often a setting is expected to lose the token, if there is a basis for that. Each of the Runs is a round of the model.
func (j *judge) expect(s *Setting, c model.Cluster, network paths) {
	rng, rounds := rand.New(rand.NewPCG(1, 0x666f7265)), int(ringTime(len(c.Nodes), time.Duration(j.Runs)*forecast.Round)/forecast.Round)
	c.Budget = budget(j.Runs, j.checkpoint)

	switch {
	case j.Network.impaired():
		s.Expected = forecast.Assume(c, network.lines(), rng, rounds)
	case j.record != nil && j.Propose:
		if f := forecast.Predict(c, j.past().sample, rng, func() bool { rounds--; return rounds > 0 && j.checkpoint() == nil }); f.Enough {
			s.Expected = &f.TokenLoss
		}
	}
	s.expectedCutShort = c.Budget.Spent()
}

// ringTime converts the simulated time for a ring of five nodes to one that costs as much with another number of nodes.
func ringTime(nodes int, five time.Duration) time.Duration {
	return five * 25 / time.Duration(max(nodes*nodes, 25))
}
