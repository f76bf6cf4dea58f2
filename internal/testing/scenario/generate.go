package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// Scenario is a cluster and what happens to it.
type Scenario struct {
	Seed    uint64
	Cluster Cluster
	Faults  []Failure     // one or two
	Apart   time.Duration // from the first to the second

	Trial   bool          // once the faults have settled, something that the standing has judged fails, too
	Repairs time.Duration // between two repairs
	Calm    bool          // the scenario goes on after the repairs until the cluster is Safe again
}

// String describes the scenario in one line.
func (c Scenario) String() string {
	var text strings.Builder
	text.WriteString(fmt.Sprintf("%v: %s", c.Cluster, c.Faults[0].Name))
	for _, f := range c.Faults[1:] {
		text.WriteString(fmt.Sprintf("; %v later %s", c.Apart, f.Name))
	}
	return text.String()
}

// Generate returns the scenario of a seed, for a cluster of 2 to mostNodes nodes.
func Generate(seed uint64, mostNodes int) Scenario {
	g := generator{Rand: rand.New(rand.NewPCG(seed, 30))}
	g.cluster = g.layout(mostNodes)

	c := Scenario{Seed: seed, Cluster: g.cluster, Faults: []Failure{g.fault()}}
	if g.chance(0.6) {
		c.Faults = append(c.Faults, g.next(c.Faults))
		c.Apart = g.seconds(pick(g, 0, 8, 20, 90))
		c.Repairs = g.seconds(pick(g, 0, 20))
	}
	c.Trial = g.chance(0.5)
	c.Calm = g.chance(0.15)
	return c
}

// WithFaults returns the scenarios that have one fault, or two, and no trial after them, from the seed first on.
func WithFaults(first uint64, faults, count, mostNodes int) []Scenario {
	var scenarios []Scenario
	for seed := first; len(scenarios) < count; seed++ {
		c := Generate(seed, mostNodes)
		c.Trial = false
		if len(c.Faults) == faults {
			scenarios = append(scenarios, c)
		}
	}
	return scenarios
}

// generator makes the random choices of one scenario.
type generator struct {
	*rand.Rand
	cluster Cluster
}

func pick[T any](g generator, options ...T) T { return options[g.IntN(len(options))] }

func (g generator) chance(p float64) bool { return g.Float64() < p }

// seconds returns a time of up to that many seconds, in steps of 100 ms.
func (g generator) seconds(most int) time.Duration {
	return time.Duration(g.IntN(10*most+1)) * 100 * time.Millisecond
}

// layout returns a cluster. Most are small, as most real ones are.
func (g generator) layout(mostNodes int) Cluster {
	nodes := 2 + g.IntN(min(5, mostNodes-1))
	if g.chance(0.12) {
		nodes = 2 + g.IntN(mostNodes-1)
	}

	c := Cluster{Sites: make([]int, min(nodes, pick(g, 1, 2, 2, 2, 3))), Links: pick(g, 1, 1, 1, 2, 2, 3)}
	even := g.chance(0.7)
	for n := range nodes {
		if even || n < len(c.Sites) {
			c.Sites[n%len(c.Sites)]++
		} else {
			c.Sites[g.IntN(len(c.Sites))]++
		}
	}

	// pvecm takes ffsplit for an even number of nodes, and lms for an odd one.
	tieBreaker := pick(g, "lowest", "lowest", "highest")
	switch {
	case nodes%2 == 0 && g.chance(0.7):
		c.Device = &Device{pick(g, "ffsplit", "ffsplit", "ffsplit", "lms"), tieBreaker}
	case nodes%2 == 1 && g.chance(0.2):
		c.Device = &Device{"lms", tieBreaker}
	}
	return c
}

// next returns a fault that can follow all of these.
func (g generator) next(earlier []Failure) Failure {
	for {
		f := g.fault()
		if !slices.ContainsFunc(earlier, f.repeats) {
			return f
		}
	}
}

// repeats reports whether a fault is the same as another one, or stops something on the same node.
func (f Failure) repeats(other Failure) bool {
	return f.Name == other.Name || slices.ContainsFunc(f.stoppages(), func(s Stoppage) bool {
		return slices.ContainsFunc(other.stoppages(), func(o Stoppage) bool { return o.Node == s.Node })
	})
}

// fault returns any fault that the cluster can have.
func (g generator) fault() Failure {
	c := g.cluster
	order := g.Perm(len(c.all()))
	node, other := []uint32{uint32(order[0] + 1)}, []uint32{uint32(order[1] + 1)}

	// Without a second site, a node stands in for one.
	site, otherSite := node, c.without(node)
	if len(c.Sites) > 1 {
		sites := g.Perm(len(c.Sites))
		site, otherSite = c.site(SiteName(sites[0])), c.site(SiteName(sites[1]))
	}

	link := AllLinks
	if c.Links > 1 {
		link = g.IntN(c.Links)
	}
	loss := pick(g, 0.05, 0.2, 0.6)

	faults := []Failure{
		c.Isolate(node),
		c.Isolate(site),
		c.Between(site, c.without(site), AllLinks, 1),
		c.Between(site, otherSite, AllLinks, 1),
		c.Between(node, other, AllLinks, 1),
		c.Between(site, c.without(site), link, 1),
		c.Between(node, c.without(node), link, 1),
		c.Between(site, otherSite, link, loss),
		c.Between(node, c.without(node), pick(g, link, AllLinks), loss),
		c.PowerOff(pick(g, node, site)),
		c.Stop(fault.CorosyncKilled, node[0]),
		c.Stop(fault.CorosyncStopped, node[0]),
	}
	if c.Device != nil {
		faults = append(faults, c.CutDevice(c.all()), c.CutDevice(site), c.CutDevice(site), c.CutDevice(node), c.Stop(fault.QdeviceStopped, node[0]), c.Stop(fault.QnetdStopped, 0))
	}
	return pick(g, faults...)
}
