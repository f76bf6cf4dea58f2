package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// New loss is announced within seconds. One node has lost only a few probes by then, so this file adds up those of all agents.

// countedFor is the longest time that such a count covers.
const countedFor = 10 * time.Second

// A stream is the probes that one agent sends on one path.
type stream struct {
	path     incident.Path
	sender   uint32
	interval time.Duration
	until    time.Time // Its losses are known up to then.

	losingSince time.Time // It is zero if the stream has lost nothing.
	losses      []onset.Loss

	forward, backward uint64 // So many probes are known to be lost in each direction.
}

// streamsOf returns the streams that count for an incident. A path counts with both of its agents, even if one has lost nothing.
func streamsOf(f *facts, i *Incident) []stream {
	var all []stream
	for _, p := range f.paths {
		if p.countable() && (i.Cause != incident.Delay || queueing(p) != 0) {
			all = append(all, stream{
				path: f.edge(p), sender: f.local.ID, interval: p.interval, until: f.now,
				losingSince: p.state.losingSince, losses: p.state.lost.recent, forward: p.ten.LostForward, backward: p.ten.LostBackward,
			})
		}
	}

	shortQueue := i.Cause == incident.Delay && i.Queue.Longest == 0 && len(all) > 0
	for _, v := range f.views {
		if f.current(v) && (i.Cause == incident.Loss || shortQueue) {
			all = append(all, v.streams()...)
		}
	}

	all = slices.DeleteFunc(all, func(s stream) bool { return !belongsTo(i, s.path, s.losingSince) })

	return withoutSoundPaths(all)
}

// countable reports whether the last ten seconds of probes describe the path.
func (p *path) countable() bool { return p.ten != nil && !p.unprobed() }

// withoutSoundPaths leaves out the paths that have lost nothing, or only a stray probe beside a much worse path.
func withoutSoundPaths(all []stream) []stream {
	const worseBy = 6

	lost, most := map[incident.Path]uint64{}, uint64(0)
	for _, s := range all {
		lost[s.path] += s.lostSince(time.Time{})
		most = max(most, lost[s.path])
	}

	return slices.DeleteFunc(all, func(s stream) bool { return worseBy*lost[s.path] <= most })
}

// streams returns the streams of a peer. It returns nil if the bulletin lacks some lost probes, as that of an older agent does.
func (v *PeerView) streams() []stream {
	var all []stream
	for k := range v.Paths {
		p := &v.Paths[k]
		if p.State == mesh.Unknown || p.State == mesh.Down || v.Interval <= 0 {
			continue
		}

		s := stream{path: incident.PathOf(v.Node, p.Node, p.Link), sender: v.Node, interval: v.Interval, until: v.At}
		listed := slices.IndexFunc(v.Losses, func(l mesh.Loss) bool { return l.Node == p.Node && l.Link == p.Link })

		if listed >= 0 {
			loss := &v.Losses[listed]
			s.losingSince, s.forward, s.backward = v.At.Add(-loss.For), loss.Forward, loss.Backward
			for _, age := range loss.Ages {
				s.losses = append(s.losses, onset.Loss{At: v.At.Add(-age), Packets: 1})
			}
		} else if p.LossRatio > 0 {
			return nil
		}
		all = append(all, s)
	}
	return all
}

// lossBulletin returns the lost probes of a path for the peers, or nil.
func (p *path) lossBulletin(f *facts) *mesh.Loss {
	if !p.countable() || !p.lostLately() || p.longOut {
		return nil
	}

	loss := &mesh.Loss{Node: p.obs.Node, Link: p.obs.Link, For: f.ago(p.state.losingSince)}
	loss.Forward, loss.Backward = p.ten.LostForward, p.ten.LostBackward

	for _, l := range p.state.lost.recent {
		for range min(l.Packets, p.ten.Lost) {
			loss.Ages = append(loss.Ages, f.ago(l.At))
		}
	}
	return loss
}

// countSinceOnset counts the packets of some streams since their loss began.
func countSinceOnset(now time.Time, streams []stream) incident.Count {
	var losses []onset.Loss
	first := now
	for _, s := range streams {
		if len(s.losses) > 0 {
			losses, first = append(losses, s.losses...), instants.Earlier(first, s.losingSince)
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
func countSince(now, from time.Time, streams []stream) incident.Count {
	var lost, probes uint64
	for _, s := range streams {
		lost += s.lostSince(from)
		probes += uint64(max(0, s.until.Sub(from)).Round(s.interval) / s.interval)
	}

	// Half of the lost probes never reached the peer, which sent no answer to them.
	return incident.Count{Lost: lost, Sent: 2*max(probes, lost) - lost/2, Over: Seconds(now.Sub(from))}
}

// losesOneWay reports whether the streams lose packets only on their way out of a place, or only on their way into it.
func losesOneWay(place incident.Place, streams []stream) bool {
	const enough, strayAmong = 10, 12

	var out, in uint64
	for _, s := range streams {
		if place.Has(s.sender) {
			out, in = out+s.forward, in+s.backward
		} else {
			out, in = out+s.backward, in+s.forward
		}
	}

	return max(out, in) >= enough && strayAmong*min(out, in) <= max(out, in)
}
