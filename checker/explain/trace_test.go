package explain_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestTracePingTimeout: a downtime in a trace counts as lost contact once it has lasted for the ping timeout of its link.
func TestTracePingTimeout(t *testing.T) {
	const conf = `totem {
  version: 2
  cluster_name: c
  token: 3000
  interface {
    linknumber: 0
    %s
  }
}
nodelist {
  node {
    name: a
    nodeid: 1
    ring0_addr: 192.0.2.1
  }
  node {
    name: b
    nodeid: 2
    ring0_addr: 192.0.2.2
  }
}
`
	for _, c := range []struct {
		keys     string
		downtime time.Duration
		down     bool
	}{
		{"", time.Second, false},
		{"", 2 * time.Second, true},
		{"knet_pong_count: 5", time.Second, true},
		{"knet_ping_interval: 200\n    knet_ping_timeout: 600", time.Second, true},
		{"knet_ping_interval: 200\n    knet_ping_timeout: 2500", 2 * time.Second, false},
	} {
		var series trace.Series
		record := &trace.Trace{
			Start: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), Slot: 50 * time.Millisecond, Config: fmt.Appendf(nil, conf, c.keys),
			Nodes: []trace.Node{{ID: 1, Name: "a"}, {ID: 2, Name: "b"}},
			Paths: map[trace.Path]*trace.Series{{From: 1, To: 2}: &series},
		}
		series.Append(100, trace.Sample{State: trace.Arrived})
		series.Append(record.SlotOf(c.downtime), trace.Sample{State: trace.Lost})
		series.Append(100, trace.Sample{State: trace.Arrived})

		var l explain.Logs
		l.AddTrace(record)
		if l.Config == nil {
			t.Fatalf("%q: corosync.conf was not read", c.keys)
		}
		down := slices.ContainsFunc(l.Explain().Timeline, func(e explain.Event) bool { return e.Event == "links-down" })
		if down != c.down {
			t.Errorf("%q, outage of %v: lost contact is %v, want %v", c.keys, c.downtime, down, c.down)
		}
	}
}
