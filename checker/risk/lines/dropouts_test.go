package lines_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestDropouts: gaps of some seconds belong to a line only while they recur on all its links. Surveys run during each of them.
func TestDropouts(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const first, apart = time.Minute, 6 * time.Minute

	for name, x := range map[string]struct {
		links, count  int
		length, after time.Duration
		belong        bool
	}{
		"three":        {1, 3, 4 * time.Second, 0, true},
		"two":          {1, 2, 4 * time.Second, 0, false},
		"too long":     {1, 3, 6 * time.Second, 0, false},
		"on one link":  {2, 3, 4 * time.Second, 0, false},
		"after an end": {1, 3, 4 * time.Second, 80 * time.Minute, false},
	} {
		end := first + time.Duration(x.count)*apart
		l := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: x.links}, Links: 1, Lasts: end + x.after}

		analysisAt := analysesOf(t, l, func(at time.Duration) (s simnet.Link) {
			if at >= first && at < end && (at-first)%apart < x.length {
				s.Loss = 1
			}
			return s
		})
		for began := first; began < end; began += apart {
			analysisAt(began + x.length - 200*time.Millisecond)
			analysisAt(began + time.Minute)
		}

		switch s := analysisAt(l.Lasts); {
		case (s.Line != nil) != x.belong, s.Mitigation != nil: // knet takes the link down, so a longer token does not help.
			t.Errorf("%s: %+v, cure %+v", name, s.Line, s.Mitigation)
		case x.belong && (s.Line.Interruptions.Count != x.count || s.Line.Interruptions.LongestGap.Duration() != x.length):
			t.Errorf("%s: %+v", name, s.Line.Interruptions)
		}
	}
}

// TestLongStalls: a line that holds its packets for some seconds has their true delay. No token timeout that HA allows outlasts them.
// The late packets at the end of a still longer stall give no figure.
func TestLongStalls(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	const apart = 3 * time.Minute

	for length, belongs := range map[time.Duration]bool{4 * time.Second: true, 5500 * time.Millisecond: false, 8 * time.Second: false} {
		l := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Lasts: 3 * apart}

		s := analysesOf(t, l, func(at time.Duration) simnet.Link {
			return simnet.Link{Delay: max(0, length-(at+apart/2)%apart)}
		})(l.Lasts)

		switch {
		case (s.Line != nil) != belongs, s.Mitigation != nil:
			t.Errorf("%v: %+v, cure %+v", length, s.Line, s.Mitigation)
		case !belongs:
		case (s.Line.Interruptions.LongestDelay.Duration() - length).Abs() > slot:
			t.Errorf("%v: %+v, cure %+v", length, s.Line.Interruptions, s.Mitigation)
		}
	}
}
