package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// This file takes the times and the packet counts of packet loss or congestion from the periods of the paths (package period).
// Symptoms are too inexact for that: they show seconds or minutes late, and outlast the fault.

// followPaths updates the Period from the periods of the paths. earliest is the end of the previous fault at the same place, before
// which this fault cannot have begun.
func (i *Incident) followPaths(account *period.Account, earliest time.Time) {
	var from, to time.Time
	courses := i.courses(account)
	switch {
	case HasQueue(i):
		from, to = i.timesOfQueue(courses)
	case HasLoss(i):
		from, to = i.countLoss(courses)
	}
	if from.IsZero() {
		return
	}

	// Since can be too early: it may be the start of all the measurements that the loss analysis has used. The periods may correct
	// it to a later time, unless the fault has shown in other ways too.
	from = instants.Later(from, earliest)
	begin := from
	if otherSigns := i.WorstGap.Duration() >= breakFor || i.Queue.Longest > 0; otherSigns || !i.mayBeginLater(courses) {
		begin = instants.Earlier(from, cmp.Or(i.Period.From, i.Since))
	}
	i.Period.From = begin

	const queueFades = 15 * time.Second // The symptoms of congestion may outlast it by that much.

	// The end normally only moves forward. It moves back if it came from late symptoms of congestion, or from periods that have been
	// corrected.
	if (HasQueue(i) && i.Period.To.Sub(to) < queueFades) || i.Period.To.Equal(i.ofPeriods.To) {
		i.Period.To = to
	}
	i.ofPeriods = policy.Span{From: from, To: to}
	i.seenAt(to)
}

// mayBeginLater reports whether the periods may move the start of the fault to a later time. That is so if the start is unknown, or
// came from periods that the account still has. Otherwise the start would drift as the account forgets old periods.
func (i *Incident) mayBeginLater(courses []*period.Course) bool {
	forgotten := func(c *period.Course) bool { return len(c.Past) > 0 && c.Past[0].From.After(i.Period.From) }

	return i.Period.From.IsZero() || (i.Period.From.Equal(i.ofPeriods.From) && !slices.ContainsFunc(courses, forgotten))
}

// courses returns the histories of the paths between the ends of the incident.
func (i *Incident) courses(account *period.Account) (all []*period.Course) {
	if account == nil || !i.Cause.IsLossOrDelay() {
		return nil
	}

	for _, c := range account.Courses {
		if i.Joins(Path(c.Path)) {
			all = append(all, c)
		}
	}

	return all
}

// Joins reports whether a path crosses the place, and connects nodes whose paths are bad, as far as the incident names them.
func (i *Incident) Joins(p Path) bool {
	named := func(node uint32) bool { return slices.Contains(i.Ends, node) || slices.Contains(i.Across, node) }

	namesNone := len(i.Ends) == 0 || len(i.Across) == 0

	return i.Place.Concerns(p) && (namesNone || (named(p.A) && named(p.B)))
}

// timesOfQueue returns the span of the periods whose added latency was at least an eighth of the longest wait.
func (i *Incident) timesOfQueue(courses []*period.Course) (from, to time.Time) {
	const waitedShare = 8

	first, last := Span(i)
	for _, c := range courses {
		for _, p := range c.Between(first, last.Add(badFor)) {
			if trips := p.RoundTrip; p.Condition.Is(period.Delayed) && waitedShare*(trips.Typical-trips.Usual) >= i.Queue.Longest {
				from, to = instants.Earlier(cmp.Or(from, p.From), p.From), instants.Later(to, p.To)
			}
		}
	}

	return from, to
}

