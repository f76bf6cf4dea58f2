package whatif

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestProposalIsNotWorse reads the table of each proposal. The agents' search sees other parts of a record than the table
// does, so its cure may be any setting.
func TestProposalIsNotWorse(t *testing.T) {
	tier.Long(t)

	cures := []string{
		"totem.interface.1.knet_link_priority=2", "totem.interface.*.knet_ping_interval=200", "totem.token=1000",
		"totem.interface.*.knet_ping_timeout=6000", "totem.token_retransmits_before_loss_const=10",
	}
	proposed := 0

	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 2))
		w := world{
			sites: []int{2, 1}, links: 2, totem: proxmoxNow, length: 3 * time.Minute, seed: seed,
			loss: []float64{0.03 + 0.1*r.Float64(), 0.03 + 0.2*r.Float64()},
		}
		c, err := ReadCluster("corosync.conf", w.conf(), map[string]string{"1": "a", "2": "a", "3": "b"}, "1.25")
		if err != nil {
			t.Fatal(err)
		}

		cure := &incident.Mitigation{Set: []string{cures[int(seed)%len(cures)]}}
		report, err := Judge(Input{Cluster: c, Trace: w.record(), Propose: true, Cure: func() *incident.Mitigation { return cure }})
		if err != nil {
			t.Fatal(err)
		}

		for _, p := range report.Proposals {
			proposed++
			now, then := report.Last(), report.Tried[slices.IndexFunc(report.Tried, func(s Setting) bool { return s.Name == p.Text })]
			if then.Ring.Lost*now.Ring.Runs > now.Ring.Lost*then.Ring.Runs || then.Ring.Losses.PerHour > now.Ring.Losses.PerHour ||
				then.Ring.Splits.PerHour > now.Ring.Splits.PerHour || then.LinkDeath.Lost > now.LinkDeath.Lost {
				t.Errorf("seed %d: %s loses the token in %d runs and %d trials, and the present file in %d and %d",
					seed, p.Text, then.Ring.Lost, then.LinkDeath.Lost, now.Ring.Lost, now.LinkDeath.Lost)
			}
		}
	}

	if proposed < 8 {
		t.Errorf("only %d records have a proposal", proposed)
	}
}
