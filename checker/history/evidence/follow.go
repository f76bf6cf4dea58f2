package evidence

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// lead is how long before the first sign of an incident its pairs begin. Slight loss takes that long to show.
const lead = time.Minute

// Follow returns the pairs of an incident, given those of the last call, which it does not change.
func (s Source) Follow(i *checker.Incident, old []Pair) []Pair {
	until := s.Report.At
	if !i.Ended.IsZero() {
		until = i.Ended
	}

	// The fault has turned out to be older than its pairs, and the record still has their packets.
	if len(old) > 0 && i.Since.Before(old[0].Begin) && s.Begins().Before(old[0].Begin) {
		old = nil
	}

	pairs := make([]Pair, len(old))
	for k := range old {
		pairs[k] = old[k].clone()
	}
	for _, p := range s.suspects(i, until) {
		if !slices.ContainsFunc(old, func(o Pair) bool { return o.paths() == p.paths() }) {
			pairs = append(pairs, p)
		}
	}

	for k := range pairs {
		s.extend(&pairs[k], until)
		s.noteFacts(&pairs[k], i.Since, until)
	}
	return best(pairs, s.Report.Node.ID, i.Cause.IsLossOrDelay())
}

// suspects returns the empty pairs that cross the place of an incident and lost most before an instant.
func (s Source) suspects(i *checker.Incident, until time.Time) []Pair {
	if i.Traits().Condition || i.Cause.IsLocal() || i.Place.Host {
		return nil
	}

	var crossing []Pair
	for _, p := range s.pairs(i.Since.Add(-lead)) {
		if i.Joins(incident.PathOf(p.From.Node.ID, p.To.Node.ID, p.Link)) {
			crossing = append(crossing, p)
		}
	}

	// A first look at the newest packets is cheap, even in a large cluster.
	const recent = 2 * time.Minute
	glimpses := slices.Clone(crossing)
	for k := range glimpses {
		g := &glimpses[k]
		if from := until.Add(-recent); from.After(g.Begin) {
			g.Begin = from
			g.Until = from
		}
		s.extend(g, until)
		s.noteFacts(g, i.Since, until)
	}
	glimpses = best(glimpses, s.Report.Node.ID, i.Cause.IsLossOrDelay())

	return slices.DeleteFunc(crossing, func(p Pair) bool {
		return !slices.ContainsFunc(glimpses, func(g Pair) bool { return g.paths() == p.paths() })
	})
}

// Period returns the pairs that c selects, from an instant until now. The record must reach back that far.
func (s Source) Period(c Choice, since time.Time) []Pair {
	pairs := slices.DeleteFunc(s.pairs(since), func(p Pair) bool { return !c.Matches(&p) })
	for k := range pairs {
		s.extend(&pairs[k], s.Report.At)
		s.noteFacts(&pairs[k], pairs[k].Figures().From, s.Report.At)
	}
	return best(pairs, s.Report.Node.ID, false)
}

// Points returns the history of a series, as history.History.Points does.
type Points func(s history.Series, from, to time.Time, step time.Duration) ([]history.Point, error)

// LongPeriod is Period for a time before the record. It has only the pairs of the reporting node. It takes their counts from
// the history, and their downtimes from other pairs: those of incidents, and those of the record.
func (s Source) LongPeriod(c Choice, since time.Time, points Points, others []Pair) ([]Pair, error) {
	now := s.Report.At
	step := history.Step
	for _, longer := range []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 4 * time.Hour} {
		if now.Sub(since)/step >= maxBins-1 {
			step = longer
		}
	}

	var pairs []Pair
	for _, p := range s.pairs(since.Truncate(step)) {
		if c.Matches(&p) && s.ownPath(&p) != nil {
			p.makeCoarse(step, now)
			pairs = append(pairs, p)
		}
	}

	// The history is stored by time, so it is read fastest for all pairs a few days at a time. Each step divides a stretch.
	const stretch = 48 * time.Hour
	for from := since.Truncate(step); from.Before(now); from = from.Add(stretch) {
		to := from.Add(min(stretch, now.Sub(from)))

		for k := range pairs {
			p := &pairs[k]
			measured, err := points(history.Series{Peer: p.To.Node.ID, Link: p.Link}, from, to, step)
			if err != nil {
				return nil, err
			}
			p.fill(measured)
		}
	}

	for k := range pairs {
		p := &pairs[k]
		p.adoptDowntimes(others)
		s.noteFacts(p, p.Figures().From, now)
	}
	return best(pairs, s.Report.Node.ID, false), nil
}

// makeCoarse prepares a pair for the points of the history.
func (p *Pair) makeCoarse(step time.Duration, now time.Time) {
	p.Coarse = true
	p.Step = checker.Seconds(step)
	p.Until = now

	bins := p.BinOf(now) + 1
	p.Out.Bins = make([]Bin, bins)
	p.Back.Bins = make([]Bin, bins)
	p.Undirected = make([]int, bins)
}

// fill adds points of the history to a coarse pair. The packets on the way back are the replies to the probes.
func (p *Pair) fill(points []history.Point) {
	for k := range points {
		x := &points[k]
		i := min(p.BinOf(x.At), len(p.Undirected)-1)
		sent, lost, out, back := int(x.Sent), int(x.Lost), int(x.LostForward), int(x.LostBackward)
		answered := max(sent-lost, 0)
		micros := answered * int(x.Median.Duration()/2/time.Microsecond)

		p.Out.Bins[i].add(Bin{Sent: sent, Lost: out, Timed: answered, Micros: micros})
		p.Back.Bins[i].add(Bin{Sent: answered + back, Lost: back, Timed: answered, Micros: micros})
		p.Undirected[i] += max(lost-out-back, 0)
	}
}

// adoptDowntimes lists the downtimes and periods that other pairs with the same addresses have in the period, each once.
func (p *Pair) adoptDowntimes(others []Pair) {
	for k := range others {
		other := &others[k]
		if other.From.Address != p.From.Address || other.To.Address != p.To.Address {
			continue
		}

		p.adoptPeriods(other)
		for i, w := range p.ways() {
			for _, o := range other.ways()[i].downtimes() {
				overlaps := func(x Downtime) bool { return x.From.Before(o.To) && o.From.Before(x.To) }
				if o.To.After(p.Begin) && !slices.ContainsFunc(w.Downtimes, overlaps) {
					w.Downtimes = append(w.Downtimes, o)
				}
			}
		}
	}
}
