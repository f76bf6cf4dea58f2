package incident

import (
	"slices"
	"testing"
	"time"
)

var (
	faultBegan = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	siteSwitch = Place{Side: []uint32{3, 4}, Link: AllLinks, Inside: true}
)

// fiveNodes returns the evidence of node 2 of five, with one link and no faults.
func fiveNodes() Evidence {
	return Evidence{
		Local: 2, Nodes: []uint32{1, 2, 3, 4, 5}, Links: 1,
		Name:    func(uint32) string { return "node" },
		Site:    func(uint32) string { return "" },
		Outlook: func(string) *Outlook { return nil },
		Absent:  func(uint32) bool { return false },
		Pair:    func(_, _ uint32) PairState { return PairUnknown },
	}
}

// warnings returns a symptom for each path. 13 is the path between the nodes 1 and 3.
func warnings(cause Cause, gap time.Duration, paths ...uint32) (out []Symptom) {
	for _, p := range paths {
		out = append(out, Symptom{Cause: cause, Severity: Warning, Path: PathOf(p/10, p%10, 0), Gap: gap})
	}
	return out
}

// TestSwitchSeenLate: 90 s after the switch of a site failed, a node learns of it from a peer, and sees bad paths for the first time.
func TestSwitchSeenLate(t *testing.T) {
	const age = 90 * time.Second
	for _, tt := range []struct {
		name      string
		restarted bool
		symptoms  []Symptom
		costs     []Cost
		later     uint32 // a node with a newer incident of its own; 0: none
		want      []string
	}{
		{"a part of it is no new fault", true, warnings(Cut, age, 13, 34, 35), []Cost{{At: faultBegan.Add(age), Node: 3}}, 0, []string{"3,4"}},
		{"paths that nobody measured widen it", true, warnings(MTU, 0, 23, 24, 25, 34, 35, 45), nil, 0, []string{"1-5"}},
		{"paths that were good are another fault", false, warnings(MTU, 0, 23, 24, 25, 34, 35, 45), nil, 0, []string{"1-5", "3,4"}},
		{"paths of a later fault do not widen it", true, warnings(MTU, 0, 23, 24, 25, 34, 35, 45), nil, 5, []string{"3,4", "5"}},
		{"its paths do not widen a later fault", false, warnings(Cut, age, 23, 24, 34), nil, 3, []string{"3", "3,4"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var s State
			e := fiveNodes()
			for e.Now = faultBegan; e.Now.Sub(faultBegan) < age; e.Now = e.Now.Add(time.Second) {
				s = s.Step(e)
			}
			if tt.restarted {
				s = State{At: faultBegan}
			}
			e.Symptoms, e.Costs = tt.symptoms, tt.costs
			e.Peers = []PeerIncident{{By: 3, Named: siteSwitch, Cause: tt.symptoms[0].Cause, Since: faultBegan, LastEvidence: e.Now}}
			if tt.later != 0 {
				later := e.Peers[0]
				later.Named, later.Since = Place{Side: []uint32{tt.later}, Link: AllLinks}, e.Now.Add(-12*time.Second)
				e.Peers = append(e.Peers, later)
			}
			for range 80 { // until the symptoms have settled
				s = s.Step(e)
				e.Now, e.Costs = e.Now.Add(50*time.Millisecond), nil
			}
			var got []string
			for _, i := range s.Open {
				got = append(got, i.Key)
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("keys %q, want %q", got, tt.want)
			}
		})
	}
}

// TestPartedInside: behind a shared device, it suffices that one node has lost most of its peers.
func TestPartedInside(t *testing.T) {
	for _, tt := range []struct {
		lost []uint32 // by node 4
		want bool
	}{{nil, false}, {[]uint32{1, 2}, false}, {[]uint32{1, 2, 3}, true}} {
		e := fiveNodes()
		e.Pair = func(a, b uint32) PairState {
			if a == 4 && slices.Contains(tt.lost, b) || b == 4 && slices.Contains(tt.lost, a) {
				return PairLost
			}
			return PairCarries
		}
		if got := (&Incident{Place: siteSwitch}).parted(&e); got != tt.want {
			t.Errorf("node 4 has lost %v: parted = %v, want %v", tt.lost, got, tt.want)
		}
	}
}
