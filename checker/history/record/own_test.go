package record

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestLostWhileAway checks that probes to an agent that has stopped, or has never run, are no loss, even if they are judged
// after its start. A forecast would take them for the end of a downtime as long as its absence.
func TestLostWhileAway(t *testing.T) {
	for _, agent := range []checker.Agent{checker.AgentStopped, checker.AgentUnknown} {
		begin := time.Now()
		r := New(begin, Config{}, "test", minSlot)
		r.follow(testCluster(t, 2, 1), begin)

		back := begin.Add(time.Minute)
		away := &checker.Report{}
		away.Cluster.Nodes = []checker.Node{{ID: 2, Agent: agent}}
		r.readReport(back, away)

		now := back.Add(2 * time.Second)
		r.readReport(now, &checker.Report{Paths: []checker.Path{{Peer: checker.NodeRef{ID: 2}, State: checker.PathUp}}})

		o := &r.own[0]
		for sent, lost := range map[time.Duration]bool{-time.Second: false, time.Second: true} {
			v, _ := r.fate(now, o, r.track(o.out), r.SlotOf(back.Add(sent)), stats.Slot{State: stats.SlotLost}, false)
			if (v.State == trace.Lost) != lost {
				t.Errorf("agent %v: a probe sent %v after the start: %v", agent, sent, v.State)
			}
		}
	}
}
