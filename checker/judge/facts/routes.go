package facts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

const (
	// changedFor is how long before an incident a route may have changed to belong to its timeline.
	changedFor = time.Minute

	// ttlSteady is how long a new TTL must last. With several paths of different length, that of each packet may
	// differ.
	ttlSteady = 2 * time.Second

	// tracedFor is how long a traceroute explains what is wrong.
	tracedFor = 10 * time.Minute
)

// routeEvent describes a change of a route, by its words before and after the names of the peers.
type routeEvent struct{ before, after string }

func (e routeEvent) compare(other routeEvent) int {
	return cmp.Or(strings.Compare(e.before, other.before), strings.Compare(e.after, other.after))
}

// readRoutes returns what has changed on the routes lately. The same change for several peers is one event.
func readRoutes(f *Facts, prev []incident.Change) []incident.Change {
	changes := slices.DeleteFunc(slices.Clone(prev), func(c incident.Change) bool { return f.Ago(c.At) > changedFor })

	affected := map[routeEvent][]*Path{}
	var events []routeEvent
	for _, p := range f.Paths {
		for _, e := range p.followRoute(f) {
			if affected[e] == nil {
				events = append(events, e)
			}
			affected[e] = append(affected[e], p)
		}
	}
	slices.SortFunc(events, routeEvent.compare)

	for _, e := range events {
		change := incident.Change{At: f.Now}

		var peers []string
		for _, p := range affected[e] {
			change.Paths = append(change.Paths, f.Edge(p))
			peers = append(peers, f.NodeName(p.Obs.Node))
		}

		change.What = e.before + strings.Join(peers, ", ") + e.after
		changes = append(changes, change)
	}

	return changes
}

// followRoute records the route of the path, and returns how it has changed.
func (p *Path) followRoute(f *Facts) []routeEvent {
	m, r := p.State, &p.Obs.Routing

	var events []routeEvent
	add := func(before, after string) {
		events = append(events, routeEvent{before, fmt.Sprintf(" on link %d%s", p.Obs.Link, after)})
	}

	if r.Route != m.Route && r.Route != (route.Route{}) {
		if m.Route != (route.Route{}) {
			add("packets to ", fmt.Sprintf(" leave through %s instead of %s", r.Route, m.Route))
		}
		m.Route = r.Route
	}

	switch {
	case r.TTL == m.TTL, r.TTL == 0:
		m.ttlSince = f.Now
	case f.Ago(m.ttlSince) >= ttlSteady:
		if m.TTL != 0 {
			add("packets from ", fmt.Sprintf(" arrive with a TTL of %d instead of %d", r.TTL, m.TTL))
		}
		m.TTL = r.TTL
	}

	if r.Now.At.After(m.Traced) {
		if text := traced(r); text != "" {
			add("traceroute to ", ": "+text)
		}
		m.Traced = r.Now.At
	}

	return events
}

// traced describes what the newest traceroute shows; "" if it is as usual.
func traced(r *route.Routing) string {
	if r.Usual.At.IsZero() && !r.Now.Reached && len(r.Now.Hops) > 0 {
		return r.Now.String()
	}
	return r.Difference()
}

// LastHop returns what a traceroute during the present trouble of the path shows. It returns "" if there is none, or
// if it is as usual.
func (p *Path) LastHop(at *Instant) string {
	r := &p.Obs.Routing
	if at.Within(r.Now.At, tracedFor) && r.Now.At.After(p.Since) {
		return traced(r)
	}
	return ""
}
