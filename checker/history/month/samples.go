package month

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Worst is the worst that the ring went through in some time. Between hosts without Corosync, it is the worst of all paths.
type Worst struct {
	Measured    bool            `json:"measured"`
	Gap         checker.Seconds `json:"worst_gap"`   // This is the longest time without the token, or without an answer.
	Share       float64         `json:"worst_share"` // This is its share of the token timeout, or of HostsLimit.
	TokenLosses int             `json:"token_losses"`
	NoQuorum    bool            `json:"no_quorum,omitempty"`

	// Missing is how much of an hour or a day has no data, if the rest was measured.
	Missing checker.Seconds `json:"missing,omitempty"`
}

// leastMissing is the shortest time without data that is shown. The restart of an agent takes a few seconds.
const leastMissing = 30 * time.Second

// HostsLimit takes the place of the token timeout between hosts without Corosync.
const HostsLimit = time.Second

func (w *Worst) add(o Worst) {
	w.Measured = w.Measured || o.Measured
	w.Gap = max(w.Gap, o.Gap)
	w.Share = max(w.Share, o.Share)
	w.TokenLosses += o.TokenLosses
	w.NoQuorum = w.NoQuorum || o.NoQuorum
}

// sample is a point of the history without its round trips, which take most of its room.
type sample struct {
	from, to   time.Time
	covered    time.Duration
	worst      Worst
	sent, lost uint64
}

// samples are in the order of their beginnings.
type samples []sample

// overlapping returns the samples that begin before to, and end after from.
func (all samples) overlapping(from, to time.Time) samples {
	first, _ := slices.BinarySearchFunc(all, from.Add(time.Nanosecond), func(s sample, t time.Time) int { return s.to.Compare(t) })
	end, _ := slices.BinarySearchFunc(all, to, func(s sample, t time.Time) int { return s.from.Compare(t) })
	return all[first:max(first, end)]
}

// within returns the samples that lie wholly between two instants.
func (all samples) within(from, to time.Time) samples {
	some := all.overlapping(from, to)
	if len(some) > 0 && some[0].from.Before(from) {
		some = some[1:]
	}
	if len(some) > 0 && some[len(some)-1].to.After(to) {
		some = some[:len(some)-1]
	}
	return some
}

// missing returns how much of the time between two instants has no data, or 0 if that is too short to be shown.
func (all samples) missing(from, to time.Time) checker.Seconds {
	if missing := to.Sub(from) - all.overlapping(from, to).sum().covered; missing >= leastMissing {
		return checker.Seconds(missing)
	}
	return 0
}

// missingSinceFirst returns how much of the time since the first sample has no data.
func (in Input) missingSinceFirst(all samples) checker.Seconds {
	if len(all) == 0 {
		return 0
	}

	// The agent may have first started at any time within that sample.
	begin := all[0].from
	if points, err := in.Points(history.Series{}, begin, all[0].to, history.Step); err == nil && len(points) > 0 {
		begin = points[0].At
	}
	return all.missing(begin, in.Report.At)
}

// sum combines samples.
func (all samples) sum() (sum sample) {
	for _, s := range all {
		sum.add(s)
	}
	return sum
}

func (s *sample) add(o sample) {
	s.covered += o.covered
	s.worst.add(o.worst)
	s.sent += o.sent
	s.lost += o.lost
}

// fine is the shortest step that the history keeps for a month.
const fine = 5 * time.Minute

// readRing returns the samples of the ring.
func (in Input) readRing(from time.Time) (samples, error) {
	all, err := in.read([]history.Series{{}}, from, in.Report.At, fine)
	for k := range in.Incidents {
		if i := &in.Incidents[k]; i.Since.After(from) && i.Since.Before(in.Report.At) {
			all = all.withTokenLosses(i)
		}
	}
	return all, err
}

// withTokenLosses adds the token losses of an incident if the history has none in its time. Releases up to 0.8 lost the
// minutes before a fence, and a history can be replaced after damage.
func (all samples) withTokenLosses(i *checker.Incident) samples {
	from, to := incident.Span(i)
	if i.TokenLosses == 0 || all.overlapping(from.Add(-fine), to.Add(fine)).sum().worst.TokenLosses > 0 {
		return all
	}

	at := cmp.Or(i.Split, to).Truncate(fine)
	k, found := slices.BinarySearchFunc(all, at, func(s sample, t time.Time) int { return s.from.Compare(t) })
	if !found {
		all = slices.Insert(all, k, sample{from: at, to: at.Add(fine)})
	}
	all[k].worst.add(Worst{Measured: true, Share: 1, TokenLosses: i.TokenLosses})
	return all
}

// readPaths returns the sums of all paths of the node. Those before the last day cover an hour each, to save time.
func (in Input) readPaths(from time.Time) (samples, error) {
	var series []history.Series
	for i := range in.Report.Paths {
		series = append(series, seriesOf(&in.Report.Paths[i]))
	}

	// An hour of the history would not fit the hours of a zone such as that of India.
	step := time.Hour
	if _, offset := in.Report.At.Zone(); offset%3600 != 0 && !in.Report.Clustered() {
		step = 15 * time.Minute
	}

	yesterday := in.Report.At.Add(-day).Truncate(time.Hour)
	old, err := in.read(series, from, yesterday, step)
	if err != nil {
		return nil, err
	}
	recent, err := in.read(series, yesterday, in.Report.At, fine)
	return append(old, recent...), err
}

// read returns the sums of some series. It reads a day at a time, because points are large.
func (in Input) read(series []history.Series, from, to time.Time, step time.Duration) (all samples, err error) {
	for from = from.Truncate(step); from.Before(to); from = from.Add(day) {
		sums := make(samples, day/step)
		until := from.Add(min(day, to.Sub(from)))

		for _, s := range series {
			points, err := in.Points(s, from, until, step)
			if err != nil {
				return nil, err
			}
			for k := range points {
				if p := &points[k]; s != (history.Series{}) || p.HasMargin() {
					sums[p.At.Sub(from)/step].add(in.sampleOf(p))
				}
			}
		}

		for i, s := range sums {
			if s.covered > 0 {
				s.from = from.Add(time.Duration(i) * step)
				s.to = s.from.Add(step)
				s.covered = min(s.covered, step)
				all = append(all, s)
			}
		}
	}
	return all, nil
}

func (in Input) sampleOf(p *history.Point) sample {
	s := sample{covered: p.Length.Duration(), sent: p.Sent, lost: p.Lost}
	s.worst = Worst{Measured: true, Gap: p.WorstGap, TokenLosses: int(p.TokenLosses), NoQuorum: p.Quorum == checker.No}

	limit := HostsLimit
	if in.Report.Clustered() {
		limit = cmp.Or(p.Token, in.Report.Timeouts.Token).Duration()
	}
	s.worst.Share = min(format.Ratio(p.WorstGap.Duration(), limit), 1)
	if p.TokenLosses > 0 {
		s.worst.Share = 1
	}
	return s
}
