package period

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Line is the present period of some paths on one link whose losses differ only by chance, or that only delay packets.
// Its figure rests on all their packets, and stands for each of them.
type Line struct {
	Link int `json:"link"`

	// Directions are those that lose packets, or both of each path if none does.
	Directions []Direction `json:"directions"`

	Condition Condition `json:"condition"`
	From      time.Time `json:"from"`
	Loss      Count     `json:"loss,omitzero"`

	// RoundTrip is that of the slowest path.
	RoundTrip Trips `json:"round_trip,omitzero"`

	// Growing is true if one of its paths has lately become Worse.
	Growing bool `json:"growing,omitempty"`
}

// Direction is one of the two of a path.
type Direction struct {
	From uint32 `json:"from"`
	To   uint32 `json:"to"`
}

// Has reports whether a path belongs to the line.
func (l *Line) Has(p Path) bool { return l.HasAny(func(o Path) bool { return o == p }) }

// HasAny reports whether one of its paths matches.
func (l *Line) HasAny(matches func(Path) bool) bool {
	return slices.ContainsFunc(l.Directions, func(d Direction) bool { return matches(PathOf(d.From, d.To, l.Link)) })
}

// LossOf returns the loss of a direction of one of its paths.
func (l *Line) LossOf(from, to uint32) float64 {
	if !slices.Contains(l.Directions, Direction{from, to}) {
		return 0
	}

	return l.Loss.Ratio()
}

// Known reports whether enough packets were lost, or counted for long enough, that agents agree on the figure.
func (l *Line) Known() bool {
	return l.Loss.Lost >= EnoughLost || l.Loss.Over.Duration() >= 10*time.Second
}

// WorstLine returns the first of some lines that has a matching path. It is zero if none has.
func WorstLine(lines []Line, matches func(Path) bool) Line {
	if k := slices.IndexFunc(lines, func(l Line) bool { return l.HasAny(matches) }); k >= 0 {
		return lines[k]
	}

	return Line{}
}

// linesOf returns the lines of the paths of one link.
func linesOf(courses []*Course) (lines []Line) {
	var lossy, delayed []*Course
	for _, c := range courses {
		switch {
		case c.DownFor() >= longestByChance:
		case c.Present.Condition.Is(Lossy):
			lossy = append(lossy, c)
		case c.Present.Condition.Is(Delayed):
			delayed = append(delayed, c)
		}
	}

	for _, members := range alike(lossy, func(c *Course) Count { return c.Present.Loss() }) {
		lines = append(lines, lineOf(members))
	}
	if len(delayed) > 0 {
		lines = append(lines, lineOf(delayed))
	}

	return lines
}

// alike divides some paths into groups whose losses differ only by chance. Those with many lost packets found the groups.
func alike[T any](paths []T, loss func(T) Count) (groups [][]T) {
	var sums []Count
	for _, p := range slices.SortedStableFunc(slices.Values(paths), func(a, b T) int { return cmp.Compare(loss(b).Lost, loss(a).Lost) }) {
		k := slices.IndexFunc(sums, func(sum Count) bool { return !sum.Differs(loss(p)) })
		if k < 0 {
			k, groups, sums = len(sums), append(groups, nil), append(sums, Count{})
		}
		groups[k], sums[k] = append(groups[k], p), sums[k].Plus(loss(p))
	}

	return groups
}

// lineOf adds up the present periods of some paths.
func lineOf(members []*Course) Line {
	slices.SortFunc(members, func(a, b *Course) int { return a.compare(b.Path) })

	var inWorse, inBetter uint64
	for _, c := range members {
		worse, better := c.Present.byLoss()
		inWorse, inBetter = inWorse+worse.Lost, inBetter+better.Lost
	}

	l := Line{Link: members[0].Link, From: members[0].Present.From}
	for _, c := range members {
		p := &c.Present
		l.Condition |= p.Condition
		l.From = instants.Earlier(l.From, p.From)
		l.Growing = l.Growing || p.Worse && p.Length() < policy.SteadyAfter
		if p.RoundTrip.High > l.RoundTrip.High {
			l.RoundTrip = p.RoundTrip
		}

		lossy := p.Condition.Is(Lossy)
		oneWay := lossy && (stats.OneWay(inWorse, inBetter) || stats.OneWay(p.Out.Lost, p.Back.Lost))
		add := func(d Direction, own, opposite Packets) {
			if oneWay && own.Lost < opposite.Lost {
				return
			}
			if l.Directions = append(l.Directions, d); lossy {
				l.Loss = Count{l.Loss.Lost + own.Lost, l.Loss.Sent + own.Sent, max(l.Loss.Over, format.Seconds(p.To.Sub(p.Since)))}
			}
		}
		add(Direction{c.A, c.B}, p.Out, p.Back)
		add(Direction{c.B, c.A}, p.Back, p.Out)
	}

	return l
}

// worseFirst orders lines by their loss, and then by their round trips. A few lost packets may be a high share by chance,
// so it takes the least loss that a count allows.
func worseFirst(a, b Line) int {
	return cmp.Or(cmp.Compare(b.Loss.least(), a.Loss.least()), cmp.Compare(b.RoundTrip.High, a.RoundTrip.High))
}
