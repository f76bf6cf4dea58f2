package agent_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRestarts: agents are killed and restarted at any point of a fault. In the end every node has one incident with the same key, and it is over.
func TestRestarts(t *testing.T) {
	tier.Nightly(t)

	// The kills can hide a fault from all agents, or leave a stale bulletin that looks like a second one.
	const missRate = 0.07

	faults := slices.DeleteFunc(faultTests(), func(f faultTest) bool { return f.end == nil || len(f.want) != 1 || f.lasts < 10*time.Second })
	seeds := tier.Series(t, 0, 0, 30)

	var misses atomic.Int32
	t.Run("seed", func(t *testing.T) {
		for _, seed := range seeds {
			random := rand.New(rand.NewPCG(seed, 7))
			fault := faults[random.IntN(len(faults))]

			t.Run(fmt.Sprintf("%d %s", seed, fault.name), func(sub *testing.T) {
				restarts(sub, random, fault, func(story string) {
					misses.Add(1)
					t.Logf("wrong: %s\n%s", sub.Name(), story) // The log of a subtest that passes is not shown.
				})
			})
		}
	})

	if most := tier.MostMisses(len(seeds), missRate); int(misses.Load()) > most {
		t.Errorf("%d of %d cases are wrong, and chance explains %d", misses.Load(), len(seeds), most)
	}
}

// restarts plays one case. It calls wrong with its story if the nodes do not have exactly the one incident.
func restarts(t *testing.T, random *rand.Rand, fault faultTest, wrong func(story string)) {
	type step struct {
		at   time.Duration
		what string
		do   func(c *cluster)
	}
	steps := []step{{0, "the fault begins", fault.begin}, {fault.lasts, "the fault ends", fault.end}}
	for _, i := range random.Perm(5)[:1+random.IntN(5)] {
		name := []string{"a1", "a2", "b1", "b2", "w1"}[i]
		from := time.Duration(random.Int64N(int64(fault.lasts + 20*time.Second)))
		to := from + 2*time.Second + time.Duration(random.Int64N(int64(20*time.Second)))
		steps = append(steps, step{from, name + " is killed", func(c *cluster) { c.kill(c.nodes[name]) }},
			step{to, name + " starts", func(c *cluster) {
				c.nodes[name].rebuild()
				c.start(c.nodes[name])
			}})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return int(a.at - b.at) })
	prepare := func(c *cluster) {
		for name, n := range c.nodes {
			n.config.Settings.Sites = siteOf
			n.config.StateDir = filepath.Join(c.dir, name)
			n.rebuild()
		}
	}
	inPreparedBubble(t, fault.links, prepare, func(c *cluster) {
		c.pass(15 * time.Second) // until all have written the state of the others
		began := time.Now()
		for _, s := range steps {
			c.pass(s.at - time.Since(began))
			s.do(c)
		}
		c.pass(5 * time.Second)
		for range 20 {
			if !slices.ContainsFunc([]string{"a1", "a2", "b1", "b2", "w1"}, func(name string) bool { return len(c.nodes[name].Report().Incidents) > 0 }) {
				break
			}
			c.pass(30 * time.Second)
		}
		var key string
		var story strings.Builder
		for name, n := range c.nodes {
			rep := n.Report()
			all := fault.faultsOf(rep)
			// If an agent of the place was dead when the incident opened, the key can describe a part of the place.
			ok := len(all) == 1 && (fault.want[all[0].Key] != "" || fault.want[all[0].Place.Key()] != "") && !all[0].Ended.IsZero()
			if ok && key == "" {
				key = all[0].Key
			}
			if !ok || all[0].Key != key {
				fmt.Fprintf(&story, "%s: want %v, over, with the same key on all nodes\n%s", name, fault.want, timelines(rep))
			}
		}
		if story.Len() > 0 {
			for _, s := range steps {
				fmt.Fprintf(&story, "%6.2f %s\n", s.at.Seconds(), s.what)
			}
			wrong(story.String())
		}
	})
}

