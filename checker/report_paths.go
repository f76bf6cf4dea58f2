package checker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// buildPaths returns this node's paths. windows has their order.
func buildPaths(f *facts, windows []windowsState) []Path {
	paths := make([]Path, len(f.paths))
	for i, p := range f.paths {
		buildPath(&paths[i], f, p)
		paths[i].Windows = windows[i].windows
	}
	return paths
}

// buildPath fills out in place, because a Path is large.
func buildPath(out *Path, f *facts, p *path) {
	obs, s := p.obs, &p.obs.Summary

	out.Peer.ID = obs.Node
	if n := f.node(obs.Node); n != nil {
		out.Peer.Name = n.Name
	}
	out.Link = obs.Link
	out.Local = obs.Local
	out.Remote = obs.Remote
	out.Routing = obs.Routing

	out.State = p.status
	out.Reason = p.reason()
	out.Knet = p.knet
	out.KnetDowns = p.downs
	if p.flapping {
		out.Knet, out.Flapping = KnetDisconnected, true
	}

	if p.out {
		out.Gap = Seconds(p.gap)
		out.GapShare = format.Ratio(p.gap, f.token)
		out.GapDirection = p.direction
		out.Outage = p.since
	}
	if p.out && obs.Err == "" {
		out.GapForward = Seconds(s.Forward.Gap)
		out.GapBackward = Seconds(s.Backward.Gap)
	}

	out.LastHeard = s.LastHeard
	out.Authenticated = s.Authenticated
	out.Trips = s.Trips
	out.Total = s.Total
	out.Flows = obs.Flows
	out.Queue = p.queue
	out.LostProbes = p.lossBulletin(f)
	out.RTT = RTT{
		Known:    s.RTT.Known,
		Smoothed: Seconds(s.RTT.Smoothed),
		Var:      Seconds(s.RTT.Var),
		Latest:   Seconds(s.RTT.Latest),
		Min:      Seconds(s.RTT.Min),
	}
	out.Full = FullSize{
		Bytes:     s.Full.Size,
		Sent:      s.Full.Sent,
		Received:  s.Full.Received,
		RTT:       Seconds(s.Full.RTT),
		Error:     obs.FullErr,
		MTU:       obs.MTU,
		PassesOut: obs.Largest.Out,
		Passes:    obs.Largest.Both,
	}
}

// reason returns why a path is not up, or why one that is up loses packets. It is "" if there is nothing to explain.
func (p *path) reason() string {
	switch {
	case p.obs.Err != "":
		return p.obs.Err
	case !p.heard:
		return "never answered"
	case p.hostStalled:
		return "this host stalled"
	case !p.out:
		return p.flaws()
	}

	switch p.excused {
	case agentStopped:
		return "its agent was stopped"
	case portClosed:
		return "its agent is not running: port closed"
	case knetContradict:
		return "no answer, but knet has the link up"
	}
	return "no answer"
}

// flaws describes what is wrong with a path that answers.
func (p *path) flaws() string {
	var notes []string
	if p.queue.Full() {
		notes = append(notes, "a queue is full")
	}
	if p.loss == lossMatters {
		notes = append(notes, "loss")
	}
	if p.counted != "" {
		notes = append(notes, p.counted)
	}
	if flows := describeFlows(&p.obs.Flows); flows != "" {
		notes = append(notes, flows)
	}
	if w := window(&p.obs.Summary, time.Minute); w != nil && w.Reordered >= 3 {
		notes = append(notes, fmt.Sprintf("%d packets in a minute were overtaken by later ones", w.Reordered))
	}
	return strings.Join(notes, "; ")
}

// windowsState has the windows of one path. Reports share them until the prober has computed new ones.
type windowsState struct {
	source  *stats.Window
	windows []Window
}

// nextWindows returns the windows of all paths.
func nextWindows(f *facts, prev []windowsState) []windowsState {
	unchanged := func(m windowsState, p *path) bool { return m.source == first(p.obs.Summary.Windows) }
	if slices.EqualFunc(prev, f.paths, unchanged) {
		return prev
	}

	states := make([]windowsState, len(f.paths))
	for i, p := range f.paths {
		if i < len(prev) && unchanged(prev[i], p) {
			states[i] = prev[i]
			continue
		}

		source := p.obs.Summary.Windows
		states[i] = windowsState{source: first(source), windows: make([]Window, len(source))}
		for k := range source {
			states[i].windows[k] = buildWindow(&source[k], f.token)
		}
	}
	return states
}

func buildWindow(w *stats.Window, token time.Duration) Window {
	return Window{
		Length:           Seconds(w.Length),
		Covered:          Seconds(w.Covered),
		Counters:         w.Counters,
		LossRatio:        lossRatio(w.Counters),
		WorstGap:         Seconds(w.WorstGap),
		WorstGapForward:  Seconds(w.WorstGapForward),
		WorstGapBackward: Seconds(w.WorstGapBackward),
		WorstGapShare:    format.Ratio(w.WorstGap, token),
		Jitter:           Seconds(w.Jitter),
		Bursts:           w.Bursts,
		RTT: Quantiles{
			Count: w.RTT.Count,
			Min:   Seconds(w.RTT.Min),
			P50:   Seconds(w.RTT.P50),
			P90:   Seconds(w.RTT.P90),
			P99:   Seconds(w.RTT.P99),
			P999:  Seconds(w.RTT.P999),
			Max:   Seconds(w.RTT.Max),
			Mean:  Seconds(w.RTT.Mean),
		},
	}
}
