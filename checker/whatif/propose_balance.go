package whatif

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file proposes changes for a cluster in which one site has too many of the nodes.

// balances returns changes after which no site has the majority. The nodes in fixed stay at their sites.
func (c *Cluster) balances(fixed []string) (out []candidate) {
	sites := c.sites()
	if len(sites) < 2 || slices.Contains(sites, "") {
		return nil
	}

	// With three sites, each can have less than half of the nodes.
	total := len(c.Nodes)
	if len(sites) > 2 && c.Quorum.Device == nil {
		if moves, ok := c.spread(candidate{}, c.siteSizes(), (total-1)/2, fixed); ok {
			out = append(out, moves)
		}
	}

	// A site may have half of them if a QDevice at another site breaks the tie.
	var device candidate
	switch {
	case c.Quorum.Device == nil:
		device = c.newDevice()
	case c.deviceInside():
		device = deviceApart
	}

	sizes := c.siteSizes()
	smallest, largest := c.extremeSites(sizes)
	lacking := 2*sizes[largest] - total

	sizes[smallest] += total % 2
	if moves, ok := c.spread(newNodes(total%2, smallest), sizes, (total+1)/2, fixed); ok {
		out = append(out, moves.and(device))
	}
	if lacking > 1 { // layouts has the case of one node.
		out = append(out, newNodes(lacking, smallest).and(device))
	}

	return out
}

// newDevice returns the change that sets up a QDevice. votequorum refuses most options in combination with it.
func (c *Cluster) newDevice() candidate {
	return candidate{Device: "HOST", Set: quorumOptions(c.Conf), text: "add a QDevice at a separate site"}
}

// deviceApart takes the server of the QDevice out of the sites.
var deviceApart = candidate{DeviceApart: true, text: "move the QDevice's server to a separate site"}

// siteSizes returns the number of nodes at each site.
func (c *Cluster) siteSizes() map[string]int {
	sizes := map[string]int{}
	for _, n := range c.Nodes {
		sizes[n.Site]++
	}

	return sizes
}

// extremeSites returns the first site with the fewest nodes, and the first with the most.
func (c *Cluster) extremeSites(sizes map[string]int) (smallest, largest string) {
	bySize := func(a, b string) int { return sizes[a] - sizes[b] }

	return slices.MinFunc(c.sites(), bySize), slices.MaxFunc(c.sites(), bySize)
}

// newNodes returns the change that adds some nodes to a site.
func newNodes(count int, site string) (x candidate) {
	switch count {
	case 0:
		return x
	case 1:
		return candidate{Add: []string{"NODE:" + site}, text: "add a node at site " + site}
	}

	for i := range count {
		x.Add = append(x.Add, fmt.Sprintf("NODE%d:%s", i+1, site))
	}
	x.text = fmt.Sprintf("add %d nodes at site %s", count, site)

	return x
}

// spread adds moves to a change until no site has more than most nodes. It reports false if none is needed, or too few
// nodes can move. It takes the last nodes of a site, and updates sizes.
func (c *Cluster) spread(x candidate, sizes map[string]int, most int, fixed []string) (candidate, bool) {
	fixed = slices.Concat(fixed, c.absentNodes())

	arrivals := map[string][]string{}
	for _, n := range slices.Backward(c.Nodes) {
		smallest, _ := c.extremeSites(sizes)
		if sizes[n.Site] <= most || sizes[smallest] >= most || slices.Contains(fixed, n.Name) {
			continue
		}

		sizes[n.Site]--
		sizes[smallest]++
		x.Move = append(x.Move, n.Name+":"+smallest)
		arrivals[smallest] = slices.Insert(arrivals[smallest], 0, n.Name)
	}

	var words []string
	for _, site := range slices.Sorted(maps.Keys(arrivals)) {
		words = append(words, format.List(arrivals[site])+" to site "+site)
	}

	_, largest := c.extremeSites(sizes)
	return x.and(candidate{text: "move " + format.List(words)}), len(words) > 0 && sizes[largest] <= most
}

// movedNodes returns the names of the nodes that the question moves.
func (j *judge) movedNodes(c *Cluster) (names []string) {
	for _, n := range c.Nodes {
		if i := j.Cluster.Index(n.ID); i >= 0 && j.Cluster.Nodes[i].Site != n.Site {
			names = append(names, n.Name)
		}
	}

	return names
}

var errUnsafeMove = errors.New("no order of the move is safe")

// checkWay returns an error if a proposal moves nodes, and no order of that is safe.
func (j *judge) checkWay(proposal Changes) error {
	if len(proposal.Move) == 0 {
		return nil
	}

	r, err := j.routeOf(j.appended(proposal))
	if err == nil && !r.way().Safe {
		return errUnsafeMove
	}

	return err
}
