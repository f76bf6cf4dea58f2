package policy

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Trips describes the round trips of some time. Nine in ten took between Shortest and Shortest + Spread.
type Trips struct {
	Mean     format.Seconds `json:"mean"`
	Spread   format.Seconds `json:"spread"`
	Shortest format.Seconds `json:"shortest,omitempty"`
}

// medianOf returns the highest value of each figure that more than half of all have reached.
func medianOf(all []Trips) Trips {
	median := func(figure func(Trips) format.Seconds) format.Seconds {
		values := make([]format.Seconds, len(all))
		for k, t := range all {
			values[k] = figure(t)
		}
		slices.Sort(values)

		return values[(len(values)-1)/2]
	}

	return Trips{
		Mean:     median(func(t Trips) format.Seconds { return t.Mean }),
		Spread:   median(func(t Trips) format.Seconds { return t.Spread }),
		Shortest: median(func(t Trips) format.Seconds { return t.Shortest }),
	}
}

func (t Trips) atLeast(o Trips) Trips {
	return Trips{Mean: max(t.Mean, o.Mean), Spread: max(t.Spread, o.Spread)}
}

// excess returns how far a figure lies above its usual value. It is 1 if that is both the limit and the usual value.
func excess(figure, usual format.Seconds, limit time.Duration) float64 {
	return float64(figure-usual) / float64(max(usual.Duration(), cmp.Or(limit, UnusualDelay)))
}

// excess returns the greater excess of the mean and the spread.
func (t Trips) excess(usual Trips, limit time.Duration) float64 {
	return max(excess(t.Mean, usual.Mean, limit), excess(t.Spread, usual.Spread, limit))
}

// Baseline compares the round trips of one path with its own past. The zero value has no past. Its methods do not change
// it. It is stored as JSON, and counts its days in samples, so that no step of a clock and no downtime ages it.
type Baseline struct {
	// Usual is what the path has reached on most of its Days.
	Usual Trips `json:"usual,omitzero"`

	// Days has the worst minute of each, the oldest first. The path's first minute stands for the time before it.
	Days []Trips `json:"days,omitempty"`

	// Today is the worst minute of the last Samples.
	Today   Trips `json:"today,omitzero"`
	Samples int   `json:"samples,omitempty"`

	// Passed is the worst minute of today's sudden rises that were unusual and have ended. Another transfer of that size is not
	// reported.
	Passed Trips `json:"passed,omitzero"`

	// Sampled is when the newest sample was added.
	Sampled time.Time `json:"sampled,omitzero"`

	// Rise is zero while the path is as usual.
	Rise Rise `json:"rise,omitzero"`

	// Worst is the worst minute of the Rise, Peak its excess at the last growth, and Above the number of samples in a row
	// that were above the limit.
	Worst Trips   `json:"worst,omitzero"`
	Peak  float64 `json:"peak,omitempty"`
	Above int     `json:"above,omitempty"`

	minute []Trips // the newest samples
}

// Rise is a time in which the round trips of a path lie above the usual ones.
type Rise struct {
	// Since is when the path left its usual, or began to grow again.
	Since time.Time `json:"since"`

	// Trips are those of the last minute, and Usual those of the Baseline.
	Trips Trips `json:"trips"`
	Usual Trips `json:"usual"`

	// Unusual says that the path has been above the limit for UnusualFor, and has not returned. Raised says that it is
	// halfway there.
	Unusual bool `json:"unusual,omitempty"`
	Raised  bool `json:"raised,omitempty"`

	// Jitters says that the spread is raised, and not only the mean.
	Jitters bool `json:"jitters,omitempty"`

	// GrownFor is the time from Since to the last growth. Growing says that this is too recent to call the path steady.
	GrownFor format.Seconds `json:"grown_for,omitempty"`
	Growing  bool           `json:"growing,omitempty"`

	// Lasting says that the path has been steady for so long that it is about to count as usual.
	Lasting bool `json:"lasting,omitempty"`
}

// Gradual reports whether the rise took longer than the median of a minute needs to show one step.
func (r Rise) Gradual() bool { return r.GrownFor.Duration() > UnusualFor/2+SampleEvery }

// SampleEvery is how often a Baseline takes a sample, and how much time that covers.
const SampleEvery = 10 * time.Second

const (
	samplesOfMinute = int(UnusualFor / SampleEvery)
	samplesOfDay    = int(24 * time.Hour / SampleEvery)

	// A path has left its usual from an excess of leftFrom, and is raised from raisedFrom.
	leftFrom, raisedFrom = 0.25, 0.5
)

