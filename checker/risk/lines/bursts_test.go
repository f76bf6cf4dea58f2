package lines_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestBurstsThatSeemHarmless has two lines whose first hour hides their cost. In the model they lose 1.7 and 41 tokens a week.
func TestBurstsThatSeemHarmless(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, name := range []string{"no trial costs the token", "the only costly gap seems an event"} {
		l, stateAt := namedLine(t, name)
		analysisAt := analysesOf(t, l, stateAt)
		analysisAt(l.Lasts - time.Minute)

		if rate := analysisAt(l.Lasts).Line.TokenLoss; rate.High < onset.Weekly {
			t.Errorf("%s: the interval rules out a token a week: %+v", name, *rate)
		}
	}
}

// TestLinesWithBursts compares the first hour with the model's own rate. A harmless line never hurts. A costly one may go
// unnoticed in that hour, but its interval must not call it harmless.
func TestLinesWithBursts(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 0, 0, 180) {
		l := slowfault.Generate(seed, time.Hour)
		if l.Kind != slowfault.Bursts || l.Links < l.Cluster.Links {
			continue
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()

			c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
			if err != nil {
				t.Fatal(err)
			}

			truth := l.Truth(c.Cluster, 100*time.Hour)
			found, line := firstHurts(t, l)
			t.Logf("%v: %.3g tokens a week; found after %v", l, truth.PerHour/onset.Weekly, found)

			switch {
			case found > 0 && truth.High < onset.Weekly:
				t.Error("that is a false alarm")
			case line.Judged() && line.TokenLoss.High < onset.Weekly && truth.Low >= onset.Weekly:
				t.Errorf("the interval rules out a token a week: %+v, %+v", *line.TokenLoss, line.Interruptions)
			}
		})
	}
}
