package incident

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// fault is a new explanation of bad paths.
type fault struct {
	place     Place
	since     time.Time
	paths     []badPath
	confirmed bool // it has been bad enough for long enough to be an incident
}

// faults explains the bad paths that belong to no active incident, and opens an incident for each fault that is confirmed.
func (s *State) faults(e Evidence, rest []badPath, passed time.Duration) {
	if len(rest) == 0 {
		return
	}
	for _, f := range s.find(e, rest) {
		if !f.confirmed {
			continue
		}
		i := s.known(e, f)
		if i == nil {
			i = s.begin(e, s.name(e, f), f.place, Unknown, f.since)
		}
		for _, b := range f.paths {
			i.add(e.Now, max(passed, 50*time.Millisecond), b)
		}
	}
}

// find explains the bad paths of each link. It combines faults of the same place that began on several links together.
func (s *State) find(e Evidence, rest []badPath) []fault {
	var out []fault
	for link := range totem.MaxLinks {
		places := e.explain(paths(rest, link, func(badPath) bool { return true }))
		if len(places) > 1 { // possibly a fault plus a few lost probes, or the remains of a short outage: look at the silent paths first
			silent := paths(rest, link, badPath.silent)
			places = e.explain(silent)
			places = append(places, e.explain(paths(rest, link, func(b badPath) bool {
				return e.Now.Sub(b.warned) < badFor && !slices.ContainsFunc(places, func(p Place) bool { return p.crosses(b.Path) })
			}))...)
		}
		for _, p := range places {
			if e.Links < 2 {
				p.Link = AllLinks
			}
			out = s.join(e, out, s.fault(e, p, rest))
		}
	}
	return out
}

// fault returns the fault at a place with its paths.
func (s *State) fault(e Evidence, p Place, rest []badPath) fault {
	f := fault{place: p, since: e.Now}
	for _, b := range rest {
		if !p.crosses(b.Path) {
			continue
		}
		f.paths = append(f.paths, b)
		if b.since.Before(f.since) {
			f.since = b.since
		}
	}
	age := e.Now.Sub(f.since)
	costly := slices.ContainsFunc(s.costs, func(c Cost) bool { return s.worst(e, c) == nil }) // no incident explains a loss of the ring
	cards := f.oneEnd() || len(p.Side) == 2 && e.Site(p.Side[0]) != e.Site(p.Side[1])         // more paths may show that cards are the cause
	for _, b := range f.paths {
		wait := b.settles
		if b.steady && cards {
			wait = max(wait, cardFor)
		}
		lasting := e.Now.Sub(b.warned) < breakFor && (b.steady || b.warned.Sub(b.standing) >= standFor)
		f.confirmed = f.confirmed || lasting && e.Now.Sub(b.since) >= wait || costly && age >= settleFor
	}
	return f
}

// oneEnd reports whether all paths of a fault between two groups of nodes end at the same node: then it may be that node's card.
func (f fault) oneEnd() bool {
	var all []Path
	for _, b := range f.paths {
		all = append(all, b.Path)
	}
	return len(f.place.Side) > 1 && hub(all) != 0
}

// join adds a fault to the others. Faults of the same place on several links that began at about the same time become one.
func (s *State) join(e Evidence, all []fault, f fault) []fault {
	i := slices.IndexFunc(all, func(o fault) bool { return slices.Equal(o.place.Side, f.place.Side) })
	if i < 0 || e.Links < 2 {
		return append(all, f)
	}
	o := &all[i]
	within := settleFor
	if f.steady() && o.steady() {
		within = alikeFor
	}
	if o.since.Sub(f.since).Abs() > within {
		return append(all, f)
	}
	o.paths = append(slices.Clip(o.paths), f.paths...)
	o.confirmed = o.confirmed || f.confirmed
	if f.since.Before(o.since) {
		o.since = f.since
	}
	links := map[int]bool{}
	for _, b := range o.paths {
		links[b.Link] = true
	}
	if len(links) >= e.Links {
		o.place.Link = AllLinks
	}
	return all
}

func (f fault) steady() bool {
	return slices.ContainsFunc(f.paths, func(b badPath) bool { return b.steady })
}

