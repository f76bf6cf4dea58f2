package whatif

import (
	"fmt"
	"slices"
	"testing"
)

// TestUnevenSites asks about all clusters of up to eight nodes in which one site has the majority. Each needs a proposal
// that leaves nothing, and each proposal must give its promised result when it is asked about in turn.
func TestUnevenSites(t *testing.T) {
	for _, site := range unevenSites(8) {
		for _, deviceSite := range []string{"none", "", "a"} {
			c := planned(t, site, 2, Changes{})
			if deviceSite != "none" {
				if len(c.Nodes)%2 != 0 {
					continue // pvecm sets up no QDevice for them.
				}
				c = planned(t, site, 2, Changes{Device: "w"})
				c.DeviceSite = deviceSite
			}

			t.Run(site+", QDevice at "+deviceSite, func(t *testing.T) { followProposals(t, c) })
		}
	}
}

// unevenSites returns the values of --site for two or three sites, of which a has the majority.
func unevenSites(most int) (all []string) {
	for a := 2; a < most; a++ {
		for b := 1; b < a && a+b <= most; b++ {
			all = append(all, fmt.Sprintf("a:%d,b:%d", a, b))
			for c := 1; c <= b && b+c < a && a+b+c <= most; c++ {
				all = append(all, fmt.Sprintf("b:%d,a:%d,c:%d", b, a, c))
			}
		}
	}

	return all
}

func followProposals(t *testing.T, c Cluster) {
	r, err := Judge(Input{Cluster: c, Failures: true, Propose: true})
	if err != nil {
		t.Fatal(err)
	}
	if r.Answer != Change || !slices.ContainsFunc(r.Proposals, func(p Proposal) bool { return len(p.Leaves) == 0 }) {
		t.Errorf("%s: %s; no proposal is complete: %+v", r.Answer, r.Text, r.Proposals)
	}

	for _, p := range r.Proposals {
		after, err := Judge(Input{Cluster: c, Changes: []Changes{p.changes}, Failures: true})
		if err != nil {
			t.Fatalf("%s: %v", p.Change, err)
		}

		unlisted := func(w WeakPoint) bool { return !slices.Contains(p.Leaves, w.Name) }
		if slices.ContainsFunc(after.Last().Weak, unlisted) || (after.Answer == Good) != (len(p.Leaves) == 0) {
			t.Errorf("%s %s, but its answer is %s: %s", p.Change, p.Words(), after.Answer, after.Text)
		}
	}
}

// TestBalanceLeavesNodes: a proposal moves no node that is down, or that the question moves.
func TestBalanceLeavesNodes(t *testing.T) {
	down := planned(t, "a:6,b:2", 2, Changes{})
	down.Down = []string{"a6"}

	if got := down.balances(nil)[0].Move; !slices.Equal(got, []string{"a5:b", "a4:b"}) {
		t.Errorf("with a6 down: %q", got)
	}

	r, err := Judge(Input{Cluster: planned(t, "a:1,b:5", 2, Changes{}), Changes: []Changes{{Move: []string{"b3:a", "b4:a", "b5:a"}}}, Failures: true, Propose: true})
	if err != nil || len(r.Proposals) == 0 || r.Proposals[0].Change != "--qdevice HOST --move a1:b" {
		t.Errorf("after too many moves: %v, %+v", err, r)
	}
}
