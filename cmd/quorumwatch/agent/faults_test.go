package agent_test

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// faultTest is a fault in a cluster of five nodes, and the incidents that every node must have.
type faultTest struct {
	name  string
	links int
	begin func(c *cluster)
	lasts time.Duration
	end   func(c *cluster)  // nil: it lasts
	want  map[string]string // cause by key
	noted bool              // want includes faults that are only noted
	blind map[string]string // the same where no sites are known, if it is another
	worst checker.Severity  // of any; 0: not looked at
	says  string            // in the title of an incident on every node
	quick bool              // one of the few that -short keeps

	// byChance is a second fault, which gets an incident only if the first one costs a token just then.
	byChance map[string]string
}

const everyNode = "a1 a2 b1 b2 w1"

var siteOf = map[string]string{"a1": "a", "a2": "a", "b1": "b", "b2": "b", "w1": "w"}

// between sets the paths between two groups of nodes, in both directions; all others are healthy.
func between(as, bs string, l simnet.Link) func(c *cluster) {
	return func(c *cluster) {
		bad := map[direction]bool{}
		for a := range strings.FieldsSeq(as) {
			for b := range strings.FieldsSeq(bs) {
				for link := range 3 {
					bad[direction{c.nodes[a].id, c.nodes[b].id, link}] = true
					bad[direction{c.nodes[b].id, c.nodes[a].id, link}] = true
				}
			}
		}
		c.setWeather(func(d direction) simnet.Link {
			if !bad[d] {
				return simnet.Link{Delay: oneWay}
			}
			l := l
			l.Delay += oneWay
			return l
		})
	}
}

// equalCost selects the flows that take the same of four equal-cost paths as those between two equal ports.
func equalCost(port uint16) func(from, to uint16) bool {
	return func(from, to uint16) bool { return (from+to)%4 == 2*port%4 }
}

func calm(c *cluster) { c.setWeather(nil) }

func cutLink(as, bs string, dead bool, links ...int) func(c *cluster) {
	return func(c *cluster) {
		for _, l := range links {
			c.cut(as, bs, l, dead)
		}
	}
}

// cutSites cuts link 0 between all sites.
func cutSites(dead bool) func(c *cluster) {
	return func(c *cluster) {
		c.cut("a1 a2", "b1 b2 w1", 0, dead)
		c.cut("b1 b2", "w1", 0, dead)
	}
}

