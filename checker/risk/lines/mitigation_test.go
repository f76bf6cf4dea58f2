package lines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestOneMitigationIsEnough: with the first setting for a line that has gaps or stalls, and perhaps some loss, the analysis asks for no second one.
// A longer token timeout ends the cost of stalls. It only lowers that of gaps, because knet takes a link down for one lost ping.
// So gaps get either no setting, or one that prevents seven token losses in eight.
func TestOneMitigationIsEnough(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Series(t, 0, 1, 10) {
		rng := rand.New(rand.NewPCG(seed, 40))

		l := slowfault.Line{
			Seed: seed, Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Lasts: 14 * time.Minute,
			Every:    time.Duration(90+rng.IntN(90)) * time.Second,
			Length:   time.Duration(900*math.Pow(4, rng.Float64())) * time.Millisecond,
			Distance: time.Duration(200+rng.IntN(6000)) * time.Microsecond,
			Loss:     []float64{0, 0.001, 0.003}[rng.IntN(3)],
		}
		holds := l.Length > 2*time.Second && rng.IntN(2) == 0

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("%v every %v, holds %v, loss %v, %v away", l.Length, l.Every, holds, l.Loss, l.Distance)
			expectOneMitigation(t, l, regularInterruptions(l, holds), holds)
		})
	}
}

// regularInterruptions returns a line that loses or holds its packets at even distances, and has its loss in between.
func regularInterruptions(l slowfault.Line, holds bool) pathState {
	return func(p trace.Path, at time.Duration) (simnet.Link, bool) {
		s := simnet.Link{Loss: l.Loss}

		switch left := l.Length - (at+l.Every/2)%l.Every; {
		case left > 0 && holds:
			s.Delay = left
		case left > 0:
			s.Loss = 1
		}
		return s, l.Has(p.From, p.To, p.Link)
	}
}

func expectOneMitigation(t *testing.T, l slowfault.Line, stateAt pathState, mustEnd bool) {
	cluster, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	before := analysesWith(cluster, l, stateAt, nil)(l.Lasts)
	if before.Mitigation == nil {
		if mustEnd || !before.Line.CausesTokenTimeouts() {
			t.Errorf("no cure for %+v", before.Line)
		}
		return
	}
	t.Logf("%v, cure %q", before.Line.TokenLoss, before.Mitigation.Set)

	mitigated, err := cluster.With(whatif.Changes{Set: before.Mitigation.Set})
	if err != nil {
		t.Fatal(err)
	}

	after := analysesWith(mitigated, l, stateAt, nil)(l.Lasts)
	if after.Line.CausesTokenTimeouts() && (mustEnd || after.Mitigation != nil || 8*after.Line.TokenLoss.PerHour > before.Line.TokenLoss.PerHour) {
		t.Errorf("the line still costs the token %v; the next cure is %v", after.Line.TokenLoss, after.Mitigation)
	}
}
