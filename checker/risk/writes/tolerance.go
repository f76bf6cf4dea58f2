package writes

import (
	"math/rand/v2"
	"slices"
	"sort"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// MostNodes is the size of the largest cluster with which Tolerance was compared on real daemons.
const MostNodes = 16

// jitter is the most that the line of Tolerance adds to the delay in each direction.
const jitter = 70 * time.Millisecond

// losses are the figures that Tolerance can have, besides 0. Only small packets reach those above a few percent.
var losses = []float64{0.01, 0.02, 0.03, 0.04, 0.05, 0.06, 0.08, 0.10, 0.12, 0.15, 0.20}

// assumedGuests stands for the guests of a cluster of which none are known.
const assumedGuests = 300

// Tolerance returns the loss that each link of a cluster may have when it is the only one, even while a node returns. The link
// loses packets between the sites, or between two halves of the cluster if it has one site. delay returns the usual one of a path.
func Tolerance(c model.Cluster, delay func(trace.Path) time.Duration) float64 {
	c.Nodes = slices.Clone(c.Nodes)
	if c.AllGuests() == 0 {
		for k := range c.Nodes {
			c.Nodes[k].Guests = assumedGuests / len(c.Nodes)
		}
	}
	if !slices.ContainsFunc(c.Nodes, func(n model.Node) bool { return n.Site != c.Nodes[0].Site }) {
		for k := range c.Nodes {
			c.Nodes[k].Site = strconv.Itoa(2 * k / len(c.Nodes))
		}
	}

	lines := linesBetweenSites(c, delay)
	rotation := rotationOver(c, lines)

	stalls := func(k int) bool { return syncBurst(c).stall(c, losses[k], rotation) >= Cleared }
	borne, judged := losses[:sort.Search(len(losses), stalls)], map[totem.LinkTimeouts]bool{}
	if len(borne) == 0 {
		return 0
	}

	for _, link := range c.Links {
		if judged[link.Timeouts] {
			continue
		}
		judged[link.Timeouts] = true

		// A loss that is borne takes longest to show, so the highest one is tried first.
		tooBad := func(k int) bool { return pauses(alone(c, link.Number), lines, borne[k]) }
		if last := len(borne) - 1; tooBad(last) {
			borne = borne[:sort.Search(last, tooBad)]
		}
		if len(borne) == 0 {
			return 0
		}
	}

	return borne[len(borne)-1]
}

// linesBetweenSites returns a line with jitter for each pair of nodes at two sites. It has the delay of their slowest link,
// without the small differences that the jitter hides.
func linesBetweenSites(c model.Cluster, delay func(trace.Path) time.Duration) (lines model.Lines) {
	const coarse = 10 * time.Millisecond

	for paths := range slices.Chunk(c.Paths(), len(c.Links)) {
		if from, to := c.Ends(paths[0]); from.Site == to.Site {
			continue
		}

		var least time.Duration
		for _, p := range paths {
			least = max(least, delay(p).Round(coarse))
		}
		lines = append(lines, model.Line{Paths: paths, Process: model.Process{Delay: model.Delay{Usual: least + jitter/2, P99: least + jitter}}})
	}

	return lines
}

// rotationOver returns the time of the token around a ring whose sites these lines connect.
func rotationOver(c model.Cluster, lines model.Lines) (rotation time.Duration) {
	for k, from := range c.Nodes {
		to := c.Nodes[(k+1)%len(c.Nodes)]
		hop := func(line model.Line) bool { return line.Paths[0].From == from.ID && line.Paths[0].To == to.ID }

		if at := slices.IndexFunc(lines, hop); at >= 0 {
			rotation += lines[at].Process.Delay.Usual
		}
	}

	return rotation
}

// pauses reports whether most runs have a pause of Cleared or more, if all lines have a loss. Just below the Border, one
// run in twelve has a fence.
func pauses(c model.Cluster, lines model.Lines, loss float64) bool {
	for k := range lines {
		lines[k].Process.Loss = loss
	}

	rng := rand.New(rand.NewPCG(1, 1))
	most := runsFor(c) / 2

	var good, bad int
	for good <= most && bad <= most {
		if ring, err := c.Ring(lines.Network(c, rng), model.Settings{Rand: rng}); err == nil && longestPause(ring, c, Cleared) < Cleared {
			good++
		} else {
			bad++
		}
	}
	return bad > most
}