// countLoss counts the lossy periods since the first sign, and returns their time.
func (i *Incident) countLoss(courses []*period.Course) (from, to time.Time) {
	first, _ := Span(i)
	losses := make([][]period.Period, len(courses))
	for k, c := range courses {
		for p := range c.Losses {
			if !p.To.After(first) {
				break
			}
			losses[k] = append(losses[k], p)
		}
	}
	highest, _ := period.Worst(slices.Concat(losses...))

	var whole, worst period.Count
	for k, c := range courses {
		own := slices.DeleteFunc(losses[k], func(p period.Period) bool { return !i.hasLossOf(&p, highest.Loss()) })
		for _, p := range own {
			if whole = whole.Plus(p.Loss()); from.IsZero() || p.From.Before(from) {
				from = p.From
			}
			to = instants.Later(to, instants.Earlier(p.To, c.LastLost))
		}
		if p, found := period.Worst(own); found {
			over := max(worst.Over, p.Loss().Over)
			worst = worst.Plus(p.Loss())
			worst.Over = over
		}
	}

	// The account forgets old periods, and begins anew after a restart. Keep the stored count unless the new count covers the whole
	// fault, or is higher.
	if reachesBack := !from.After(first.Add(timeError)); whole.Lost > 0 && (reachesBack || whole.Lost > i.Period.Loss.Lost) {
		if i.Period.Loss.Lost == 0 {
			i.Period.LossBefore = lossBefore(courses, from)
		}
		whole.Over = format.Seconds(to.Sub(from))
		i.Period.Loss, i.Period.WorstLoss = whole, worst
	}

	return from, to
}

// hasLossOf reports whether a period is a part of the fault, and not only the stray packets that its path loses at any time.
func (i *Incident) hasLossOf(p *period.Period, highest period.Count) bool {
	least := highest.Ratio()
	if i.Period.GoesOnAs(i.Line) && i.Line.Loss.Lost > 0 { // Its loss may have become lighter.
		least = min(least, i.Line.Loss.Ratio())
	}
	loss := p.Loss().Ratio()

	return p.Condition.Is(period.Lossy) && period.StrayBelow*loss >= least && loss > clearlyMore*i.Period.LossBefore
}

// lossBefore returns the share that some paths lost in their periods before a time.
func lossBefore(courses []*period.Course, from time.Time) float64 {
	var sum period.Count
	for _, c := range courses {
		for p := range c.Losses {
			if p.From.Before(from.Add(-timeError)) {
				sum = sum.Plus(p.Loss())
				break
			}
		}
	}

	return sum.Ratio()
}

// lossHasStopped reports whether the paths have been free of the fault's packet loss for longer than chance explains: at the old
// rate they would have lost missedPackets, or stoppedAfter has passed.
func (i *Incident) lossHasStopped(courses []*period.Course) bool {
	const missedPackets, stoppedAfter = 20, 30 * time.Minute

	var since period.Count
	for _, c := range courses {
		if c.IsDown || i.hasLossOf(&c.Present, i.Period.Loss) {
			return false
		}
		since = since.Plus(c.Present.Loss())
	}

	return i.Period.Loss.Ratio()*float64(since.Sent) >= missedPackets || since.Over.Duration() > stoppedAfter*time.Duration(len(courses))
}

// lineIsRepaired reports whether the periods show that packet loss or congestion has ended. Its symptoms and its forecast outlast
// the repair. A fault that has paused before may return, so such a fault ends only with its recovery period.
func (i *Incident) lineIsRepaired(e *Evidence) bool {
	// A path to a fenced node is down because the node reboots, which says nothing about the link.
	courses := slices.DeleteFunc(i.courses(e.Periods), func(c *period.Course) bool {
		return c.IsDown && (slices.Contains(e.Rebooting, c.Path.A) || slices.Contains(e.Rebooting, c.Path.B))
	})
	counted := i.Period.Loss.Lost > 0
	if len(courses) == 0 || (!counted && i.Queue.Longest == 0) {
		return false
	}

	from, _ := Span(i)
	pause := func(p period.Period) bool {
		return p.Condition == period.Sound && p.From.After(from.Add(timeError)) && p.To.Sub(p.From) >= policy.Apart
	}
	for _, c := range courses {
		if i.showsIn(c) || slices.ContainsFunc(c.Past, pause) {
			return false
		}
	}

	ended := func(c *period.Course) bool { return len(c.Past) > 0 && c.Present.From.After(from) }

	return (counted && i.lossHasStopped(courses)) || (!counted && slices.ContainsFunc(courses, ended))
}

// showsIn reports whether a path is unhealthy now, or still has the unusual latency of the incident.
func (i *Incident) showsIn(c *period.Course) bool {
	raised := i.Unusual != nil && (c.Present.RoundTrip.Typical-i.Unusual.Usual.Mean).Duration() >= policy.UnusualDelay/2

	return c.IsDown || c.Present.Condition != period.Sound || raised
}
