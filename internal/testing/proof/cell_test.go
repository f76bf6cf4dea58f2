//go:build linux

// Package proof compares the models, the agents and the commands with real Corosync daemons. It has only tests. make
// nightly runs a sample of each series, NIGHTLY=SEED all of it. go test -v prints the tables, -artifacts
// keeps the logs.
package proof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
)

// cell is an experiment: something that happens to a real cluster of two sites, a and b, and the expected result.
type cell struct {
	name    string
	nodes   [2]int        // at a and b; zero: 3 and 2
	links   int           // 0: 1
	token   time.Duration // as configured, without a coefficient; 0: as pvecm configures it
	guests  int           // on each node
	lasts   time.Duration // after this time the rules end
	rules   []impair.Rule // their time windows start with the cell
	do      func(ctx context.Context, b *bench) error
	prepare func(ctx context.Context, b *bench) error // TestFaults: called before the start
	want    map[string]string                         // TestFaults: cause of each incident, by its key
	names   string                                    // TestFaults: a text that the report of an agent must have 10 s after the start
	or      map[string]string                         // the other valid result, which is possible if the fault hits a heartbeat; nil: none
}

// spec returns the cluster. The sites are 5 ms apart in each direction, and each node sends one message a second, as
// pmxcfs does.
func (c cell) spec() lab.Spec {
	nodes := c.nodes
	if nodes == [2]int{} {
		nodes = [2]int{3, 2}
	}
	s := lab.Spec{
		Sites: []lab.Site{{Name: "a", Nodes: nodes[0]}, {Name: "b", Nodes: nodes[1]}}, Links: max(1, c.links), Load: true, Guests: c.guests,
		Rules: []impair.Rule{
			{Name: "path", From: []string{"a"}, To: []string{"b"}, Both: true, Delay: 5 * time.Millisecond, Jitter: time.Millisecond},
			{Name: "inside a", From: []string{"a"}, To: []string{"a"}, Delay: 100 * time.Microsecond},
			{Name: "inside b", From: []string{"b"}, To: []string{"b"}, Delay: 100 * time.Microsecond},
		},
	}
	if c.token > 0 {
		s.Totem = []lab.Option{{Key: "token_coefficient", Value: "0"}, {Key: "token", Value: fmt.Sprint(c.token.Milliseconds())}}
	}
	return s
}

// tapped returns the cluster without encryption, so that the hub sees its tokens.
func (c cell) tapped(seed uint64) lab.Spec {
	s := c.spec()
	s.Seed, s.Totem = seed, append(s.Totem, lab.Option{Key: "secauth", Value: "off"})
	return s
}

// from returns the rules of the cell for a start at an instant.
func (c cell) from(begin impair.Instant) []impair.Rule {
	rules := slices.Clone(c.rules)
	for i := range rules {
		r := &rules[i]
		r.Name = fmt.Sprintf("%s %d", c.name, i)
		r.Start += begin
		r.End = begin + cmp.Or(r.End, impair.Instant(c.lasts))
	}
	return rules
}

// cuts reports whether the cell interrupts a path completely.
func (c cell) cuts() bool { return len(c.rules) > 0 && c.rules[0].Blackout }

// named returns the experiment with this name for a cluster with the given effective token.
func (c cell) named(name string, token time.Duration) (cell, error) {
	for _, x := range c.cells(token) {
		if x.name == name {
			return x, nil
		}
	}
	return c, fmt.Errorf("no cell %q", name)
}

// cluster describes the cluster.
func (c cell) cluster() string {
	token := "default"
	if c.token > 0 {
		token = fmt.Sprint(c.token.Milliseconds())
	}
	return fmt.Sprintf("%d+%d nodes, %d links, token %s", c.nodes[0], c.nodes[1], c.links, token)
}

// steadyLoss is the cell for the agents' forecast, which covers their whole record and is renewed every two minutes. So it is long, and runs first.
const (
	steadyLoss  = "steady loss"
	steadyRatio = 0.03
	steadyTime  = 7 * time.Minute
)

// cells returns the experiments for a cluster with the given effective token: losses, blackouts, and failures of one of
// two links.
func (c cell) cells(token time.Duration) []cell {
	var list []cell
	add := func(name string, lasts time.Duration, rules ...impair.Rule) {
		c.name, c.lasts, c.rules = name, lasts, rules
		list = append(list, c)
	}
	tokens := func(n float64) time.Duration { return time.Duration(n * float64(token)).Round(time.Millisecond) }
	cut := func(from, lasts time.Duration, links ...int) impair.Rule {
		return between(impair.Rule{Blackout: true, Links: links, Start: impair.Instant(from), End: impair.Instant(from + lasts)})[0]
	}
	add(steadyLoss, steadyTime, between(impair.Rule{Loss: steadyRatio})...)
	for _, percent := range []float64{1, 3, 10, 20, 30} {
		add(fmt.Sprintf("loss %g %%", percent), 90*time.Second, between(impair.Rule{Loss: percent / 100})...)
	}
	dead := tokens(3)
	add("the path dies", dead, cut(0, dead))
	if c.links < 2 {
		for _, n := range []float64{0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5} {
			add(fmt.Sprintf("cut for %.2f T", n), tokens(n), cut(0, tokens(n)))
		}
		return list
	}
	add("cut for 0.60 T", tokens(0.6), cut(0, tokens(0.6)))
	add("link 0 dies", dead, cut(0, dead, 0))
	add("link 1 dies", dead, cut(0, dead, 1))
	add("link 0 dies, link 1 for 0.25 T", dead, cut(0, dead, 0), cut(tokens(1.5), tokens(0.25), 1))
	for _, wait := range []time.Duration{2 * time.Second, 4 * time.Second, 7 * time.Second} {
		again := tokens(0.75) + 3*tokens(0.32) + wait // knet takes the link up again after three of its pongs
		add(fmt.Sprintf("link 0 flaps, and dies %v later", wait), again+dead, cut(0, tokens(0.75), 0), cut(again, dead, 0))
	}
	return list
}
