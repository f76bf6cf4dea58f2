package agent

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
)

// TestSingleLinkIsAHint: a stock cluster has one link, and no standing warning. Other warnings stay.
func TestSingleLinkIsAHint(t *testing.T) {
	found := withoutStockWarnings([]checker.Finding{
		{Code: lint.CodeSingleLink, Severity: checker.Warning},
		{Code: "bond-mode", Severity: checker.Warning},
	})

	if found[0].Severity != checker.Info || found[1].Severity != checker.Warning {
		t.Errorf("%+v", found)
	}
}
