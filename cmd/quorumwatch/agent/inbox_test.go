package agent

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe"
)

// TestOrderOfBulletins: an older bulletin must not replace a newer one, because it would look like a restart of its agent.
func TestOrderOfBulletins(t *testing.T) {
	older := probe.Bulletin{At: time.Unix(1e9, 0), Clock: time.Hour}

	for name, x := range map[string]struct{ left, arrived time.Duration }{
		"both links are free":           {time.Second, time.Second},
		"the older one was in a queue":  {500 * time.Millisecond, -time.Second},
		"the newer one was in a queue":  {500 * time.Millisecond, 3 * time.Second},
		"the sender's clock jumps back": {-time.Minute, time.Second},
	} {
		newer := probe.Bulletin{At: older.At.Add(x.arrived), Clock: older.Clock + x.left}

		if sentAfter(newer, older) <= 0 || sentAfter(older, newer) > 0 {
			t.Errorf("%s: the order is wrong", name)
		}
	}
}
