package record

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/mesh"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// author is a node that sends bulletins.
type author struct {
	at       time.Time // when its newest one was sent, by our clock
	complete int       // our slot before which it has reported all paths to it
	shift    int       // our slot minus the author's, if both are of equal length
	anchored bool
	leaving  bool
	cluster  *Cluster // The tracks were found for this one.
	tracks   []*track // to the author, in the order of its newest View; nil: unknown path
	paths    []trace.Path
}

// in returns the record of the path to the author at index i of its View. Views mostly have the same paths in the same
// order.
func (a *author) in(r *Recorder, i int, p trace.Path) *track {
	if i < len(a.paths) && a.paths[i] == p {
		return a.tracks[i]
	}

	a.paths = append(a.paths[:i], p)
	a.tracks = append(a.tracks[:i], r.track(p))
	return a.tracks[i]
}

// Limits for the age of the slots in a bulletin.
const (
	maxFatesAge = 10 * time.Second
	fatesSlack  = 100 * time.Millisecond
)

// Sent is when a bulletin left its author.
type Sent struct {
	At    time.Time     // It is the time by our clock.
	Clock time.Duration // It is the time by the clock of the author's prober.
}

// Take adds a bulletin of another node to the record.
func (r *Recorder) Take(v *mesh.PeerStatus, sent Sent) {
	f := v.DeliveryWindow
	a := r.peers[v.Node]
	if a == nil {
		a = &author{}
		r.peers[v.Node] = a
	}
	a.leaving = v.Leaving
	if r.cluster == nil || f.Slot <= 0 || f.Window <= 0 {
		return
	}

	// This is the time from the beginning of slot Next until the bulletin was sent. The sender's clock may have been set
	// in between.
	ago := time.Duration(int32(uint32(sent.Clock/time.Millisecond)-f.Clock)) * time.Millisecond
	if ago < -fatesSlack || ago > maxFatesAge {
		return
	}

	a.at = sent.At
	r.anchor(a, f, sent.At.Add(-ago))
	if a.cluster != r.cluster {
		a.cluster = r.cluster
		a.paths = a.paths[:0]
		a.tracks = a.tracks[:0]
	}

	complete := math.MaxInt
	for i := range v.Paths {
		p := &v.Paths[i]
		in := a.in(r, i, trace.Path{From: p.Node, To: v.Node, Link: p.Link})
		if in != nil && r.merge(in, a, f, p.In, p.RTT/2) {
			complete = min(complete, in.Next())
		}

		if p.Out != nil && !r.sendsBulletins(p.Node, sent.At) {
			if out := r.track(trace.Path{From: v.Node, To: p.Node, Link: p.Link}); out != nil {
				r.merge(out, a, f, *p.Out, p.RTT/2)
			}
		}
	}

	if !v.Partial && complete != math.MaxInt {
		a.complete = max(a.complete, complete)
	}
}

// sendsBulletins reports whether a node sends bulletins about the paths to it.
func (r *Recorder) sendsBulletins(node uint32, at time.Time) bool {
	a := r.peers[node]
	return node == r.cluster.Local || (a != nil && at.Sub(a.at) < viewsFor)
}

// anchor determines the offset between the author's slots and ours. The clocks drift, and a slot that begins when ours
// does must not jump back and forth. So the offset stays as long as its error is below three quarters of a slot.
func (r *Recorder) anchor(a *author, f mesh.DeliveryWindow, next time.Time) {
	at := float64(next.Sub(r.grid.Begin)) / float64(r.grid.Slot)
	x := at - float64(f.Next)
	if a.anchored && math.Abs(x-float64(a.shift)) < 0.75 {
		return
	}

	a.anchored = true
	a.shift = int(math.Round(x))
}

// merge appends the new part of a window of slots. It returns false if the window has no data.
func (r *Recorder) merge(k *track, a *author, f mesh.DeliveryWindow, t mesh.Record, half time.Duration) bool {
	if len(t.Runs) == 0 {
		return false
	}

	slots := 0
	for _, run := range t.Runs {
		slots += run.Slots
	}

	end := int(f.Next) - t.Lag // Here all slots are the author's.
	at := end - slots
	k.AppendTo(r.toOwn(a, f, at), trace.Sample{})
	for _, run := range t.Runs {
		at += run.Slots
		if next := r.toOwn(a, f, at); next > k.Next() {
			k.AppendTo(next, k.sampleOf(run, half))
		}
	}
	return true
}

// toOwn converts a slot of the author to ours.
func (r *Recorder) toOwn(a *author, f mesh.DeliveryWindow, slot int) int {
	if f.Slot == r.grid.Slot {
		return slot + a.shift
	}
	next := float64(f.Next) + float64(a.shift) // the author's Next in our slots
	return int(math.Round(next + float64(slot-int(f.Next))*float64(f.Slot)/float64(r.grid.Slot)))
}

func (k *track) sampleOf(run mesh.Run, half time.Duration) trace.Sample {
	switch run.Delivery {
	case mesh.Usual:
		return k.arrived(half, half)
	case mesh.Late:
		return k.arrived(run.Delay, half)
	case mesh.Lost:
		return trace.Sample{State: trace.Lost}
	}
	return trace.Sample{}
}

// Share adds to this node's bulletin what it recorded on the paths to it. The newest slots are not final yet.
func (r *Recorder) Share(v *mesh.PeerStatus, now time.Time, clock time.Duration) {
	const undecided = 3
	slot := r.grid.Slot
	next := max(r.SlotOf(now)-undecided, 0)
	begins := r.grid.Begin.Add(r.record.At(next))
	window := min(max(int((repeatFor+slot-1)/slot), 8), 64)

	v.DeliveryWindow = mesh.DeliveryWindow{
		Slot: slot, Next: uint64(next), Clock: uint32((clock - now.Sub(begins)) / time.Millisecond), Window: window,
	}

	for i := range v.Paths {
		p := &v.Paths[i]
		in := trace.Path{From: p.Node, To: v.Node, Link: p.Link}
		out := trace.Path{From: v.Node, To: p.Node, Link: p.Link}

		p.In = r.windowOf(in, next, window)
		if t := r.windowOf(out, next, window); len(t.Runs) > 0 && !r.sendsBulletins(p.Node, now) {
			p.Out = &t
		}
		if len(p.In.Runs) == 1 && p.In.Runs[0].Delivery == mesh.Lost {
			v.DeliveryWindow.Lag = max(v.DeliveryWindow.Lag, p.In.Lag)
		}
	}
}

// windowOf returns the newest window of a path's record that ends before next.
func (r *Recorder) windowOf(p trace.Path, next, window int) mesh.Record {
	k := r.tracks[p]
	if k == nil || k.Next() == 0 {
		return mesh.Record{}
	}

	t := mesh.Record{Lag: max(next-k.Next(), 0)}
	end := next - t.Lag
	for v := range k.Between(end-window, end) {
		run := mesh.Run{Slots: v.Until - v.From}
		switch {
		case v.State == trace.Unknown:
			run.Delivery = mesh.UnknownDelivery
		case v.State == trace.Lost:
			run.Delivery = mesh.Lost
		case isLate(v.Delay, k.usual):
			run.Delivery = mesh.Late
			run.Delay = v.Delay
		}

		if n := len(t.Runs); n > 0 && t.Runs[n-1].Delivery == run.Delivery && t.Runs[n-1].Delay == run.Delay {
			t.Runs[n-1].Slots += run.Slots
		} else {
			t.Runs = append(t.Runs, run)
		}
	}
	return t
}
