package lines_test

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestPairsOfStalls: on these lines, nearly every token loss takes two stalls in a row. The record of ten minutes has no such pair.
func TestPairsOfStalls(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Sample(1, []uint64{1300007, 1300002}) {
		l := slowfault.RoughJitter(seed, 10*time.Minute)

		c, err := whatif.ReadCluster("corosync.conf", []byte(l.Cluster.Conf()), nil, "")
		if err != nil {
			t.Fatal(err)
		}

		truth, line := l.Truth(c.Cluster, 20*time.Hour), surveysOf(t, l, l.At)(l.Lasts).Line
		if !line.Hurts() || line.TokenLoss.High < truth.Low || line.TokenLoss.Low > truth.High {
			t.Errorf("%v costs %.2g tokens an hour, but the survey has %+v", l, truth, line.TokenLoss)
		}
	}
}

// TestCureStaysTheSame: longer stalls start new searches. Each must keep the setting that the only message has named.
func TestCureStaysTheSame(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	for _, seed := range tier.Sample(1, []uint64{1300005, 1300012}) {
		l := slowfault.RoughJitter(seed, 12*time.Minute)
		surveyAt := surveysOf(t, l, l.At)

		var cures [][]string
		for at := time.Minute; at <= l.Lasts; at += time.Minute {
			if s := surveyAt(at); s.Line.Hurts() && s.Cure != nil {
				cures = append(cures, s.Cure.Set)
			}
		}

		if cures = slices.CompactFunc(cures, slices.Equal); len(cures) != 1 {
			t.Errorf("%v has the cures %q", l, cures)
		}
	}
}
