package whatif

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// clusterOf returns a cluster with nodes such as "a1 a2 b1", whose first letters are their sites.
func clusterOf(names string, links int, algorithm string) Cluster {
	var c Cluster
	c.Quorum = votequorum.Config{Provider: "corosync_votequorum", NodeVotes: map[uint32]int{}}

	for i, name := range strings.Fields(names) {
		c.Nodes = append(c.Nodes, model.Node{ID: uint32(i + 1), Name: name, Site: name[:1]})
		c.Quorum.NodeVotes[uint32(i+1)] = 1
	}
	for link := range links {
		c.Links = append(c.Links, model.Link{Number: link})
	}

	switch algorithm {
	case "ffsplit":
		c.Quorum.Device = &votequorum.Device{Model: "net", Algorithm: algorithm, Votes: 1}
	case "lms":
		c.Quorum.Device = &votequorum.Device{Model: "net", Algorithm: algorithm}
	}

	return c
}

// between returns the paths of a link between two sets of nodes.
func between(link int, from, to []uint32) (all []Pairs) {
	for _, node := range from {
		all = append(all, Pairs{Link: link, Node: node, Peers: to})
	}

	return all
}

func TestStand(t *testing.T) {
	a, b := []uint32{1, 2}, []uint32{3, 4}

	for _, test := range []struct {
		name    string
		cluster Cluster
		present Present
		faults  string
		want    map[string]string // by failure: may it fail, is it worse, and the text
	}{
		{
			name: "healthy", cluster: clusterOf("a1 a2 b1 b2", 2, "ffsplit"),
			want: map[string]string{
				"site a":            "yes false the other nodes will keep quorum with 3 of 5 votes, including the QDevice",
				"link 1":            "yes false all nodes will keep quorum with 5 of 5 votes",
				"the quorum device": "yes false all nodes will keep quorum with 4 of 5 votes",
			},
		},
		{
			name: "nobody has the device", cluster: clusterOf("a1 a2 b1 b2", 1, "ffsplit"),
			present: Present{NoDevice: []uint32{1, 2, 3, 4}}, faults: "no node gets the vote of the QDevice",
			want: map[string]string{
				"site a":  "no true no node will keep quorum (2 of 5 votes, 3 needed), which will get site b fenced",
				"node a1": "yes false the other nodes will keep quorum with 3 of 5 votes",
			},
		},
		{
			name: "one site has neither link 0 nor the device", cluster: clusterOf("a1 a2 b1 b2", 2, "ffsplit"),
			present: Present{NoDevice: a, Down: between(0, a, b), Failing: between(1, a, b)},
			faults:  "link 0 is down between sites a and b; link 1 loses or delays packets between sites a and b; site a does not get the vote of the QDevice",
			want: map[string]string{
				"site b": "no true no node will keep quorum (2 of 5 votes, 3 needed), which will get site a fenced",
				"link 1": "no true site a will lose quorum and be fenced; site b will keep quorum with 3 of 5 votes, including the QDevice",
				"site a": "yes false the other nodes will keep quorum with 3 of 5 votes, including the QDevice",
			},
		},
		{
			name: "one node lacks the device", cluster: clusterOf("a1 a2 b1 b2", 1, "ffsplit"),
			present: Present{NoDevice: []uint32{1}}, faults: "a1 does not get the vote of the QDevice",
			want: map[string]string{
				"site b": "no true a1 will lose quorum and be fenced; a2 will keep quorum with 3 of 5 votes, including the QDevice",
			},
		},
		{
			name: "unknown who reaches the device", cluster: clusterOf("a1 a2 b1 b2", 1, "ffsplit"),
			present: Present{DeviceUnknown: a},
			want: map[string]string{
				"link 0 between a and b": "no false the cluster will split, and the QDevice will decide which side keeps quorum",
				"site b":                 "unknown false the QDevice will decide whether site a keeps quorum",
			},
		},
		{
			name: "the device may be at one site", cluster: clusterOf("a1 a2 b1 b2", 1, "ffsplit"), present: Present{DeviceNear: "a"},
			want: map[string]string{
				"site a": "unknown false the other nodes will keep quorum only if the QDevice survives, " +
					"but its low latency suggests that it is at this site",
				"site b": "yes false the other nodes will keep quorum with 3 of 5 votes, including the QDevice",
			},
		},
		{
			name: "lms with a rival ring", cluster: clusterOf("a1 a2 b1 b2 b3", 1, "lms"),
			present: Present{Absent: a, Apart: a}, faults: "site a is not in the membership",
			want: map[string]string{"node b1": "unknown false the QDevice will decide whether b2 and b3 keep quorum"},
		},
		{
			name: "a port", cluster: clusterOf("a1 a2 a3", 2, ""), present: Present{Down: between(0, []uint32{3}, a)},
			faults: "link 0 is down at a3",
			want:   map[string]string{"link 1": "no true a3 will lose quorum and be fenced; a1 and a2 will keep quorum with 2 of 3 votes"},
		},
		{
			name: "links without an agent", cluster: clusterOf("a1 a2 a3", 2, ""),
			present: Present{Unobserved: slices.Concat(between(0, a[1:], b[:1]), between(1, a[1:], b[:1]))},
			want: map[string]string{
				"link 1":  "unknown false all nodes will keep quorum only if an unmonitored link works",
				"node a1": "yes false the other nodes will keep quorum with 2 of 3 votes",
			},
		},
		{
			name: "pvecm expected", cluster: clusterOf("a1 a2 a3 a4 a5", 1, ""),
			present: Present{Absent: []uint32{4, 5}, Expected: 3, Needed: 2}, faults: "a4 and a5 are down; Corosync expects 3 votes instead of 5",
			want: map[string]string{"node a1": "yes false the other nodes will keep quorum with 2 of 3 votes"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			stakes := map[uint32]Stake{}
			for _, n := range test.cluster.Nodes {
				stakes[n.ID] = Stake{Armed: proxmox.Yes}
			}

			test.cluster.Present = &test.present
			p, err := Stand(test.cluster, stakes)
			if err != nil {
				t.Fatal(err)
			}

			if got := strings.Join(p.Faults, "; "); got != test.faults {
				t.Errorf("faults: %q, want %q", got, test.faults)
			}

			got := map[string]string{}
			for _, f := range p.Next {
				got[f.Name] = fmt.Sprint(f.Now.MayFail, " ", f.Worse, " ", f.Now.Text)
			}
			for name, want := range test.want {
				if got[name] != want {
					t.Errorf("%s:\n got %s\nwant %s", name, got[name], want)
				}
			}
		})
	}
}

