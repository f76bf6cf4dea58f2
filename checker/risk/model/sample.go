package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Sample is some periods of all paths, as a network on which a ring can run for any time. Each path repeats its part of the
// record. Gaps and delays come as they were recorded, so what hit several paths together still does. Single packets are lost
// at random, at the rate of their period. The sample leaves out cuts, and gaps that do not recur.
type Sample struct {
	slot  time.Duration
	paths map[trace.Path]*SampledPath
}

// SampledPath is what one direction does in a Sample.
type SampledPath struct {
	// Evidence is how long the path has been like that. It may be longer than its part of the record.
	Evidence time.Duration

	// Known is the share of its probes whose fate is known. It is 0 if the path is assumed to be like another one.
	Known float64

	// Loss is the mean share that it loses outside of gaps. Lost is the number of packets behind that figure.
	Loss float64
	Lost uint64

	// Gaps are the lengths of its gaps.
	Gaps []time.Duration

	// Trouble is the share of its packets that are lost or late.
	Trouble float64

	stretches []stretch // The last one ends with the record.
	slots     int
}

// A stretch is some slots in which a path does the same.
type stretch struct {
	until int32 // It counts from the beginning of the path's part.
	loss  float32
	delay time.Duration
}

// Length returns the time after which the path repeats itself.
func (s *Sample) Length(p *SampledPath) time.Duration { return time.Duration(p.slots) * s.slot }

// Path returns a direction, or nil if the sample lacks it. It then loses nothing.
func (s *Sample) Path(p trace.Path) *SampledPath { return s.paths[p] }

// Source is what a Sample is cut from.
type Source struct {
	Record  *trace.Trace
	Periods *period.Account

	// Token is the token timeout. A longer downtime is a cut.
	Token time.Duration

	// withDeadLinks keeps the times in which a link was down, and another one was not.
	withDeadLinks bool
}

// SourceOf returns the source of a whole record.
func SourceOf(c Cluster, record *trace.Trace) Source {
	return Source{Record: record, Periods: period.Of(record), Token: c.Timeouts.Token}
}

// Past returns the whole record of some paths, with all their periods. It has the failures of single links, too: a setting
// decides what they cost.
func (from Source) Past(paths []trace.Path) *Sample {
	from.withDeadLinks = true

	return from.Since(paths, from.Record.Start)
}

// Since returns the record of some paths from a time on, with all their periods.
func (from Source) Since(paths []trace.Path, begin time.Time) *Sample {
	first, _ := from.Record.Span()
	first = max(first, from.slotOf(begin))

	return from.cut(paths, func(p trace.Path, c *period.Course) (parts []part) {
		for loss := range c.Losses {
			if parts = append(parts, part{max(from.slotOf(loss.From), first), packetsOf(p, &loss)}); from.slotOf(loss.From) <= first {
				break
			}
		}
		slices.Reverse(parts)

		return parts
	})
}

// Present returns the present periods of some paths, but at most the last window of them. A loss that is younger than settled
// may be a burst. It counts as far as it has lasted, and the loss before it counts for the rest.
func (from Source) Present(paths []trace.Path, window, settled time.Duration) *Sample {
	lines := map[period.Path]*period.Line{}
	for k := range from.Periods.Lines {
		for _, d := range from.Periods.Lines[k].Directions {
			lines[period.PathOf(d.From, d.To, from.Periods.Lines[k].Link)] = &from.Periods.Lines[k]
		}
	}

	first, _ := from.Record.Span()

	return from.cut(paths, func(p trace.Path, c *period.Course) []part {
		packets := packetsOf(p, &c.Present)
		loss := packets.Ratio()
		if line := lines[c.Path]; line != nil && line.Condition.Is(period.Lossy) {
			loss = line.LossOf(p.From, p.To)
		}
		if young := 1 - format.Ratio(c.Present.To.Sub(c.Present.Since), settled); settled > 0 && young > 0 {
			for earlier := range c.Losses {
				if earlier.From.Before(c.Present.Since) {
					loss -= young * max(0, loss-packetsOf(p, &earlier).Ratio())
					break
				}
			}
		}
		if loss > 0 {
			packets.Lost = max(packets.Lost, 1)
			packets.Sent = uint64(math.Round(float64(packets.Lost) / loss))
		} else {
			packets.Lost = 0
		}

		begin := instants.Later(c.Present.From, c.Present.To.Add(-window))

		return []part{{max(from.slotOf(begin), first), packets}}
	})
}

// A part is the loss of a direction from a slot on.
type part struct {
	from int
	period.Packets
}

func packetsOf(p trace.Path, in *period.Period) period.Packets {
	if p.From < p.To {
		return in.Out
	}

	return in.Back
}

func (from Source) slotOf(at time.Time) int { return from.Record.SlotOf(at.Sub(from.Record.Start)) }

// Guess adds the paths of a cluster that were not measured, and are like one that was: between the same sites, or the way back.
func (s *Sample) Guess(c Cluster) {
	type route struct {
		from, to string
		link     int
	}
	routeOf := func(p trace.Path) route {
		from, to := c.Ends(p)

		return route{cmp.Or(from.Site, fmt.Sprint(p.From)), cmp.Or(to.Site, fmt.Sprint(p.To)), p.Link}
	}

	measured := map[route]*SampledPath{}
	for _, p := range c.Paths() {
		measured[routeOf(p)] = cmp.Or(measured[routeOf(p)], s.paths[p])
	}
	for _, p := range c.Paths() {
		r := routeOf(p)
		if like := cmp.Or(measured[r], measured[route{r.to, r.from, r.link}]); like != nil && s.paths[p] == nil {
			guess := *like
			guess.Known, guess.Lost = 0, 0
			s.paths[p] = &guess
		}
	}
}
