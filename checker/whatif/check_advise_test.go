package whatif

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestCheckNamesWhatAdviseFinds gives check and advise one record with so much loss that it needs a repair. No setting is safe then.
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
	if checked.Answer != Bad || advised.Answer != Bad {
		t.Fatalf("check: %s, %s; advise: %s, %s", checked.Answer, checked.Text, advised.Answer, advised.Text)
	}

	changesTimers := func(p Proposal) bool { return strings.Contains(p.Change, "totem.") }
	if slices.ContainsFunc(slices.Concat(checked.Proposals, advised.Proposals), changesTimers) || !slices.ContainsFunc(checked.Next, func(step string) bool { return strings.Contains(step, "repair") }) {
		t.Errorf("want a repair and no setting, but advise says %q, and check %q", advised.Text, checked.Next)
	}
}

// TestLongerTokenAgainstGaps: the packets of a short outage are no packet loss that rules out a longer token timeout.
func TestLongerTokenAgainstGaps(t *testing.T) {
	w := measuredWorld{here: 2, away: 1, links: 1, totem: coefficient, ha: "armed", length: 2 * time.Minute, blackout: 2 * time.Second}

	for loss, forbidden := range map[float64]bool{0: false, 0.01: true} {
		w.out, w.back = loss, loss
		in := w.input(t, 1)

		r, err := newRecord(&in.Cluster, "", in.Trace)
		if err != nil {
			t.Fatal(err)
		}
		if r.Links[0].Loss < highLoss || r.forbidsLongerToken() != forbidden {
			t.Errorf("with a packet loss of %v between the gaps, and %v in all, a longer token is forbidden: %v", loss, r.Links[0].Loss, !forbidden)
		}
	}
}