// truth is a cluster about which everything is known. It shares no code with the engine or with votequorum: it has
// matrices instead of sets, and its own rules for a majority and for the algorithms of the device.
type truth struct {
	site      []string
	votes     []int
	runs      []bool
	reaches   []bool     // the device's server
	works     [][][]bool // by link, node and node
	algorithm string
}

func (w truth) clone() truth {
	w.runs, w.reaches, w.works = slices.Clone(w.runs), slices.Clone(w.reaches), slices.Clone(w.works)
	for link := range w.works {
		w.works[link] = slices.Clone(w.works[link])
		for i := range w.works[link] {
			w.works[link][i] = slices.Clone(w.works[link][i])
		}
	}

	return w
}

// cut takes a link down between all pairs of nodes that meet a condition in either order.
func (w truth) cut(link int, between func(a, b int) bool) {
	for a := range w.runs {
		for b := range w.runs {
			if between(a, b) || between(b, a) {
				w.works[link][a][b] = false
			}
		}
	}
}

func (w truth) linked(a, b int) bool {
	return a == b || slices.ContainsFunc(w.works, func(link [][]bool) bool { return link[a][b] })
}

// rings returns the sets of running nodes that reach each other, directly or not.
func (w truth) rings() (rings [][]int) {
	placed := make([]bool, len(w.runs))
	for first := range w.runs {
		if placed[first] || !w.runs[first] {
			continue
		}

		ring := []int{first}
		placed[first] = true
		for i := 0; i < len(ring); i++ {
			for other := range w.runs {
				if !placed[other] && w.runs[other] && w.linked(ring[i], other) {
					placed[other] = true
					ring = append(ring, other)
				}
			}
		}
		rings = append(rings, ring)
	}

	return rings
}

