package evidence

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Source is what an agent knows about the paths at one instant.
type Source struct {
	Report   *checker.Report
	Record   *trace.Trace
	Silences []Silence
}

// Settled is the age at which a packet's fate in the record is final. After a cut the recorder waits for knet.
const Settled = 7 * time.Second

// slotOf returns the first slot whose middle is not before an instant.
func (s Source) slotOf(at time.Time) int {
	return s.Record.SlotOf(max(at.Sub(s.Record.Start)+s.Record.Slot/2, 0))
}

// timeOf returns when a slot begins. It starts from the Report, because the clock may have been set since the record began.
func (s Source) timeOf(slot int) time.Time {
	now := s.Report.At
	return now.Add(s.Record.Start.Sub(now) + s.Record.At(slot))
}

// Begins returns when the record begins.
func (s Source) Begins() time.Time {
	first, _ := s.Record.Span()
	return s.timeOf(first)
}

// pairs returns an empty Pair for each link between two nodes. Those of the reporting node begin there.
func (s Source) pairs(begin time.Time) (all []Pair) {
	r := s.Report
	for _, path := range slices.SortedFunc(maps.Keys(s.Record.Paths), trace.Path.Compare) {
		if path.To == r.Node.ID || path.From > path.To && path.From != r.Node.ID {
			continue
		}

		from, knowsFrom := s.end(path.From, path.Link)
		to, knowsTo := s.end(path.To, path.Link)
		if !knowsFrom || !knowsTo {
			continue
		}

		p := Pair{From: from, To: to, Link: path.Link, Slot: checker.Seconds(s.Record.Slot), Step: checker.Seconds(time.Second)}
		p.Begin = begin.Add(-time.Duration(begin.Nanosecond())) // Truncate would drop the monotonic reading.
		p.Until = p.Begin
		if own := s.ownPath(&p); own != nil {
			p.From.Address = own.Local.String()
			p.From.Interface = own.Routing.Route.Interface
			p.To.Address = own.Remote.String()
			p.Reflector = true
		}
		all = append(all, p)
	}
	return all
}

// end returns a node's end of a link.
func (s Source) end(id uint32, link int) (End, bool) {
	c := &s.Report.Cluster
	i := slices.IndexFunc(c.Nodes, func(n checker.Node) bool { return n.ID == id })
	if i < 0 {
		return End{}, false
	}

	n := &c.Nodes[i]
	e := End{Node: n.NodeRef, Site: n.Site, Address: n.Name}

	// If an address is missing, the list does not show which one.
	k := slices.IndexFunc(c.Links, func(l checker.Link) bool { return l.Number == link })
	if k >= 0 && len(n.Addresses) == len(c.Links) {
		e.Address = n.Addresses[k]
	}
	return e, true
}

// ownPath returns the path of a pair if the reporting node probes it, or else nil.
func (s Source) ownPath(p *Pair) *checker.Path {
	r := s.Report
	i := slices.IndexFunc(r.Paths, func(x checker.Path) bool { return x.Peer.ID == p.To.Node.ID && x.Link == p.Link })
	if i < 0 || p.From.Node.ID != r.Node.ID {
		return nil
	}
	return &r.Paths[i]
}

// paths returns the directions of a pair, in the order of its ways.
func (p *Pair) paths() [2]trace.Path {
	a, b := p.From.Node.ID, p.To.Node.ID
	return [2]trace.Path{{From: a, To: b, Link: p.Link}, {From: b, To: a, Link: p.Link}}
}

// extend counts the packets that were sent since the last call, up to an instant.
func (s Source) extend(p *Pair, until time.Time) {
	if settled := s.Report.At.Add(-Settled); until.After(settled) {
		until = settled
	}

	s.followPeriods(p, until)

	first, end := s.slotOf(p.Until), s.slotOf(until)
	if first >= end {
		return
	}
	p.Until = p.own(s.timeOf(end))
	p.reach(p.Until)

	hasBulletin := func(row checker.MeshRow) bool { return row.From.ID == p.To.Node.ID }
	p.Reflector = p.Reflector && !slices.ContainsFunc(s.Report.Mesh, hasBulletin)

	for i, path := range p.paths() {
		series, w := s.Record.Paths[path], p.ways()[i]
		if series == nil {
			continue
		}
		if w == &p.Out {
			series = s.corrected(p, series, first, end)
		}

		for v := range series.Between(first, end) {
			if v.State == trace.Unknown && s.withheld(series, path.To, v.From) {
				v.State = trace.Lost
			}
			s.take(p, w, path.To, series, v)
		}
	}

	for _, x := range s.Silences {
		if x.of(p, s.Report.Node.ID) {
			p.confirm(x)
		}
	}
}

