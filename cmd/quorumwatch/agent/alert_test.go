package agent_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// pager receives the messages of all nodes.
type pager struct {
	mu   sync.Mutex
	got  []string // "from key status reason"
	when []time.Time
}

func (p *pager) len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.got)
}

// from connects a node to the pager.
type from struct {
	*pager
	node string
}

func (from) String() string { return "webhook pager" }

func (f from) Notify(_ context.Context, n alerts.Notification) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.got = append(f.got, fmt.Sprint(f.node, " ", strings.TrimPrefix(n.Key, n.Report.Cluster.Name+"/"), " ", n.Status, " ", n.Reason, " for ", len(n.Side)))
	f.when = append(f.when, time.Now())
	return "", nil
}

// pagedCluster runs body with five agents that notify one pager.
func pagedCluster(t *testing.T, links int, body func(c *cluster, p *pager)) {
	p := &pager{}
	inPreparedBubble(t, links, func(c *cluster) {
		for name, n := range c.nodes {
			n.config.Settings.Sites = siteOf
			n.config.StateDir = c.dir + "/" + name
			n.config.Settings.Receivers = []alerts.Config{{Notifier: from{p, name}, SendResolved: true}}
			n.rebuild()
		}
	}, func(c *cluster) { body(c, p) })
}

// TestSiteCutNotifiesAtOnce: the first message is sent within a second after the incident becomes critical, long before the membership changes. Each
// side sends one and then its result, and one of them the all-clear and the end.
func TestSiteCutNotifiesAtOnce(t *testing.T) {
	tier.Long(t)

	for run := range tier.Pick(t, 1, 1, 10) {
		t.Run(strconv.Itoa(run), func(t *testing.T) {
			pagedCluster(t, 1, func(c *cluster, p *pager) {
				c.pass(time.Duration(run) * 37 * time.Millisecond)
				var critical time.Time
				c.cut("a1 a2 w1", "b1 b2", 0, true)
				c.watch(4*time.Second, func(_ string, r *checker.Report) {
					if critical.IsZero() && slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Severity == checker.Critical }) {
						critical = r.At
					}
				})
				c.pass(20 * time.Second)
				slices.Sort(p.got)
				if want := []string{
					"a1 3,4 firing new for 3", "a1 3,4 firing repeat for 3", "b1 3,4 firing new for 2", "b1 3,4 firing repeat for 2",
				}; !slices.Equal(p.got, want) || p.when[0].Sub(critical) > time.Second {
					t.Errorf("%q at %v, want %q within a second of %v, when the incident became critical", p.got, p.when, want, critical)
				}
				if run > 0 {
					return
				}
				c.cut("a1 a2 w1", "b1 b2", 0, false)
				c.pass(5 * time.Minute)
				if p.len() != 6 || !strings.Contains(p.got[4], "3,4 firing update") || !strings.Contains(p.got[5], "3,4 resolved over") {
					t.Errorf("after the end: %q", p.got)
					for _, n := range []string{"a1", "b1"} {
						r := c.nodes[n].Report()
						t.Errorf("%s open %d past %d\n%s", n, len(r.Incidents), len(r.Past), timelines(r))
					}
				}
			})
		})
	}
}

// TestReload: a new receiver gets all open incidents, the others continue.
func TestReload(t *testing.T) {
	pagedCluster(t, 1, func(c *cluster, p *pager) {
		c.cut("a1 a2 w1", "b1 b2", 0, true)
		c.pass(20 * time.Second)
		second := &pager{}
		for name, n := range c.nodes {
			s := n.Settings()
			s.Receivers = append(slices.Clone(s.Receivers), alerts.Config{Notifier: other{from{second, name}}, SendResolved: true})
			n.Reload(s)
		}
		c.pass(5 * time.Second)
		if p.len() != 4 || second.len() != 2 {
			t.Errorf("%q, and the new one %q; want warning and result from each side, and one message for the new one", p.got, second.got)
		}
	})
}

