package facts

import (
	"cmp"
	"slices"
	"time"
)

// A path with packet loss keeps falling silent by chance, and answers in between. These silences must not count as downtimes, or
// each would be reported as a cut and withdrawn a second later. This file detects such "stuttering" paths. Their packet loss has its
// own finding.

// stutterState has the newest short silences of a path.
type stutterState struct {
	// ended are those that an answer has ended, newest first.
	ended [4]silence

	// open is the present one, or zero.
	open silence
}

// silence is a time in which two probes or more in a row were overdue.
type silence struct {
	since  time.Time
	length time.Duration
}

const (
	// A longer silence than shortSilence says nothing about loss: a link that comes and goes has those, too.
	shortSilence = 500 * time.Millisecond

	// A path stutters after two short silences within beginsWithin, or four within goesOnWithin.
	beginsWithin = 3 * time.Second
	goesOnWithin = 10 * time.Second

	// Chance then explains chanceFactor times the longest of them, and at least leastByChance.
	chanceFactor  = 6
	leastByChance = time.Second

	// The stutter of other paths explains a silence of firstByChance.
	firstByChance = 1500 * time.Millisecond
)

// followSilences notes the present silence of a path, and the end of the last one.
func (p *Path) followSilences() {
	s, m := &p.Obs.Summary, &p.State.stutter

	var present silence
	if s.Unanswered >= 2 && !s.Downtime.HostPaused {
		present = silence{since: s.Downtime.Since, length: s.Downtime.For}
	}

	answered := !m.open.since.IsZero() && !m.open.since.Equal(s.Downtime.Since)
	if answered && m.open.length < shortSilence {
		copy(m.ended[1:], m.ended[:])
		m.ended[0] = m.open
	}
	m.open = present
}

// stutters reports whether a path has had one short silence after another, up to now or to its present silence.
func (p *Path) stutters(now time.Time) bool {
	m := &p.State.stutter
	at := Instant{Now: now.Add(-m.open.length)}

	return at.Within(m.ended[1].since, beginsWithin) || at.Within(m.ended[len(m.ended)-1].since, goesOnWithin)
}

// stutterWidely reports whether the paths to several peers stutter.
func stutterWidely(now time.Time, paths []*Path) bool {
	first := slices.IndexFunc(paths, func(p *Path) bool { return p.stutters(now) })

	return first >= 0 && slices.ContainsFunc(paths, func(p *Path) bool { return p.Obs.Node != paths[first].Obs.Node && p.stutters(now) })
}

// silentByChance reports whether loss explains the present silence of a path, if it has one. Where loss has just begun on
// many paths, some of them are still in their first silence.
func (p *Path) silentByChance(f *Facts, widespread bool) bool {
	m := &p.State.stutter
	if !p.stutters(f.Now) {
		return widespread && m.open.length > 0 && m.open.length < min(firstByChance, f.Token/2)
	}

	longest := slices.MaxFunc(m.ended[:], func(a, b silence) int { return cmp.Compare(a.length, b.length) })

	return m.open.length < min(max(chanceFactor*longest.length, leastByChance), f.Token)
}

// losesHeavily reports whether a path still loses so much that no ring can rely on it.
func (p *Path) losesHeavily(f *Facts) bool {
	const endedAfter = 3 * time.Second

	m := &p.State.stutter
	goesOn := m.open.length > 0 || f.Within(m.ended[0].since, endedAfter)

	return p.Loss.Matters() && p.stutters(f.Now) && goesOn
}

// barelyReached reports whether a peer answers only on paths that lose heavily.
func barelyReached(f *Facts, p *Peer) bool {
	heavy := func(x *Path) bool { return x.losesHeavily(f) }
	better := func(x *Path) bool { return !x.Out && !heavy(x) }

	return slices.ContainsFunc(p.Paths, heavy) && !slices.ContainsFunc(p.Paths, better)
}
