package explain

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// clockNoise is the largest difference between clocks that is ignored: many logs have whole seconds, and members of a
// ring log it one after another.
const clockNoise = 2 * time.Second

// align corrects the times of nodes whose clock or time zone differs from that of most others.
func (l *Logs) align() {
	l.compareClocks()
	for _, n := range l.nodes {
		n.zone = n.span.first.Location()
	}

	common := func(n *node, t time.Time) time.Time { return t.Add(-n.ahead).In(l.nodes[0].zone) }
	for _, n := range l.nodes {
		for _, s := range n.signs {
			s.At = common(n, s.At)
			s.last = common(n, s.last)
		}
		for _, p := range n.processes {
			*p = stretch{common(n, p.first), common(n, p.last)}
		}
		n.span = stretch{common(n, n.span.first), common(n, n.span.last)}
		l.span.include(n.span.first)
		l.span.include(n.span.last)
	}
	for _, u := range l.unknown.lines {
		u.At = common(u.node, u.At)
		u.last = common(u.node, u.last)
		for _, s := range u.bursts {
			s.At, s.last = common(u.node, s.At), common(u.node, s.last)
		}
	}
}

// compareClocks finds how far each clock is ahead. All members log a new ring within a fraction of a second.
func (l *Logs) compareClocks() {
	rings := map[string]map[*node]time.Time{}
	for _, n := range l.nodes {
		for _, s := range n.signs {
			ring := s.Value("ring")
			if s.Kind != logs.NewMembership || ring == "" {
				continue
			}
			if rings[ring] == nil {
				rings[ring] = map[*node]time.Time{}
			}
			rings[ring][n] = s.At
		}
	}

	largestFirst := func(a, b string) int { return cmp.Or(len(rings[b])-len(rings[a]), cmp.Compare(a, b)) }
	known := map[*node]bool{}
	for _, ring := range slices.SortedFunc(maps.Keys(rings), largestFirst) {
		formed := rings[ring]
		if len(formed) < 2 {
			break
		}

		var reference []time.Time // the times shown by clocks whose difference is known
		for n, at := range formed {
			if known[n] {
				reference = append(reference, at.Add(-n.ahead))
			}
		}
		if len(reference) == 0 { // these nodes share no ring with the earlier ones
			reference = slices.Collect(maps.Values(formed))
		}
		slices.SortFunc(reference, time.Time.Compare)

		for n, at := range formed {
			if d := at.Sub(reference[(len(reference)-1)/2]); !known[n] && d.Abs() >= clockNoise {
				n.ahead = d
			}
			known[n] = true
		}
	}
}
