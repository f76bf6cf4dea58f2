package lines_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestTwoGaps: two gaps are a property only if they are costly, came apart, and no long calm came before or after them.
func TestTwoGaps(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const costly, harmless = time.Millisecond, 40 * time.Millisecond

	for name, x := range map[string]struct {
		distance, before, apart, after time.Duration
		hurts                          bool
	}{
		"in the first hour": {costly, time.Minute, 6 * time.Minute, time.Minute, true},
		"on a long line":    {harmless, time.Minute, 6 * time.Minute, time.Minute, false},
		"close together":    {costly, time.Minute, time.Minute, 10 * time.Minute, false},
		"after a calm day":  {costly, 24 * time.Hour, 6 * time.Minute, time.Minute, false},
		"long ago":          {costly, time.Minute, 6 * time.Minute, 2 * time.Hour, false},
	} {
		second := x.before + x.apart
		l := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Distance: x.distance, Lasts: second + x.after}

		analysisAt := analysesOf(t, l, func(at time.Duration) (s simnet.Link) {
			if min((at-x.before).Abs(), (at-second).Abs()) < 300*time.Millisecond {
				s.Loss = 1
			}
			return s
		})

		analysisAt(second + time.Minute)
		if s := analysisAt(l.Lasts); s.Line.CausesTokenTimeouts() != x.hurts || (s.Line != nil) != x.hurts || s.Mitigation != nil {
			t.Errorf("%s: %+v, cure %+v", name, s.Line, s.Mitigation)
		}
	}
}

// TestReroutedLines compares the verdict of the first hour with the model's own rate. A line that costs less than a token a
// week never hurts. One that costs a token a day does, once its gaps span five minutes.
func TestReroutedLines(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 135) {
		l := slowfault.Generate(seed, time.Hour)
		if l.Kind != slowfault.Reroutes {
			continue
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()

			c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
			if err != nil {
				t.Fatal(err)
			}

			truth := l.Truth(c.Cluster, 20*time.Hour)
			found, _ := firstHurts(t, l)
			t.Logf("%v: %.3g tokens a week; found after %v", l, truth.PerHour/onset.Weekly, found)

			switch {
			case found > 0 && truth.High < onset.Weekly:
				t.Error("that is a false alarm")
			case found == 0 && truth.Low >= 7*onset.Weekly && spanOfGaps(l) > 5*time.Minute:
				t.Error("it was not found")
			}
		})
	}
}

// firstHurts returns the first minute in which an analysis finds that a line hurts, or 0. last is what the last analysis found.
func firstHurts(t *testing.T, l slowfault.Line) (found time.Duration, last *incident.PersistentFault) {
	analysisAt := analysesOf(t, l, l.At)

	for at := time.Minute; at <= l.Lasts; at += time.Minute {
		if last = analysisAt(at).Line; last.CausesTokenTimeouts() {
			return at, last
		}
	}
	return 0, last
}

// spanOfGaps returns the time from the first gap of a line to its last.
func spanOfGaps(l slowfault.Line) time.Duration {
	first, last := l.Lasts, time.Duration(0)

	for at := time.Duration(0); at < l.Lasts; at += slot {
		if l.At(at).Loss == 1 {
			first, last = min(first, at), at
		}
	}
	return max(0, last-first)
}