// deviceRing returns the ring that the device votes for, or nil.
func (w truth) deviceRing(rings [][]int) []int {
	clients := func(ring []int) int {
		return len(slices.DeleteFunc(slices.Clone(ring), func(n int) bool { return !w.reaches[n] }))
	}

	var best [][]int
	for _, ring := range rings {
		switch {
		case w.algorithm == "", clients(ring) == 0, w.algorithm == "ffsplit" && 2*len(ring) < len(w.runs):
		case best == nil || clients(ring) > clients(best[0]):
			best = [][]int{ring}
		case clients(ring) == clients(best[0]):
			best = append(best, ring)
		}
	}

	switch {
	case len(best) == 0:
		return nil
	case len(best) == 1:
		return best[0]
	}

	// In a draw, ffsplit prefers the lowest node, and lms the lowest of all clients.
	lowest := 0
	for w.algorithm == "lms" && (!w.reaches[lowest] || !w.runs[lowest]) {
		lowest++
	}

	return rings[slices.IndexFunc(rings, func(ring []int) bool { return slices.Contains(ring, lowest) })]
}

// quorum returns for each running node Yes, No, or Unknown if its ring has the votes but cannot settle.
func (w truth) quorum() map[uint32]proxmox.Tri {
	expected := 0
	for _, votes := range w.votes {
		expected += votes
	}
	device := map[string]int{"ffsplit": 1, "lms": expected - 1}[w.algorithm]
	expected += device

	rings := w.rings()
	chosen := w.deviceRing(rings)

	out := map[uint32]proxmox.Tri{}
	for _, ring := range rings {
		votes, settles := 0, true
		for _, a := range ring {
			votes += w.votes[a]
			settles = settles && !slices.ContainsFunc(ring, func(b int) bool { return !w.linked(a, b) })
		}

		for _, n := range ring {
			own := votes
			if w.reaches[n] && slices.Contains(chosen, n) {
				own += device
			}

			switch id := uint32(n + 1); {
			case 2*own <= expected:
				out[id] = proxmox.No
			case settles:
				out[id] = proxmox.Yes
			default:
				out[id] = proxmox.Unknown
			}
		}
	}

	return out
}

// after returns the world after a failure, from its machine-readable fields alone.
func (w truth) after(f *NextFailure) truth {
	w = w.clone()

	switch f.Kind {
	case ElementNode, ElementSite:
		for _, n := range f.Nodes {
			w.runs[n.ID-1] = false
		}
	case ElementLink:
		w.cut(f.Links[0], func(int, int) bool { return true })
	case ElementLine:
		w.cut(f.Links[0], func(a, b int) bool { return w.site[a] == f.Sites[0] && w.site[b] == f.Sites[1] })
	case ElementPort:
		for _, link := range f.Links {
			w.cut(link, func(a, _ int) bool { return a == int(f.Nodes[0].ID-1) })
		}
	case ElementDevice:
		clear(w.reaches)
	}

	return w
}

