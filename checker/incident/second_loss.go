package incident

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// A survey finds one Line. If a node's cable fails at one end of a line that has long been lossy, that Line has both faults.
// This file divides it, so that each incident keeps its place and has its own figure.

// A sharedLine gives each of two incidents its part of a Line.
type sharedLine struct {
	first, second *Incident
	older, newer  *Line
}

// divide looks for a later incident whose paths lose clearly more than the other paths of a steady one.
func (s *State) divide(line *Line) (d sharedLine, found bool) {
	if line == nil || line.Cause != Loss {
		return d, false
	}

	for a := range s.Open {
		for b := range s.Open {
			first, second := &s.Open[a], &s.Open[b]
			if !second.beganBeside(first) {
				continue
			}

			onlyFirst := line.part(func(p Path) bool { return first.Place.crosses(p) && !second.Place.crosses(p) })
			onlySecond := line.part(func(p Path) bool { return second.Place.crosses(p) && !first.Place.crosses(p) })
			if onlySecond.Loss.exceeds(onlyFirst.Loss) {
				newer := line.part(func(p Path) bool { return second.Place.crosses(p) && line.Has(p) })

				return sharedLine{first, second, onlyFirst, newer}, len(newer.Paths) > 0
			}
		}
	}
	return d, false
}

// beganBeside reports whether the incident is loss that began on the links of a steady one, well after that.
func (i *Incident) beganBeside(steady *Incident) bool {
	later := i.Opened.Sub(steady.Opened) >= onset.Steady/2
	hasLine := steady.Steady && steady.Line != nil
	losesOnSameLinks := i.Cause == Loss && i.onPaths() && i.Place.Link == steady.Place.Link

	return hasLine && later && losesOnSameLinks
}

// blurred reports whether loss has just begun or ended beside a steady incident. A few seconds of it look like a part of that line.
func (s *State) blurred(steady *Incident, now time.Time) bool {
	began := func(i Incident) bool { return i.newLoss(now) && i.beganBeside(steady) }

	return now.Before(steady.recountBy) || slices.ContainsFunc(s.Open, began)
}

// worsens reports whether a path of a line does more than that line explains. The survey may have counted the first seconds of a
// second fault, whose incident has yet to open.
func (s *State) worsens(line *Line) bool {
	return slices.ContainsFunc(s.bad, func(b badPath) bool { return b.kind == impaired && line.Has(b.Path) })
}

// part returns the line with the loss of only some paths.
func (l *Line) part(has func(Path) bool) *Line {
	part := *l
	part.Paths, part.Loss = nil, Count{Over: l.Loss.Over}

	for p, count := range l.Counts {
		if has(p) {
			part.Paths = append(part.Paths, p)
			part.Loss.Lost += count.Lost
			part.Loss.Sent += count.Sent
		}
	}
	slices.SortFunc(part.Paths, Path.compare)

	return &part
}

// exceeds reports whether a count shows more than twice the loss of another, beyond what chance explains.
func (c Count) exceeds(o Count) bool {
	atLeast := float64(c.Lost) - 2*math.Sqrt(float64(c.Lost))

	return o.Sent > 0 && atLeast > 2*o.Ratio()*float64(c.Sent)
}

// keepBeside keeps a steady incident open while a worse loss hides what its own costs. Only its count is renewed.
// It lets the incident end if its own paths have become sound.
func (i *Incident) keepBeside(now time.Time, own *Line) {
	if i.Line.absentFrom(own.Loss) {
		i.Steady, i.recountBy = false, time.Time{}
		return
	}

	i.Warned = now

	if own.Loss.Lost > 0 {
		line := *i.Line
		line.Loss, line.Paths = own.Loss, own.Paths
		i.Line = &line
	}
	i.recountBy = now.Add(i.Line.countedWithin())
}

// countedWithin returns how long a survey that starts anew takes at most to find the loss of the line.
func (l *Line) countedWithin() time.Duration {
	const (
		lostPerPath = 20 // in both directions together
		longest     = 30 * time.Minute
	)
	if l.Loss.Lost == 0 {
		return 0
	}

	perPacket := l.Loss.Over.Duration() / time.Duration(l.Loss.Lost)

	return onset.Judged + min(perPacket*time.Duration(lostPerPath*len(l.Paths)), longest)
}

// awaitsRecount reports whether the survey may have no line only because it counts anew: loss has just grown, or a worse one
// has ended.
func (i *Incident) awaitsRecount(now time.Time) bool {
	grows := i.Cause == Loss && now.Sub(i.signed) < badFor

	return grows || now.Before(i.recountBy)
}
