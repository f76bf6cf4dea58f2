package sim_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
)

// votes is what corosync-quorumtool shows.
type votes struct {
	quorate                 bool
	expected, total, needed int
}

func wantVotes(t *testing.T, c *sim.Cluster, want votes, nodes ...uint32) {
	t.Helper()
	for _, node := range nodes {
		q := c.Status(node).Quorum
		if got := (votes{q.Quorate, q.Expected, q.Total, q.Quorum}); got != want {
			t.Errorf("node %d at %v: %+v, want %+v", node, c.Now().Sub(start()), got, want)
		}
	}
}

func TestForcedQuorum(t *testing.T) {
	c := newCluster(t, 1, network(downtime{time.Second, 30 * time.Second, -1, sites}))
	run(c, 20*time.Second)
	wantVotes(t, c, votes{false, 5, 2, 3}, 1, 2)

	if c.SetExpected(1, 1) == nil {
		t.Error("two members may expect one vote")
	}
	if c.SetExpected(3, 6) == nil {
		t.Error("a ring may give up its quorum")
	}
	if err := c.SetExpected(1, 2); err != nil {
		t.Fatal(err)
	}
	wantVotes(t, c, votes{true, 2, 2, 2}, 1, 2)
	wantVotes(t, c, votes{true, 5, 3, 3}, 3, 4, 5)

	run(c, 45*time.Second)
	wantVotes(t, c, votes{true, 5, 5, 3}, 1, 2, 3, 4, 5)
}

// TestJoinOfForcedRing checks that a node that starts takes over the lowered votes.
func TestJoinOfForcedRing(t *testing.T) {
	c := newCluster(t, 1, network())
	for node := uint32(2); node <= 5; node++ {
		c.PowerOff(node)
	}
	run(c, 15*time.Second)
	if err := c.SetExpected(1, 1); err != nil {
		t.Fatal(err)
	}

	c.StartDaemon(2)
	run(c, 30*time.Second)
	wantVotes(t, c, votes{true, 2, 2, 2}, 1, 2)
}

func TestLastManStanding(t *testing.T) {
	c := newCluster(t, 1, network(), func(cfg *sim.Config) { cfg.Corosync.Quorum.LastManStanding = true })

	for _, step := range []struct {
		off  uint32
		want votes
	}{{5, votes{true, 4, 4, 3}}, {4, votes{true, 3, 3, 2}}, {3, votes{true, 2, 2, 2}}, {2, votes{false, 2, 1, 2}}} {
		c.PowerOff(step.off)
		run(c, c.Now().Sub(start())+25*time.Second)
		wantVotes(t, c, step.want, 1)
	}
}