// Add returns the baseline with the round trips of the last SampleEvery. A limit of zero stands for UnusualDelay. Only a
// path that is in use becomes unusual.
func (b Baseline) Add(now time.Time, sample Trips, limit time.Duration, inUse bool) Baseline {
	if b.Stale(now) {
		b.Rise, b.minute = Rise{}, nil
	}

	b.Sampled = now
	b.minute = append(slices.Clone(b.minute[max(0, len(b.minute)+1-samplesOfMinute):]), sample)
	if len(b.minute) < samplesOfMinute {
		return b
	}

	// The median leaves out a transfer or a stall of some seconds.
	minute := medianOf(b.minute)
	if len(b.Days) == 0 {
		b.Usual = minute.atLeast(Trips{})
		b.Days = []Trips{b.Usual}
	}

	b.Today = b.Today.atLeast(minute)
	if b.Samples++; b.Samples >= samplesOfDay {
		b.endDay()
	}

	b.followRise(now, minute, limit, inUse)
	if b.Rise.Unusual && b.Rise.steadyFor(now) >= BecomesUsual {
		return b.Accepted()
	}

	return b
}

// Stale reports whether the path has not been measured for so long that its Rise says nothing.
func (b *Baseline) Stale(now time.Time) bool { return now.Sub(b.Sampled) > SteadyAfter }

// endDay adds today to the days. The usual does not follow days that keep rising: they would never become unusual.
func (b *Baseline) endDay() {
	const noise = 1.05

	b.Days = append(slices.Clone(b.Days[max(0, len(b.Days)+1-UsualDays):]), b.Today)
	b.Today, b.Passed, b.Samples = Trips{}, Trips{}, 0

	rose := func(day int) bool {
		is, was := b.Days[day], b.Days[day-1]
		return float64(is.Mean) > noise*float64(was.Mean) || float64(is.Spread) > noise*float64(was.Spread)
	}
	usual := medianOf(b.Days)
	if last := len(b.Days) - 1; last >= 2 && rose(last) && rose(last-1) {
		usual = Trips{Mean: min(usual.Mean, b.Usual.Mean), Spread: min(usual.Spread, b.Usual.Spread)}
	}
	b.Usual = usual
}

// Accepted returns the baseline for which the present round trips are usual, as after a change of the route.
func (b Baseline) Accepted() Baseline {
	b.Usual, b.Days = b.Usual.atLeast(b.Rise.Trips), slices.Clone(b.Days)
	for k := range b.Days {
		b.Days[k] = b.Days[k].atLeast(b.Rise.Trips)
	}
	b.Rise = Rise{}

	return b
}

// Returned returns the baseline without its rise if a sample is back to normal, and reports whether it is. A path whose congestion
// has ended then need not wait for the median of a minute to fall.
func (b Baseline) Returned(sample Trips, limit time.Duration) (Baseline, bool) {
	if sample.excess(b.Usual, limit) >= leftFrom {
		return b, false
	}
	b.Rise, b.minute = Rise{}, nil

	return b, true
}

// followRise updates the rise with the figures of the last minute.
func (b *Baseline) followRise(now time.Time, minute Trips, limit time.Duration, inUse bool) {
	r, size := &b.Rise, minute.excess(b.Usual, limit)
	if size < leftFrom || (r.Unusual && size < raisedFrom) {
		if r.Unusual && !r.Gradual() {
			b.Passed = b.Passed.atLeast(b.Worst)
		}
		*r = Rise{}
		return
	}

	switch steady := r.Unusual && !r.Growing; {
	case r.Since.IsZero():
		r.Since, b.Peak, b.Worst, b.Above = now, size, Trips{}, 0
	case steady && size >= GrowsBy*GrowsBy*b.Peak: // Chance alone may lift a steady path by less.
		r.Since, r.GrownFor, b.Peak = now, 0, size
	case !steady && size >= GrowsBy*b.Peak:
		r.GrownFor, b.Peak = format.Seconds(now.Sub(r.Since)), size
	}

	b.Worst = b.Worst.atLeast(minute)
	if b.Above++; size < 1 {
		b.Above = 0
	}
	unreported := r.Gradual() || minute.excess(b.Usual.atLeast(b.Passed), limit) >= 1

	r.Trips, r.Usual = minute, b.Usual
	r.Raised = size >= raisedFrom
	r.Unusual = r.Unusual || (inUse && unreported && b.Above >= samplesOfMinute)
	r.Jitters = excess(minute.Spread, b.Usual.Spread, limit) >= raisedFrom
	r.Growing = r.steadyFor(now) < min(max(r.GrownFor.Duration(), SteadyAfter), LatestSteady)
	r.Lasting = r.steadyFor(now) >= BecomesUsual-SteadyAfter
}

func (r Rise) steadyFor(now time.Time) time.Duration { return now.Sub(r.Since) - r.GrownFor.Duration() }
