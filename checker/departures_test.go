package checker_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestDepartures checks that Corosync's log decides how a node left, whatever the probes show, and that nothing is inferred before the log
// line arrives.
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
