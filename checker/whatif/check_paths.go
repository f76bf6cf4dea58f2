package whatif

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Path is the measurement between this node and a peer on one link.
type Path struct {
	Peer    string  `json:"peer"`
	Node    uint32  `json:"nodeid"`
	Link    int     `json:"link"`
	Unknown float64 `json:"unknown"` // share of the probes whose fate is unknown because a host stalled or was off
	Probes
	Full      *Probes `json:"full_size,omitempty"`
	FullBytes int     `json:"full_size_bytes,omitempty"`
	Note      string  `json:"note,omitempty"`
	baseline  Probes  // small probes of the time in which the full-size ones were sent
}

// Probes counts the probes of one size whose fate is known.
type Probes struct {
	Sent      uint64         `json:"sent"`
	Received  uint64         `json:"received"`
	LostThere uint64         `json:"lost_there"` // on the way to the peer, as far as that is known
	LostBack  uint64         `json:"lost_back"`
	Burst     int            `json:"longest_burst"` // largest number of probes lost in a row
	Gap       format.Seconds `json:"worst_gap"`     // longest time without a round trip
	P50       format.Seconds `json:"rtt_p50"`
	P99       format.Seconds `json:"rtt_p99"`
	P999      format.Seconds `json:"rtt_p999"`
	Max       format.Seconds `json:"rtt_max"`
}

// Lost returns the number of probes that were not answered.
func (p *Probes) Lost() uint64 { return p.Sent - p.Received }

// Loss returns the ratio of probes that were not answered.
func (p *Probes) Loss() float64 { return float64(p.Lost()) / float64(max(p.Sent, 1)) }

// comparable reports whether there are enough full-size probes to compare their loss with that of small ones.
func (p *Path) comparable() bool { return p.Full != nil && p.Full.Sent*2 > p.Sent && !p.blackHole() }

// blackHole reports whether small probes pass and full-size ones do not: of a few full-size probes at most half, of many at most a tenth.
func (p *Path) blackHole() bool {
	if p.baseline.Received == 0 || p.Full == nil || p.Full.Sent < 3 {
		return false
	}
	most := 0.5
	if p.Full.Sent >= 1000 {
		most = 0.1
	}
	return float64(p.Full.Received) <= most*float64(p.Full.Sent)*(1-p.baseline.Loss())
}

// sample is the probes of one size on a path.
type sample struct {
	path *Path
	name string
	*Probes
}

// samples returns all groups of probes whose loss is meaningful.
func (c *check) samples() (out []sample) {
	for i := range c.paths {
		p, name := &c.paths[i], "probes"
		if p.comparable() {
			name = "small probes"
			out = append(out, sample{p, "full-size probes", p.Full})
		}
		if p.Received > 0 {
			out = append(out, sample{p, name, &p.Probes})
		}
	}
	return out
}

// pathsOf returns the paths from the node that measured.
func pathsOf(in *Measured) (out []Path) {
	for _, n := range in.Cluster.Nodes {
		for _, l := range in.Cluster.Links {
			there, back := in.Trace.Paths[trace.Path{From: in.Local, To: n.ID, Link: l.Number}], in.Trace.Paths[trace.Path{From: n.ID,
				To: in.Local, Link: l.Number}]
			if n.ID == in.Local || there == nil || back == nil {
				continue
			}
			p := Path{Peer: n.Name, Node: n.ID, Link: l.Number}
			p.Probes, p.Unknown = roundTrips(there, back, in.Trace.Slot, 0)
			p.baseline = p.Probes
			for _, f := range in.Full {
				if f.Node == n.ID && f.Link == l.Number {
					p.Full, p.FullBytes, p.Note = &f.Probes, f.Bytes, f.Error
					if f.Last > 0 {
						p.baseline, _ = roundTrips(there, back, in.Trace.Slot, there.Next()-in.Trace.SlotOf(f.Last))

						// Before the peer's agent has started, nothing is measured, but full-size probes are sent.
						measured := f.Sent * p.baseline.Sent / uint64(in.Trace.SlotOf(f.Last))
						p.Full.Sent = max(f.Received, measured)
					}
				}
			}
			if p.Received == 0 {
				p.Note = "no answer: does an agent or 'quorumwatch reflect' run there, and is the port open?"
			}
			out = append(out, p)
		}
	}
	return out
}

