package lines_test

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestPairsOfStalls: on these lines, nearly every token loss takes two stalls in a row. The record of ten minutes has no such pair.
func TestPairsOfStalls(t *testing.T) {
	tier.Nightly(t)

	// The model's token losses an hour, in 20 hours of each line.
	for name, truth := range map[string]struct{ low, high float64 }{
		"pairs of stalls":        {0.161, 0.645},
		"pairs of longer stalls": {0.193, 0.701},
	} {
		l, stateAt := namedLine(t, name)

		line := analysesOf(t, l, stateAt)(l.Lasts).Line
		if !line.CausesTokenTimeouts() || line.TokenLoss.High < truth.low || line.TokenLoss.Low > truth.high {
			t.Errorf("%s cost %.2g tokens an hour, but the survey has %+v", name, truth, line.TokenLoss)
		}
	}
}

// TestMitigationStaysTheSame: longer stalls start new searches. Each must keep the setting that the only message has named.
func TestMitigationStaysTheSame(t *testing.T) {
	tier.Nightly(t)

	for _, name := range tier.Sample(t, 1, []string{"growing stalls on three links", "growing stalls between three sites"}) {
		l, stateAt := namedLine(t, name)
		analysisAt := analysesOf(t, l, stateAt)

		var mitigations [][]string
		for at := time.Minute; at <= l.Lasts; at += time.Minute {
			if s := analysisAt(at); s.Line.CausesTokenTimeouts() && s.Mitigation != nil {
				mitigations = append(mitigations, s.Mitigation.Set)
			}
		}

		if mitigations = slices.CompactFunc(mitigations, slices.Equal); len(mitigations) != 1 {
			t.Errorf("%s have the cures %q", name, mitigations)
		}
	}
}
