package incident

import "slices"

// joinUnprobed makes one fault of cuts that only knet has seen, at about the same time. Where no agent answers, probes
// do not show that they began together, and knet notices each node at its own heartbeat.
func (s *State) joinUnprobed(e *Evidence, faults []fault) []fault {
	unprobed := func(f fault) bool {
		seen := slices.ContainsFunc(f.paths, func(b *badPath) bool { return b.witnessed })
		return f.kind == silent && f.whole && !seen && !s.atStart(f.since)
	}

	var joined []fault
	for _, f := range faults {
		k := slices.IndexFunc(joined, func(o fault) bool {
			together := o.place.Link == f.place.Link && o.since.Sub(f.since).Abs() <= timeError
			return together && unprobed(o) && unprobed(f)
		})
		if k < 0 {
			joined = append(joined, f)
			continue
		}
		joined[k].include(f)
	}

	for k := range joined {
		if p := &joined[k].place; unprobed(joined[k]) && !p.Inside && len(p.Side) < len(e.Nodes) {
			p.Side = e.border(p.Side).Side
		}
	}
	return joined
}
