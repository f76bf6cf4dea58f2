package preflight

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
)

// TestNextQuotesTheName: the name of a node stays one word in the proposed command.
func TestNextQuotesTheName(t *testing.T) {
	r := checkertest.Cluster{Nodes: 5, Sites: 2, Links: 2, Prefix: "x&touch "}.Report(now, checkertest.Healthy)

	s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}

	const want = "ha-manager crm-command node-maintenance enable 'x&touch a2'"
	if a, text := answer(t, s, stop("x&touch a2")); a.Next != want {
		t.Errorf("got %q, want %q:\n%s", a.Next, want, text)
	}
}
