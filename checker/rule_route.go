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
		m, r := l.memo, &l.obs.Routing
		if r.Route != m.Route && r.Route != (route.Route{}) {
			if m.Route != (route.Route{}) {
				what := [2]string{"packets to ", fmt.Sprintf(" on link %d leave through %s instead of %s", l.obs.Link, r.Route, m.Route)}
				changes[what] = append(changes[what], l)
			}
			m.Route = r.Route
		}
		if r.TTL == m.TTL || r.TTL == 0 {
			m.ttlSince = j.now()
		} else if j.ago(m.ttlSince) >= ttlSteady {
			if m.TTL != 0 {
				what := [2]string{"packets from ", fmt.Sprintf(" on link %d arrive with a TTL of %d instead of %d", l.obs.Link, r.TTL, m.TTL)}
				changes[what] = append(changes[what], l)
			}
			m.TTL = r.TTL
		}
		if at := r.Now.At; at.After(m.Traced) {
			if text := traced(r); text != "" {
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
func traced(r *route.Routing) string {
	if r.Usual.At.IsZero() && !r.Now.Reached && len(r.Now.Hops) > 0 {
		return r.Now.String()
	}
	return r.Difference()
}

// lastHop returns what a traceroute during the present trouble of a path shows; "" if there is none, or if it is as usual.
func (j *judge) lastHop(l *path) string {
	if r := &l.obs.Routing; !r.Now.At.IsZero() && j.ago(r.Now.At) < tracedFor && r.Now.At.After(l.since) {
		return traced(r)
	}
	return ""
}
