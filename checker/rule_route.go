package checker

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

const (
	changedFor = time.Minute      // a route that changed this long before an incident belongs to its timeline
	ttlSteady  = 2 * time.Second  // with several paths of different length the TTL of each packet may differ
	tracedFor  = 10 * time.Minute // how long a traceroute explains what is wrong
)

// readRoutes records what has changed on the routes to the peers. The same change for several peers is one event.
func (j *judge) readRoutes() {
	changes := map[[2]string][]*path{} // by text before and after the names of the peers
	for _, l := range j.paths {
		m, way := l.memo, &l.obs.Way
		if way.Route != m.Route && way.Route != (route.Route{}) {
			if m.Route != (route.Route{}) {
				what := [2]string{"packets to ", fmt.Sprintf(" on link %d leave through %s instead of %s", l.obs.Link, way.Route, m.Route)}
				changes[what] = append(changes[what], l)
			}
			m.Route = way.Route
		}
		if way.TTL == m.TTL || way.TTL == 0 {
			m.ttlSince = j.now()
		} else if j.ago(m.ttlSince) >= ttlSteady {
			if m.TTL != 0 {
				what := [2]string{"packets from ", fmt.Sprintf(" on link %d arrive with a TTL of %d instead of %d", l.obs.Link, way.TTL, m.TTL)}
				changes[what] = append(changes[what], l)
			}
			m.TTL = way.TTL
		}
		if at := way.Now.At; at.After(m.Traced) {
			if text := traced(way); text != "" {
				what := [2]string{"traceroute to ", fmt.Sprintf(" on link %d: %s", l.obs.Link, text)}
				changes[what] = append(changes[what], l)
			}
			m.Traced = at
		}
	}
	j.next.Changes = slices.DeleteFunc(slices.Clone(j.prev.Changes), func(c incident.Change) bool { return j.ago(c.At) > changedFor })
	for _, what := range slices.SortedFunc(maps.Keys(changes), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		c := incident.Change{At: j.now()}
		var peers []string
		for _, l := range changes[what] {
			c.Paths = append(c.Paths, j.edge(l))
			peers = append(peers, j.nodeName(l.obs.Node))
		}
		c.What = what[0] + strings.Join(peers, ", ") + what[1]
		j.next.Changes = append(j.next.Changes, c)
	}
}

// traced describes what the newest traceroute shows; "" if it is as usual.
func traced(w *route.Way) string {
	if w.Usual.At.IsZero() && !w.Now.Reached && len(w.Now.Hops) > 0 {
		return w.Now.String()
	}
	return w.Difference()
}

// lastHop returns what a traceroute during the present trouble of a path shows; "" if there is none, or if it is as usual.
func (j *judge) lastHop(l *path) string {
	if way := &l.obs.Way; !way.Now.At.IsZero() && j.ago(way.Now.At) < tracedFor && way.Now.At.After(l.since) {
		return traced(way)
	}
	return ""
}
