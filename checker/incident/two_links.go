package incident

import "slices"

// One node may have a bad cable on link 0, and another on link 1. The only place that has both is the whole cluster, so this
// file gives each link its own part of the Line.

// linesByLink returns one line for each of two links, if they surely lose packets at different places. Otherwise it returns
// the line as it is.
func (s *State) linesByLink(line *Line) []*Line {
	whole := []*Line{line}
	if line == nil || line.Cause != Loss || line.Spells.Count > 0 {
		return whole
	}

	links := line.links()
	if len(links) != 2 || !line.losesApart(links[0], links[1]) || !line.losesApart(links[1], links[0]) {
		return whole
	}

	first, second := line.onLink(links[0]), line.onLink(links[1])
	if owner := s.ownerOfLine(first); owner != nil && owner == s.ownerOfLine(second) {
		return whole
	}
	return []*Line{first, second}
}

// links returns the links of the line's paths, sorted.
func (l *Line) links() (links []int) {
	for _, p := range l.Paths {
		links = append(links, p.Link)
	}
	slices.Sort(links)

	return slices.Compact(links)
}

func (l *Line) onLink(link int) *Line {
	return l.part(func(p Path) bool { return p.Link == link && l.Has(p) })
}

// losesApart reports whether some pairs of nodes lose packets on one link, and clearly fewer on another.
func (l *Line) losesApart(lossy, sound int) bool {
	const leastLost = 10

	countOn := func(link int) Count {
		return l.part(func(p Path) bool {
			return p.Link == link && l.Has(PathOf(p.A, p.B, lossy)) && !l.Has(PathOf(p.A, p.B, sound))
		}).Loss
	}
	count := countOn(lossy)

	return count.Lost >= leastLost && count.exceeds(countOn(sound))
}
