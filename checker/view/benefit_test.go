package view

import (
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
)

func TestBenefitsAreRules(t *testing.T) {
	for _, code := range benefits {
		if !lintCodes[code] {
			t.Errorf("lint has no rule %s", code)
		}
	}
}

// TestByBenefit: a second link comes before other weak points, and those before events.
func TestByBenefit(t *testing.T) {
	want := []string{lint.CodeSingleLink, "shared-with-migration", "address-leased", checker.CodePeerPause}

	var hints []problem
	for _, code := range slices.Backward(want) {
		hints = append(hints, findingProblem(&checker.Finding{Code: code}))
	}

	for k, p := range byBenefit(hints) {
		if got := p.Findings[0].Code; got != want[k] {
			t.Errorf("place %d has %s, want %s", k+1, got, want[k])
		}
	}
}