// generate returns a cluster with up to three faults. If hide is set, the cluster is told only part of the truth, and
// which parts are missing.
func generate(rng *rand.Rand, hide bool) (c Cluster, now, healthy truth) {
	nodes, sites, links := 2+rng.IntN(11), 1+rng.IntN(3), 1+rng.IntN(3)

	var names []string
	for i := range nodes {
		names = append(names, fmt.Sprintf("%c%d", "abc"[rng.IntN(sites)], i+1))
	}

	healthy.algorithm = []string{"", "ffsplit", "lms"}[rng.IntN(3)]
	c = clusterOf(strings.Join(names, " "), links, healthy.algorithm)

	for _, n := range c.Nodes {
		if healthy.algorithm == "" && rng.IntN(8) == 0 {
			c.Quorum.NodeVotes[n.ID] = 2
		}
		healthy.site = append(healthy.site, n.Site)
		healthy.votes = append(healthy.votes, c.Quorum.NodeVotes[n.ID])
	}

	all := slices.Repeat([]bool{true}, nodes)
	healthy.runs, healthy.reaches = all, all
	healthy.works = slices.Repeat([][][]bool{slices.Repeat([][]bool{all}, nodes)}, links)

	if links > 1 && rng.IntN(3) == 0 {
		c.Ports = []Port{{Name: "eno1", Node: uint32(1 + rng.IntN(nodes)), Links: []int{0, 1}}}
	}

	now = healthy.clone()
	for range rng.IntN(4) {
		x, y, link := rng.IntN(nodes), rng.IntN(nodes), rng.IntN(links)

		switch rng.IntN(6) {
		case 0:
			now.runs[x] = false
		case 1:
			now.cut(link, func(a, b int) bool { return a == x && b == y })
		case 2:
			now.cut(link, func(a, _ int) bool { return a == x })
		case 3:
			now.cut(link, func(a, b int) bool { return now.site[a] == now.site[x] && now.site[b] == now.site[y] })
		case 4:
			now.reaches[x] = false
		case 5:
			for n := range now.reaches {
				now.reaches[n] = now.reaches[n] && now.site[n] != now.site[x]
			}
		}
	}

	c.Present = &Present{}
	for a := range nodes {
		id := uint32(a + 1)
		if !now.runs[a] {
			c.Present.Absent = append(c.Present.Absent, id)
		}

		switch {
		case hide && rng.IntN(4) == 0:
			c.Present.DeviceUnknown = append(c.Present.DeviceUnknown, id)
		case !now.reaches[a]:
			c.Present.NoDevice = append(c.Present.NoDevice, id)
		}

		for b := range a {
			// The membership shows that an unobserved pair has some link.
			unobserved := hide && now.linked(a, b) && rng.IntN(10) == 0

			for link := range links {
				pairs := Pairs{Link: link, Node: id, Peers: []uint32{uint32(b + 1)}}
				switch {
				case unobserved:
					c.Present.Unobserved = append(c.Present.Unobserved, pairs)
				case !now.works[link][a][b]:
					c.Present.Down = append(c.Present.Down, pairs)
				}
			}
		}
	}

	return c, now, healthy
}

// TestStandAgainstOracle makes every next failure happen in generated clusters. With all facts, the engine must give
// exactly the oracle's result. With some facts hidden, nothing that it says without a doubt may be wrong.
func TestStandAgainstOracle(t *testing.T) {
	seeds := tier.NewSeries(t, 1000, 1000, 20_000)

	answers := map[proxmox.Tri]int{}
	for _, seed := range seeds {
		hide := seed%2 == 1
		c, now, healthy := generate(rand.New(rand.NewPCG(seed, 1)), hide)

		p, err := Stand(c, nil)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}

		for i := range p.Next {
			f := &p.Next[i]
			answers[f.Now.MayFail]++

			// A cost names only its first doubt, so any may stand for a link that nobody measures.
			said := f.Now
			if said.Doubt != "" && len(c.Present.Unobserved) > 0 {
				said.Doubt = DoubtUnobserved
			}
			if problem := contradiction(&said, now.after(f).quorum(), !hide); problem != "" {
				t.Fatalf("seed %d, %s with %+v: %s\n%+v", seed, f.Name, *c.Present, problem, f.Now)
			}

			// A site of the healthy cluster has its absent nodes, too.
			usual := healthy.after(f)
			for n := range usual.runs {
				usual.runs[n] = usual.runs[n] && (f.Kind != ElementSite || usual.site[n] != f.Sites[0])
			}
			if problem := contradiction(&f.Healthy, usual.quorum(), true); problem != "" {
				t.Fatalf("seed %d, %s when healthy: %s\n%+v", seed, f.Name, problem, f.Healthy)
			}

			if f.Now.MayFail == proxmox.No && f.Healthy.MayFail == proxmox.Yes && !f.Worse || f.Worse && len(p.Faults) == 0 {
				t.Fatalf("seed %d, %s: worse is %v with the faults %q", seed, f.Name, f.Worse, p.Faults)
			}
		}

		if problem := spareContradiction(now, p.SpareNodes, rand.New(rand.NewPCG(seed, 2))); problem != "" {
			t.Fatalf("seed %d with %+v: %s", seed, *c.Present, problem)
		}
	}

	t.Logf("%d states; may fail: %v", len(seeds), answers)
	if answers[proxmox.Unknown] > answers[proxmox.Yes] || answers[proxmox.No] == 0 {
		t.Errorf("the engine decides too little: %v", answers)
	}
}

