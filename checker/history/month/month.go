// Package month sums up the last 30 days of a node, or a calendar month: the outages, the worst gap of each hour, the incidents, and the figures before and
// after each change of corosync.conf or of a version. It is pure.
package month

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// Input is what a Month is made of. Its days and hours are those of the zone of Report.At.
type Input struct {
	Report    *checker.Report
	Points    evidence.Points
	Journal   Journal
	Incidents []checker.Incident

	// Calendar is an instant of the calendar month to cover, which must have begun. If it is zero, the last 30 days are covered.
	Calendar time.Time
}

// period returns the first instant and the end of the time to cover.
func (in Input) period() (begin, end time.Time) {
	now := in.Report.At
	if in.Calendar.IsZero() {
		return midnight(now, 1-days), now
	}

	day := in.Calendar.In(now.Location())
	begin = midnight(day, 1-day.Day())

	return begin, instants.Earlier(midnight(begin.AddDate(0, 1, 0), 0), now)
}

// until returns the Input as it was at an instant.
func (in Input) until(end time.Time) Input {
	then := *in.Report
	then.At = end

	in.Report = &then
	in.Incidents = slices.DeleteFunc(slices.Clone(in.Incidents), func(i checker.Incident) bool { return i.Since.After(end) })
	in.Journal.Tasks = slices.DeleteFunc(slices.Clone(in.Journal.Tasks), func(t Task) bool { return t.Start.After(end) })

	return in
}

// Month is a calendar month, or as many of the last 30 days as have data. In all its lists the oldest is first.
type Month struct {
	Made      time.Time       `json:"made"`
	Software  string          `json:"software"`
	Cluster   string          `json:"cluster,omitempty"`
	Clustered bool            `json:"clustered"`
	Node      checker.NodeRef `json:"node"`

	// From and To are the period that was asked for. Calendar says that it is a calendar month.
	From     time.Time `json:"from"`
	To       time.Time `json:"to"`
	Calendar bool      `json:"calendar,omitempty"`

	// Availability is nil without a cluster.
	Availability *Availability `json:"availability,omitempty"`

	// Missing is how much of the time since the first measurement has no data.
	Missing checker.Seconds `json:"missing,omitempty"`

	Days      []Day        `json:"days"`
	Incidents []Entry      `json:"incidents"`
	Changes   []Comparison `json:"changes"`
	Jobs      []Job        `json:"jobs"`
}

// Day is one day of the calendar. An hour that the clock repeats in autumn has the worst of both.
type Day struct {
	Begin time.Time `json:"begin"`
	Hours [24]Worst `json:"hours"`
}

// Worst returns the worst of the day. Only its hours say how much is missing.
func (d *Day) Worst() (worst Worst) {
	for _, w := range d.Hours {
		worst.add(w)
	}
	return worst
}

// Entry is an incident in a few words.
type Entry struct {
	Key      string           `json:"key"`
	Title    string           `json:"title"`
	Cost     string           `json:"cost,omitempty"`
	Cause    incident.Cause   `json:"cause"`
	Worst    checker.Severity `json:"worst"`
	Since    time.Time        `json:"since"`
	Lasted   checker.Seconds  `json:"lasted"`
	AtLeast  bool             `json:"at_least,omitempty"` // Lasted is a lower bound.
	Open     bool             `json:"open,omitempty"`
	Split    bool             `json:"split,omitempty"`
	WentDown int              `json:"went_down,omitempty"` // So many nodes went down.
}

// Duration returns the words that follow the Title, and end its sentence.
func (e Entry) Duration() string {
	lasted := format.Round(e.Lasted.Duration())
	if e.AtLeast {
		lasted = incident.AtLeast(e.Lasted.Duration())
	}

	titleHasIt := (&checker.Incident{Key: e.Key, Cause: e.Cause}).Traits().Condition
	switch {
	case titleHasIt && e.Open:
		return "(open)."
	case titleHasIt:
		return ""
	case e.Open:
		return "for " + lasted + " so far (open)."
	}
	return "for " + lasted + "."
}

// Job is a series of backups or migrations of this node, and the worst that happened meanwhile.
type Job struct {
	Task
	Tasks int `json:"tasks"`
	Worst
}

const (
	day  = 24 * time.Hour
	days = 30

	// Tasks with a shorter pause between them are one Job.
	jobPause = 2 * time.Minute
)

