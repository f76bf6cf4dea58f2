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

	if best := bestImprovement(hints[1:2], hints[2:]); best.Findings[0].Code != lint.CodeSingleLink {
		t.Errorf("%s comes before a second link", best.Findings[0].Code)
	}
	if best := bestImprovement(hints[1:2], hints[2:3]); best.Findings[0].Code != "address-leased" {
		t.Errorf("%s comes before a serious weak point", best.Findings[0].Code)
	}
	if best := bestImprovement(nil, hints[:1]); best != nil {
		t.Errorf("the event %s is called an improvement", best.Findings[0].Code)
	}

	for k, p := range byBenefit(hints) {
		if got := p.Findings[0].Code; got != want[k] {
			t.Errorf("place %d has %s, want %s", k+1, got, want[k])
		}
	}
}
