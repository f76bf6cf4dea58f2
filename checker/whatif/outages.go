package whatif

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file has the outages of a record: the times in which some nodes did not reach each other for longer than the token timeout.

// Outages returns one Stall for each outage, the longest of its paths. Downtimes has each direction of each pair of nodes.
func (r *Record) Outages() (outages []Stall) {
	var end format.Seconds

	for _, s := range r.Downtimes {
		switch last := len(outages) - 1; {
		case last < 0 || s.At > end:
			outages = append(outages, s)
		case s.Length > outages[last].Length:
			outages[last] = s
		}
		end = max(end, s.At+s.Length)
	}

	return outages
}

// LongestOutage returns the longest of the Outages, of which there must be one.
func (r *Record) LongestOutage() Stall {
	return slices.MaxFunc(r.Downtimes, func(a, b Stall) int { return cmp.Compare(a.Length, b.Length) })
}

// addOutages rules out good advice for a record with an outage. The search for timers leaves outages out, because no
// timer helps against them, so they are no weak points.
func (j *judge) addOutages(r *Report) {
	if !j.Propose || j.record == nil || len(r.Record.Downtimes) == 0 {
		return
	}

	s := r.Record.LongestOutage()
	what, _ := j.whole.cut(j.Cluster.Links, s.At.Duration(), (s.At + s.Length).Duration())
	text := fmt.Sprintf("the network was partitioned for %s: %s", format.Time(s.Length.Duration()),
		cmp.Or(what, s.From+" did not reach "+s.To))
	if count := len(r.Record.Outages()); count > 1 {
		text += fmt.Sprintf(" (the longest of %d)", count)
	}

	next := "no setting helps against a network partition, so add a second link over other switches and another route; " + corosync.AddLinkHint
	if len(j.Cluster.Links) > 1 {
		next = "no setting helps against a network partition, so find out why all links failed at once, and whether they share a switch or a route"
	}

	r.addObstacle(Bad, text, next)
}
