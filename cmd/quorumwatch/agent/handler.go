package agent

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
	"github.com/quorumwatch/quorumwatch/internal/anonymous"
)

// The routes by what they cost. Each has a queue of its own. Those that are in no list share one, and count as quick.
var (
	freeRoutes  = []string{"/safe", "/healthz", "/-/healthy", "/style.css", "/page.js"}
	quickRoutes = []string{"/{$}", "/part/", "/api/v1/report", "/report.txt", "/metrics", "/api/v1/incidents"}
	slowRoutes  = []string{
		"/path", "/part/path", "/api/v1/history", "/api/v1/document", "/api/v1/trace",
		"/month", "/part/month", "/api/v1/month", "/incident/", "/sheet", "/api/v1/sheet", "/api/v1/feedback",
		"/whatif", "/part/whatif", "/preflight", "/part/preflight", "/api/v1/migration",
	}
)

// Handler serves this agent's Report, history, metrics and health.
func (a *Agent) Handler() http.Handler { return a.handler(server.NewTurns()) }

// handler admits the requests for this agent and for its targets.
func (a *Agent) handler(turns *server.Turns) http.Handler {
	all := a.routes()
	if a.config.Clusters != nil {
		all = web.WithClusters(all, a.config.Clusters)
	}

	mux := http.NewServeMux()
	mux.Handle("/", turns.Quick(all))
	for _, route := range freeRoutes {
		mux.Handle(route, all)
	}
	for _, route := range quickRoutes {
		mux.Handle(route, turns.Quick(all))
	}
	for _, route := range slowRoutes {
		mux.Handle(route, turns.Slow(all))
	}

	if a.targets != nil {
		mux.Handle("/targets/", http.StripPrefix("/targets", a.targets.handler(turns)))
	}
	return mux
}

// routes answers the requests that were admitted. An anonymous visitor gets no name of a guest.
func (a *Agent) routes() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		metrics.New(a.Report),
		newReceiverMetrics(a.notifier),
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	registry.MustRegister(selfMetrics(a.livenessChecker, a.judge.storage)...)
	measured := promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError})

	// Package past looks at the mark itself, because it also has stored incidents.
	mux := http.NewServeMux()
	a.past.Routes(mux)
	mux.Handle("GET /api/v1/trace", &record.Handler{Snapshot: a.traces.SnapshotNow, Dir: a.config.Trace.Dir, Log: a.config.Log})

	whole := a.views(a.Report, measured)
	withoutGuests := sync.OnceValue(func() http.Handler {
		return a.views(func() *checker.Report { return a.Report().WithoutGuestNames() }, measured)
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if anonymous.Is(r.Context()) {
			withoutGuests().ServeHTTP(w, r)
			return
		}
		whole.ServeHTTP(w, r)
	})
	return mux
}

// views answers the requests about the present from a Report.
func (a *Agent) views(report func() *checker.Report, measured http.Handler) http.Handler {
	migrations := a.migrations(report)

	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/migration", func(w http.ResponseWriter, r *http.Request) {
		a.judge.improvements.ask()
		migrations.ServeHTTP(w, r)
	})
	mux.Handle("/", web.New(web.Config{
		Report:    report,
		History:   a.history,
		WhatIf:    a.adviser.whatIf,
		Token:     a.adviser.token,
		Preflight: preflighter{a.adviser, migrations}.ask,
		ShareFrom: func(past page.Past) (*share.Document, error) { return a.documentOf(report(), past) },
		Month:     a.past.Glance(),
		Metrics:   measured,
	}))
	return mux
}

// migrations returns the collector of the facts about migrations and jobs.
func (a *Agent) migrations(report func() *checker.Report) migrationCollector {
	return migrationCollector{
		report: report, history: a.history, rehearsals: a.rehearsals,
		resolver: a.config.Resolver, proxmox: a.config.Proxmox, simulate: a.config.Migration,
	}
}

// Document returns the Report, the history and the redacted corosync.conf for sharing.
func (a *Agent) Document() (*share.Document, error) { return a.documentOf(a.Report(), a.history) }

func (a *Agent) documentOf(r *checker.Report, past page.Past) (*share.Document, error) {
	p := a.planner.Latest()
	if r == nil || p == nil {
		return nil, errors.New("no report yet: the agent has only just started")
	}

	d, err := share.New(r, past)
	if err != nil {
		return nil, err
	}
	d.Config = p.redacted
	return d, nil
}

// serve answers HTTP requests on each address of Config.Listen. It closes serving once the configuration has proved valid.
func serve(ctx context.Context, c Config, handler http.Handler, serving chan<- struct{}) error {
	if err := server.Check(c.WebConfig); err != nil {
		return err
	}
	close(serving)

	server.Run(ctx, c.Listen, server.Config{Handler: handler, Log: c.Log, WebConfig: c.WebConfig, Login: c.Login})
	return nil
}