// Make returns the month that the Input selects.
func Make(in Input) (*Month, error) {
	r := in.Report
	m := &Month{Made: r.At, Software: r.Software, Clustered: r.Clustered(), Node: r.Node}
	begin, end := in.period()
	m.From, m.To, m.Calendar = begin, end, !in.Calendar.IsZero()
	in = in.until(end)

	paths, err := in.readPaths(begin)
	if err != nil {
		return nil, err
	}
	gaps := paths
	if r.Clustered() {
		m.Cluster = r.Cluster.Name
		if gaps, err = in.readRing(begin); err != nil {
			return nil, err
		}
		m.Availability = availabilityOf(in.Incidents, gaps, begin, end)
	}

	m.Incidents = entries(in.Incidents, begin)
	m.Jobs = jobs(in.Journal.Tasks, begin, gaps)
	m.Changes = comparer{month: m, gaps: gaps, paths: paths}.compareAll(in.Journal.Changes, begin)
	m.Missing = in.missingSinceFirst(gaps)
	m.fillDays(begin, gaps)
	return m, nil
}

// midnight returns the beginning of a day, which is some days after that of t.
func midnight(t time.Time, later int) time.Time {
	year, month, day := t.Date()
	begin := time.Date(year, month, day+later, 0, 0, 0, 0, t.Location())
	if begin.Hour() != 0 { // In some zones summer time skips midnight.
		begin = begin.Add(time.Hour)
	}
	return begin
}

// fillDays adds the days. Those of the last 30 begin with the first one on which anything is known.
func (m *Month) fillDays(begin time.Time, gaps samples) {
	first := m.To
	if m.Calendar {
		first = begin
	}
	known := func(at time.Time) {
		if at.Before(first) {
			first = at
		}
	}
	if len(gaps) > 0 {
		known(gaps[0].from)
	}
	if len(m.Incidents) > 0 {
		known(m.Incidents[0].Since)
	}
	if len(m.Changes) > 0 {
		known(m.Changes[0].Changes[0].At)
	}

	for n := 0; n == 0 || midnight(begin, n).Before(m.To) || midnight(begin, n).Equal(m.Made); n++ {
		d := Day{Begin: midnight(begin, n)}
		end := midnight(begin, n+1)
		if !end.After(first) {
			continue
		}

		d.fill(gaps, instants.Earlier(end, m.To))
		m.Days = append(m.Days, d)
	}
}

// fill adds the samples of a day, up to an instant.
func (d *Day) fill(gaps samples, end time.Time) {
	hourOf := func(at time.Time) *Worst { return &d.Hours[at.In(d.Begin.Location()).Hour()] }

	for _, s := range gaps.overlapping(d.Begin, end) {
		hourOf(s.from).add(s.worst)
	}
	for from := d.Begin; from.Before(end); from = from.Add(time.Hour) {
		if w := hourOf(from); w.Measured {
			w.Missing += gaps.missing(from, instants.Earlier(from.Add(time.Hour), end))
		}
	}
}

// entries returns the incidents that showed after an instant.
func entries(incidents []checker.Incident, begin time.Time) []Entry {
	all := []Entry{}
	for k := range incidents {
		i := &incidents[k]
		if i.LastEvidence.Before(begin) && !i.Ended.IsZero() {
			continue
		}

		e := Entry{
			Key: i.Key, Title: evidence.Title(i), Cost: evidence.Cost(i), Cause: i.Cause, Worst: i.Worst,
			Since: i.Since, Lasted: checker.Seconds(incident.Lasted(i)), Open: i.Ended.IsZero(), Split: !i.Split.IsZero(),
			AtLeast: i.MayHaveLastedLonger(),
		}
		for n := range i.Resets {
			if i.Resets[n].WentDown() {
				e.WentDown++
			}
		}
		all = append(all, e)
	}

	slices.SortStableFunc(all, func(a, b Entry) int { return a.Since.Compare(b.Since) })
	return all
}

// jobs combines the tasks that ended after an instant.
func jobs(tasks []Task, begin time.Time, gaps samples) []Job {
	all := []Job{}
	newest := map[proxmox.Load]int{}

	for _, t := range tasks {
		if t.End.Before(begin) {
			continue
		}

		i, known := newest[t.Load]
		if !known || t.Start.Sub(all[i].End) >= jobPause {
			i = len(all)
			newest[t.Load] = i
			all = append(all, Job{Task: t})
		}

		all[i].Tasks++
		if t.End.After(all[i].End) {
			all[i].End = t.End
		}
	}

	for i := range all {
		all[i].Worst = gaps.overlapping(all[i].Start, all[i].End).sum().worst
	}
	return all
}
