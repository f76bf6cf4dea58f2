package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// fault is one explanation of bad paths. Faults are derived anew in each Step, independently of the incidents.
type fault struct {
	place Place
	kind  kind
	since time.Time
	paths []*badPath // those that no other fault explains

	// whole means that all paths of the place are bad, as far as they are known. The place of any other fault is a guess
	// from the shape of its paths.
	whole bool
}

// The paths of one cut fall silent within cutWithin of each other. Packet loss or latency can show up to impairedWithin apart on its
// paths, because detecting it takes many probes.
const (
	cutWithin      = time.Second
	impairedWithin = 10 * time.Second
)

// within returns how far apart the paths of one fault begin.
func (k kind) within() time.Duration {
	if k == silent {
		return cutWithin
	}
	return impairedWithin
}

// explain returns the faults that explain all bad paths, each kind by itself.
func explain(e *Evidence, bad badPaths) []fault {
	bad = withoutHiccups(e, bad)

	var all []fault
	for _, k := range kinds {
		x := explanation{Evidence: e, bad: bad, kind: k}
		for n := range bad {
			if bad[n].kind == k && !bad.outdated(&bad[n]) {
				x.open = append(x.open, &bad[n])
			}
		}
		if len(x.open) == 0 {
			continue
		}

		whole := x.wholeFaults()
		faults := append(whole, x.guesses()...)
		if k == silent {
			faults = joinCoincident(faults)
		}
		all = append(all, faults...)
	}

	for k := range all {
		all[k].place = all[k].place.usual(e.Nodes)
	}
	return all
}

// withoutHiccups omits short gaps that have ended or only just begun, while other paths stay silent. A busy host has such gaps all
// the time, and a gap that coincides with a cut would add its paths to the place of the cut.
func withoutHiccups(e *Evidence, bad badPaths) badPaths {
	var newest time.Time // the onset of a silence that lasts
	for k := range bad {
		if b := &bad[k]; b.kind == silent && b.gap() >= breakFor {
			newest = instants.Later(newest, b.onset)
		}
	}

	hiccup := func(b badPath) bool {
		ended := len(b.seen) == 0 || e.carried(b.Path).Sub(b.onset) > carriedAfter
		later := b.onset.Sub(newest) > breakFor

		return b.kind == silent && b.warned.IsZero() && b.witnessed && (ended || later)
	}

	if newest.IsZero() || !slices.ContainsFunc(bad, hiccup) {
		return bad
	}
	return slices.DeleteFunc(slices.Clone(bad), hiccup)
}

// Cuts that begin within sameMoment have one cause.
const sameMoment = 200 * time.Millisecond

// joinCoincident merges a whole cut with the cuts that began at the same moment on the same link. Their nodes are most likely behind
// one switch.
func joinCoincident(cuts []fault) []fault {
	var joined []fault
	for _, f := range cuts {
		k := slices.IndexFunc(joined, func(o fault) bool {
			together := o.place.Link == f.place.Link && o.since.Sub(f.since).Abs() <= sameMoment
			return together && o.whole && o.fresh() && f.fresh()
		})
		if k < 0 {
			joined = append(joined, f)
			continue
		}

		joined[k].include(f)
		joined[k].place.Inside = true
	}
	return joined
}

// include adds the place and the paths of another fault.
func (f *fault) include(o fault) {
	f.place = f.place.union(o.place)
	f.paths = slices.Concat(f.paths, o.paths)
	f.since = instants.Earlier(f.since, o.since)
}

// fresh reports whether a cut has hit a path that worked until then, and is bad enough for a warning.
func (f fault) fresh() bool {
	return slices.ContainsFunc(f.paths, func(b *badPath) bool { return b.fresh() && !b.warned.IsZero() })
}

// explanation is the work on the bad paths of one kind.
type explanation struct {
	*Evidence
	bad  badPaths
	kind kind
	open []*badPath // not explained yet
}

// take removes the open paths that match, and returns them.
func (x *explanation) take(match func(*badPath) bool) []*badPath {
	var taken, rest []*badPath
	for _, b := range x.open {
		if match(b) {
			taken = append(taken, b)
		} else {
			rest = append(rest, b)
		}
	}
	x.open = rest
	return taken
}

// pathsOn returns the bad paths of one link, or of AllLinks.
func pathsOn(link int, bad []*badPath) []Path {
	var paths []Path
	for _, b := range bad {
		if link == AllLinks || b.Link == link {
			paths = append(paths, b.Path)
		}
	}
	return paths
}