// roundTrips counts the round trips of a path, one per slot, starting at slot from.
func roundTrips(there, back *trace.Series, slot time.Duration, from int) (p Probes, unknown float64) {
	type trips struct {
		rtt time.Duration
		n   int
	}
	var rtts []trips
	burst, all := 0, 0
	for i := max(there.First(), back.First(), from); i < min(there.Next(), back.Next()); {
		out, a := there.Run(i)
		home, b := back.Run(i)
		n := min(a, b, there.Next(), back.Next()) - i
		i += n
		all += n
		switch lostThere, lostBack := out.State == trace.Lost, home.State == trace.Lost; {
		case lostThere && lostBack: // the direction is unknown
		case lostThere:
			p.LostThere += uint64(n)
		case lostBack:
			p.LostBack += uint64(n)
		case out.State == trace.Arrived && home.State == trace.Arrived:
			p.Sent, p.Received = p.Sent+uint64(n), p.Received+uint64(n)
			rtts, burst = append(rtts, trips{out.Delay + home.Delay, n}), 0
			continue
		default:
			continue
		}
		p.Sent += uint64(n)
		burst += n
		p.Burst, p.Gap = max(p.Burst, burst), max(p.Gap, format.Seconds(time.Duration(burst)*slot))
	}
	slices.SortFunc(rtts, func(a, b trips) int { return cmp.Compare(a.rtt, b.rtt) })
	seen := 0
	for _, t := range rtts {
		for share, value := range map[float64]*format.Seconds{0.5: &p.P50, 0.99: &p.P99, 0.999: &p.P999, 1: &p.Max} {
			if float64(seen) < share*float64(p.Received) {
				*value = format.Seconds(t.rtt)
			}
		}
		seen += t.n
	}
	return p, 1 - float64(p.Sent)/float64(max(all, 1))
}

// completed returns the record with the directions between other nodes, which this node cannot measure. Each is assumed to be like the
// worse of the two directions between its nodes and this one. Within a site all packets are assumed to arrive.
func (c *check) completed() *trace.Trace {
	out := *c.Trace
	out.Paths = map[trace.Path]*trace.Series{}
	silent := func(p trace.Path) bool {
		return slices.ContainsFunc(c.paths, func(x Path) bool { return x.Received == 0 && x.Link == p.Link && (x.Node == p.From || x.Node == p.To) })
	}
	first, next := c.Trace.Span()
	arrived, assumed := &trace.Series{}, 0
	arrived.Append(first, trace.Sample{})
	arrived.Append(next-first, trace.Sample{State: trace.Arrived, Delay: withinSite / 2})
	for _, p := range c.Cluster.Paths() {
		if s := c.Trace.Paths[p]; s != nil && !silent(p) {
			out.Paths[p] = s
			continue
		}
		if p.From == c.Local || p.To == c.Local {
			continue // it was probed without an answer
		}
		assumed++
		out.Paths[p] = arrived
		if from, to := c.Cluster.Ends(p); from.Site == to.Site {
			continue
		}
		worst := -1
		for _, near := range []trace.Path{{From: p.From, To: c.Local, Link: p.Link}, {From: c.Local, To: p.To, Link: p.Link}} {
			if s := c.Trace.Paths[near]; s != nil {
				if _, lost := s.Count(first, next); lost > worst {
					out.Paths[p], worst = s, lost
				}
			}
		}
	}
	if assumed > 0 {
		c.Missing = append(c.Missing, fmt.Sprintf("%d directions between other nodes cannot be measured from here: they are assumed to be like the adjacent measured ones", assumed))
	}
	return &out
}

// TooLargeToRepeat reports whether Check would repeat a short record that is so eventful that the copies need tens of megabytes.
func TooLargeToRepeat(t *trace.Trace) bool {
	const mostRuns = 50_000 // A run takes eight bytes, and a record of ten seconds is repeated sixty times.
	first, next := t.Span()

	return t.At(next-first) < shortRecord && t.Runs() > mostRuns
}

// repeated returns a record of at least this length. A shorter one is repeated, so that it meets many phases of Corosync's timers.
func repeated(t *trace.Trace, least time.Duration) *trace.Trace {
	first, next := t.Span()
	if first == next || t.At(next-first) >= least {
		return t
	}
	out := *t
	out.Marks, out.Paths = nil, map[trace.Path]*trace.Series{}
	for p, s := range t.Paths {
		long := &trace.Series{}
		for n := time.Duration(0); long.Next() < t.SlotOf(least); n++ {
			// The pauses differ in length. Otherwise a record as long as a multiple of knet's tick would affect the same pings
			// each time.
			long.Append(t.SlotOf(n*73*time.Millisecond%totem.HeartbeatTick), trace.Sample{})
			for v := range s.Between(first, next) {
				long.Append(v.Until-v.From, v.Sample)
			}
		}
		out.Paths[p] = long
	}
	return &out
}
