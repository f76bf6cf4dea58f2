package whatif

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Earlier is a first part of a measurement of which only the figures of the paths and an excerpt were kept. Of the
// paths' full-size probes Check uses only those in Measured.Full.
type Earlier struct {
	Length  time.Duration
	Paths   []Path
	Excerpt time.Duration // so much at the beginning of Measured.Trace is from this part
}

// addEarlier adds the earlier part to the figures of the paths.
func (c *check) addEarlier() {
	e := c.Earlier
	if e.Length == 0 {
		return
	}

	for i := range c.paths {
		p := &c.paths[i]
		k := slices.IndexFunc(e.Paths, func(old Path) bool { return old.Node == p.Node && old.Link == p.Link })
		if k < 0 {
			continue
		}

		there := c.Trace.Paths[trace.Path{From: c.Local, To: p.Node, Link: p.Link}]
		back := c.Trace.Paths[trace.Path{From: p.Node, To: c.Local, Link: p.Link}]
		later, _ := roundTrips(there, back, c.Trace.Slot, c.Trace.SlotOf(e.Excerpt))
		p.Probes = later.and(e.Paths[k].Probes)
		p.baseline = p.Probes
	}

	if e.Length > e.Excerpt+time.Second {
		c.Missing = append(c.Missing, fmt.Sprintf(
			"of the first %s, only the totals, the worst minutes and the last minutes were kept (%s), so the simulated rates can be too high",
			format.Round(e.Length), format.Round(e.Excerpt)))
	}
}

// and returns the figures of two periods together: counts add up, and of the others the worse one counts.
func (p *Probes) and(q Probes) Probes {
	return Probes{
		Sent:      p.Sent + q.Sent,
		Received:  p.Received + q.Received,
		LostThere: p.LostThere + q.LostThere,
		LostBack:  p.LostBack + q.LostBack,
		Burst:     max(p.Burst, q.Burst),
		Gap:       max(p.Gap, q.Gap),
		P50:       max(p.P50, q.P50),
		P99:       max(p.P99, q.P99),
		P999:      max(p.P999, q.P999),
		Max:       max(p.Max, q.Max),
	}
}
