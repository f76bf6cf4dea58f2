package judge_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// TestFirewallAtStart checks that refused probes are no fault of the link while the state of knet is still unknown.
func TestFirewallAtStart(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)

	var start time.Time
	s.edit = func(in *checker.Input) {
		if start.IsZero() {
			start = in.Now
		}
		in.Status.Links = nil
		for i := range in.Paths {
			in.Paths[i].Since = start
			in.Paths[i].Err = "operation not permitted"
		}
	}

	s.run(2 * time.Second)
	if _, found := s.finding("local-link:link0"); found {
		t.Errorf("a fault before knet is known\n%s", s.log())
	}

	s.run(3 * time.Second)
	if _, found := s.finding("local-link:link0"); !found {
		t.Errorf("no fault although knet stays unknown\n%s", s.log())
	}
}