func faultTests() []faultTest {
	return []faultTest{
		{name: "nothing", links: 1, begin: func(*cluster) {}, lasts: 2 * time.Minute, want: map[string]string{}},
		{name: "a site is cut off", quick: true, links: 1, begin: cutLink("a1 a2 w1", "b1 b2", true, 0), lasts: 20 * time.Second, end: cutLink("a1 a2 w1", "b1 b2", false, 0), want: map[string]string{"3,4": "cut"}, worst: checker.Critical},
		{name: "the line between two of three sites is cut", links: 1, begin: cutLink("a1 a2", "b1 b2", true, 0), lasts: 20 * time.Second, end: cutLink("a1 a2", "b1 b2", false, 0), want: map[string]string{"3,4": "cut"}},
		{name: "a node is cut off", links: 1, begin: cutLink("a1 a2 b1 w1", "b2", true, 0), lasts: 20 * time.Second, end: cutLink("a1 a2 b1 w1", "b2", false, 0), want: map[string]string{"4": "cut"}, worst: checker.Critical},
		{name: "a path blinks, and then a node is cut off", quick: true, links: 1, begin: func(c *cluster) {
			c.cut("b1", "b2", 0, true)
			c.pass(120 * time.Millisecond)
			c.cut("b1", "b2", 0, false)
			c.pass(780 * time.Millisecond)
			c.cut("a1 b1 b2 w1", "a2", 0, true)
		}, lasts: 20 * time.Second, end: cutLink("a1 b1 b2 w1", "a2", false, 0), want: map[string]string{"2": "cut"}, worst: checker.Critical},
		{name: "a blink", quick: true, links: 1, begin: cutLink("a1 a2 w1", "b1 b2", true, 0), lasts: 150 * time.Millisecond, end: cutLink("a1 a2 w1", "b1 b2", false, 0), want: map[string]string{}},
		{name: "one link of two goes dark", quick: true, links: 2, begin: cutLink("a1 a2 w1", "b1 b2", true, 0), lasts: 20 * time.Second, end: cutLink("a1 a2 w1", "b1 b2", false, 0), want: map[string]string{"3,4@0": "cut"}, worst: checker.Warning},
		{name: "both links go dark", links: 2, begin: cutLink("a1 a2 w1", "b1 b2", true, 0, 1), lasts: 20 * time.Second, end: cutLink("a1 a2 w1", "b1 b2", false, 0, 1), want: map[string]string{"3,4": "cut"}, worst: checker.Critical},
		{name: "switch of one link dies", quick: true, links: 2, begin: cutLink(everyNode, everyNode, true, 0), lasts: 20 * time.Second, end: cutLink(everyNode, everyNode, false, 0), want: map[string]string{"1-5@0": "cut"}, worst: checker.Warning},
		{name: "switch of the only link dies", links: 1, begin: cutLink(everyNode, everyNode, true, 0), lasts: 20 * time.Second, end: cutLink(everyNode, everyNode, false, 0), want: map[string]string{"1-5": "cut"}, worst: checker.Critical},
		{name: "switch of the only link stops for 1.3 s", links: 1, begin: cutLink(everyNode, everyNode, true, 0), lasts: 1300 * time.Millisecond, end: cutLink(everyNode, everyNode, false, 0), want: map[string]string{"1-5": "cut"}},
		{name: "switch of the only link loses 10 %", links: 1, begin: between(everyNode, everyNode, simnet.Link{Loss: 0.1}), lasts: 30 * time.Second, end: calm, want: map[string]string{"1-5": "loss"}},
		{name: "switch drops large packets", links: 1, begin: between(everyNode, everyNode, simnet.Link{MTU: 1400, BlackHole: true}), lasts: 20 * time.Second, end: calm, want: map[string]string{"1-5": "mtu"}},
		{name: "switch of a site dies on one link", links: 2, begin: cutLink(everyNode, "b1 b2", true, 0), lasts: 20 * time.Second, end: cutLink(everyNode, "b1 b2", false, 0), want: map[string]string{"3,4@0": "cut"}, worst: checker.Warning},
		{name: "switch of a site dies", links: 1, begin: cutLink(everyNode, "b1 b2", true, 0), lasts: 20 * time.Second, end: cutLink(everyNode, "b1 b2", false, 0), want: map[string]string{"3,4": "cut"}, worst: checker.Critical},
		{name: "switch between three sites dies", links: 1, begin: cutSites(true), lasts: 20 * time.Second, end: cutSites(false), want: map[string]string{"1-5": "cut"}, worst: checker.Critical},
		{name: "switch between three sites dies on one link", links: 2, begin: cutSites(true), lasts: 20 * time.Second, end: cutSites(false), want: map[string]string{"1-5@0": "cut"}, worst: checker.Warning},
		{name: "20 % loss to a site", quick: true, links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.2}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "loss"}},
		{name: "5 % loss to a site", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.05}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "loss"}},
		{name: "60 % loss to a site", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.6}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "loss"}},
		{name: "20 % loss on both links", links: 2, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.2}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "loss"}},
		{name: "a card loses 15 %", links: 1, begin: between("a1 a2 b1 w1", "b2", simnet.Link{Loss: 0.15}), lasts: time.Minute, end: calm, want: map[string]string{"4": "loss"}},
		{name: "one path of many loses 60 %", links: 1, begin: between("a2", "b1", simnet.Link{Loss: 0.6}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "loss"}, blind: map[string]string{"3": "loss"}},
		{name: "one of four equal-cost paths is dead", quick: true, links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Down: true, Flow: equalCost(probe.DefaultPort)}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "flows"}, worst: checker.Warning},
		{name: "one of four equal-cost paths is dead, Corosync's", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Down: true, Flow: equalCost(corosyncPort)}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "flows"}, worst: checker.Critical},
		{name: "one of four equal-cost paths loses 60 %", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.6, Flow: equalCost(probe.DefaultPort)}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "flows"}},
		{name: "large packets are late", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Large: 800 * time.Millisecond}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "delay"}, worst: checker.Warning},
		{name: "large packets vanish", quick: true, links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{MTU: 1400, BlackHole: true}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "mtu"}, worst: checker.Warning},
		{name: "jitter of 800 ms", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Jitter: 800 * time.Millisecond}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "delay"}},
		{name: "a queue of 2 s", links: 1, begin: between("a1 a2 w1", "b1 b2", simnet.Link{Delay: 2 * time.Second, Jitter: 100 * time.Millisecond}), lasts: time.Minute, end: calm, want: map[string]string{"3,4": "delay"}},
		{
			name: "a full queue", quick: true, links: 1, lasts: 20 * time.Second, end: calm,
			begin: between("a1 a2 b1 w1", "b2", simnet.Link{Delay: 100 * time.Millisecond, Loss: 0.04}),
			want:  map[string]string{"4": "delay"}, says: "had high latency: packets waited up to 200 ms",
		},
		{
			name: "loss and jitter are no queue", links: 1, lasts: 20 * time.Second, end: calm,
			begin: between("a1 a2 b1 w1", "b2", simnet.Link{Jitter: 30 * time.Millisecond, Loss: 0.04}),
			want:  map[string]string{"4": "loss"},
		},
		{name: "Corosync is killed", quick: true, links: 1, begin: func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.KillDaemon(2) }) }, lasts: 20 * time.Second,
			end: func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.StartDaemon(2) }) }, want: map[string]string{"2": "corosync"}, worst: checker.Critical},
		{name: "Corosync hangs", links: 1, begin: func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.Pause(2, 25*time.Second) }) }, lasts: 30 * time.Second,
			want: map[string]string{"2": "corosync"}, worst: checker.Critical},
		{name: "Corosync is stopped", links: 1, begin: func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.StopDaemon(2) }) }, lasts: 20 * time.Second,
			end: func(c *cluster) { c.driver.Do(func(s *sim.Cluster) { s.StartDaemon(2) }) }, want: map[string]string{}},
		{name: "a host stands still for 3 s", quick: true, links: 1, begin: func(c *cluster) {
			c.nodes["a2"].host.Suspend()
			c.driver.Do(func(s *sim.Cluster) { s.Pause(2, 3*time.Second) })
		}, lasts: 3 * time.Second, end: func(c *cluster) { c.nodes["a2"].host.Cont() }, want: map[string]string{"2": "stall"}, noted: true},
		{name: "an interface goes down", quick: true, links: 1, begin: func(c *cluster) {
			cutLink("a1 b1 b2 w1", "a2", true, 0)(c)
			c.nodes["a2"].host.Remove(c.nodes["a2"].addrs[0])
		}, lasts: 20 * time.Second, end: func(c *cluster) {
			cutLink("a1 b1 b2 w1", "a2", false, 0)(c)
			c.nodes["a2"].host.Add(c.nodes["a2"].addrs[0])
		}, want: map[string]string{"2": "interface"}, worst: checker.Critical},
		{name: "all agents restart during a cut", links: 1, begin: func(c *cluster) {
			cutLink("a1 a2 w1", "b1 b2", true, 0)(c)
			c.pass(10 * time.Second)
			for name := range strings.FieldsSeq(everyNode) {
				n := c.nodes[name]
				n.stop()
				<-n.ended
				n.rebuild()
				c.start(n)
			}
		}, lasts: 20 * time.Second, end: cutLink("a1 a2 w1", "b1 b2", false, 0), want: map[string]string{"3,4": "cut"}, worst: checker.Critical},
		{name: "loss to a site, and a host stands still", links: 1, begin: func(c *cluster) {
			between("a1 a2 w1", "b1 b2", simnet.Link{Loss: 0.15})(c)
			c.pass(15 * time.Second)
			c.nodes["a2"].host.Suspend()
			c.driver.Do(func(s *sim.Cluster) { s.Pause(2, 3*time.Second) })
			c.pass(3 * time.Second)
			c.nodes["a2"].host.Cont()
		}, lasts: 10 * time.Second, end: calm, want: map[string]string{"3,4": "loss"}, byChance: map[string]string{"2": "stall"}, worst: checker.Critical},
		{name: "power loss", links: 1, begin: func(c *cluster) {
			c.nodes["b1"].host.Suspend()
			c.driver.Do(func(s *sim.Cluster) { s.PowerOff(3) })
			cutLink("a1 a2 b2 w1", "b1", true, 0)(c)
		}, lasts: time.Minute, want: map[string]string{"3": "cut"}, worst: checker.Critical},
	}
}

