package view_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// minuteWith returns the window of a minute that has lost some of its 1,200 probes.
func minuteWith(forward, backward, unknown uint64, gap time.Duration) checker.Window {
	const probes = 1200

	lost := forward + backward + unknown

	return checker.Window{
		Length: checker.Seconds(time.Minute), Covered: checker.Seconds(time.Minute), WorstGap: checker.Seconds(gap),
		Counters:  stats.Counters{Sent: probes, Received: probes - lost, Lost: lost, LostForward: forward, LostBackward: backward},
		LossRatio: float64(lost) / probes, Jitter: checker.Seconds(45 * time.Millisecond),
	}
}

func TestPacketLoss(t *testing.T) {
	for name, x := range map[string]struct {
		window checker.Window
		want   float64
	}{
		"none":            {minuteWith(0, 0, 0, 0), 0},
		"10 % both ways":  {minuteWith(120, 108, 0, 0), 0.1},
		"10 % one way":    {minuteWith(120, 0, 0, 0), 0.1},
		"down for 15 s":   {minuteWith(0, 0, 300, 15*time.Second), 0.25},
		"down throughout": {minuteWith(0, 0, 1200, time.Hour), 1},
	} {
		if got := view.PacketLoss(x.window); math.Abs(got-x.want) > 1e-6 {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}

// TestPathHasFigureOfItsFault: a path shows the loss of the headline, unless its own clearly differs.
func TestPathHasFigureOfItsFault(t *testing.T) {
	a, b := checker.NodeRef{ID: 1, Name: "a1"}, checker.NodeRef{ID: 2, Name: "b1"}
	now := time.Unix(1e9, 0)

	fault := checker.Incident{
		Tolerated: true, Cause: incident.Loss, Place: incident.Place{Side: []uint32{2}},
		Fault:  incident.Fault{Where: incident.Target{Kind: incident.TargetPath, Nodes: []checker.NodeRef{a}, Across: []checker.NodeRef{b}}},
		Figure: incident.Figure{At: now, Loss: incident.Count{Lost: 91, Sent: 10000}},
	}

	for want, window := range map[string]checker.Window{
		"jitter 45 ms, loses 0.91 % of its packets":                minuteWith(15, 14, 0, 0),
		"jitter 45 ms, lost 5.0 % of its packets in the last 60 s": minuteWith(60, 57, 0, 0),
	} {
		r := checker.Report{At: now, Node: a, Noted: []checker.Incident{fault}}
		r.Cluster.Nodes, r.Cluster.Links = []checker.Node{{NodeRef: a}, {NodeRef: b}}, []checker.Link{{}}
		r.Paths = []checker.Path{{Peer: b, State: checker.PathDegraded, Windows: []checker.Window{window}}}

		m := view.NewMatrix(&r)
		if got := m.From(a.ID)[0].Text(); !strings.HasSuffix(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