// contradiction compares a cost with the quorum of each running node. If exact is set, the cost must not be vaguer.
func contradiction(c *Cost, quorum map[uint32]proxmox.Tri, exact bool) string {
	said := map[uint32]proxmox.Tri{}
	for result, nodes := range map[proxmox.Tri][]model.NodeRef{proxmox.Yes: c.Keeps, proxmox.No: c.Loses, proxmox.Unknown: c.Undecided} {
		for _, n := range nodes {
			said[n.ID] = result
		}
	}
	if len(said) != len(quorum) || len(c.Keeps)+len(c.Loses)+len(c.Undecided) != len(quorum) {
		return fmt.Sprintf("it is about %d nodes, but %d run", len(said), len(quorum))
	}

	mayFail := proxmox.Yes
	for id, result := range quorum {
		claimed := said[id] != proxmox.Unknown && c.Doubt != DoubtUnobserved
		if said[id] != result && (exact || claimed) {
			return fmt.Sprintf("the quorum of node %d is %v", id, result)
		}
		if result != proxmox.Yes && mayFail != proxmox.No {
			mayFail = result
		}
	}
	if len(quorum) == 0 {
		mayFail = proxmox.No
	}

	if c.MayFail != mayFail && (exact || c.MayFail != proxmox.Unknown) {
		return fmt.Sprintf("may fail is %v", mayFail)
	}

	return ""
}

// spareContradiction stops as many arbitrary nodes as are said to be spare, and checks that the others keep quorum.
func spareContradiction(w truth, spare int, rng *rand.Rand) string {
	if spare == 0 {
		return ""
	}

	w = w.clone()
	left := spare
	for _, n := range rng.Perm(len(w.runs)) {
		if w.runs[n] && left > 0 {
			w.runs[n] = false
			left--
		}
	}

	for id, result := range w.quorum() {
		if result != proxmox.Yes {
			return fmt.Sprintf("%d nodes are spare, but with only %v the quorum of node %d is %v", spare, w.runs, id, result)
		}
	}

	return ""
}

// BenchmarkStand measures the time from a change to the new standing for 32 nodes at two sites, with three links and a
// quorum device.
func BenchmarkStand(b *testing.B) {
	var names []string
	var north, south []uint32
	for i := range uint32(16) {
		names = append(names, fmt.Sprint("n", i+1))
		north, south = append(north, i+1), append(south, i+17)
	}
	for i := range 16 {
		names = append(names, fmt.Sprint("s", i+1))
	}

	for name, present := range map[string]*Present{
		"healthy": {},
		"faults":  {Absent: []uint32{32}, Apart: []uint32{32}, Down: between(0, north, south), Failing: between(1, north, south), DeviceUnknown: north},
	} {
		b.Run(name, func(b *testing.B) {
			c := clusterOf(strings.Join(names, " "), 3, "ffsplit")
			c.Present = present

			for b.Loop() {
				if _, err := Stand(c, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
