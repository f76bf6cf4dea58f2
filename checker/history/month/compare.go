package month

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Comparison has the figures before and after a change, or several that followed each other closely. Both periods are equally
// long, and leave out the minutes of the change itself.
type Comparison struct {
	Changes []Change        `json:"changes"`
	Length  checker.Seconds `json:"length"` // It is 0 if one side has no data.
	Before  Period          `json:"before"`
	After   Period          `json:"after"`
	Others  int             `json:"other_changes,omitempty"` // So many other changes lie in the two periods.
}

// Period has the figures of one side of a Comparison.
type Period struct {
	From    time.Time       `json:"from"`
	To      time.Time       `json:"to"`
	Covered checker.Seconds `json:"covered"` // This much of it was measured.
	Worst

	Typical    float64 `json:"typical_share"` // This is the median of the worst shares of its days.
	Sent       uint64  `json:"sent"`          // This counts the probes on all paths of the node.
	Lost       uint64  `json:"lost"`
	Incidents  int     `json:"incidents"`
	Backups    Worst   `json:"backups"`
	Migrations Worst   `json:"migrations"`
}

const (
	// Changes that are closer than this are compared as one.
	together = time.Hour
	// A change may cost a token itself, so this time around it does not count.
	settling = 2 * time.Minute
	// A week has the backups of every weekday.
	longestPeriod = 7 * day
)

// comparer compares the changes of a month that already has its incidents and jobs.
type comparer struct {
	month       *Month
	gaps, paths samples
}

// compareAll compares the changes after an instant.
func (c comparer) compareAll(changes []Change, begin time.Time) []Comparison {
	all := []Comparison{}
	for _, change := range changes {
		if change.At.Before(begin) || change.At.After(c.month.To) {
			continue
		}

		if n := len(all); n == 0 || change.At.Sub(all[n-1].last()).Abs() >= together {
			all = append(all, Comparison{})
		}
		newest := &all[len(all)-1]
		newest.Changes = append(newest.Changes, change)
	}

	for i := range all {
		c.compare(&all[i], all[:i], all[i+1:])
	}
	return all
}

func (x *Comparison) first() time.Time { return x.Changes[0].At }

func (x *Comparison) last() time.Time { return x.Changes[len(x.Changes)-1].At }

// Config reports whether corosync.conf changed.
func (x *Comparison) Config() bool {
	return slices.ContainsFunc(x.Changes, func(c Change) bool { return c.Config })
}

// compare fills in the figures. The periods end at other changes of corosync.conf, but not at new versions, which would leave
// little to compare on a node that is updated often.
func (c comparer) compare(x *Comparison, earlier, later []Comparison) {
	if len(c.gaps) == 0 {
		return
	}

	oldest, newest := c.gaps[0].from, c.month.To
	for i := range earlier {
		if at := earlier[i].last().Add(settling); earlier[i].Config() && at.After(oldest) {
			oldest = at
		}
	}
	if i := slices.IndexFunc(later, func(o Comparison) bool { return o.Config() }); i >= 0 {
		newest = later[i].first().Add(-settling)
	}

	before := x.first().Add(-settling).Truncate(fine)
	after := x.last().Add(settling).Truncate(fine).Add(fine)
	length := min(before.Sub(oldest), newest.Sub(after), longestPeriod).Truncate(fine)
	if length >= day { // Then each hour of the day is in both periods equally often.
		length = length.Truncate(day)
	}
	if length <= 0 {
		return
	}

	x.Before = c.period(before.Add(-length), before)
	x.After = c.period(after, after.Add(length))
	if x.Before.Measured && x.After.Measured {
		x.Length = checker.Seconds(length)
	}

	for _, o := range slices.Concat(earlier, later) {
		if o.last().After(x.Before.From) && o.first().Before(x.After.To) {
			x.Others++
		}
	}
}

// period returns the figures between two instants.
func (c comparer) period(from, to time.Time) Period {
	gaps, paths := c.gaps.within(from, to).sum(), c.paths.within(from, to).sum()
	p := Period{From: from, To: to, Covered: checker.Seconds(gaps.covered), Worst: gaps.worst, Sent: paths.sent, Lost: paths.lost}

	var daily []float64
	for at := from; at.Before(to); at = at.Add(day) {
		if worst := c.gaps.within(at, at.Add(min(day, to.Sub(at)))).sum().worst; worst.Measured {
			daily = append(daily, worst.Share)
		}
	}
	p.Typical = median(daily)

	for _, e := range c.month.Incidents {
		if e.Since.Before(to) && !e.Since.Add(e.Lasted.Duration()).Before(from) {
			p.Incidents++
		}
	}

	for _, j := range c.month.Jobs {
		if j.Start.Before(from) || j.End.After(to) {
			continue
		}
		if j.Load == proxmox.Backup {
			p.Backups.add(j.Worst)
		} else {
			p.Migrations.add(j.Worst)
		}
	}
	return p
}

// median sorts values, and returns the middle one or the mean of the two in the middle. Without values it returns 0.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}

	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
