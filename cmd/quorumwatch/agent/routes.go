package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

// routeTable holds the route of each path. It is immutable once published.
type routeTable map[probe.Path]route.Routing

// of returns the route of a path. t may be nil.
func (t *routeTable) of(path probe.Path) route.Routing {
	if t == nil {
		return route.Routing{}
	}
	return (*t)[path]
}

const (
	// Each second some routes are read: enough for each to have its turn within routeTurns seconds, but at most routesAtOnce.
	routesAtOnce = 5
	routeTurns   = 4

	traceEvery   = 24 * time.Hour
	traceAgain   = 10 * time.Minute // after trouble, a change or an error
	maxTraces    = 3                // for each incident
	troubleAgain = time.Minute      // between traceroutes of a path that fails repeatedly
	routesFile   = "routes.json"
	routesFormat = 1
)

// storedRoutes is the content of routesFile.
type storedRoutes struct {
	Usual []route.Trace `json:"usual"`
}

// UnmarshalJSON also reads a file without a format number, which is a bare list.
func (s *storedRoutes) UnmarshalJSON(text []byte) error {
	if text[0] == '[' {
		return json.Unmarshal(text, &s.Usual)
	}

	type fields storedRoutes
	return json.Unmarshal(text, (*fields)(s))
}

// load continues with the usual routes of an earlier run.
func (r *routes) load() {
	var stored storedRoutes
	if err := r.state.Load(routesFile, routesFormat, &stored); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.log.Warn().Err(err).Msg("the usual routes are lost")
	}

	known := routeTable{}
	for _, t := range stored.Usual {
		known[probe.Path{Local: t.From, Remote: t.To}] = route.Routing{Usual: t}
	}
	r.table.Store(&known)
}

// routes follows the routes to the other nodes: this host's routing table, and the routers along each path. A traceroute
// finds these once a day, and when an incident opens.
type routes struct {
	host    *Host
	port    uint16 // It is the configured port for probes.
	guard   *portGuard
	planner *planner
	reports *latestReport
	state   *statedir.Dir
	role    *role
	log     zerolog.Logger
	table   atomic.Pointer[routeTable]

	tried   map[probe.Path]time.Time // It has the last traceroute of each path.
	turn    int                      // It is the index of the target whose route was read last.
	unsaved bool
	saved   time.Time
}

// Latest returns the routes, or nil if none have been read. The pointer changes with them.
func (r *routes) Latest() *routeTable { return r.table.Load() }

func (r *routes) run(ctx context.Context, liveness *liveness) error {
	r.planner.await(ctx)
	r.load()
	r.tried = map[probe.Path]time.Time{}

	for liveness.tick(ctx, time.Second) {
		p := r.planner.Latest()
		rep := r.reports.Latest()
		if p != nil && rep != nil {
			r.step(ctx, p, rep)
		}
	}
	return nil
}

// step reads some routes, and then traces one path or saves the usual routes, if either is due.
func (r *routes) step(ctx context.Context, p *plan, rep *checker.Report) {
	path, bytes, trouble := nextTrace(rep, *r.Latest(), r.tried, time.Now())

	var sample []probe.Path
	if trouble {
		sample = append(sample, path)
	}
	for range min(routesAtOnce, (len(p.targets)+routeTurns-1)/routeTurns) {
		r.turn = (r.turn + 1) % len(p.targets)
		sample = append(sample, p.targets[r.turn].Path)
	}
	if changed := r.read(p, *r.Latest(), sample); changed != nil {
		r.table.Store(&changed)
	}

	switch {
	case path.Local.IsValid():
		r.trace(ctx, path, bytes, trouble)
	case r.unsaved && time.Since(r.saved) >= stateEvery:
		r.saved = time.Now()
		r.unsaved = r.save(*r.Latest()) != nil
	}
}

// trace adds a traceroute of a path to the table. A changed route becomes the usual one when it is found twice without
// trouble.
func (r *routes) trace(ctx context.Context, path probe.Path, bytes int, trouble bool) {
	r.tried[path] = time.Now()
	t, err := r.traceRoute(ctx, path, bytes)
	if err != nil {
		r.log.Debug().Err(err).Msg("traceroute failed")
		return
	}

	next := maps.Clone(*r.Latest())
	w := next[path]
	lasts := w.Now.String() == t.String()
	w.Now = t
	if !trouble && (lasts || w.Usual.At.IsZero() || w.Difference() == "") {
		w.Usual = t
	}

	next[path] = w
	r.table.Store(&next)
	r.unsaved = r.unsaved || !trouble
}

// traceRoute finds the routers of a path. It gives up when Corosync's ports change, because its own may be among them.
func (r *routes) traceRoute(ctx context.Context, path probe.Path, bytes int) (route.Trace, error) {
	taken := r.guard.Latest()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(taken.valid, cancel)()

	from, to := taken.Trace(r.port)
	return r.host.Trace(ctx, netip.AddrPortFrom(path.Local, from), netip.AddrPortFrom(path.Remote, to), bytes)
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
			case tried[path].After(x.Opened) && (tried[path].After(p.Downtime) || now.Sub(tried[path]) < troubleAgain):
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

// read checks the routes of a sample of paths. If one has changed, it reads all routes and returns a new table, otherwise nil.
func (r *routes) read(p *plan, known routeTable, sample []probe.Path) routeTable {
	for _, path := range sample {
		if now, _ := r.host.Route(path.Local, path.Remote); now == known[path].Route { // zero without a route
			continue
		}
		out := make(routeTable, len(p.owners))
		for path := range p.owners {
			w := known[path]
			w.Route, _ = r.host.Route(path.Local, path.Remote)
			out[path] = w
		}
		return out
	}
	return nil
}

// save writes the usual routes.
func (r *routes) save(known routeTable) error {
	if r.role.standby.Load() {
		return nil
	}
	var usual []route.Trace
	for _, w := range known {
		if !w.Usual.At.IsZero() {
			usual = append(usual, w.Usual)
		}
	}
	return r.state.Save(routesFile, routesFormat, storedRoutes{Usual: usual})
}

// forLint returns the routes to the other nodes for package lint.
func (t *routeTable) forLint(p *plan) (out []lint.Route) {
	if t == nil {
		return nil
	}

	for path, w := range *t {
		if owner, ok := p.owners[path]; ok && w.Route.Interface != "" {
			out = append(out, lint.Route{Link: owner.link, Node: owner.node, Route: w.Route})
		}
	}
	slices.SortFunc(out, func(x, y lint.Route) int { return cmp.Or(cmp.Compare(x.Link, y.Link), cmp.Compare(x.Node, y.Node)) })
	return out
}
