package incident

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// guesses explains the paths that no whole fault explains, by their shape: the link between two sites, a pair of nodes, or the two
// sides of a partition. Paths that went bad together are one fault if they have the same place, on whichever link.
func (x *explanation) guesses() []fault {
	var faults []fault
	for len(x.open) > 0 {
		group := x.takeOldest()

		var together []fault
		for _, link := range x.links(AllLinks) {
			for _, p := range x.places(pathsOn(link, group)) {
				together = x.join(together, p, group)
			}
		}
		faults = append(faults, together...)
	}
	return faults
}

// takeOldest takes the oldest open path, and all that follow it without a pause.
func (x *explanation) takeOldest() []*badPath {
	slices.SortStableFunc(x.open, func(a, b *badPath) int { return a.onset.Compare(b.onset) })

	newest := x.open[0].onset
	return x.take(func(b *badPath) bool {
		follows := b.onset.Sub(newest) <= x.kind.within()
		if follows {
			newest = b.onset
		}
		return follows
	})
}

// join adds the fault at a place of one link to those that began with it.
func (x *explanation) join(together []fault, p Place, group []*badPath) []fault {
	f := fault{place: p, kind: x.kind, since: x.Now}
	for _, b := range group {
		if p.crosses(b.Path) {
			f.paths = append(f.paths, b)
			f.since = instants.Earlier(f.since, b.onset)
		}
	}
	if x.Links < 2 {
		f.place.Link = AllLinks
	}

	k := slices.IndexFunc(together, func(o fault) bool { return slices.Equal(o.place.Side, p.Side) })
	if k < 0 {
		return append(together, f)
	}

	together[k].include(f)
	return together
}