// kill ends a node's agent like SIGKILL: without a last bulletin, and without writing anything.
func (c *cluster) kill(n *node) {
	stored, _ := os.ReadFile(incidentsFile(n))
	n.Mute()
	n.stop()
	if err := <-n.ended; err != nil {
		c.t.Error(err)
	}
	c.restore(n, stored)
}

func incidentsFile(n *node) string { return filepath.Join(n.config.StateDir, "incidents.json") }

// restore puts back an earlier content of a node's incidents.json; nil: there was no such file.
func (c *cluster) restore(n *node, stored []byte) {
	if stored == nil {
		_ = os.Remove(incidentsFile(n))
	} else if err := os.WriteFile(incidentsFile(n), stored, 0o600); err != nil {
		c.t.Error(err)
	}
}

// halt stops the agents of some nodes in order.
func (c *cluster) halt(names ...string) {
	for _, name := range names {
		n := c.nodes[name]
		n.stop()
		if err := <-n.ended; err != nil {
			c.t.Error(err)
		}
	}
}

// revive starts new agents on nodes whose agents have ended.
func (c *cluster) revive(names ...string) {
	for _, name := range names {
		c.nodes[name].rebuild()
		c.start(c.nodes[name])
	}
}

// expect checks the keys and statuses of all messages so far.
func (p *pager) expect(t *testing.T, want ...string) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.EqualFunc(p.got, want, func(got, want string) bool { return strings.Contains(got, " "+want+" ") }) {
		t.Errorf("messages %q, want %q", p.got, want)
	}
}

// TestRestartsAfterTheEnd: an agent that missed the end of an incident does not bring it back, and repeats no message.
func TestRestartsAfterTheEnd(t *testing.T) {
	tier.Nightly(t)

	for _, away := range tier.Sample(t, 1, []time.Duration{0, 62 * time.Minute}) {
		t.Run(away.String(), func(t *testing.T) {
			pagedCluster(t, 1, func(c *cluster, p *pager) {
				c.cut("a1 a2 w1", "b1 b2", 0, true)
				c.pass(15 * time.Second)
				c.halt("b2")
				c.cut("a1 a2 w1", "b1 b2", 0, false)
				c.pass(100 * time.Second)
				if away > 0 { // without agents, virtual time passes faster
					c.halt("a1", "a2", "b1", "w1")
					c.pass(away)
					c.revive("a1", "a2", "b1", "w1")
					c.pass(10 * time.Second)
				}
				c.revive("b2")
				c.pass(90 * time.Second)
				p.expect(t, "3,4 firing new", "3,4 firing new", "3,4 firing repeat", "3,4 firing repeat", "3,4 firing update", "3,4 resolved")
				for name, n := range c.nodes {
					if r := n.Report(); len(r.Incidents) != 0 || len(r.Past) != 1 {
						t.Errorf("%s:\n%s", name, timelines(r))
					}
				}
			})
		})
	}
}

// TestRestartsWithoutConfig: a run without corosync.conf leaves the stored incidents as they are.
func TestRestartsWithoutConfig(t *testing.T) {
	tier.Long(t)

	pagedCluster(t, 1, func(c *cluster, p *pager) {
		c.cut("a1 a2 b1 w1", "b2", 0, true)
		c.pass(15 * time.Second)
		for _, err := range []error{errors.New("input/output error"), nil} {
			c.halt("b2")
			c.nodes["b2"].err = err
			c.revive("b2")
			c.pass(10 * time.Second)
		}
		p.expect(t, "4 firing new", "4 firing new", "4 firing repeat", "4 firing repeat")
		if r := c.nodes["b2"].Report(); len(r.Incidents) != 1 || r.At.Sub(r.Incidents[0].Since) < 30*time.Second {
			t.Error(timelines(r))
		}
	})
}

