package judge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestDepartures checks that Corosync's log decides how a node left, whatever the probes show, and that nothing is inferred before the log
// line arrives or is overdue.
func TestDepartures(t *testing.T) {
	tests := []struct {
		name   string
		dark   bool // the node cannot be reached
		logged bool
		list   []corosync.Departure
		lost   bool
	}{
		{"Corosync killed, host alive", false, true, []corosync.Departure{{Node: 4, Failed: true}}, true},
		{"Corosync stopped after a cut", true, true, []corosync.Departure{{Node: 4}}, false},
		{"cut, not logged yet", true, true, []corosync.Departure{{Node: 5, Failed: true}}, false},
		{"cut, no log", true, false, nil, true},
		{"Corosync gone, host alive, no log", false, false, nil, false},
	}
	for _, tt := range tests {
		s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
		s.edit = func(in *checker.Input) {
			if tt.logged {
				in.Status.LogSince = s.start
			}
			if slices.Contains(in.Status.Members, corosync.Member{ID: 4}) {
				in.Status.Departures = tt.list
			}
		}
		s.run(5 * time.Second)
		if tt.dark {
			s.cut("b1")
		} else {
			s.node("b1").left = true
		}
		s.run(8 * time.Second)
		f, ok := s.finding("member-missing:b1")
		if lost := strings.Contains(f.Title.String(), "lost"); !ok || lost != tt.lost {
			t.Errorf("%s: %q", tt.name, f.Title)
		}
	}
}

// TestDeparturesUnlogged checks that it is inferred how a node left if the log is followed, but never tells.
func TestDeparturesUnlogged(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	s.edit = func(in *checker.Input) { in.Status.LogSince = s.start }
	s.run(5 * time.Second)

	s.node("b2").left = true
	s.run(time.Second)
	s.cut("b1")
	s.run(10 * time.Second)

	for name, want := range map[string]string{"b1": "was lost", "b2": "left the membership cleanly"} {
		if f, _ := s.finding("member-missing:" + name); !strings.Contains(f.Title.String(), want) {
			t.Errorf("%s: %q", name, f.Title)
		}
	}
}

// TestDepartureAwaitsLog checks that a cut does not seem repaired while the journal has yet to tell how a node left.
func TestDepartureAwaitsLog(t *testing.T) {
	s := newScene(t, 3*time.Second, 1, "a1", "a2", "a3", "b1", "b2")
	s.edit = func(in *checker.Input) { in.Status.LogSince = s.start }
	s.stride(5 * time.Second)
	s.cutSite()
	s.stride(6 * time.Second)

	s.node("b1").left, s.node("b2").left = true, true
	for range 12 {
		s.stride(time.Second / 4)
		if got := s.last.Standing; got.Instruction.Action != incident.ActionStartOrRepair {
			t.Fatalf("%s: %s", got.Headline, got.Advice)
		}
	}
}
