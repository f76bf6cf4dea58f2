package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// New loss is announced within seconds. One node has lost only a few probes by then, so this file adds up those of all agents.

// countedFor is the longest time that such a count covers.
const countedFor = 10 * time.Second

// streamsOf returns the streams that count for an incident. A path counts with both of its agents, even if one has lost nothing.
func streamsOf(f *facts.Facts, i *checker.Incident) []facts.Stream {
	var all []facts.Stream
	for _, p := range f.Paths {
		if countable(p) && (i.Cause != incident.Delay || facts.QueueWait(p) != 0) {
			all = append(all, facts.Stream{
				Path: f.Edge(p), Sender: f.Local.ID, Interval: p.Interval, Until: f.Now,
				LosingSince: p.State.LosingSince, Losses: p.State.Lost.Recent, Forward: p.Ten.LostForward, Backward: p.Ten.LostBackward,
			})
		}
	}

	shortQueue := i.Cause == incident.Delay && i.Queue.Longest == 0 && len(all) > 0
	for _, v := range f.Views {
		if f.Current(v) && (i.Cause == incident.Loss || shortQueue) {
			all = append(all, streams(v)...)
		}
	}

	all = slices.DeleteFunc(all, func(s facts.Stream) bool { return !belongsTo(i, s.Path, s.LosingSince) })

	return withoutSoundPaths(all)
}

// countable reports whether the last ten seconds of probes describe the path.
func countable(p *facts.Path) bool { return p.Ten != nil && !p.Unprobed() }

// withoutSoundPaths leaves out the paths that have lost nothing, or only a stray probe beside a much worse path.
func withoutSoundPaths(all []facts.Stream) []facts.Stream {
	const worseBy = 6

	lost, most := map[incident.Path]uint64{}, uint64(0)
	for _, s := range all {
		lost[s.Path] += s.LostSince(time.Time{})
		most = max(most, lost[s.Path])
	}

	return slices.DeleteFunc(all, func(s facts.Stream) bool { return worseBy*lost[s.Path] <= most })
}

// streams returns the streams of a peer. It returns nil if the bulletin lacks some lost probes.
func streams(v *checker.PeerView) []facts.Stream {
	var all []facts.Stream
	for k := range v.Paths {
		p := &v.Paths[k]
		if p.State == mesh.Unknown || p.State == mesh.Down || v.Interval <= 0 {
			continue
		}

		s := facts.Stream{Path: incident.PathOf(v.Node, p.Node, p.Link), Sender: v.Node, Interval: v.Interval, Until: v.At}
		listed := slices.IndexFunc(v.Losses, func(l mesh.Loss) bool { return l.Node == p.Node && l.Link == p.Link })

		if listed >= 0 {
			loss := &v.Losses[listed]
			s.LosingSince, s.Forward, s.Backward = v.At.Add(-loss.For), loss.Forward, loss.Backward
			for _, age := range loss.Ages {
				s.Losses = append(s.Losses, onset.Loss{At: v.At.Add(-age), Packets: 1})
			}
		} else if p.LossRatio > 0 {
			return nil
		}
		all = append(all, s)
	}
	return all
}

// LossBulletin returns the lost probes of a path for the peers, or nil.
func LossBulletin(p *facts.Path, f *facts.Facts) *mesh.Loss {
	if !countable(p) || !p.LostLately() || p.LongOut {
		return nil
	}

	loss := &mesh.Loss{Node: p.Obs.Node, Link: p.Obs.Link, For: f.Ago(p.State.LosingSince)}
	loss.Forward, loss.Backward = p.Ten.LostForward, p.Ten.LostBackward

	for _, l := range p.State.Lost.Recent {
		for range min(l.Packets, p.Ten.Lost) {
			loss.Ages = append(loss.Ages, f.Ago(l.At))
		}
	}
	return loss
}

// countSinceOnset counts the packets of some streams since their loss began.
func countSinceOnset(now time.Time, streams []facts.Stream) incident.Count {
	var losses []onset.Loss
	first := now
	for _, s := range streams {
		if len(s.Losses) > 0 {
			losses, first = append(losses, s.Losses...), instants.Earlier(first, s.LosingSince)
		}
	}

	began := onset.Jump(now, instants.Later(first, now.Add(-countedFor)), losses)
	count := countSince(now, began, streams)
	if count.Lost == 0 {
		return incident.Count{}
	}

	// The loss began about one pause before its first packet.
	lasted := now.Sub(began)
	lasted += lasted / time.Duration(count.Lost)

	return countSince(now, now.Add(-min(max(lasted, time.Second), countedFor)), streams)
}

// countSince counts the probes of some streams and their answers. The number of sent ones follows from their even pace.
func countSince(now, from time.Time, streams []facts.Stream) incident.Count {
	var lost, probes uint64
	for _, s := range streams {
		lost += s.LostSince(from)
		probes += uint64(max(0, s.Until.Sub(from)).Round(s.Interval) / s.Interval)
	}

	// Half of the lost probes never reached the peer, which sent no answer to them.
	return incident.Count{Lost: lost, Sent: 2*max(probes, lost) - lost/2, Over: checker.Seconds(now.Sub(from))}
}

// losesOneWay reports whether the streams lose packets only on their way out of a place, or only on their way into it.
func losesOneWay(place incident.Place, streams []facts.Stream) bool {
	const enough, strayAmong = 10, 12

	var out, in uint64
	for _, s := range streams {
		if place.Has(s.Sender) {
			out, in = out+s.Forward, in+s.Backward
		} else {
			out, in = out+s.Backward, in+s.Forward
		}
	}

	return max(out, in) >= enough && strayAmong*min(out, in) <= max(out, in)
}
