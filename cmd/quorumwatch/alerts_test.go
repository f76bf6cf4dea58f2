package main

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// TestJudging: the heartbeat stops when the agent cannot judge.
func TestJudging(t *testing.T) {
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	report := func(age time.Duration, nodes int) *checker.Report {
		return &checker.Report{At: now.Add(-age), Node: checker.NodeRef{Name: "n1"}, Cluster: checker.Cluster{Nodes: make([]checker.Node, nodes)}}
	}
	for name, test := range map[string]struct {
		report *checker.Report
		want   string
	}{
		"judges": {report(time.Second, 3), "n1"}, "before the first report": {nil, ""}, "the judge hangs": {report(time.Minute, 3), ""}, "no corosync.conf": {report(0, 0), ""},
	} {
		if got := heartbeatName(test.report, now); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
