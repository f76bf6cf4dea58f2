package month

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Glance is the month of a cluster in brief, for the front page.
type Glance struct {
	Days      [days]DayInBrief // The oldest is first.
	Incidents int

	// Missing is how much of the time since the first measurement has no data.
	Missing checker.Seconds

	// Closest is nil if nothing was measured.
	Closest *Call
}

// DayInBrief is the worst of one day.
type DayInBrief struct {
	Begin time.Time
	Worst
}

// Call is the five minutes with the lowest margin, and what is known to have happened in them.
type Call struct {
	At time.Time
	Worst

	Loads    []proxmox.Load // These ran on the node. The tasks of other nodes are unknown.
	Incident *Entry
}

// MakeGlance returns the 30 days that end with the Report. It reads much less of the history than Make does.
func MakeGlance(in Input) (*Glance, error) {
	now := in.Report.At
	begin := midnight(now, 1-days)

	gaps, err := in.readRing(begin)
	if err != nil {
		return nil, err
	}
	incidents := entries(in.Incidents, begin)

	g := &Glance{Incidents: len(incidents), Missing: in.missingSinceFirst(gaps)}
	for n := range g.Days {
		from, to := midnight(begin, n), midnight(begin, n+1)
		g.Days[n] = DayInBrief{from, gaps.overlapping(from, to).sum().worst}
		if g.Days[n].Measured {
			g.Days[n].Missing = gaps.missing(from, instants.Earlier(to, now))
		}
	}

	if len(gaps) > 0 {
		g.Closest = callOf(gaps.closest(), in.Journal.Tasks, incidents)
		g.Closest.At = g.Closest.At.In(now.Location())
	}
	return g, nil
}

// closest returns the latest of the worst samples. There must be one.
func (all samples) closest() sample {
	danger := func(s sample) float64 {
		if s.worst.NoQuorum {
			return 1 + s.worst.Share
		}
		return s.worst.Share
	}

	worst := all[0]
	for _, s := range all {
		if danger(s) >= danger(worst) {
			worst = s
		}
	}
	return worst
}

// callOf adds to a sample the tasks and the worst incident of its time.
func callOf(s sample, tasks []Task, incidents []Entry) *Call {
	during := func(from, to time.Time) bool { return from.Before(s.to) && !to.Before(s.from) }

	c := &Call{At: s.from, Worst: s.worst}
	for _, t := range tasks {
		if during(t.Start, t.End) && !slices.Contains(c.Loads, t.Load) {
			c.Loads = append(c.Loads, t.Load)
		}
	}

	for k := range incidents {
		e := &incidents[k]
		if during(e.Since, e.Since.Add(e.Lasted.Duration())) && (c.Incident == nil || e.Worst >= c.Incident.Worst) {
			c.Incident = e
		}
	}
	return c
}
