package whatif

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// trip is a generated cluster with moves, and an oracle for them. The oracle counts votes and monitors by hand, and
// tries every order. Nodes are indexes; their ids count from 1.
type trip struct {
	sites    []string // by node, at first
	votes    []int
	links    int
	device   string // "", or the tie breaker of ffsplit: lowest or highest
	monitors []int  // nodes, or outside
	off      int    // a node that is down, or -1
	moves    map[int]string
}

var tripSites = []string{"a", "b", "c", "THIRD"}

func generateTrip(random *rand.Rand) trip {
	nodes := 2 + random.IntN(7)
	tr := trip{links: 1 + min(1, random.IntN(4)), votes: slices.Repeat([]int{1}, nodes), off: -1, moves: map[int]string{}}

	sites := 1 + random.IntN(3)
	for range nodes {
		tr.sites = append(tr.sites, tripSites[random.IntN(sites)])
	}

	switch {
	case nodes%2 == 0 && random.IntN(2) == 0:
		tr.device = []string{"lowest", "highest"}[random.IntN(2)]
	case random.IntN(4) == 0:
		tr.votes[random.IntN(nodes)] = 2
	}
	if nodes > 4 && random.IntN(5) == 0 {
		tr.off = random.IntN(nodes)
	}
	if nodes > 2 && random.IntN(3) == 0 {
		tr.monitors = random.Perm(nodes)[:3+random.IntN(min(3, nodes-2))]
		if len(tr.monitors)%2 == 0 {
			tr.monitors = append(tr.monitors, outside)
		}
	}

	for _, node := range random.Perm(nodes)[:1+random.IntN(min(nodes, 5))] {
		others := slices.DeleteFunc(slices.Clone(tripSites[:3]), func(site string) bool { return site == tr.sites[node] })
		tr.moves[node] = others[random.IntN(3)/2]
	}

	return tr
}

func tripName(node int) string { return fmt.Sprint("n", node+1) }

// question returns the trip as a question to Judge.
func (tr trip) question(t *testing.T) (Cluster, Changes) {
	t.Helper()

	var names []string
	var setup, change Changes
	sites := map[string]string{}
	for node, site := range tr.sites {
		name := tripName(node)
		names = append(names, name)
		sites[name] = site
		setup.Votes = append(setup.Votes, fmt.Sprint(name, "=", tr.votes[node]))
		if to, moves := tr.moves[node]; moves {
			change.Move = append(change.Move, name+":"+to)
		}
	}
	if tr.device != "" {
		setup.Device = "witness"
		setup.Set = []string{"quorum.device.net.tie_breaker=" + tr.device}
	}

	c, err := NewCluster(names, sites, tr.links, "")
	if err == nil {
		c, err = c.With(setup)
	}
	if err != nil {
		t.Fatal(err)
	}

	if tr.off >= 0 {
		c.Down = []string{tripName(tr.off)}
	}
	if tr.monitors != nil {
		c.Ceph = &Ceph{}
	}
	for _, node := range tr.monitors {
		m := Monitor{Name: "tie breaker"}
		if node != outside {
			m.Node = tripName(node)
		}
		c.Ceph.Monitors = append(c.Ceph.Monitors, m)
	}

	return c, change
}

// mishap is a failure for the oracle.
type mishap struct {
	dead  string                 // a site without power
	apart func(a, b string) bool // sites that do not reach each other; "" is the place of device and tie breaker
}

func mishaps() (all []mishap) {
	for i, site := range tripSites {
		all = append(all,
			mishap{site, func(string, string) bool { return false }},
			mishap{"none", func(a, b string) bool { return (a == site) != (b == site) }},
		)
		for _, other := range tripSites[:i] {
			all = append(all, mishap{"none", func(a, b string) bool { return (a == site && b == other) || (a == other && b == site) }})
		}
	}

	return all
}

// cost ranks a failure in a layout, while a node travels: 0 nothing, 1 Ceph is in doubt, 2 Ceph is lost, 3 all stop.
func (tr trip) cost(sites []string, traveller int, m mishap) int {
	var running []int
	for node, site := range sites {
		if node != traveller && node != tr.off && site != m.dead {
			running = append(running, node)
		}
	}

	siteOf := func(node int) string {
		if node == outside {
			return ""
		}
		return sites[node]
	}
	reached := func(from int, among []int) []int {
		return slices.DeleteFunc(slices.Clone(among), func(to int) bool { return m.apart(siteOf(from), siteOf(to)) })
	}

	var sides [][]int
	for _, node := range running {
		side := reached(node, running)
		if !slices.ContainsFunc(sides, func(known []int) bool { return slices.Equal(known, side) }) {
			sides = append(sides, side)
		}
	}

	// A third site joins the two sides into one ring, which does not settle.
	if len(sides) > 2 {
		if tr.links == 1 || tr.keepers([][]int{running}, running) == nil {
			return 3
		}
		return 0
	}

	keepers := tr.keepers(sides, reached(outside, running))
	if keepers == nil {
		return 3
	}

	monitors := slices.DeleteFunc(slices.Clone(tr.monitors), func(node int) bool { return node != outside && !slices.Contains(running, node) })
	majority := func(from int) bool { return 2*len(reached(from, monitors)) > len(tr.monitors) }
	rival := func(monitor int) bool { return m.apart(siteOf(keepers[0]), siteOf(monitor)) && majority(monitor) }

	switch {
	case tr.monitors == nil:
		return 0
	case !majority(keepers[0]):
		return 2
	case slices.ContainsFunc(monitors, rival):
		return 1
	}

	return 0
}

