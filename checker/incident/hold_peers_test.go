package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/forecast"
)

// TestLineThatPeerFinds: this node has no sign of a line, and its survey stays below a token a week.
func TestLineThatPeerFinds(t *testing.T) {
	for name, x := range map[string]struct {
		aWeek      float64
		peerIsSure bool
		steady     bool
	}{
		"the peer ends a doubt":          {0.5, true, true},
		"the peer has only some signs":   {0.5, false, false},
		"this node finds far less to it": {0.1, true, false},
	} {
		now := time.Unix(2e9, 0)
		since := now.Add(-time.Hour)

		rate := &forecast.Rate{PerHour: x.aWeek * weekly, Low: x.aWeek * weekly / 2, High: x.aWeek * weekly * 2}
		line := &Line{Cause: Loss, Since: since, Paths: []Path{{A: 1, B: 3}, {A: 2, B: 3}}, TokenLoss: rate}

		var s State
		if x.peerIsSure { // One stall of the line has had an incident of its own.
			s.Past = []Incident{{Key: "3", Named: Place{Side: []uint32{3}, Link: AllLinks}, Warned: since.Add(time.Minute)}}
		}

		for range 3 {
			now = now.Add(time.Second)
			peer := PeerIncident{
				By: 3, Named: Place{Side: []uint32{3}, Link: AllLinks}, Cause: Loss, Since: since, Warned: now, Hurts: x.peerIsSure,
			}

			e := &Evidence{Now: now, Nodes: []uint32{1, 2, 3}, Links: 1, Survey: &Survey{Line: line}, Peers: []PeerIncident{peer}}
			s.agree(e)
			s.hold(e)
		}

		if len(s.Open) != 1 {
			t.Fatalf("%s: %d incidents", name, len(s.Open))
		}
		if i := s.Open[0]; i.Steady != x.steady || !slices.Equal(i.Across, []uint32{1, 2}) {
			t.Errorf("%s: steady is %v, and the paths lead from %v to %v", name, i.Steady, i.Ends, i.Across)
		}
	}
}
