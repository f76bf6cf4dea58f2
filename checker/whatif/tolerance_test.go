package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// recommended returns the answer of plan for the file of a cluster.
func recommended(t *testing.T, c Cluster, rtt time.Duration) *Report {
	t.Helper()

	in := Input{Cluster: c, Failures: true, Propose: true, Recommend: true}
	if len(c.sites()) > 1 {
		in.Network.RTT = []string{rtt.String()}
	}
	r, err := Judge(in)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func fileOf(t *testing.T, sites string, links int, set ...string) Cluster {
	t.Helper()

	siteOf, nodes, err := ReadSites([]string{sites})
	if err != nil {
		t.Fatal(err)
	}
	c, err := NewCluster(nodes, siteOf, links, "")
	if err == nil {
		c, err = ReadCluster("corosync.conf", c.Text, siteOf, "")
	}
	if err == nil {
		c, err = c.With(Changes{Set: set})
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestRecommendationIsKept follows the recommendation. The cluster then stands what was promised, its healthy ring sends no
// token again, no failure costs more, and no other timers are recommended.
func TestRecommendationIsKept(t *testing.T) {
	const ms = time.Millisecond

	type question struct {
		sites string
		links int
		rtt   time.Duration
		set   []string
	}
	all := []question{
		{"a:2,b:2", 2, 10 * ms, nil},
		{"a:3", 1, 0, nil},
		{"a:2,b:2,c:1", 2, 80 * ms, nil},
		{"a:3,b:2", 2, 3 * ms, []string{"totem.token_coefficient=", "totem.hold=500"}},
		{"a:2,b:1", 1, 30 * ms, []string{"totem.token=6000", "totem.miss_count_const=1"}},
		{"a:4,b:4", 3, 80 * ms, nil},
		{"a:8,b:8", 2, 10 * ms, nil},
	}

	for _, q := range tier.Pick(t, all[:1], all[:5], all) {
		t.Run(fmt.Sprint(q), func(t *testing.T) {
			c := fileOf(t, q.sites, q.links, q.set...)
			before := recommended(t, c, q.rtt)

			advice := before.Recommendation
			if advice.Change == "" || advice.Tolerance.Loss < 2*before.Last().Tolerance.Loss {
				t.Fatal(advice.Text)
			}

			changed, err := ReadCluster("corosync.conf", advice.After, c.Sites, "")
			if err != nil {
				t.Fatal(err)
			}
			after := recommended(t, changed, q.rtt)

			if *after.Last().Tolerance != *advice.Tolerance || !strings.Contains(after.Recommendation.Text, "it has the recommended timers") {
				t.Errorf("before: %s\nafter: %s", advice.Text, after.Recommendation.Text)
			}
			if after.Answer != before.Answer || after.Text != before.Text || after.Last().Timers.Freeze != before.Last().Timers.Freeze {
				t.Errorf("before: %v %s\nafter: %v %s", before.Answer, before.Text, after.Answer, after.Text)
			}
			if n := tokensSentAgain(t, &changed, q.rtt); n > 0 {
				t.Errorf("with %s an idle ring sends %d tokens again", advice.Change, n)
			}

			for _, x := range changed.timers(nil, 0) {
				for _, edit := range x.Set {
					if strings.HasSuffix(edit, "=") && strings.Contains(advice.Change, edit) {
						t.Errorf("%q would undo the recommendation", x)
					}
				}
			}
		})
	}
}

// tokensSentAgain runs an idle ring for a minute.
func tokensSentAgain(t *testing.T, c *Cluster, rtt time.Duration) uint64 {
	network, err := Network{RTT: []string{rtt.String()}}.of(c)
	if err != nil {
		t.Fatal(err)
	}
	ring, err := c.Ring(network.lines().Network(c.Cluster, nil), model.Settings{Idle: true})
	if err != nil {
		t.Fatal(err)
	}

	ring.Run(time.Minute)
	return ring.Stats().TokenRetransmits
}

func TestNoRecommendation(t *testing.T) {
	withSBD, away := fileOf(t, "a:3", 2), fileOf(t, "a:3", 2)
	withSBD.Watchdog, away.Down = 5*time.Second, []string{"a3"}

	for name, c := range map[string]Cluster{"one node": fileOf(t, "a:1", 1), "SBD": withSBD} {
		if r := recommended(t, c, 0); r.Recommendation != nil || r.Last().Tolerance != nil {
			t.Errorf("%s: %+v", name, r.Recommendation)
		}
	}

	if r := recommended(t, fileOf(t, "a:17", 2), 0); r.Recommendation.Change != "" || !strings.Contains(r.Recommendation.Text, "not measured") {
		t.Errorf("17 nodes: %+v", r.Recommendation)
	}
	if r := recommended(t, away, 0); len(r.Recommendation.Steps) > 0 {
		t.Errorf("while a node is away, the steps are %q", r.Recommendation.Steps)
	}
}

// TestHAStaysArmed: only other timeouts need HA disarmed.
func TestHAStaysArmed(t *testing.T) {
	steps := recommended(t, fileOf(t, "a:3", 2), 0).Recommendation.Steps

	if commands := commandsOf(Proposal{Steps: steps}, "."); len(commands) == 0 || slices.ContainsFunc(commands, func(c string) bool { return strings.Contains(c, "ha-") }) {
		t.Errorf("the commands are %q", commands)
	}
}

// TestCureIsKept: a shorter ping timeout may be the cure of a fault, which the recommendation must not undo.
func TestCureIsKept(t *testing.T) {
	c := fileOf(t, "a:2,b:2", 2, "totem.interface.*.knet_ping_interval=200", "totem.interface.*.knet_ping_timeout=1000")

	if _, set := c.WithRecommended(0); !slices.Equal(set, []string{"totem.token_retransmit=100", "totem.miss_count_const=2"}) {
		t.Errorf("got %q", set)
	}
}

// TestSmallPackets: the timers are followed by netmtu, with its restarts, and then by nothing.
func TestSmallPackets(t *testing.T) {
	c, _ := fileOf(t, "a:3", 2).WithRecommended(0)
	c, err := ReadCluster("corosync.conf", c.Text, c.Sites, "")
	if err != nil {
		t.Fatal(err)
	}

	r := recommended(t, c, 0)
	advice, commands := r.Recommendation, commandsOf(Proposal{Steps: r.Recommendation.Steps}, "restart|stop pve-ha")
	if r.Last().Tolerance.Loss != 0.12 || advice.Change != "--set totem.netmtu=1200" || advice.Tolerance.Loss != 0.25 || len(commands) != 3 {
		t.Fatalf("%s\n%s\n%q", advice.Text, advice.Change, commands)
	}

	if c, err = ReadCluster("corosync.conf", advice.After, c.Sites, ""); err != nil {
		t.Fatal(err)
	}
	if r = recommended(t, c, 0); r.Recommendation.Change != "" || *r.Last().Tolerance != *advice.Tolerance {
		t.Errorf("afterwards: %s", r.Recommendation.Text)
	}
}
