package votequorum_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync/votequorum"
)

// TestLeft lets nodes leave random clusters, with a window after each step, and compares Left with the daemons of Cluster.
// It keeps its own history, so that an error in that shows in the next step.
func TestLeft(t *testing.T) {
	rng := rand.New(rand.NewPCG(9, 10))
	lowered, stopped := 0, 0

	for range 8000 {
		cfg := randomConfig(rng)
		if cfg.Device != nil {
			continue
		}

		cluster, members := cfg.Cluster(), cfg.Nodes()
		for h, quorate := (votequorum.History{}), true; quorate && len(members) > 1; {
			rng.Shuffle(len(members), func(i, k int) { members[i], members[k] = members[k], members[i] })
			leaving := 1 + rng.IntN(min(2, len(members)-1))
			gone, rest := members[:leaving], slices.Sorted(slices.Values(members[leaving:]))

			before := h
			h, quorate = cfg.Left(h, gone...)
			cluster, members = cluster.Split(rest).Window(), rest

			want, _ := cluster.Result(rest[0])
			if got := cfg.Outcome(h, rest, false); quorate != want.Quorate || quorate && !same(got, want) {
				t.Fatalf("%s%+v, %v leave: quorate %t, %+v; daemon %+v", cfg.Describe(), before, gone, quorate, got, want)
			}

			if !quorate {
				stopped++
			} else if h.Expected < cfg.Expected() {
				lowered++
			}
		}
	}

	if lowered < 500 || stopped < 500 {
		t.Fatalf("too few cases: %d with fewer expected votes, %d without quorum", lowered, stopped)
	}
}
