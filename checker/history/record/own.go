package record

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/stats"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// ownPath is a path between this node and a peer's address.
type ownPath struct {
	path probe.Path
	in   trace.Path // from the peer
	out  trace.Path // to the peer
	from *track     // record of in; nil: none yet
}

// Timeouts for classifying a slot without packets.
const (
	// queueFor is the longest delay in a queue: later packets count as lost.
	queueFor = time.Second
	// aliveFor: a slot without packets counts as lost only if the peer was heard within this time after it.
	aliveFor = 200 * time.Millisecond
	// viewsFor: without bulletins for this time the paths to a peer are judged by this node's own round trips.
	viewsFor = 2 * time.Second
)

// ownPaths returns the paths of this node, sorted.
func ownPaths(c *Cluster) []ownPath {
	var own []ownPath
	for path, in := range c.Incoming {
		own = append(own, ownPath{path: path, in: in, out: trace.Path{From: in.To, To: in.From, Link: in.Link}})
	}

	slices.SortFunc(own, func(a, b ownPath) int { return cmp.Or(a.in.Compare(b.in), a.path.Remote.Compare(b.path.Remote)) })
	return own
}

func (o *ownPath) key() linkKey { return linkKey{o.in.From, o.in.Link} }

// receiveAll adds what this node received, and returns the slot before which that is complete.
func (r *Recorder) receiveAll(now time.Time, prober *probe.Prober) int {
	complete := r.SlotOf(now)
	for i := range r.own {
		o := &r.own[i]
		if o.from == nil {
			o.from = r.track(o.in)
		}
		if o.from == nil {
			continue
		}

		r.receive(now, prober, o, o.from)
		if p := r.paths[o.key()]; p != nil && p.State != checker.PathUnknown {
			complete = min(complete, o.from.Next())
		}
	}
	return complete
}

// receive adds what is new on one path.
func (r *Recorder) receive(now time.Time, prober *probe.Prober, o *ownPath, in *track) {
	from := in.Next()
	if from < r.SlotOf(now.Add(-giveUp)) && from == 0 { // The agent or the path is new.
		in.AppendTo(r.SlotOf(now.Add(-giveUp)), trace.Sample{})
		from = in.Next()
	}

	slots, received := prober.Incoming(o.path, r.buffer[:0], r.grid, from, now)
	r.buffer = slots[:0]
	if !received {
		r.other, slots = prober.RoundTrips(o.path, r.other[:0], r.buffer, r.grid, from, now)
		r.buffer = slots[:0]
	}

	for i, s := range slots {
		v, ok := r.fate(now, o, in, from+i, s, received)
		if !ok {
			break
		}
		in.Append(1, v)
	}

	if a := r.peers[o.in.From]; a == nil || now.Sub(a.at) > viewsFor {
		r.judgeOut(now, prober, o)
	}
}

// judgeOut judges the path to a peer without bulletins by this node's own round trips.
func (r *Recorder) judgeOut(now time.Time, prober *probe.Prober, o *ownPath) {
	k := r.track(o.out)
	until := r.SlotOf(now.Add(-viewsFor))
	if k == nil || k.Next() >= until {
		return
	}
	if k.Next() == 0 {
		k.AppendTo(until-1, trace.Sample{})
	}

	slots, back := prober.RoundTrips(o.path, r.buffer[:0], r.other[:0], r.grid, k.Next(), now)
	r.buffer = slots[:0]
	r.other = back[:0]

	for _, s := range slots[:min(len(slots), until-k.Next())] {
		v, _ := r.fate(now, o, k, k.Next(), s, false)
		k.Append(1, v)
	}
}

// fate returns the sample for a slot of this node, or false if it is not decided yet.
func (r *Recorder) fate(now time.Time, o *ownPath, k *track, slot int, s stats.Slot, received bool) (v trace.Sample, ok bool) {
	p := r.paths[o.key()]
	begin := r.grid.Begin.Add(r.record.At(slot))
	if s.State != stats.SlotArrived && !begin.After(r.awayAt[o.in.From]) {
		return trace.Sample{}, true
	}

	switch s.State {
	case stats.SlotArrived:
		half := time.Duration(0) // unknown
		if p != nil && p.RTT.Known {
			half = p.RTT.Smoothed.Duration() / 2
		}
		return k.arrived(s.Delay, half), true
	case stats.SlotLost:
		if !received && (p == nil || p.State == checker.PathUnknown) {
			return trace.Sample{}, true // the peer was down, or the path was not the cause
		}
		return trace.Sample{State: trace.Lost}, true
	case stats.SlotSilent:
		return r.silence(now, o, p, begin)
	}
	return trace.Sample{}, true
}

