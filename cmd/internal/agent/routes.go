package agent

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

// routeTable holds the route of each path. It is immutable once published.
type routeTable map[probe.Path]route.Routing

const (
	routesAtOnce = 5 // routes that are read each second
	traceEvery   = 24 * time.Hour
	traceAgain   = 10 * time.Minute // after trouble, a change or an error
	maxTraces    = 3                // for each incident
	troubleAgain = time.Minute      // between traceroutes of a path that fails repeatedly
	routesFile   = "routes.json"
)

// keepRoutes follows the routes to the other nodes: this host's routing table, and the routers along each path. A traceroute finds these once a
// day, and when an incident opens.
func (a *Agent) keepRoutes(ctx context.Context) error {
	a.awaitConfig(ctx)
	var usual []route.Trace
	if err := a.load(routesFile, &usual); err == nil {
		known := routeTable{}
		for _, t := range usual {
			known[probe.Path{Local: t.From, Remote: t.To}] = route.Routing{Usual: t}
		}
		a.routes.Store(&known)
	}
	tried, turn, unsaved := map[probe.Path]time.Time{}, 0, false
	for pause(ctx, time.Second) {
		p, rep, known := a.plan.Load(), a.report.Load(), *a.routes.Load()
		if p == nil || rep == nil {
			continue
		}
		path, bytes, trouble := nextTrace(rep, known, tried, time.Now())
		var sample []probe.Path
		if trouble {
			sample = append(sample, path)
		}
		for range min(routesAtOnce, len(p.targets)) {
			turn = (turn + 1) % len(p.targets)
			sample = append(sample, p.targets[turn].Path)
		}
		if now := a.readRoutes(p, known, sample); now != nil {
			known = now
			a.routes.Store(&now)
		}
		if !path.Local.IsValid() {
			if unsaved {
				a.saveRoutes(known)
			}
			unsaved = false
			continue
		}
		tried[path] = time.Now()
		port := a.config.Probe.Port // firewalls that let probes pass usually have a rule for 5405 to 5412
		t, err := a.config.Host.Trace(ctx, netip.AddrPortFrom(path.Local, port-2), netip.AddrPortFrom(path.Remote, port-1), bytes)
		if err != nil {
			a.log.Debug().Err(err).Msg("traceroute failed")
			continue
		}
		w := known[path]
		lasts := w.Now.String() == t.String() // a changed route becomes the usual one when it is found twice
		if w.Now = t; !trouble && (lasts || w.Usual.At.IsZero() || w.Difference() == "") {
			w.Usual = t
		}
		next := maps.Clone(known)
		next[path] = w
		a.routes.Store(&next)
		unsaved = unsaved || !trouble
	}
	return nil
}

// nextTrace returns a path whose routers should be found now: one with trouble if an incident has opened, else one that was not traced today. The result is
// the zero Path if there is none. If only large packets are lost, it also returns how many bytes they carry.
func nextTrace(rep *checker.Report, known routeTable, tried map[probe.Path]time.Time, now time.Time) (_ probe.Path, bytes int, trouble bool) {
	for i := range rep.Incidents {
		x := &rep.Incidents[i]
		var next probe.Path
		traces := 0
		for k := range rep.Paths {
			p := &rep.Paths[k]
			path := probe.Path{Local: p.Local, Remote: p.Remote}
			switch {
			case !x.Place.Concerns(incident.PathOf(rep.Node.ID, p.Peer.ID, p.Link)):
			case tried[path].After(x.Opened) && (tried[path].After(p.Outage) || now.Sub(tried[path]) < troubleAgain):
				traces++
			case p.State == checker.PathDown || p.State == checker.PathDegraded:
				next, bytes = path, 0
			case x.Cause == incident.MTU && p.Full.Passes > 0 && p.Full.Passes < p.Full.Bytes:
				next, bytes = path, p.Full.Bytes
			}
		}
		if next.Local.IsValid() && traces < maxTraces {
			return next, bytes, true
		}
	}
	for k := range rep.Paths {
		p := &rep.Paths[k]
		path := probe.Path{Local: p.Local, Remote: p.Remote}
		w := known[path]
		due := now.Sub(w.Usual.At).Abs() >= traceEvery || w.Now.At.After(w.Usual.At)
		if due && len(rep.Incidents) == 0 && p.State == checker.PathUp && now.Sub(tried[path]) >= traceAgain {
			return path, 0, false
		}
	}
	return probe.Path{}, 0, false
}

// readRoutes checks the routes of a sample of paths. If one has changed, it reads all routes and returns a new table, otherwise nil.
func (a *Agent) readRoutes(p *plan, known routeTable, sample []probe.Path) routeTable {
	for _, path := range sample {
		if r, _ := a.config.Host.Route(path.Local, path.Remote); r == known[path].Route { // zero without a route
			continue
		}
		out := make(routeTable, len(p.owners))
		for path := range p.owners {
			w := known[path]
			w.Route, _ = a.config.Host.Route(path.Local, path.Remote)
			out[path] = w
		}
		return out
	}
	return nil
}

// saveRoutes writes the usual routes.
func (a *Agent) saveRoutes(known routeTable) {
	if a.standby.Load() {
		return
	}
	var usual []route.Trace
	for _, w := range known {
		if !w.Usual.At.IsZero() {
			usual = append(usual, w.Usual)
		}
	}
	if err := a.save(routesFile, usual); err != nil {
		a.log.Debug().Err(err).Msg("routes cannot be saved")
	}
}

// lintRoutes returns the routes to the other nodes for package lint.
func (a *Agent) lintRoutes(p *plan) (out []lint.Route) {
	for path, w := range *a.routes.Load() {
		if owner, ok := p.owners[path]; ok && w.Route.Interface != "" {
			out = append(out, lint.Route{Link: owner.link, Node: owner.node, Route: w.Route})
		}
	}
	slices.SortFunc(out, func(x, y lint.Route) int { return cmp.Or(cmp.Compare(x.Link, y.Link), cmp.Compare(x.Node, y.Node)) })
	return out
}
