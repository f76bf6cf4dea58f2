package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

func TestFailingReplicationIsTold(t *testing.T) {
	s := newHAScene(t)
	old := placement.Replica{Node: "a2", Failures: 900, Synced: s.last.At.Add(-30 * 24 * time.Hour)}
	failing := []checker.FailingReplication{{Source: "a1", Jobs: 1, Guest: "vm:100", Replica: old}}
	change(s.scene, func(in *checker.Input) { in.FailingReplications = failing })
	s.pass(5 * time.Second)

	if want := "The replication of vm:100 keeps failing, and its replica is 30 days old; quorum survives"; !strings.Contains(s.title(), want) {
		t.Errorf("the headline is %q", s.title())
	}
	if i := s.open(incident.KindReplication); i == nil || i.Severity != checker.Warning || !i.Traits().Once || len(s.last.Incidents) != 1 {
		t.Errorf("%+v", s.last.Incidents)
	}

	failing = append(failing, checker.FailingReplication{Source: "a3", Jobs: 2, Guest: "vm:104"})
	if s.pass(5 * time.Second); !strings.Contains(s.title(), "3 replication jobs keep failing, and the replica of vm:104 was never created") {
		t.Errorf("the headline is %q", s.title())
	}

	failing = nil
	if s.pass(3 * time.Minute); len(s.last.Incidents) > 0 || strings.Contains(s.title(), "replica") {
		t.Errorf("after the repair: %s; %+v", s.title(), s.last.Incidents)
	}
}
