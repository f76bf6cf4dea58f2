package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// A delayed period that is shorter than leastDelayed is only the step from one period to the next.
const leastDelayed = 2 * time.Second

func isLossy(p period.Period) bool { return p.Condition.Is(period.Lossy) }

// followPeriods takes the periods of a pair from the account. It keeps the earlier ones that the account no longer has.
func (s Source) followPeriods(p *Pair, until time.Time) {
	course := s.Report.Periods.Course(period.PathOf(p.From.Node.ID, p.To.Node.ID, p.Link))
	known := course.Periods()[0].From
	if known.IsZero() {
		return
	}

	all := slices.DeleteFunc(slices.Clone(p.Periods), func(x period.Period) bool { return !x.From.Before(known) })
	for _, x := range course.Between(p.Begin, until) {
		if course.A != p.From.Node.ID {
			x.Out, x.Back = x.Back, x.Out
		}
		if x.From, x.To, x.Since = p.own(x.From), p.own(x.To), p.own(x.Since); x.Condition == period.Down {
			continue
		}
		if isLossy(x) || x.Length() >= leastDelayed {
			all = append(all, x)
		}
	}
	p.Periods = withoutShortest(all)
}

// withoutShortest limits a list of periods. It spares the worst.
func withoutShortest(all []period.Period) []period.Period {
	worst, _ := period.Worst(all)
	for len(all) > maxPeriods {
		shortest := slices.MinFunc(slices.DeleteFunc(slices.Clone(all), func(x period.Period) bool { return x == worst }),
			func(a, b period.Period) int { return cmp.Compare(a.Length(), b.Length()) })
		all = slices.DeleteFunc(all, func(x period.Period) bool { return x == shortest })
	}

	return all
}

// adoptPeriods lists the periods that another pair with the same addresses has in the time of a coarse one, each once.
func (p *Pair) adoptPeriods(other *Pair) {
	for _, x := range other.Periods {
		overlaps := func(o period.Period) bool { return o.From.Before(x.To) && x.From.Before(o.To) }
		if x.To.After(p.Begin) && !slices.ContainsFunc(p.Periods, overlaps) {
			p.Periods = append(p.Periods, x)
		}
	}
	slices.SortFunc(p.Periods, func(a, b period.Period) int { return a.From.Compare(b.From) })
	p.Periods = withoutShortest(p.Periods)
}

// periodsIn returns the periods that reach into a time.
func (p *Pair) periodsIn(from, to time.Time) []period.Period {
	return slices.DeleteFunc(append([]period.Period{}, p.Periods...), func(x period.Period) bool { return !x.To.After(from) || !x.From.Before(to) })
}

// Loss returns the share of the packets that each direction has lost in the worst period. Without one it is that of the whole time,
// outside of downtimes. varies is true if other periods have clearly lost less.
func (f *Figures) Loss() (out, back float64, varies bool) {
	worst, found := period.Worst(f.Periods)
	if !found {
		return f.Out.Loss(), f.Back.Loss(), false
	}

	whole := period.Count{Lost: uint64(f.Out.Scattered() + f.Back.Scattered()), Sent: uint64(f.Out.Sent - f.Out.InDowntimes + f.Back.Sent - f.Back.InDowntimes)}

	return worst.Out.Ratio(), worst.Back.Ratio(), whole.Differs(period.Count{Lost: worst.Out.Lost + worst.Back.Lost, Sent: worst.Out.Sent + worst.Back.Sent})
}

// lossSpan returns the time of the lossy periods and the downtimes. The fault may have begun with a delay, and may end with one.
func (f *Figures) lossSpan() (from, to time.Time) {
	lossy := slices.DeleteFunc(slices.Clone(f.Periods), func(p period.Period) bool { return !isLossy(p) })
	if n := len(f.Stops); len(lossy) == 0 && n > 0 && f.Stops[n-1].AtLeast { // The incident may go on while a host is down.
		return f.From, instants.Earlier(f.Stops[n-1].To, f.To)
	}
	if len(lossy) == 0 {
		return f.From, f.To
	}

	from, to = lossy[0].From, lossy[len(lossy)-1].To
	for _, s := range f.Stops {
		from, to = instants.Earlier(from, s.From), instants.Later(to, s.To)
	}

	return instants.Later(from, f.From), instants.Earlier(to, f.To)
}

// tripSentence names the round trips of the slowest period. It is empty if none was delayed.
func (f *Figures) tripSentence() string {
	var slowest period.Trips
	for _, p := range f.Periods {
		if p.Condition.Is(period.Delayed) && p.RoundTrip.High > slowest.High {
			slowest = p.RoundTrip
		}
	}
	if slowest.High == 0 {
		return ""
	}

	return fmt.Sprintf("In the slowest period, the round-trip time was typically %s, and %s for about one packet in ten; the usual value is %s.",
		format.Time(slowest.Typical.Duration()), format.Time(slowest.High.Duration()), format.Time(slowest.Usual.Duration()))
}
