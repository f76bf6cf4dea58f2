package whatif

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// LinkDeath is the effect on the token when the preferred link dies and another one can replace it.
type LinkDeath struct {
	Link     int            `json:"link"`
	Trials   int            `json:"trials"` // at random moments of knet's heartbeat, the token and the traffic
	Lost     int            `json:"lost"`   // number of trials in which the token was lost
	WorstGap format.Seconds `json:"worst_gap"`
}

// Weak reports whether the death costs the token in more than one of twenty cases, beyond chance. Such a loss stops the cluster for one membership, and links
// die rarely.
func (d *LinkDeath) Weak() bool {
	const tolerated = 0.05
	n := float64(d.Trials)
	return float64(d.Lost) > tolerated*n+1.645*math.Sqrt(tolerated*(1-tolerated)*n)
}

const (
	// longestToken bounds the simulation, whose cost grows with the token timeout.
	longestToken = 2 * time.Hour

	// piece is the simulated time between two checkpoints.
	piece = 10 * time.Second
)

// linkDies simulates rings on a network without losses until the preferred link dies. It returns nil if there is only one link. times
// multiplies the usual number of trials.
func linkDies(c model.Cluster, network paths, times int, checkpoint func() error) (*LinkDeath, error) {
	if len(c.Links) < 2 || len(c.Nodes) < 2 {
		return nil, nil
	}
	if c.Timeouts.Token > longestToken {
		return nil, refuse("totem.token is in milliseconds; choose a shorter one",
			"the effective token timeout is %s; the model supports up to %s", format.Round(c.Timeouts.Token), format.Round(longestToken))
	}
	out := &LinkDeath{Link: c.Preferred().Number, Trials: times * min(64, max(12, 1600/(len(c.Nodes)*len(c.Nodes))))}
	dead := slices.DeleteFunc(c.Paths(), func(p trace.Path) bool { return p.Link != out.Link })
	lines := network.lines()
	for i := range lines {
		lines[i].Process.Loss = 0
	}
	token := c.Timeouts.Token
	for i := range out.Trials {
		rng := rand.New(rand.NewPCG(uint64(i), 0x6465617468))
		net := lines.Network(c, rng)
		at := time.Second + time.Duration(rng.Float64()*float64(min(token, time.Minute)))
		net.Fail(dead, 0, at, 1<<62)
		// every other ring is idle: its token waits for a hold time
		ring, err := c.Ring(net, model.Settings{Idle: i%2 == 0, Rand: rng})
		if err != nil {
			return nil, err
		}
		ring.Run(at)
		ring.ResetGaps()
		before := ring.Stats().Disruptions
		for now, end := at, at+token*5/4; now < end; now += piece {
			if err := checkpoint(); err != nil {
				return nil, err
			}
			ring.Run(min(now+piece, end))
		}
		if ring.Stats().Disruptions > before {
			out.Lost++
		}
		for node := range c.Nodes {
			out.WorstGap = max(out.WorstGap, format.Seconds(ring.LongestGap(node).Length))
		}
	}
	return out, nil
}
