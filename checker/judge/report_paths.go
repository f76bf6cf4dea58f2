package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/judge/rules"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// buildPaths returns this node's paths. windows has their order.
func buildPaths(f *facts.Facts, windows []windowsState) []checker.Path {
	paths := make([]checker.Path, len(f.Paths))
	for i, p := range f.Paths {
		buildPath(&paths[i], f, p)
		paths[i].Windows = windows[i].windows
	}
	return paths
}

// buildPath fills out in place, because a Path is large.
func buildPath(out *checker.Path, f *facts.Facts, p *facts.Path) {
	obs, s := p.Obs, &p.Obs.Summary

	out.Peer.ID = obs.Node
	if n := f.Node(obs.Node); n != nil {
		out.Peer.Name = n.Name
	}
	out.Link = obs.Link
	out.Local = obs.Local
	out.Remote = obs.Remote
	out.Routing = obs.Routing

	out.State = p.Status
	out.Reason = reason(p)
	out.Knet = p.Knet
	out.KnetDowns = corosync.LinkFailures(p.Downs)
	if p.Flapping {
		out.Knet, out.Flapping = checker.KnetDisconnected, true
	}

	if p.Out {
		out.Gap = checker.Seconds(p.Gap)
		out.GapShare = format.Ratio(p.Gap, f.Token)
		out.GapDirection = p.Direction
		out.Downtime = p.Since
	}
	if p.Out && obs.Err == "" {
		out.GapForward = checker.Seconds(s.Forward.Gap)
		out.GapBackward = checker.Seconds(s.Backward.Gap)
	}

	out.LastHeard = s.LastHeard
	out.Authenticated = s.Authenticated
	out.Trips = s.Trips
	out.Total = s.Total
	out.Flows = obs.Flows
	out.Queue = p.Queue
	out.Rise = p.Rise
	out.RTT = checker.RTT{
		Known:    s.RTT.Known,
		Smoothed: checker.Seconds(s.RTT.Smoothed),
		Var:      checker.Seconds(s.RTT.Var),
		Latest:   checker.Seconds(s.RTT.Latest),
		Min:      checker.Seconds(s.RTT.Min),
	}
	out.Full = checker.FullSize{
		Bytes:     s.Full.Size,
		Sent:      s.Full.Sent,
		Received:  s.Full.Received,
		RTT:       checker.Seconds(s.Full.RTT),
		Error:     obs.FullErr,
		MTU:       obs.MTU,
		PassesOut: obs.Largest.Out,
		Passes:    obs.Largest.Both,
	}
}

// reason returns why a path is not up, or why one that is up loses packets. It is "" if there is nothing to explain.
func reason(p *facts.Path) string {
	switch {
	case p.Obs.Err != "":
		return p.Obs.Err
	case !p.Heard:
		return "never answered"
	case p.HostStalled:
		return "this host stalled"
	case !p.Out:
		return flaws(p)
	}

	switch p.Excused {
	case facts.AgentStopped:
		return "its agent was stopped"
	case facts.PortClosed:
		return "its agent is not running: port closed"
	case facts.KnetContradict:
		return "no answer, but knet reports the link as up"
	}
	return "no answer"
}

// flaws describes what is wrong with a path that answers.
func flaws(p *facts.Path) string {
	var notes []string
	if p.Queue.Full() {
		notes = append(notes, "high latency")
	}
	if p.Loss.Matters() {
		notes = append(notes, "packet loss")
	}
	if p.Counted != "" {
		notes = append(notes, p.Counted)
	}
	if flows := rules.DescribeFlows(&p.Obs.Flows); flows != "" {
		notes = append(notes, flows)
	}
	if w := facts.SummaryWindow(&p.Obs.Summary, time.Minute); w != nil && w.Reordered >= 3 {
		notes = append(notes, fmt.Sprintf("%d packets in a minute arrived out of order", w.Reordered))
	}
	return strings.Join(notes, "; ")
}

// windowsState has the windows of one path. Reports share them until the prober has computed new ones.
type windowsState struct {
	source  *stats.Window
	windows []checker.Window
}

// nextWindows returns the windows of all paths.
func nextWindows(f *facts.Facts, prev []windowsState) []windowsState {
	unchanged := func(m windowsState, p *facts.Path) bool {
		return m.source == facts.SliceIdentity(p.Obs.Summary.Windows)
	}
	if slices.EqualFunc(prev, f.Paths, unchanged) {
		return prev
	}

	states := make([]windowsState, len(f.Paths))
	for i, p := range f.Paths {
		if i < len(prev) && unchanged(prev[i], p) {
			states[i] = prev[i]
			continue
		}

		source := p.Obs.Summary.Windows
		states[i] = windowsState{source: facts.SliceIdentity(source), windows: make([]checker.Window, len(source))}
		for k := range source {
			states[i].windows[k] = buildWindow(&source[k], f.Token)
		}
	}
	return states
}

func buildWindow(w *stats.Window, token time.Duration) checker.Window {
	return checker.Window{
		Length:           checker.Seconds(w.Length),
		Covered:          checker.Seconds(w.Covered),
		Counters:         w.Counters,
		LossRatio:        facts.LossRatio(w.Counters),
		WorstGap:         checker.Seconds(w.WorstGap),
		WorstGapForward:  checker.Seconds(w.WorstGapForward),
		WorstGapBackward: checker.Seconds(w.WorstGapBackward),
		WorstGapShare:    format.Ratio(w.WorstGap, token),
		Jitter:           checker.Seconds(w.Jitter),
		Bursts:           w.Bursts,
		RTT: checker.Quantiles{
			Count: w.RTT.Count,
			Min:   checker.Seconds(w.RTT.Min),
			P50:   checker.Seconds(w.RTT.P50),
			P90:   checker.Seconds(w.RTT.P90),
			P99:   checker.Seconds(w.RTT.P99),
			P999:  checker.Seconds(w.RTT.P999),
			Max:   checker.Seconds(w.RTT.Max),
			Mean:  checker.Seconds(w.RTT.Mean),
		},
	}
}