// TestFaults: one fault is one incident, with the same key and cause on every node, and few lines in each log. -short has a sample of the faults.
// Whether sites are configured or have to be found makes a difference for few; NIGHTLY tries all both ways, and lets
// the long faults last for their whole time.
func TestFaults(t *testing.T) {
	tier.NoRace(t)

	const longestByDay = 30 * time.Second

	for k, tt := range tier.Sample(t, 7, faultTests()) {
		if tier.IsQuick(t) && !tt.quick {
			continue
		}
		if !tier.IsNightly() {
			tt.lasts = min(tt.lasts, longestByDay)
		}

		t.Run(tt.name+", sites true", func(t *testing.T) { tt.run(t, true) })
		if tier.Pick(t, false, tt.blind != nil || tt.quick && k%2 == 1, true) {
			t.Run(tt.name+", sites false", func(t *testing.T) { tt.run(t, false) })
		}
	}
}

func (tt faultTest) run(t *testing.T, sites bool) {
	logs := map[string]*logBuffer{}
	prepare := func(c *cluster) {
		for name, n := range c.nodes {
			logs[name] = &logBuffer{}
			n.config.Log = zerolog.New(logs[name]).Level(zerolog.InfoLevel)
			if sites {
				n.config.Settings.Sites = siteOf
			}
			n.rebuild()
		}
	}
	inPreparedBubble(t, tt.links, prepare, func(c *cluster) {
		for _, l := range logs {
			l.Reset()
		}
		if !sites && tt.blind != nil {
			tt.want = tt.blind
		}
		tt.begin(c)
		c.pass(tt.lasts)
		if tt.end != nil {
			tt.end(c)
			c.pass(10 * time.Second)
		}
		for name, n := range c.nodes {
			rep := n.Report()
			got, worst := map[string]string{}, checker.OK
			for _, i := range tt.faultsOf(rep) {
				if tt.byChance[i.Key] != i.Cause.String() {
					got[i.Key] = i.Cause.String()
				}
				worst = max(worst, i.Worst)
			}
			if n.host.String() == "b1" && tt.name == "power loss" {
				continue
			}
			if !maps.Equal(got, tt.want) || tt.worst > 0 && worst != tt.worst {
				t.Errorf("%s: %v (%v), want %v (%v)\n%s", name, got, worst, tt.want, tt.worst, timelines(rep))
			}
			if !strings.Contains(timelines(rep), tt.says) {
				t.Errorf("%s does not say %q\n%s", name, tt.says, timelines(rep))
			}
			if lines := strings.Count(logs[name].String(), "\n"); lines > 5 {
				t.Errorf("%s: %d lines in the log\n%s", name, lines, logs[name])
			}
		}
	})
}

// faultsOf returns the incidents of a report that have a place. An unstable cluster only sums these up.
func (tt faultTest) faultsOf(r *checker.Report) []checker.Incident {
	all := slices.Concat(r.Incidents, r.Past)
	if tt.noted {
		all = append(all, r.Noted...)
	}

	return slices.DeleteFunc(all, func(i checker.Incident) bool { return i.Key == policy.Unstable })
}

func timelines(r *checker.Report) string {
	var b strings.Builder
	for _, i := range slices.Concat(r.Incidents, r.Past) {
		fmt.Fprintf(&b, "  %s: %s (place %v, evidence %v, bad %v, longest quiet %v, calm %v)\n", i.Key, i.Title, i.Place, i.Evidence, i.Bad, i.Quiet, i.RecoveryPeriod)
		for _, e := range i.Timeline {
			fmt.Fprintf(&b, "    %8.2f %s\n", e.At.Sub(r.At).Seconds(), e.What)
		}
	}
	return b.String()
}

// logBuffer is a log for many goroutines.
type logBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Buffer.Write(p)
}
