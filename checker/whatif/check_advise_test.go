package whatif

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestCheckNamesWhatAdviseFinds gives check and advise one record with so much loss that it needs a repair.
func TestCheckNamesWhatAdviseFinds(t *testing.T) {
	tier.Nightly(t)

	w := measuredWorld{here: 2, away: 1, links: 1, totem: coefficient, ha: "armed", length: 3 * time.Minute, out: 0.04, back: 0.04}
	in := w.input(t, 1)

	checked, err := Check(in)
	if err != nil {
		t.Fatal(err)
	}
	advised, err := Judge(Input{Cluster: in.Cluster, Trace: in.Trace, Propose: true})
	if err != nil {
		t.Fatal(err)
	}
	if checked.Answer != Bad || advised.Answer != Change {
		t.Fatalf("check: %s, %s; advise: %s, %s", checked.Answer, checked.Text, advised.Answer, advised.Text)
	}

	if !slices.ContainsFunc(checked.Next, func(step string) bool { return strings.Contains(step, "limits the damage") }) {
		t.Errorf("advise proposes %q, and check %q", advised.Text, checked.Next)
	}
}