// keepers returns the side with quorum, or nil. clients are the nodes that reach the device.
func (tr trip) keepers(sides [][]int, clients []int) []int {
	sum := func(nodes []int) (votes int) {
		for _, node := range nodes {
			votes += tr.votes[node]
		}
		return votes
	}

	expected := 0
	for _, votes := range tr.votes {
		expected += votes
	}

	for _, side := range sides {
		half := 2*sum(side) == expected
		if 2*sum(side) > expected {
			return side
		}
		if !half || tr.device == "" || !slices.Contains(clients, side[0]) {
			continue
		}

		favourite := slices.Min(clients)
		if tr.device == "highest" {
			favourite = slices.Max(clients)
		}
		if len(clients) < 2*len(side) || slices.Contains(side, favourite) {
			return side
		}
	}

	return nil
}

// safe reports whether an order is safe.
func (tr trip) safe(order []int) bool {
	last := slices.Clone(tr.sites)
	for node, to := range tr.moves {
		last[node] = to
	}

	sites := slices.Clone(tr.sites)
	for _, node := range order {
		if tr.cost(sites, node, mishap{"none", func(string, string) bool { return false }}) > 0 {
			return false
		}

		sites[node] = tr.moves[node]
		for _, m := range mishaps() {
			if tr.cost(sites, -1, m) > max(tr.cost(tr.sites, -1, m), tr.cost(last, -1, m)) {
				return false
			}
		}
	}

	return true
}

// safeOrders counts the safe orders that begin with some nodes, and all orders.
func (tr trip) safeOrders(begun []int) (safe, all int) {
	if len(begun) == len(tr.moves) {
		if tr.safe(begun) {
			return 1, 1
		}
		return 0, 1
	}

	for node := range tr.moves {
		if !slices.Contains(begun, node) {
			s, a := tr.safeOrders(append(slices.Clone(begun), node))
			safe += s
			all += a
		}
	}

	return safe, all
}

// remedied returns the trip after a remedy; false if the oracle cannot compute that.
func (tr trip) remedied(flags string) (trip, bool) {
	words := strings.Fields(flags)
	for ; len(words) > 1; words = words[2:] {
		switch flag, value := words[0], words[1]; {
		case flag == "--links":
			tr.links = 2
		case flag == "--add-node":
			_, site, _ := strings.Cut(value, ":")
			tr.sites = append(slices.Clone(tr.sites), site)
			tr.votes = append(slices.Clone(tr.votes), 1)
		case flag == "--votes":
			tr.votes = slices.Clone(tr.votes)
			tr.votes[value[1]-'1'] = 2
		case flag == "--qdevice" && value == "HOST":
			tr.device = "lowest"
		default:
			return tr, false
		}
	}

	lms := tr.device != "" && len(tr.sites)%2 == 1

	return tr, !lms
}

// TestMoveAgainstAllOrders checks that a safe order is found whenever one exists, and that each remedy makes one.
func TestMoveAgainstAllOrders(t *testing.T) {
	tier.Nightly(t)

	seeds := tier.NewSeries(t, 0, 300, 10_000)

	var possible, choosy, impossible, remedies int
	for _, seed := range seeds {
		tr := generateTrip(rand.New(rand.NewPCG(seed, 5)))
		c, change := tr.question(t)

		way, err := (&judge{Cluster: c}).findWay(change)
		if err != nil {
			t.Fatalf("seed %d: %+v: %v", seed, tr, err)
		}

		var order []int
		for _, step := range way.Steps {
			order = append(order, int(step.Node[1]-'1'))
		}
		if !slices.Equal(slices.Sorted(slices.Values(order)), slices.Sorted(maps.Keys(tr.moves))) {
			t.Fatalf("seed %d: %+v: the order is %v", seed, tr, order)
		}

		safe, all := tr.safeOrders(nil)
		if way.Safe != (safe > 0) || way.Safe != tr.safe(order) {
			t.Fatalf("seed %d: %+v: %d of %d orders are safe, but the answer is %+v", seed, tr, safe, all, way)
		}

		switch {
		case safe == 0:
			impossible++
		case safe < all:
			choosy++
		default:
			possible++
		}

		for _, remedy := range way.Remedies {
			if after, known := tr.remedied(remedy.Change); known {
				remedies++
				if safe, _ := after.safeOrders(nil); safe == 0 {
					t.Errorf("seed %d: %+v: no order is safe after %s", seed, tr, remedy.Change)
				}
			}
		}
	}

	t.Logf("every order is safe: %d, only some: %d, none: %d; remedies: %d", possible, choosy, impossible, remedies)
	if min(possible, choosy, impossible, remedies) < len(seeds)/20 {
		t.Error("a kind of case is too rare")
	}
}

// TestMoveOfManyNodes: nodes that are alike do not multiply the layouts, and a search that is too large is refused.
func TestMoveOfManyNodes(t *testing.T) {
	sites, names, err := ReadSites([]string{"a:32,b:32"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := NewCluster(names, sites, 2, "")
	if err == nil {
		c, err = c.With(Changes{Device: "witness"})
	}
	if err != nil {
		t.Fatal(err)
	}

	var change Changes
	for _, name := range names[32:] {
		change.Move = append(change.Move, name+":c")
	}
	if way, err := (&judge{Cluster: c}).findWay(change); err != nil || !way.Safe || len(way.Steps) != 32 {
		t.Errorf("got %+v, %v", way, err)
	}

	if err := c.TakeDown("link0:b"); err != nil {
		t.Fatal(err)
	}
	if _, err := (&judge{Cluster: c}).findWay(change); err == nil || !strings.Contains(err.Error(), "too many orders") {
		t.Errorf("with a fault at each node: %v", err)
	}
}
