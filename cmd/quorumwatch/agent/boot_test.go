package agent_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRestartsOfNodes: nodes go down, and boot one after the other. That is an incident only if one was lost, or has to wait long for quorum.
func TestRestartsOfNodes(t *testing.T) {
	tier.Long(t)

	for _, tt := range tier.Sample(t, 1, []struct {
		name  string
		nodes string
		clean bool  // they are shut down
		cut   bool  // they are cut off first
		waits []int // seconds after the boot of each
		want  []string
	}{
		{name: "power failure", nodes: everyNode, waits: []int{4, 4, 4, 45, 10}},
		{name: "power failure, slow boot", nodes: everyNode, waits: []int{45, 45, 15, 15, 70}, want: []string{
			"1 firing new", // a1 is alone. That a2 finds no quorum either is no news.
			"1 firing update", "1 resolved",
		}},
		{name: "fenced cluster", nodes: everyNode, cut: true, waits: []int{4, 10, 4, 20, 540}, want: []string{
			"firing new", "firing new", "firing new", "firing new", "firing new", // Each node was alone,
			"firing repeat", "firing repeat", "firing repeat", "firing repeat", "firing repeat", // and had no quorum.
			"firing update",                                            // They have it again.
			"resolved", "resolved", "resolved", "resolved", "resolved", // The limit on messages holds some of them back.
		}},
		{name: "reboot of a site", nodes: "b1 b2", clean: true, waits: []int{10, 15}},
		{name: "fenced site", nodes: "b1 b2", cut: true, waits: []int{20, 90}, want: []string{
			"3,4 firing new", "3,4 firing new", "3,4 firing repeat", "3,4 firing repeat", "3,4 firing update", "3,4 resolved",
		}},
	}) {
		t.Run(tt.name, func(t *testing.T) {
			pagedCluster(t, 1, func(c *cluster, p *pager) {
				down := strings.Fields(tt.nodes)
				up := strings.Join(slices.DeleteFunc(strings.Fields(everyNode), func(name string) bool { return slices.Contains(down, name) }), " ")
				c.pass(2 * time.Second) // until the state is written
				if tt.cut {
					c.cut(tt.nodes, cmp.Or(up, everyNode), 0, true)
					c.pass(20 * time.Second)
				}
				for _, name := range down {
					n := c.nodes[name]
					if tt.clean {
						c.driver.Do(func(s *sim.Cluster) { s.StopDaemon(n.id) })
						c.pass(2 * time.Second)
					}
					c.powerOff(name, false)
				}
				c.pass(30 * time.Second)
				for i, name := range down {
					up += " " + name
					c.cut(name, up, 0, false)
					c.driver.Do(func(s *sim.Cluster) { s.StartDaemon(c.nodes[name].id) })
					c.revive(name)
					c.pass(time.Duration(tt.waits[i]) * time.Second)
				}
				p.expect(t, tt.want...)
				for name, n := range c.nodes {
					r := n.Report()
					if len(r.Incidents) > 0 || len(r.Past) > min(1, len(tt.want)) || len(r.Past) > 0 && r.Past[0].Cause != incident.Cut {
						t.Errorf("%s:\n%s", name, timelines(r))
					}
				}
			})
		})
	}
}

// TestColdStarts: the whole cluster is shut down or loses its power, and the nodes boot within some seconds of each
// other. As on a real node, each agent starts before its Corosync. No incident opens.
func TestColdStarts(t *testing.T) {
	tier.Long(t)

	for _, seed := range tier.Series(t, 1, 2, 30) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 7))
			upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }
			shuffled := func() []string {
				names := strings.Fields(everyNode)
				random.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
				return names
			}

			pagedCluster(t, 1+int(seed/2%2), func(c *cluster, p *pager) {
				c.pass(2 * time.Second) // until the state is written
				clean := seed%2 == 0
				for i, name := range shuffled() {
					if clean && i < 2 { // The others stop together: a node that is left without quorum is an incident.
						c.driver.Do(func(s *sim.Cluster) { s.StopDaemon(c.nodes[name].id) })
						c.pass(time.Second)
					}
					c.powerOff(name, clean)
				}
				c.pass(30 * time.Second)

				up := ""
				for _, name := range shuffled() {
					up += " " + name
					for link := range c.conf.Links {
						c.cut(name, up, link, false)
					}
					c.revive(name)
					time.AfterFunc(upTo(4*time.Second), func() {
						c.driver.Do(func(s *sim.Cluster) { s.StartDaemon(c.nodes[name].id) })
					})
					c.pass(time.Duration(random.IntN(2)) * upTo(10*time.Second))
				}
				c.pass(20 * time.Second)

				p.expect(t)
				for name, n := range c.nodes {
					if r := n.Report(); len(r.Incidents)+len(r.Past) > 0 {
						t.Errorf("%s:\n%s", name, timelines(r))
					}
				}
			})
		})
	}
}

// powerOff switches a node off. Its agent stores its state only if it is stopped cleanly.
func (c *cluster) powerOff(name string, clean bool) {
	n := c.nodes[name]
	if clean {
		c.halt(name)
	}

	c.driver.Do(func(s *sim.Cluster) { s.PowerOff(n.id) })
	for link := range c.conf.Links {
		c.cut(name, everyNode, link, true)
	}
	if !clean {
		c.kill(n)
	}
}
