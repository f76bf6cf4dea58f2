package period

import (
	"slices"
	"time"
)

// Account has the periods of all paths. It never changes. Its methods accept nil, which knows no path.
type Account struct {
	// Courses are sorted by link, and then by nodes. Paths without a probe so far have none.
	Courses []*Course

	// Lines has all paths that are lossy or delayed now. The worst is first.
	Lines []Line
}

// Course returns the periods of a path. They are all zero if it is unknown.
func (a *Account) Course(p Path) *Course {
	if a != nil {
		if k, found := slices.BinarySearchFunc(a.Courses, p, func(c *Course, p Path) int { return c.compare(p) }); found {
			return a.Courses[k]
		}
	}

	return &unknown
}

var unknown Course

// Course is the past and the present of one path.
type Course struct {
	Path

	// Periods follow each other without a pause, and none is Down. The last one is the present one.
	Past    []Period
	Present Period

	// Downtimes are the periods that are Down, the oldest first. IsDown is true if the last one has not ended.
	Downtimes []Period
	IsDown    bool

	// LastLost is when a packet was last lost outside of a downtime.
	LastLost time.Time
}

// Periods returns the Past and the Present.
func (c *Course) Periods() []Period { return append(slices.Clip(c.Past), c.Present) }

// DownFor returns how long the path has been down, or 0.
func (c *Course) DownFor() time.Duration {
	if !c.IsDown {
		return 0
	}

	return c.Downtimes[len(c.Downtimes)-1].Length()
}

// Losses yields one period for each loss that the path has had, from its Since on. The newest is first.
func (c *Course) Losses(yield func(Period) bool) {
	for p, n := c.Present, len(c.Past); ; p = c.Past[n] {
		if p.From = p.Since; !yield(p) {
			return
		}
		for n--; n >= 0 && c.Past[n].Since.Equal(p.Since); n-- {
		}
		if n < 0 {
			return
		}
	}
}

// Between returns the periods that reach into a time and are not Sound, in the order of their beginnings.
func (c *Course) Between(from, to time.Time) []Period {
	all := slices.DeleteFunc(slices.Concat(c.Periods(), c.Downtimes), func(p Period) bool {
		return p.Condition == Sound || !p.To.After(from) || !p.From.Before(to)
	})
	slices.SortStableFunc(all, func(a, b Period) int { return a.From.Compare(b.From) })

	return all
}

// Worst returns the lossy period with the highest loss, or false if there is none. The oldest must be first.
func Worst(all []Period) (worst Period, found bool) {
	all = slices.DeleteFunc(slices.Clone(all), func(p Period) bool { return !p.Condition.Is(Lossy) })
	for k, p := range all {
		goesOn := k+1 < len(all) && all[k+1].Since.Equal(p.Since) // The next one has the whole count.
		if !goesOn && (!found || p.Loss().Exceeds(worst.Loss())) {
			worst, found = p, true
		}
	}

	return worst, found
}
