package checker

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
)

// A survey counts the loss since it last changed. Loss that comes and goes would be news each time, even after its cure.
// This file remembers the loss that Corosync was found to tolerate.

// toleratedLoss is the greatest loss that Corosync has lately tolerated.
type toleratedLoss struct {
	line    *incident.Line
	at      time.Time // When a survey last had that loss.
	version uint64    // It is that of corosync.conf.
}

const (
	// toleratedFor is how long such loss is remembered after its end.
	toleratedFor = time.Hour

	// Two losses are about the same if they differ by less than this factor.
	sameLossWithin = 1.5
)

// next returns what is remembered after the line of a survey, which may be nil.
func (m toleratedLoss) next(f *facts, line *incident.Line, failing bool) toleratedLoss {
	version := f.in.Cluster.ConfigVersion
	if m.version != version || !f.within(m.at, toleratedFor) {
		m = toleratedLoss{}
	}
	if !line.Judged() {
		return m
	}

	harmless := line.Tolerated() || line.Cured && !line.Hurts()
	if !harmless || failing {
		return toleratedLoss{}
	}

	switch {
	case m.exceeds(line) && m.line.Tuned.Equal(line.Tuned):
		return m
	case line.Loss.Lost == 0:
		return toleratedLoss{}
	}
	return toleratedLoss{line: line, at: f.now, version: version}
}

// exceeds reports whether the remembered loss is clearly more than that of a line on its paths.
func (m toleratedLoss) exceeds(line *incident.Line) bool {
	return m.covers(line) && m.line.Loss.Ratio() > sameLossWithin*line.Loss.Ratio()
}

// covers reports whether the remembered loss had all paths of a line.
func (m toleratedLoss) covers(line *incident.Line) bool {
	return m.line != nil && !slices.ContainsFunc(line.Paths, func(p incident.Path) bool { return !m.line.Has(p) })
}

// usualBeside returns the line whose effects are no news: the remembered one, or that of the survey. Both may be nil.
func (m toleratedLoss) usualBeside(line *incident.Line) *incident.Line {
	const grownBy = 2

	switch {
	case line.Judged() && m.exceeds(line):
		both := *m.line
		both.Spells = line.Spells

		return &both
	case line.Judged():
		return line
	case line == nil, m.covers(line) && line.Loss.Ratio() < grownBy*m.line.Loss.Ratio():
		return m.line
	}
	return nil
}
