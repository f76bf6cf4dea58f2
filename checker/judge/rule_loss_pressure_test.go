package judge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// TestPressureExplainsNoLoss checks that a busy processor is not named as the reason for a lossy path.
func TestPressureExplainsNoLoss(t *testing.T) {
	s := newScene(t, 3375*time.Millisecond, 1, stretched...)
	for _, l := range s.linesTo("b1", nil) {
		l.windows, l.loses = windows(1200, 100), every(12, 1)
	}
	s.edit = func(in *checker.Input) {
		in.Counters = []counters.Counter{{Links: counters.AllLinks, Owner: "programs", Name: "pressure/cpu", Value: 10171}}
	}
	s.run(15 * time.Second)

	got, ok := s.finding("path-loss:b1/link0")
	if !ok || strings.Contains(got.Title.String(), "processor") {
		t.Errorf("finding %+v\n%s", got, s.log())
	}
}
