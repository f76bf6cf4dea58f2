package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// suspect is a place whose paths are all bad or unknown.
type suspect struct {
	Place
	onset time.Time // since when they have been so
	loss  float64   // their mean loss
}

// wholeFaults is a greedy set cover: it takes the oldest suspect that explains the most unexplained paths, and repeats while any
// suspect explains a path.
func (x *explanation) wholeFaults() []fault {
	var suspects []suspect
	for _, p := range x.candidates() {
		if s, ok := x.suspect(p); ok {
			suspects = append(suspects, s)
		}
	}

	var faults []fault
	for {
		suspects = slices.DeleteFunc(suspects, func(s suspect) bool { return x.gain(s.Place) == 0 })
		if len(suspects) == 0 {
			return faults
		}

		best := x.likeliest(suspects)
		f := fault{place: best.Place, kind: x.kind, since: best.onset, whole: true}
		f.paths = x.take(func(b *badPath) bool { return best.crosses(b.Path) })
		for _, b := range f.paths {
			if best.onset.Sub(b.onset) <= x.kind.within() {
				f.since = instants.Earlier(f.since, b.onset)
			}
		}
		faults = append(faults, f)
	}
}

// candidates returns the places that can fail as a whole: a node, the lines of a site, and a switch that several nodes
// share; each on one link or on all.
func (x *explanation) candidates() []Place {
	var places []Place
	add := func(p Place) {
		if !slices.ContainsFunc(places, func(o Place) bool { return o.Inside == p.Inside && slices.Equal(o.Side, p.Side) }) {
			places = append(places, p)
		}
	}

	for _, node := range x.Nodes {
		add(x.border([]uint32{node}))
		if site := x.Site(node); site != "" {
			add(x.border(x.Members(site)))
		}
	}

	links := x.links(AllLinks)
	for _, link := range links {
		if p, ok := x.shared(pathsOn(link, x.open)); ok && !x.twoCards(p.Side) {
			add(Place{Side: p.Side, Link: AllLinks, Inside: true})
		}
	}

	if len(links) > 1 {
		for _, p := range slices.Clone(places) {
			for _, link := range links {
				p.Link = link
				places = append(places, p)
			}
		}
	}
	return places
}

// border returns the place between some nodes and all others, on all links.
func (e *Evidence) border(nodes []uint32) Place {
	rest := slices.DeleteFunc(slices.Clone(e.Nodes), func(n uint32) bool { return slices.Contains(nodes, n) })
	return Place{Side: smaller(nodes, rest), Link: AllLinks}
}

// suspect examines a place. It returns false if none of its paths is bad, or if one of them is known to be good.
func (x *explanation) suspect(p Place) (suspect, bool) {
	s := suspect{Place: p}

	count := 0
	unwitnessed := x.Now
	for _, b := range x.open {
		if !p.crosses(b.Path) {
			continue
		}
		count++
		s.loss += b.loss
		if b.witnessed {
			s.onset = instants.Later(s.onset, b.onset)
		} else {
			unwitnessed = instants.Earlier(unwitnessed, b.onset)
		}
	}
	if count == 0 {
		return suspect{}, false
	}
	s.loss /= float64(count)
	s.onset = cmp.Or(s.onset, unwitnessed)

	return s, p.Inside || !x.spares(p, s.onset) // shared has examined the paths of a switch
}

// spares reports whether a path of a place contradicts a fault that began there at onset: the path worked until then, and is not
// known to be bad. A path that was not measured before the onset is no evidence either way.
func (x *explanation) spares(p Place, onset time.Time) bool {
	before := onset.Add(-x.kind.within() - time.Second)

	for path := range p.paths(x.Evidence) {
		if !x.shares(path, onset) && x.carried(path).After(before) {
			return true
		}
	}
	return false
}

// shares reports whether a path may have a fault that began at onset. On a lossy path, a gap must last several seconds to prove a
// cut by itself, but a shorter gap is consistent with a cut that other paths show.
func (x *explanation) shares(p Path, onset time.Time) bool {
	if x.bad.find(p, x.kind) != nil {
		return true
	}

	lossy := x.bad.find(p, impaired)
	if x.kind != silent || lossy == nil {
		return false
	}

	within := cutWithin
	if lossy.delayed() { // The last answers and the report of the gap both wait in the queue.
		within = badFor
	}
	return lossy.gap() > 0 && x.Now.Add(-lossy.gap()).Before(onset.Add(within))
}

// gain returns how many of the open paths a place explains.
func (x *explanation) gain(p Place) int {
	count := 0
	for _, b := range x.open {
		if p.crosses(b.Path) {
			count++
		}
	}
	return count
}

// likeliest returns the suspect to take next. Among the oldest, it prefers the suspect that explains the most paths, then the fewest
// nodes and links, a congested port, and the highest packet loss. The highest node id breaks ties, so that all nodes choose the
// same.
func (x *explanation) likeliest(suspects []suspect) suspect {
	oldest := slices.MinFunc(suspects, func(a, b suspect) int { return a.onset.Compare(b.onset) }).onset
	old := slices.DeleteFunc(slices.Clone(suspects), func(s suspect) bool { return s.onset.Sub(oldest) > x.kind.within() })

	return slices.MaxFunc(old, func(a, b suspect) int {
		return cmp.Or(
			cmp.Compare(x.gain(a.Place), x.gain(b.Place)),
			cmp.Compare(len(b.Side), len(a.Side)),
			cmp.Compare(a.Link, b.Link),
			cmp.Compare(x.fullPortsIn(a.Place), x.fullPortsIn(b.Place)),
			cmp.Compare(a.loss, b.loss),
			slices.Compare(a.Side, b.Side),
		)
	})
}

// fullPortsIn returns how many nodes of a place have a full port that explains an impairment.
func (x *explanation) fullPortsIn(p Place) (count int) {
	if x.kind != impaired || x.FullPorts == nil {
		return 0
	}

	for _, node := range x.FullPorts(p.Link) {
		if p.Has(node) {
			count++
		}
	}
	return count
}