// awayNodes returns the peers whose silence says nothing about the network: those whose agent has ended, and missing ones
// that no incident is about. They are being rebooted, are off, have yet to join, or have no agent yet.
func awayNodes(rep *checker.Report) map[uint32]bool {
	var away map[uint32]bool
	for i := range rep.Cluster.Nodes {
		n := &rep.Cluster.Nodes[i]
		explained := slices.ContainsFunc(rep.Incidents, func(x checker.Incident) bool {
			return x.NoQuorum || x.Place.Separates(n.ID, rep.Node.ID) || slices.Contains(x.Lost, n.ID)
		})

		agentGone := n.Agent == checker.AgentStopped || n.Agent == checker.AgentSilent
		missing := n.Member == checker.No || n.Agent == checker.AgentUnknown
		if agentGone || missing && !explained {
			if away == nil {
				away = map[uint32]bool{}
			}
			away[n.ID] = true
		}
	}
	return away
}

// silence returns the meaning of silence on a path since an instant: loss if the peer is alive or its knet link is down,
// unknown if the agent stopped or is silent while Corosync is alive. It returns false while that is undecided.
func (r *Recorder) silence(now time.Time, o *ownPath, p *checker.Path, since time.Time) (v trace.Sample, ok bool) {
	lost := trace.Sample{State: trace.Lost}
	a := r.peers[o.in.From]

	switch age := now.Sub(since); {
	case a != nil && a.leaving:
		return trace.Sample{}, true
	case age < queueFor:
		return trace.Sample{}, false
	case r.isAlive(o.in.From, since.Add(aliveFor)):
		return lost, true
	case p == nil || p.State == checker.PathUnknown:
		return trace.Sample{}, true
	case p.Knet == checker.KnetDisconnected, age >= r.knetWait[o.in.Link]:
		return lost, true
	}
	return trace.Sample{}, false
}

// If all links of a peer are silent, the recorder waits until knet has detected that and its state has been polled.
const (
	knetPoll    = 2 * time.Second
	maxKnetWait = 6 * time.Second
)

// knetWaits returns how long to wait for the state of the link, by link.
func knetWaits(rep *checker.Report) map[int]time.Duration {
	out := map[int]time.Duration{}
	for _, l := range rep.Cluster.Links {
		out[l.Number] = min(max(l.DetectionLatest.Duration()+knetPoll, giveUp), maxKnetWait)
	}
	return out
}

// isAlive reports whether a node was heard on any link after an instant.
func (r *Recorder) isAlive(node uint32, after time.Time) bool {
	for i := range r.own {
		if o := &r.own[i]; o.in.From == node {
			if p := r.paths[o.key()]; p != nil && p.LastHeard.After(after) {
				return true
			}
		}
	}
	return false
}

// arrived returns the sample of a packet that took delay. Small differences from the usual delay are dropped, because
// they do not matter to the token and would make a new run.
func (k *track) arrived(delay, half time.Duration) trace.Sample {
	// The usual delay follows a new estimate in steps.
	moved := half > 0 && (half-k.usual).Abs() > max(usualStep, k.usual/8)
	if moved || k.usual == 0 {
		k.usual = half.Round(100 * time.Microsecond)
	}

	if isLate(delay, k.usual) {
		return trace.Sample{State: trace.Arrived, Delay: coarse(delay)}
	}
	return trace.Sample{State: trace.Arrived, Delay: k.usual}
}

// Rounding of delays in the record.
const (
	usualStep = 500 * time.Microsecond // or an eighth
	lateBy    = 5 * time.Millisecond   // or half
)

func isLate(delay, usual time.Duration) bool { return delay > usual+max(lateBy, usual/2) }

// coarse rounds a delay to 1/16, at least as coarsely as bulletins do, so that the delays of a queue that drains do not
// each make a run.
func coarse(d time.Duration) time.Duration {
	step := time.Millisecond
	for step*32 < d {
		step *= 2
	}
	return d.Round(step)
}