// longestHole is the longest time without data that does not divide a downtime.
const longestHole = 5 * time.Second

// withheld reports whether a slot without data is the beginning of a downtime. A node that hears nothing waits for knet before
// it calls that a loss, and its bulletins then repeat only the newest part. Had a packet arrived, they would have said so.
func (s Source) withheld(series *trace.Series, receiver uint32, slot int) bool {
	longest := int(longestHole / s.Record.Slot)
	_, end := series.Run(slot)
	if receiver == s.Report.Node.ID || end-slot > longest {
		return false
	}

	arrivedBefore := false
	for v := range series.Between(max(end-longest-1, 0), slot) {
		arrivedBefore = arrivedBefore || v.State == trace.Arrived
	}
	next, until := series.Run(end)
	downtimeAfter := next.State == trace.Lost && s.Record.At(until-end) >= leastDowntime

	return arrivedBefore && downtimeAfter && s.heard(receiver, s.timeOf(end+1).Add(sameEdge))
}

// take adds a stretch of equal samples from a series to the way that leads to receiver.
func (s Source) take(p *Pair, w *Way, receiver uint32, series *trace.Series, v trace.Stretch) {
	from, to := p.own(s.timeOf(v.From)), p.own(s.timeOf(v.Until))

	// A long time without data ends a run, although the path may have stayed down.
	resumed := from
	if v.State == trace.Unknown {
		resumed = to
	}
	if resumed.Sub(w.Run.To) > longestHole {
		w.Run.EndUnseen = true
		p.endRun(w)
	}

	switch v.State {
	case trace.Arrived:
		p.endRun(w)
		micros := v.Len() * int(v.Delay/time.Microsecond)
		p.count(w, from, to, Bin{Sent: v.Len(), Timed: v.Len(), Micros: micros})

	case trace.Lost:
		if hole := from.Sub(w.Run.To); hole > s.Record.Slot && !w.Run.long() {
			known, _ := series.Count(max(v.From-int(longestHole/s.Record.Slot), 0), v.From)

			p.endRun(w)
			w.Run.From, w.Run.StartUnseen = from, known == 0
		}
		w.Run.To = to
		w.Run.Lost += v.Len()
		w.Run.Presumed = w.Run.length() > unheardFor && !s.heard(receiver, to)
		if p.Reflector && w == &p.Back {
			w.Run.Presumed = w.Run.length() > earlierFinal
		}
	}
}

// unheardFor is how long a node may be silent before its bulletins no longer tell what it received.
const unheardFor = 1500 * time.Millisecond

// heard reports whether the reporting node heard a node, on any link, shortly before an instant.
func (s Source) heard(node uint32, before time.Time) bool {
	own := s.Report.Node.ID
	if node == own {
		return true
	}

	for _, l := range s.Report.Cluster.Links {
		if series := s.Record.Paths[trace.Path{From: node, To: own, Link: l.Number}]; series != nil {
			known, lost := series.Count(s.slotOf(before.Add(-unheardFor+sameEdge)), s.slotOf(before.Add(-sameEdge)))
			if known > lost {
				return true
			}
		}
	}
	return false
}

// endRun makes a downtime of the newest lost packets, or counts them as scattered loss.
func (p *Pair) endRun(w *Way) {
	run := w.Run
	w.Run = Downtime{}

	if run.long() {
		w.Downtimes = append(w.Downtimes, run)
		if len(w.Downtimes) <= maxDowntimes {
			return
		}

		run = slices.MinFunc(w.Downtimes, func(a, b Downtime) int { return a.Lost - b.Lost })
		w.Downtimes = slices.DeleteFunc(w.Downtimes, func(o Downtime) bool { return o == run })
		w.Unlisted++
	}
	p.count(w, run.From, run.To, Bin{Sent: run.Lost, Lost: run.Lost})
}
