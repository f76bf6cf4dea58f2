package corosync_test

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

func TestLinkUse(t *testing.T) {
	type reading struct{ sent0, sent1, downs0 uint64 }

	for name, c := range map[string]struct {
		readings []reading
		parallel bool
	}{
		"passive":            {[]reading{{10, 7, 1}, {20, 7, 1}, {30, 7, 1}}, false},
		"round robin":        {[]reading{{10, 10, 1}, {20, 20, 1}, {30, 30, 1}}, true},
		"another priority":   {[]reading{{10, 0, 1}, {20, 0, 1}, {25, 5, 1}}, false},
		"a link that flaps":  {[]reading{{10, 0, 1}, {15, 5, 2}, {20, 10, 3}, {25, 15, 4}}, false},
		"passive after that": {[]reading{{10, 10, 1}, {20, 20, 1}, {30, 30, 1}, {5, 0, 1}}, false},
	} {
		var use corosync.LinkUse
		for _, r := range c.readings {
			use = use.After([]corosync.LinkStatus{
				{Node: 2, Link: 0, Connected: true, DownCount: r.downs0, Sent: r.sent0},
				{Node: 2, Link: 1, Connected: true, DownCount: 1, Sent: r.sent1},
				{Node: 3, Link: 0, Connected: true, DownCount: 1, Sent: r.sent0 + r.sent1},
			})
		}
		if use.Parallel() != c.parallel {
			t.Errorf("%s: parallel is %v", name, use.Parallel())
		}
	}
}
