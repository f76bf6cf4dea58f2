package scorecard

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
)

// Scene is a case at one instant.
type Scene struct {
	At       time.Duration
	Agents   []*agent.Agent // It has those that run.
	Messages []Message      // so far, oldest first
}

// Watch plays a case as Play does, and calls look ten times in each simulated second.
func Watch(t *testing.T, c Case, look func(Scene)) *Record {
	return record(t, c, func(p *recorder) {
		p.playAll(func() {
			scene := Scene{At: p.Now(), Messages: p.sent()}
			for _, n := range p.Nodes {
				if a := n.Agent(); a != nil {
					scene.Agents = append(scene.Agents, a)
				}
			}
			look(scene)
		})
	})
}
