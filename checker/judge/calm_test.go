package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/tcpprobe"
)

// TestNotSafeBesideCritical checks a node that comes back on two of its three links. The third one costs nothing, but
// the cluster is not called safe before the incident has stopped being critical, and not recovering while that link is down.
func TestNotSafeBesideCritical(t *testing.T) {
	s := newScene(t, time.Second, 3, "a1", "a2", "a3")
	s.run(5 * time.Second)
	s.cut("a3")
	s.run(5 * time.Second)
	s.heal("a3", 0, 1)

	eased := ""
	for s.last.Severity == checker.Critical && s.now < 30*time.Minute {
		switch standing := s.last.Standing; standing.State {
		case checker.Safe, checker.Recovering:
			t.Fatalf("at %v: %v beside %s", s.now, standing.State, s.last.Incidents[0].Title)
		case checker.AtRisk:
			eased = standing.Reason.String() + ": " + standing.Detail.String()
		}
		s.run(time.Second)
	}

	if !strings.Contains(eased, "link 2") {
		t.Errorf("in the calm period it said %q, want the link that is still down", eased)
	}
	s.run(policy.StatusHolds)
	if state := s.last.Standing.State; state != checker.Safe {
		t.Errorf("%v after the calm period, want Safe\n%s", state, s.log())
	}
}

// TestDeviceTitleInCalmPeriod checks that an incident of the quorum device speaks of the past after the repair.
func TestDeviceTitleInCalmPeriod(t *testing.T) {
	s := newScene(t, time.Second, 1, "a1", "a2", "b1", "b2")
	withDevice(s, func() bool { return true })

	title := func(state tcpprobe.State) string {
		since := s.start.Add(s.now)
		s.in.DevicePath = tcpprobe.Path{State: state, Since: since, Answered: since}
		s.run(5 * time.Second)

		if len(s.last.Incidents) != 1 {
			t.Fatalf("incidents %+v, want one", s.last.Incidents)
		}
		return s.last.Incidents[0].Title.String()
	}

	s.run(5 * time.Second)
	if got := title(tcpprobe.Silent); !strings.HasPrefix(got, "a1 cannot reach the QDevice 10.9.9.9; ") {
		t.Errorf("during the fault: %q", got)
	}
	if got, want := title(tcpprobe.Open), "a1 could not reach the QDevice 10.9.9.9"; got != want {
		t.Errorf("after the repair: %q, want %q", got, want)
	}
}
