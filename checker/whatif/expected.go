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

// assumed returns the paths as a network that is fully known.
func (p paths) assumed() forecast.Fitted {
	const forever = 1000 * time.Hour
	return forecast.Fitted{Lines: p.lines(), Window: forever, Known: 1, Probed: len(p), Steady: true}
}

// expect returns how often the token is expected to be lost on a network, or nil if too little is known about it. Each run is four minutes
// of the model.
func expect(c model.Cluster, network forecast.Fitted, runs int) *forecast.Rate {
	rounds := int(ringTime(len(c.Nodes), time.Duration(runs)*4*time.Minute) / (4 * time.Minute))
	f := forecast.Predict(c, network, rand.New(rand.NewPCG(1, 0x666f7265)), func() bool { rounds--; return rounds > 0 })
	if !f.Enough {
		return nil
	}
	return &f.TokenLoss
}

// ringTime converts the simulated time for a ring of five nodes to one that costs as much with another number of nodes.
func ringTime(nodes int, five time.Duration) time.Duration {
	return five * 25 / time.Duration(max(nodes*nodes, 25))
}
