package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Series is incidents that have the same cause and the same place.
type Series struct {
	Cause Cause     `json:"cause"`
	Count int       `json:"count"`
	From  time.Time `json:"from"` // the beginning of the first one
	To    time.Time `json:"to"`   // the beginning of the last one
	Text  string    `json:"text"` // the last one, and what they have in common
}

// series is equal faults, the oldest first.
type series struct {
	faults []*fault
	common []uint32 // the nodes that each fault has at one end of all its paths
	number int      // its place in Report.Series, from 1
}

// findSeries gives each fault that came at least three times its series. faults are in the order of time.
func findSeries(faults []*fault) (all []*series) {
	const fewest = 3

	for _, f := range faults {
		if !slices.ContainsFunc(all, func(s *series) bool { return s.takes(f) }) {
			all = append(all, &series{faults: []*fault{f}, common: f.hubs()})
		}
	}

	all = slices.DeleteFunc(all, func(s *series) bool { return len(s.faults) < fewest })
	for i, s := range all {
		s.number = i + 1
		for _, f := range s.faults {
			f.series = s
		}
	}
	return all
}

// takes adds a fault if it is one more of the series, and reports whether it is.
func (s *series) takes(f *fault) bool {
	first := s.faults[0]
	if f.cause != first.cause || f.link != first.link || f.lastReset().IsZero() != first.lastReset().IsZero() {
		return false
	}
	if (f.rank() >= serious) != (first.rank() >= serious) || f.shutsDown && len(f.ids) != len(first.ids) {
		return false
	}
	if len(f.signs) > 0 && len(first.signs) > 0 && f.signs[0].row != first.signs[0].row {
		return false
	}

	hubs := f.hubs()
	common := slices.DeleteFunc(slices.Clone(s.common), func(id uint32) bool { return !slices.Contains(hubs, id) })
	sameNodes := len(s.common)+len(hubs) == 0 && slices.Equal(f.ids, first.ids)
	if len(common) == 0 && !sameNodes {
		return false
	}
	s.faults, s.common = append(s.faults, f), common
	return true
}

// hubs returns the nodes that a fault hit, and of a fault of the network those at which all its paths end.
func (f *fault) hubs() []uint32 {
	return slices.DeleteFunc(slices.Clone(f.ids), func(id uint32) bool {
		return slices.ContainsFunc(f.pairs, func(p incident.Path) bool { return p.A != id && p.B != id })
	})
}

func (s *series) last() *fault { return s.faults[len(s.faults)-1] }

// howOften says how often a fault came, and what the times had in common.
func (l *Logs) howOften(s *series) string {
	first := s.faults[0]
	text := fmt.Sprintf("this happened %d times in %s", len(s.faults), format.Whole(s.last().from.Sub(first.from)))

	switch names := l.names(s.common); {
	case len(names) == 2 && len(first.pairs) > 0:
		text += ", always between " + format.List(names)
	case len(names) > 0:
		text += ", always affecting " + format.List(names)
	}
	if first.link != incident.AllLinks {
		text += fmt.Sprintf(", always on link %d", first.link)
	}
	if schedule := s.schedule(); schedule != "" {
		text += ", always " + schedule
	}
	return text
}

// schedule returns the time of day or the minute of the hour at which all faults began, or "".
func (s *series) schedule() string {
	first := s.faults[0].from
	every := func(period, within time.Duration) bool {
		return s.last().from.Sub(first) > period+within && !slices.ContainsFunc(s.faults, func(f *fault) bool {
			since := f.from.Sub(first)
			return (since - since.Round(period)).Abs() > within
		})
	}

	switch {
	case every(24*time.Hour, 30*time.Minute):
		return "at about " + first.Format("15:04")
	case every(time.Hour, 90*time.Second):
		return fmt.Sprintf("about %d min past the hour", first.Minute())
	}
	return ""
}

// seriesAdvice returns what follows from the things that the faults of a series have in common.
func (l *Logs) seriesAdvice(f *fault) (out []statement) {
	s := f.series
	if s == nil || f.shutsDown {
		return nil
	}

	if schedule := s.schedule(); schedule != "" {
		out = f.say(f.grounds, "look for a job that runs %s, such as a backup, a replication or a scrub", schedule)
	}
	if len(f.pairs) > 0 && f.name != CauseUnknown && len(s.common) == 1 {
		out = append(out, f.say(f.grounds, "check the cable, the switch port and the network card of %s, and whether that node stalls", l.names(s.common)[0])...)
	}
	return out
}

// describeSeries returns the series in the form of the report.
func (l *Logs) describeSeries(all []*series) (out []Series) {
	for _, s := range all {
		last := s.last()
		out = append(out, Series{
			Cause: last.name, Count: len(s.faults), From: s.faults[0].from, To: last.from,
			Text: withClause(l.summary(last)[0].text, l.howOften(s)),
		})
	}
	return out
}
