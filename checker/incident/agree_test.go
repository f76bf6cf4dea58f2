package incident

import (
	"testing"
	"time"
)

// TestNotedIncidentIsNotEchoed: two nodes take a short gap from each other's bulletins, which are always a Step old. When
// the node that saw it has dropped it, they must not keep it alive between them.
func TestNotedIncidentIsNotEchoed(t *testing.T) {
	const step = 250 * time.Millisecond

	gap := PeerIncident{By: 4, Named: Place{Side: []uint32{4}}, Cause: Cut, Since: faultBegan, LastEvidence: faultBegan.Add(time.Second)}
	nodes, adopted := map[uint32]State{1: {}, 2: {}}, false

	for now := faultBegan.Add(-time.Minute); now.Sub(faultBegan) < 2*activeFor; now = now.Add(step) {
		var bulletins []PeerIncident
		if now.After(gap.LastEvidence) && now.Sub(gap.LastEvidence) < activeFor {
			bulletins = append(bulletins, gap)
		}
		for id, s := range nodes {
			for _, i := range s.Open {
				adopted = true
				bulletins = append(bulletins, PeerIncident{By: id, Named: i.Named, Cause: i.Cause, Since: i.Since, LastEvidence: i.LastEvidence})
			}
		}

		for id, s := range nodes {
			e := fiveNodes()
			e.Now, e.Local = now, id
			for _, b := range bulletins {
				if b.By != id {
					e.Peers = append(e.Peers, b)
				}
			}
			nodes[id] = s.Step(e)
		}
	}

	if !adopted {
		t.Fatal("no node has taken the incident from its peer")
	}
	for id, s := range nodes {
		if len(s.Open) > 0 {
			t.Errorf("node %d still has the incident %s", id, s.Open[0].Key)
		}
	}
}
