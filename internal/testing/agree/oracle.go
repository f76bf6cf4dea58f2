package agree

import (
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/player"
)

// Tick is how often the Oracle must look.
const Tick = 100 * time.Millisecond

// Oracle watches one cluster, whose nodes must count from 1.
type Oracle struct {
	cluster *simulation.Cluster
	world   world
	views   []viewer // by node, from 1
	sent    []player.Sent

	nextViews time.Duration
	result    Result
	lastSeen  map[Breach]time.Duration
}

// New returns an oracle for a cluster that has just started. planned returns the faults that are known to have pauses,
// or to be shorter than a Tick; it may be nil. The oracle sees all others by itself.
func New(c *simulation.Cluster, planned func() []fault.Timed) *Oracle {
	return &Oracle{
		cluster: c, world: newWorld(c, planned), views: make([]viewer, len(c.Nodes)),
		nextViews: startsWithin, result: Result{Counts: Counts{}}, lastSeen: map[Breach]time.Duration{},
	}
}

// startsWithin is how long the first agents take to know each other.
const startsWithin = 10 * time.Second

// Look checks the present moment. sent has all messages so far.
func (o *Oracle) Look(sent []player.Sent) {
	now := time.Since(o.cluster.Start)
	o.world.sample(now)

	for _, m := range sent[len(o.sent):] {
		o.check(True, now, m.From, o.untrueIn(m))
	}
	o.sent = sent

	if now >= o.nextViews {
		o.nextViews += time.Second
		o.checkViews(now)
	}
}

// Result applies the rules that need to know what came later, and returns all that was found. Call it once.
func (o *Oracle) Result() Result {
	o.checkPagesAfterRepair()
	o.checkAllClears()
	o.checkEnds()
	o.checkGuestsTold()
	return o.result
}

// Starvation returns the stalls of agents that are short of CPU: all stand still for 0.2 s of each second.
func Starvation(nodes []uint32, until time.Duration) fault.Fault {
	return fault.Fault{What: fault.AgentStalls, Nodes: nodes, From: 5350 * time.Millisecond, Until: until, Every: time.Second, For: 200 * time.Millisecond}
}
