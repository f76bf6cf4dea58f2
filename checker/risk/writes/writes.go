// Package writes says whether a link is too bad for Proxmox VE's HA. It is pure.
//
// An LRM renews its watchdog only after a write to /etc/pve, and a write needs a ring that has formed. On a lossy link
// without a spare, knet takes the link down, the ring forms again and again, and no write finishes. The nodes are then
// fenced although they have quorum. So the figure is the longest pause of the writes while one link carries the ring
// alone. DESIGN.md compares it with real daemons.
package writes

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Link is the answer for one link.
type Link struct {
	Number int

	// Pause is the longest time without a completed write in ten minutes, up to proxmox.WatchdogTimeout.
	Pause time.Duration

	// TooBad are the paths that cause a Pause of Border or more, each from its lower node. It is empty if HA bears the link.
	TooBad []trace.Path
}

// Border is the pause from which a node may be fenced. Only proxmox.SafeFreeze does that, but a line with such a pause
// every ten minutes has far longer ones now and then. The measurements put the border near 6 % of loss.
const Border = 18 * time.Second

// Cleared is the pause below which a link that was too bad counts as sound, after a repair or with other timers. Chance
// would take one that is nearer to the Border across it again.
const Cleared = Border * 2 / 3

// The pause is the median of the longest ones of several runs. Large clusters get fewer, which cost about as much.
const (
	mostRuns  = 9
	leastRuns = 3
	runFor    = 10 * time.Minute
	tick      = 250 * time.Millisecond
)

// messages replace a file: create, write and rename (pve-common, file_set_contents).
const messages = 3

// Assume returns the answer for a link of a network that is assumed.
func Assume(c model.Cluster, link int, network model.Lines) Link {
	c = alone(c, link)

	var loss float64
	for _, line := range network {
		if slices.ContainsFunc(line.Paths, func(p trace.Path) bool { return p.Link == link }) {
			loss = max(loss, line.Process.Loss)
		}
	}
	answer := Link{Number: link, Pause: pause(c, loss, func(rng *rand.Rand) totem.Network { return network.Network(c, rng) })}

	for _, line := range network {
		for _, p := range line.Paths {
			if answer.Pause >= Border && p.Link == link && line.Process.Loss > 0 {
				answer.TooBad = withPair(answer.TooBad, p)
			}
		}
	}

	return answer
}

// alone returns the cluster with only one of its links.
func alone(c model.Cluster, link int) model.Cluster {
	c.Links = []model.Link{c.Links[c.LinkIndex(link)]}

	return c
}

// pause runs the ring of a cluster whose bad paths have some loss. The seed is fixed, so that agents with the same record
// have the same answer.
func pause(c model.Cluster, loss float64, network func(*rand.Rand) totem.Network) time.Duration {
	if beyondModel(c, loss) {
		return proxmox.WatchdogTimeout
	}

	rng := rand.New(rand.NewPCG(1, 1))

	runs := runsFor(c)

	pauses := make([]time.Duration, runs)
	times := map[time.Duration]int{}
	for k := range pauses {
		if ring, err := c.Ring(network(rng), model.Settings{Rand: rng}); err == nil {
			pauses[k] = longestPause(ring, c, proxmox.WatchdogTimeout).Round(time.Second)
		}

		// No further run can change the median then.
		if times[pauses[k]]++; times[pauses[k]] > runs/2 {
			return pauses[k]
		}
	}

	slices.Sort(pauses)

	return pauses[runs/2]
}

func runsFor(c model.Cluster) int {
	return min(mostRuns, max(leastRuns, mostRuns*25/(len(c.Nodes)*len(c.Nodes))))
}

// beyondModel reports whether a loss is too high for a cluster, whatever the model says. Its ring lacks the large packets
// of real daemons. Those of many guests stall the ring at little loss, and any write of some kilobytes does so above
// withLarge. With small packets, more loss than withSmall was not measured.
func beyondModel(c model.Cluster, loss float64) bool {
	const withLarge, withSmall = 0.18, 0.33

	return loss > withSmall || loss > withLarge && !c.SmallPackets || statusBurst(c).stall(c, loss, 0) >= Border
}

// longestPause follows one write after the other, until a pause is long enough. A write needs all nodes in service, and a
// rotation of the token for each of its messages.
func longestPause(ring *totem.Ring, c model.Cluster, enough time.Duration) (longest time.Duration) {
	needed := uint64(messages * len(c.Nodes))

	var written time.Duration
	var tokens uint64 // That many had been passed when the write was sent.
	for now := tick; now <= runFor && longest < enough; now += tick {
		ring.Run(now)
		longest = max(longest, now-written)

		switch passed := ring.Stats().Tokens; {
		case !ring.Together():
			tokens = passed
		case passed-tokens >= needed:
			written, tokens = now, passed
		}
	}

	return longest
}
