package lines_test

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestTwoPlaces: node 3 has the fault that matters. Node 1 has a harmless one, or has been repaired.
func TestTwoPlaces(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	type fault func(at time.Duration) simnet.Link

	losingWhile := func(share float64, active func(time.Duration) bool) fault {
		return func(at time.Duration) (s simnet.Link) {
			if active(at) {
				s.Loss = share
			}
			return s
		}
	}

	early := losingWhile(0.02, func(at time.Duration) bool { return at < 3*time.Minute })
	late := losingWhile(0.02, func(at time.Duration) bool { return at >= 3*time.Minute })
	gaps := losingWhile(1, func(at time.Duration) bool { return at%(90*time.Second) > 89*time.Second })
	stalls := func(at time.Duration) simnet.Link {
		return simnet.Link{Delay: max(0, 200*time.Millisecond-at%(7*time.Second))}
	}

	want := []incident.Path{incident.PathOf(1, 3, 0), incident.PathOf(2, 3, 0)}

	for name, at := range map[string]map[uint32]fault{
		"the loss has moved": {1: early, 3: late},
		"loss beside stalls": {1: stalls, 3: late},
		"gaps beside stalls": {1: stalls, 3: gaps},
	} {
		both := func(p trace.Path, now time.Duration) (sum simnet.Link, impaired bool) {
			for _, node := range []uint32{p.From, p.To} {
				if f := at[node]; f != nil {
					sum.Loss, sum.Delay = sum.Loss+f(now).Loss, sum.Delay+f(now).Delay
				}
			}
			return sum, true
		}

		l := slowfault.Line{Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Lasts: 8 * time.Minute}
		if s := analysesOfPaths(t, l, both, nil)(l.Lasts); !s.Line.CausesTokenTimeouts() || !slices.Equal(s.Line.Paths, want) {
			t.Errorf("%s: %+v", name, s.Line)
		}
	}
}
