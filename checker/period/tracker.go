package period

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Of returns the account of a whole record.
func Of(record *trace.Trace) *Account {
	_, end := record.Span()

	return new(Tracker).Step(record.Start, record, end)
}

// Tracker keeps the account of a record that grows. The zero value is ready to use. It is not safe for concurrent use.
type Tracker struct {
	// UnusualDelay is how far round trips must lie above the usual ones to be Delayed. Zero means policy.UnusualDelay.
	UnusualDelay time.Duration

	start   time.Time // It is that of the record, which gives the slots their meaning.
	clock   clock
	next    int // The record has been read up to this slot.
	series  int // It has had that many series.
	links   []*link
	account *Account
}

// clock converts slots to times.
type clock struct {
	origin time.Time
	slot   time.Duration
}

func (c clock) timeOf(slot int) time.Time { return c.origin.Add(time.Duration(slot) * c.slot) }

// slots returns the number of slots in a time, but at least 1.
func (c clock) slots(d time.Duration) int { return max(1, int(d/c.slot)) }

// link has the paths of one link, sorted.
type link struct {
	tracks []*track
	clumps clumps
	steps  int
}

const (
	// The record is read in steps of this length.
	step = 500 * time.Millisecond

	// Changes are sought after each step if the steps that remain, times the series, are fewer than mostSearches.
	mostSearches = 200_000

	// A sound path without a lost packet gets a new Course after this time.
	refreshEvery = 10 * time.Second

	// All paths together keep about allPeriods past periods, and as many downtimes.
	allPeriods                = 8192
	leastPeriods, mostPeriods = 16, 400
)

// Step reads a record up to a slot, and returns its account. That is the same as before if nothing is new. now has the
// clock in which the periods give their times: it may have been set since the record began.
func (t *Tracker) Step(now time.Time, record *trace.Trace, until int) *Account {
	if t.account == nil || !t.start.Equal(record.Start) || t.clock.slot != record.Slot {
		*t = Tracker{UnusualDelay: t.UnusualDelay, start: record.Start, clock: clock{slot: record.Slot}, account: &Account{}}
		t.next, _ = record.Span()
	}

	width := t.clock.slots(step)
	if t.next+width > until {
		return t.account
	}

	t.clock.origin = now.Add(record.Start.Sub(now))
	t.findPaths(record)
	for t.next+width <= until {
		from := t.next
		t.next += width * t.stride((until-from)/width)
		if quiet := t.quietUntil(until); quiet > t.next {
			t.next += (quiet - t.next) / width * width
		}
		for _, l := range t.links {
			l.step(from, t.next)
		}
	}

	t.account = t.publish()

	return t.account
}

// stride returns how many of the remaining steps are read before changes are sought. It is 1 near the end, and in small
// records. So the hour of a large cluster takes seconds to read, as after a restart, and its older periods are less exact.
func (t *Tracker) stride(remaining int) int {
	return min(1+remaining*t.series/mostSearches, remaining)
}

// findPaths gives each path of the record its track.
func (t *Tracker) findPaths(record *trace.Trace) {
	if len(record.Paths) != t.series {
		t.regroup(record)
	}

	keep := min(max(2*allPeriods/max(t.series, 1), leastPeriods), mostPeriods)
	for _, l := range t.links {
		for _, k := range l.tracks {
			k.clock, k.keep, k.unusual = t.clock, keep, cmp.Or(t.UnusualDelay, policy.UnusualDelay)
			k.ways[0].series = record.Paths[trace.Path{From: k.A, To: k.B, Link: k.Link}]
			k.ways[1].series = record.Paths[trace.Path{From: k.B, To: k.A, Link: k.Link}]
		}
	}
}

// regroup adds the tracks of new paths, and drops those that the record no longer has.
func (t *Tracker) regroup(record *trace.Trace) {
	known := map[Path]*track{}
	for _, l := range t.links {
		for _, k := range l.tracks {
			known[k.Path] = k
		}
	}

	var paths []Path
	for p := range record.Paths {
		paths = append(paths, PathOf(p.From, p.To, p.Link))
	}
	slices.SortFunc(paths, Path.compare)

	t.links, t.series = nil, len(record.Paths)
	for _, p := range slices.Compact(paths) {
		if n := len(t.links); n == 0 || t.links[n-1].tracks[0].Link != p.Link {
			t.links = append(t.links, &link{})
		}
		l := t.links[len(t.links)-1]
		l.tracks = append(l.tracks, cmp.Or(known[p], &track{Path: p, next: t.next}))
	}
}

// quietUntil returns the slot up to which all paths can be read at once, because nothing changes. A long record is mostly so.
func (t *Tracker) quietUntil(limit int) int {
	for _, l := range t.links {
		for _, k := range l.tracks {
			if limit = min(limit, k.quietUntil()); limit <= t.next {
				return math.MinInt
			}
		}
	}

	return limit
}

// step reads the paths of a link between two slots, and ends the periods that have changed. Paths that lose about the same
// probably share their fault. Together they show its change sooner, and then all their periods end at the same time.
func (l *link) step(from, until int) {
	var losing []*track
	events := 0
	for _, k := range l.tracks {
		events += k.readSteps(from, until)
		if k.earlier.events()+k.sum.events() > 0 {
			losing = append(losing, k)
		}
	}
	l.clumps.add(events)

	l.steps++
	for _, group := range alike(losing, (*track).loss) {
		if len(group) > 1 {
			endChangedLoss(group, l.clumps)
		}

		turns := min(1+len(group)/8, 4) // The paths of a large group take turns, which saves most of the work.
		for n := l.steps % turns; n < len(group); n += turns {
			endChangedLoss(group[n:n+1], group[n].clumps)
		}
	}
	for _, k := range l.tracks {
		k.endChangedDelay()
	}
}

// publish returns the present account.
func (t *Tracker) publish() *Account {
	a := &Account{Courses: make([]*Course, 0, len(t.account.Courses))}
	for _, l := range t.links {
		first := len(a.Courses)
		for _, k := range l.tracks {
			if len(k.blocks) > 0 {
				a.Courses = append(a.Courses, k.publish())
			}
		}
		for _, line := range linesOf(a.Courses[first:]) {
			line.Loss = line.presentLoss(l.tracks)
			a.Lines = append(a.Lines, line)
		}
	}
	slices.SortStableFunc(a.Lines, worseFirst)

	return a
}
