package judge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestSecondNodeJoins checks that the seconds without quorum in which the second node joins are no incident, and that
// a join that fails is one.
func TestSecondNodeJoins(t *testing.T) {
	for _, succeeds := range []bool{true, false} {
		s := newScene(t, 3*time.Second, 1, "a1", "a2")
		second := s.node("a2")
		second.left, second.noAgent = true, true
		s.cut("a2")

		s.edit = func(in *checker.Input) {
			in.Cluster.Nodes, in.Cluster.Quorum.NodeVotes, in.Paths = in.Cluster.Nodes[:1], map[uint32]int{1: 1}, nil
			in.Status.Links, in.Status.Members = nil, []corosync.Member{{ID: 1, Joined: true}}

			q := &in.Status.Quorum
			q.Expected, q.HighestExpected, q.Quorum, q.Quorate = 1, 1, 1, true
		}
		s.run(40 * time.Second)

		s.edit = nil
		s.run(8 * time.Second)
		if succeeds {
			s.heal("a2")
			s.run(3 * time.Second)
			second.left, second.noAgent = false, false

			// The agent learns of the new member before it has read the votes again.
			before := s.pushed(s.in.Status).Quorum
			before.Quorate, before.Total, before.Votes = false, 1, before.Votes[:1]
			s.edit = func(in *checker.Input) { in.Status.Quorum = before }
			s.run(50 * time.Millisecond)
			s.edit = nil
		}
		s.run(30 * time.Second)

		if quiet := s.worst(0) < checker.Critical && len(s.last.Incidents) == 0; quiet != succeeds {
			t.Errorf("the join succeeds: %v\n%s", succeeds, s.log())
		}
	}
}

// TestStoppedGuestDoesNotGoDown checks that a guest stays stopped when the reports of a node end during its countdown.
func TestStoppedGuestDoesNotGoDown(t *testing.T) {
	s := newHAScene(t)
	hung := s.start.Add(s.now)

	s.change = func(pve *proxmox.Snapshot) {
		pve.HA.LRMs[1].Stamp, pve.HA.LRMs[1].Lock = hung, hung
		pve.Guests[3].Running = proxmox.No
		if pve.At.Sub(hung) > 50*time.Second {
			pve.Guests[2].Running, pve.Guests[3].Running = proxmox.Unknown, proxmox.Unknown
		}
	}
	s.pass(55 * time.Second)

	if n := s.last.HA.Nodes[1]; n.Counting != checker.Yes || n.Guests != 1 {
		t.Errorf("%+v", n)
	}
}

// TestStartOfAnAgentIsNoCountdown checks the first bulletin of an agent, which has not read the quorum yet.
func TestStartOfAnAgentIsNoCountdown(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	withHA(s, proxmox.HAArmed, "a1 a2 a3")
	s.run(30 * time.Second)

	addHA := s.edit
	s.edit = func(in *checker.Input) {
		addHA(in)
		in.Views[0].Quorate, in.Views[0].RingSeq = false, 0
	}
	s.run(time.Second)

	if s.worst(0) == checker.Critical || len(s.last.Incidents) > 0 {
		t.Error(s.log())
	}
}

// TestRestartedCorosyncHasLostNobody checks that the others have not left a Corosync that is alone after its start.
func TestRestartedCorosyncHasLostNobody(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
	s.run(30 * time.Second)

	s.edit = func(in *checker.Input) { in.Status.Daemon, in.Status.Stale = corosync.DaemonStopped, true }
	s.run(time.Second)

	s.edit = nil
	s.node("a2").left, s.node("a3").left = true, true
	s.run(2 * time.Second)

	if strings.Contains(s.log(), "left the membership") {
		t.Error(s.log())
	}
}

// TestHungCorosyncOfAPeer checks that the Corosync of a peer is blamed as soon as its agent gets no answer from it,
// unless the whole host has stalled.
func TestHungCorosyncOfAPeer(t *testing.T) {
	for _, stall := range []time.Duration{0, 4 * time.Second} {
		s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
		s.run(30 * time.Second)

		s.edit = func(in *checker.Input) {
			in.Status.SRP.TimeSinceToken = s.now - 30*time.Second
			in.Status.Links = slices.Clone(in.Status.Links)
			in.Status.Links[0].Connected = s.now < 32*time.Second
		}
		s.run(3500 * time.Millisecond)

		s.node("a2").noCorosync, s.node("a2").pause = true, stall
		s.run(time.Second)

		blamed := slices.ContainsFunc(s.last.Incidents, func(i checker.Incident) bool { return i.Cause == incident.Corosync })
		if blamed != (stall == 0) {
			t.Errorf("stall of %v:\n%s", stall, s.log())
		}
	}
}

// TestCleanStopIsLoggedLate checks that a restart of Corosync is no incident if its log lags, and that a crash is one.
func TestCleanStopIsLoggedLate(t *testing.T) {
	for _, clean := range []bool{true, false} {
		s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3")
		s.run(30 * time.Second)

		s.edit = func(in *checker.Input) {
			in.Status.Daemon, in.Status.Stale, in.Status.LogSince = corosync.DaemonStopped, true, s.start
			in.Status.Ended = clean && s.now > 30200*time.Millisecond
		}
		s.run(3 * time.Second)

		if quiet := len(s.last.Incidents) == 0; quiet != clean {
			t.Errorf("the stop is clean: %v\n%s", clean, s.log())
		}
	}
}
