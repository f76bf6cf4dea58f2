package describe

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// The failure of one link has no impact while another link works, so its notification is delayed. The notification about the next
// fault between the same nodes may therefore be the first that anybody reads, and must name the dead link. This file finds such links.

// takesLinkDown reports whether an incident is about one of several links, which is down now.
func takesLinkDown(f *facts.Facts, i *checker.Incident) bool {
	return i.Place.Link != incident.AllLinks && i.Verdict.Kind == policy.Cut && facts.FaultLasts(f, i)
}

// deadLinksAt returns the other links that are down between the ends of some paths, and since when all of them are.
func deadLinksAt(f *facts.Facts, paths incident.Target, open []checker.Incident) (links []int, since time.Time) {
	onAnyLink := paths
	onAnyLink.Link = incident.AllLinks

	for k := range open {
		i := &open[k]
		if !takesLinkDown(f, i) || i.Place.Link == paths.Link {
			continue
		}

		for p, harm := range f.Damage {
			if harm == facts.CarriesNothing && covers(onAnyLink, p) && i.Place.Concerns(p) && i.HasSeen(p) {
				links, since = append(links, i.Place.Link), instants.Later(since, i.Began())
			}
		}
	}
	slices.Sort(links)

	return slices.Compact(links), since
}

// deadLinksText names the links of deadLinksAt. It is empty if there are none.
func deadLinksText(f *facts.Facts, paths incident.Target, open []checker.Incident) format.Text {
	links, since := deadLinksAt(f, paths, open)
	if len(links) == 0 {
		return format.Text{}
	}

	return format.TextOf(checker.DownSince(links, since))
}

// deadLinksOr returns the result of deadLinksAt, or down if that list is longer. A link that has no incident yet has no start time
// either.
func deadLinksOr(f *facts.Facts, paths incident.Target, down []int, open []checker.Incident) ([]int, time.Time) {
	if links, since := deadLinksAt(f, paths, open); len(links) > 0 && len(links) >= len(down) {
		return links, since
	}

	return down, time.Time{}
}

// onLastLink reports whether the degraded link of an incident is the only working link between some nodes.
func onLastLink(f *facts.Facts, i *checker.Incident, open []checker.Incident) bool {
	if !facts.FailsItsLink(f, i) || i.Silent || i.Place.Link == incident.AllLinks {
		return false
	}

	for _, a := range i.Ends {
		for _, b := range i.Across {
			if a != b && otherLinksDown(f, incident.PathOf(a, b, i.Place.Link), open) {
				return true
			}
		}
	}

	return false
}

// otherLinksDown reports whether open incidents have taken down all other links between the ends of a path.
func otherLinksDown(f *facts.Facts, path incident.Path, open []checker.Incident) bool {
	for _, l := range f.In.Cluster.Links {
		down := func(o checker.Incident) bool {
			return takesLinkDown(f, &o) && o.Place.Link == l.Number && o.Place.Separates(path.A, path.B)
		}
		// An incident stays open after the repair, so check the present state of the path as well.
		carries := f.Damage[incident.PathOf(path.A, path.B, l.Number)] != facts.CarriesNothing
		if l.Number != path.Link && (carries || !slices.ContainsFunc(open, down)) {
			return false
		}
	}

	return true
}
