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
	return play(t, c, func(p *player) {
		scene := Scene{At: p.now(), Messages: p.sent()}
		for _, n := range p.nodes {
			if n.Agent != nil {
				scene.Agents = append(scene.Agents, n.Agent)
			}
		}
		look(scene)
	}, func() {})
}