// other is a second receiver: from with another name.
type other struct{ from }

func (other) String() string { return "webhook other" }

// TestNoMessage: planned work notifies no one.
func TestNoMessage(t *testing.T) {
	tier.Nightly(t)

	stop := func(n *node) {
		n.stop()
		if err := <-n.ended; err != nil {
			t.Error(err)
		}
	}
	names := []string{"a1", "b1", "a2", "b2", "w1"}
	tests := map[string]func(c *cluster){
		"a rolling upgrade of the agents": func(c *cluster) {
			for _, name := range names {
				n := c.nodes[name]
				stop(n)
				c.pass(3 * time.Second)
				n.rebuild()
				c.start(n)
				c.pass(20 * time.Second)
			}
		},
		"a first installation, node by node": func(c *cluster) {
			for _, name := range names {
				stop(c.nodes[name])
				if err := os.RemoveAll(c.nodes[name].config.StateDir); err != nil {
					t.Error(err)
				}
			}
			for _, name := range names {
				c.pass(time.Minute)
				c.nodes[name].rebuild()
				c.start(c.nodes[name])
			}
		},
		"planned reboots, one by one": func(c *cluster) {
			for _, name := range names {
				n := c.nodes[name]
				stop(n)
				c.driver.Do(func(s *sim.Cluster) { s.StopDaemon(n.id) })
				c.pass(time.Second)
				others := strings.ReplaceAll(strings.Join(names, " "), name, "")
				c.cut(name, others, 0, true)
				c.pass(time.Minute)
				c.cut(name, others, 0, false)
				c.driver.Do(func(s *sim.Cluster) { s.StartDaemon(n.id) })
				n.rebuild()
				c.start(n)
				c.pass(30 * time.Second)
			}
		},
		"a power loss during a silence": func(c *cluster) {
			c.nodes["a2"].Silence(time.Hour, "rack 3")
			c.pass(2 * time.Second)
			for name, n := range c.nodes {
				if s := n.Report().Silence; s == nil || s.Reason != "rack 3" || s.Left.Duration() < 59*time.Minute {
					t.Errorf("%s: silence %+v", name, s)
				}
			}
			c.driver.Do(func(s *sim.Cluster) { s.PowerOff(3) })
			c.cut("a1 a2 b2 w1", "b1", 0, true)
			stop(c.nodes["b1"])
			c.pass(20 * time.Second)
			c.nodes["b1"].rebuild()
			c.start(c.nodes["b1"]) // to be stopped at the end
		},
	}
	for name, act := range tests {
		t.Run(name, func(t *testing.T) {
			pagedCluster(t, 1, func(c *cluster, p *pager) {
				act(c)
				c.pass(90 * time.Second)
				if p.len() > 0 {
					t.Errorf("%q\n%s", p.got, timelines(c.nodes["a1"].Report()))
				}
			})
		})
	}
}

// TestQuorumLossBreaksASilence: nodes that are about to reset themselves send a message during a silence. Nodes with quorum do not.
func TestQuorumLossBreaksASilence(t *testing.T) {
	tier.Long(t)

	pagedCluster(t, 1, func(c *cluster, p *pager) {
		c.nodes["a2"].Silence(time.Hour, "new switch")
		c.pass(2 * time.Second)
		c.cut("a1 a2 w1", "b1 b2", 0, true)
		c.pass(30 * time.Second)
		if want := []string{"b1 3,4 firing new for 2"}; !slices.Equal(p.got, want) {
			t.Errorf("%q, want %q", p.got, want)
		}
		c.nodes["a1"].Silence(0, "")
		c.pass(5 * time.Second)
		if want := []string{"b1 3,4 firing new for 2", "a1 3,4 firing new for 3"}; !slices.Equal(p.got, want) {
			t.Errorf("after the silence: %q, want %q", p.got, want)
		}
	})
}