// TestRestartsWithoutState: agents that start during a split without any state report it as if they had seen it begin.
func TestRestartsWithoutState(t *testing.T) {
	tier.Long(t)

	for _, fresh := range tier.Sample(t, 1, []string{"b1 b2", "a1 a2 b1 b2 w1"}) {
		t.Run(fresh, func(t *testing.T) {
			pagedCluster(t, 1, func(c *cluster, p *pager) {
				names := strings.Fields(fresh)
				c.halt(names...)
				for _, name := range names {
					c.nodes[name].config.StateDir += "-new"
				}
				c.cut("a1 a2 w1", "b1 b2", 0, true)
				c.pass(15 * time.Second)
				c.revive(names...)
				c.pass(15 * time.Second)

				// Only an agent that has seen the cut begin has a result to add to its first message.
				want := []string{"3,4 firing new", "3,4 firing new"}
				if !slices.Contains(names, "a1") {
					want = slices.Insert(want, 1, "3,4 firing repeat")
				}
				p.expect(t, want...)
				c.cut("a1 a2 w1", "b1 b2", 0, false)
				c.pass(100 * time.Second)
				p.expect(t, append(want, "3,4 firing update", "3,4 resolved")...)
				for name, n := range c.nodes {
					if r := n.Report(); len(r.Incidents) != 0 || len(r.Past) != 1 || r.Past[0].Cause != incident.Cut {
						t.Errorf("%s:\n%s", name, timelines(r))
					}
				}
			})
		})
	}
}

// TestSilenceIsStored: a silence that replaces another one is written at once.
func TestSilenceIsStored(t *testing.T) {
	pagedCluster(t, 1, func(c *cluster, _ *pager) {
		n := c.nodes["a1"]
		for _, reason := range []string{"new switch", "new cables"} {
			n.Silence(time.Hour, reason)
			c.pass(2 * time.Second)
			if text, err := os.ReadFile(filepath.Join(n.config.StateDir, "incidents.json")); !strings.Contains(string(text), reason) {
				t.Errorf("%q is not stored: %v", reason, err)
			}
		}
	})
}

// TestSecondAgentTakesOver: when the first agent of a node ends, a second one continues its incidents, and adds none about
// its own wait. It tries the control socket and the ports at different moments.
func TestSecondAgentTakesOver(t *testing.T) {
	tier.Long(t)

	pagedCluster(t, 2, func(c *cluster, _ *pager) {
		first := c.nodes["a2"]
		second := &node{id: first.id, host: first.host, config: first.config}
		second.rebuild()
		c.start(second)
		c.pass(300 * time.Millisecond)
		second.SetRival(true)

		c.cut("a1 a2 w1", "b1 b2", 0, true)
		c.pass(20 * time.Second)

		c.halt("a2")
		second.SetRival(false)
		c.nodes["a2"] = second
		c.pass(20 * time.Second)

		c.expectOnlyWarning("3,4@0")
	})
}

// TestAgentStopsWhileLinkIsDown: nobody probes the node's other link then, but knet still uses it.
func TestAgentStopsWhileLinkIsDown(t *testing.T) {
	tier.Long(t)

	pagedCluster(t, 2, func(c *cluster, _ *pager) {
		c.cut("a1 a2 w1", "b1 b2", 0, true)
		c.pass(10 * time.Second)

		c.halt("a2")
		c.pass(10 * time.Second)
		c.revive("a2")
		c.pass(5 * time.Second)

		c.expectOnlyWarning("3,4@0")
	})
}

// expectOnlyWarning checks that every node has one incident, which was never critical.
func (c *cluster) expectOnlyWarning(key string) {
	c.t.Helper()

	for name, n := range c.nodes {
		if r := n.Report(); len(r.Incidents) != 1 || r.Incidents[0].Key != key || r.Incidents[0].Worst != incident.Warning {
			c.t.Errorf("%s:\n%s", name, timelines(r))
		}
	}
}
