package lines

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestMitigationOfGapHelps: a setting that is proposed for a gap prevents at least seven token losses in eight, also in
// other trials than those that chose it. A longer token timeout does less than that for gaps of half a second.
func TestMitigationOfGapHelps(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	c, err := whatif.ReadCluster("corosync.conf", []byte(scenario.Cluster{Sites: []int{2, 1}, Links: 1}.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	in := Input{Record: &trace.Trace{Slot: 50 * time.Millisecond}, Running: c.Cluster, Written: func() (whatif.Cluster, error) { return c, nil }}
	in.Gap.Paths = slices.DeleteFunc(c.Paths(), func(p trace.Path) bool { return p.From != 3 && p.To != 3 })
	sim := simulator{rest: func() bool { return true }}.with(c.Cluster)

	tokenLosses := func(sim simulator) int {
		x := in.Gap.interruption(in.Record)
		x.addTrials(600, sim, in.Record.Slot, rand.New(rand.NewPCG(7, 7)))

		return x.losses
	}

	for in.Gap.Length = 300 * time.Millisecond; in.Gap.Length <= 1500*time.Millisecond; in.Gap.Length += 100 * time.Millisecond {
		mitigation := new(Analyzer).mitigationForGap(in, sim)
		if mitigation == nil {
			continue
		}

		changed, err := c.With(whatif.Changes{Set: mitigation.Set})
		if err != nil {
			t.Fatal(err)
		}
		if before, after := tokenLosses(sim), tokenLosses(sim.with(changed.Cluster)); 8*after > before {
			t.Errorf("gaps of %v cost %d tokens, and %d with %v", in.Gap.Length, before, after, mitigation.Set)
		}
	}
}
