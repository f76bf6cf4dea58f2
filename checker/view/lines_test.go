package view_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/view"
)

// minuteWith returns the window of a minute that has lost some of its 1,200 probes.
func minuteWith(forward, backward, unknown uint64, gap time.Duration) checker.Window {
	const probes = 1200

	lost := forward + backward + unknown

	return checker.Window{
		Length: checker.Seconds(time.Minute), Covered: checker.Seconds(time.Minute), WorstGap: checker.Seconds(gap),
		Sent: probes, Received: probes - lost, Lost: lost, LostForward: forward, LostBackward: backward,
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
		if got := x.window.PacketLoss(); math.Abs(got-x.want) > 1e-6 {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}

// twoNodes returns the report of a node with one path that answers.
func twoNodes(window checker.Window) *checker.Report {
	a, b := checker.NodeRef{ID: 1, Name: "a1"}, checker.NodeRef{ID: 2, Name: "b1"}
	r := &checker.Report{At: time.Unix(1e9, 0), Node: a}
	r.Cluster.Nodes, r.Cluster.Links = []checker.Node{{NodeRef: a}, {NodeRef: b}}, []checker.Link{{}}
	r.Paths = []checker.Path{{Peer: b, State: checker.PathUp, Windows: []checker.Window{window}}}

	return r
}

var bothWays = []period.Direction{{From: 1, To: 2}, {From: 2, To: 1}}

// A path shows the loss of its line, whatever its last minute has had. The headline may hold a figure that is a few seconds old.
func TestPathHasFigureOfItsLine(t *testing.T) {
	lossy := func(lost uint64) []period.Line {
		return []period.Line{{Directions: bothWays, Condition: period.Lossy, Loss: period.Count{Lost: lost, Sent: 10000}}}
	}

	for name, x := range map[string]struct {
		lines []period.Line
		want  string
	}{
		"as the headline":   {lossy(94), "jitter 45 ms, loses 0.91 % of its packets"},
		"has changed":       {lossy(900), "jitter 45 ms, loses 9.0 % of its packets"},
		"repaired":          {[]period.Line{}, "jitter 45 ms"},
		"a report from 0.7": {nil, "jitter 45 ms, loses 5.0 % of its packets"},
	} {
		r := twoNodes(minuteWith(60, 57, 0, 0))
		r.Lines, r.Noted = x.lines, []checker.Incident{{
			Tolerated: true, Cause: incident.Loss, Place: incident.Place{Side: []uint32{2}},
			Fault:  incident.Fault{Where: incident.Target{Kind: incident.TargetPath, Nodes: []checker.NodeRef{r.Node}, Across: []checker.NodeRef{r.Paths[0].Peer}}},
			Figure: incident.Figure{At: r.At, Loss: period.Count{Lost: 91, Sent: 10000}},
		}}

		m := view.NewMatrix(r)
		if got := m.From(1)[0].Text(); !strings.HasSuffix(got, x.want) {
			t.Errorf("%s: %q, want %q", name, got, x.want)
		}
	}
}

// A line that grows is marked, and has its chart, before it has an incident.
func TestGrowingLine(t *testing.T) {
	const ms = checker.Seconds(time.Millisecond)

	for name, x := range map[string]struct {
		lasted  time.Duration
		growing bool
		trend   string // Without one it is not marked.
	}{
		"new":     {10 * time.Second, false, "too early to tell the trend"},
		"growing": {3 * time.Minute, true, "rising"},
		"steady":  {3 * time.Minute, false, "stable"},
		"usual":   {time.Hour, false, ""},
	} {
		r := twoNodes(minuteWith(0, 0, 0, 0))
		r.Lines = []period.Line{{
			Directions: bothWays, Condition: period.Delayed, From: r.At.Add(-x.lasted), Growing: x.growing,
			RoundTrip: period.Trips{Usual: 2 * ms, Typical: 100 * ms, High: 162 * ms},
		}}

		m := view.NewMatrix(r)
		line, marked := view.WorstLine(r), m.From(1)[0].Mark() == view.Warning
		if marked != (x.trend != "") || marked != (line != nil) || marked && (line.Trend != x.trend || line.Figure != "delays packets by up to 160 ms" || line.Own == nil) {
			t.Errorf("%s: marked %t, %+v", name, marked, line)
		}
	}
}

// TestDeadPathHasNoZeroLoss checks the figures of the tables in the pages, in top and in status.
func TestDeadPathHasNoZeroLoss(t *testing.T) {
	const gap = checker.Seconds(25 * time.Second)

	for name, x := range map[string]struct {
		path checker.Path
		want [3]string // both directions together, forward, backward
	}{
		"up":           {checker.Path{State: checker.PathUp}, [3]string{"0 %", "0 %", "0 %"}},
		"down":         {checker.Path{State: checker.PathDown, Gap: gap}, [3]string{"100 %", "100 %", "100 %"}},
		"down one way": {checker.Path{State: checker.PathDown, Gap: gap, GapDirection: checker.DirectionForward}, [3]string{"100 %", "100 %", ""}},
		"down in knet": {checker.Path{State: checker.PathUp, Knet: checker.KnetDisconnected}, [3]string{}},
		"unknown":      {checker.Path{State: checker.PathUnknown, Gap: gap}, [3]string{}},
	} {
		r := twoNodes(checker.Window{})
		x.path.Peer = r.Paths[0].Peer
		r.Paths[0] = x.path

		m := view.NewMatrix(r)
		forward, backward := m.DirectionLossTexts(1, &r.Paths[0])
		if got := [3]string{m.From(1)[0].LossText(), forward, backward}; got != x.want {
			t.Errorf("%s: %q, want %q", name, got, x.want)
		}
	}
}

// TestChartHasTheFault: the place of the incident includes the healthy path to b1, which is the first one of the node.
func TestChartHasTheFault(t *testing.T) {
	for want, lossy := range map[string]period.Direction{"b2": {From: 1, To: 3}, "": {From: 2, To: 3}} {
		r := twoNodes(checker.Window{})
		b2 := checker.NodeRef{ID: 3, Name: "b2"}
		r.Cluster.Nodes = append(r.Cluster.Nodes, checker.Node{NodeRef: b2})
		r.Paths = append(r.Paths, checker.Path{Peer: b2, State: checker.PathUp})
		r.Lines = []period.Line{{Directions: []period.Direction{lossy}, Condition: period.Lossy, Loss: period.Count{Lost: 76, Sent: 1000}}}

		changed := r.At.Add(-40 * time.Second)
		i := checker.Incident{Key: "@0", Cause: incident.Loss, Timeline: []incident.Event{{At: changed, Kind: incident.EventTimers}}}
		i.Verdict.Tuned, i.Place.Side = r.At, []uint32{2}
		if lossy.From == 1 {
			i.Place.Side = []uint32{2, 3}
		}
		r.Noted = []checker.Incident{i}

		line, got := view.WorstLine(r), ""
		if line.Own != nil {
			got = line.Own.Peer.Name
		}
		if got != want || want == "" && view.Names(line.Nodes) != "b1" {
			t.Errorf("the chart has the path to %q, want %q; other charts are on %v", got, want, line.Nodes)
		}
		if !line.Tuned.Equal(changed) {
			t.Errorf("corosync.conf has changed at %v, want %v", line.Tuned, changed)
		}
	}
}
