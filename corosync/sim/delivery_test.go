package sim_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
)

// TestDelivered: a node's messages wait while its ring forms, and go on in the new ring.
func TestDelivered(t *testing.T) {
	const s = time.Second
	c := newCluster(t, 1, network(downtime{10 * s, time.Hour, -1, sites}), func(c *sim.Config) { c.Traffic = s })

	for _, x := range []struct{ at, least, most time.Duration }{{9 * s, 8 * s, 9 * s}, {15 * s, 9 * s, 10*s + s/10}, {40 * s, 39 * s, 40 * s}} {
		run(c, x.at)
		if got := c.Delivered(1).Sub(start()); got < x.least || got > x.most {
			t.Errorf("%+v: delivered until %v", x, got)
		}
	}
}