// known returns the open incident that a fault belongs to: one that explains all paths of the fault, or one whose paths the fault explains,
// because more has become known about it. It returns nil if there is none.
func (s *State) known(e Evidence, f fault) *Incident {
	for k := range s.Open {
		i := &s.Open[k]
		// A switch may fail again. Its loss shows on some paths first, and from behind a dead one only the local side seems to be cut off.
		again := i.Place.Inside && (f.steady() && i.Cause.Steady() || f.place.Link == AllLinks && f.place.Has(e.Local))
		if i.Place.Host || len(i.Place.Side) == 0 || !again && i.distinct(f.place, Unknown, f.since) {
			continue
		}
		if !slices.ContainsFunc(f.paths, func(b badPath) bool { return !i.Place.crosses(b.Path) }) {
			return i
		}
		if e.Now.Sub(i.Warned) > activeFor || i.Cause.Own() && !slices.Equal(i.Place.Side, f.place.Side) {
			continue
		}
		mine := s.pathsOf(i)
		switch {
		case i.Place.Link != f.place.Link && f.steady() && slices.Equal(i.Place.Side, f.place.Side) && f.since.Sub(i.Since).Abs() < alikeFor:
			i.Place.Link = AllLinks // loss on one link was detected a moment before that on the other
			return i
		case i.Place.Link != AllLinks && i.Place.Link != f.place.Link || len(mine) == 0:
		case !slices.ContainsFunc(mine, func(b badPath) bool { return !f.place.crosses(b.Path) }):
			i.Place, i.Ends, i.Across = f.place, nil, nil
			return i
		default:
			if p, ok := s.together(e, i, f.paths, f.since); ok {
				i.Place = Place{Side: p.Side, Link: i.Place.Link, Inside: p.Inside}
				i.Ends, i.Across = nil, nil
				return i
			}
		}
	}
	return nil
}

// pathsOf returns the bad paths that an incident explains.
func (s *State) pathsOf(i *Incident) []badPath {
	var out []badPath
	for _, b := range s.bad {
		if i.Place.crosses(b.Path) {
			out = append(out, b)
		}
	}
	return out
}

// name returns the place that gives a new incident its key: that of a peer's incident that explains the same paths, if there is one.
func (s *State) name(e Evidence, f fault) Place {
	for _, t := range e.Peers {
		if t.Named.Inside && !f.place.Inside && f.since.Sub(t.Since) > alikeFor {
			continue
		}
		if !t.Named.Host && len(t.Named.Side) > 0 && e.Now.Sub(t.Warned) < activeFor &&
			!slices.ContainsFunc(f.paths, func(b badPath) bool { return !t.Named.crosses(b.Path) }) {
			return t.Named
		}
	}
	return f.place
}

// begin opens an incident, or returns the open one with the same key.
func (s *State) begin(e Evidence, named, place Place, cause Cause, since time.Time) *Incident {
	key := named.Key()
	if i := s.Open.find(key); i != nil {
		return i
	}
	s.Open = append(s.Open, Incident{
		Key: key, Named: named, Place: place, Cause: cause, Since: since, Opened: e.Now, Warned: e.Now, Calm: units.Seconds(leastCalm),
		Evidence: map[Cause]units.Seconds{}, Timeline: []Event{{At: since, What: "first sign"}},
	})
	s.Open.sort()
	return s.Open.find(key)
}

// paths returns the bad paths of a link that match.
func paths(bad []badPath, link int, match func(badPath) bool) (out []Path) {
	for _, b := range bad {
		if b.Link == link && match(b) {
			out = append(out, b.Path)
		}
	}
	return out
}

// badPath is a path that has been bad within badFor.
type badPath struct {
	Path
	since    time.Time // it has been bad since, with breaks of less than badFor
	last     time.Time
	warned   time.Time     // when it was last bad enough for a warning
	standing time.Time     // since when it has been so without a break
	steady   bool          // one of its causes is Steady
	settles  time.Duration // the shortest Sign.settles of its signs
	seen     []Sign        // in this Step
}

// silent reports whether nothing has passed for a while.
func (b badPath) silent() bool {
	return slices.ContainsFunc(b.seen, func(x Sign) bool { return x.Cause == Cut && x.Gap >= standFor })
}
