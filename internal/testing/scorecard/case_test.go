package scorecard

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

func TestGenerate(t *testing.T) {
	seen := map[Kind]bool{}

	for seed := range uint64(3000) {
		c := Generate(seed)
		seen[c.Kind] = true

		if !reflect.DeepEqual(c, Generate(seed)) || strings.Contains(c.String(), "\n") {
			t.Fatalf("not repeatable, or not one line: %v", c)
		}
		if c.end()+c.Tail > 12*time.Minute {
			t.Errorf("too long: %v", c)
		}

		for _, f := range c.timeline() {
			overlaps := false
			for k, e := range f.Episodes {
				overlaps = overlaps || e.Length() <= 0 || k > 0 && e.From < f.Episodes[k-1].Until
			}

			if len(f.Episodes) == 0 || overlaps || f.Link >= c.Cluster.Links || int(slices.Max(f.Nodes)) > len(c.Cluster.Nodes()) {
				t.Errorf("%v has the episodes %v", c, f.Episodes)
			}
		}
	}

	if len(seen) != len(makers) {
		t.Errorf("%d of %d kinds were generated", len(seen), len(makers))
	}
}

func TestNetwork(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	b1 := []uint32{3}

	c := Case{Cluster: threeNodes(2), Distance: 5 * ms, Faults: []fault.Fault{
		{What: fault.Loses, Nodes: b1, Link: 0, From: 10 * s, Until: 20 * s, Loss: 1, OneWay: true},
		{What: fault.Silent, Nodes: b1, Link: fault.AllLinks, From: 30 * s, Until: 50 * s, Every: 10 * s, For: s},
		{What: fault.Holds, Nodes: b1, Link: 1, From: 60 * s, Until: 61 * s},
		{What: fault.Queues, Nodes: b1, Link: 0, From: 70 * s, Until: 90 * s, Wait: 300 * ms, AtPort: true},
		{What: fault.Silent, Nodes: b1, Peers: []uint32{2}, Link: 0, From: 100 * s, Until: 110 * s},
	}}
	n := c.network(c.timeline()...)

	for _, x := range []struct {
		from, to uint32
		link     int
		at       time.Duration
		delay    time.Duration
		arrives  bool
	}{
		{3, 1, 0, 9 * s, 5 * ms, true},
		{3, 1, 0, 10 * s, 5 * ms, false},
		{1, 3, 0, 10 * s, 5 * ms, true},
		{3, 1, 1, 10 * s, 5 * ms, true},
		{1, 3, 1, 40500 * ms, 5 * ms, false},
		{1, 2, 1, 40500 * ms, nearby, true},
		{1, 3, 1, 41 * s, 5 * ms, true},
		{2, 3, 1, 60600 * ms, 405 * ms, true},
		{3, 2, 0, 70400 * ms, 105 * ms, true},
		{3, 2, 0, 80 * s, 305 * ms, true},
		{2, 3, 0, 80 * s, 5 * ms, true},
		{2, 3, 0, 100 * s, 5 * ms, false},
		{1, 3, 0, 100 * s, 5 * ms, true},
	} {
		if delay, arrives := n.Deliver(x.from, x.to, x.link, x.at, rand.New(rand.NewPCG(1, 1))); delay != x.delay || arrives != x.arrives {
			t.Errorf("%+v: got %v and %v", x, delay, arrives)
		}
	}
}

// TestModelRate: leaving out the pauses between gaps must not change what a gap costs.
func TestModelRate(t *testing.T) {
	c := Case{Cluster: threeNodes(1), Faults: []fault.Fault{
		{What: fault.Silent, Nodes: []uint32{3}, Link: fault.AllLinks, Every: 6 * time.Minute, For: 3500 * time.Millisecond},
	}}

	if rate, _, err := modelRate(c, nil); err != nil || math.Abs(rate.PerHour-10) > 1 {
		t.Errorf("ten gaps an hour that outlast the token cost %v, %v", rate.PerHour, err)
	}
	if rate, _, err := modelRate(c, []string{"totem.token=30000", "totem.interface.*.knet_ping_interval=200"}); err != nil || rate.PerHour > 0 {
		t.Errorf("with a long token they cost %v, %v", rate.PerHour, err)
	}
}
