// Package web serves one node's Report over HTTP as a page, as JSON and as text, together with the history, the metrics and a health check.
// It is read-only and uses only the Report and the History that it is given.
package web

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

//go:embed page.js
var script string

// Config is the data that the handler serves.
type Config struct {
	Report  func() *checker.Report // returns the latest Report, or nil if there is none yet
	History *history.History
	Metrics http.Handler // serves /metrics; nil: none

	// WhatIf returns the answer of plan for the cluster and a change; nil: what-if questions are not available.
	WhatIf func(context.Context, whatif.Changes) (*whatif.Report, error)

	// Token returns totem.token as corosync.conf has it, for the form of the what-if page. It may be nil, or return 0.
	Token func() time.Duration

	// Preflight says whether something may be done to the cluster now; nil: such questions are not available.
	Preflight func(context.Context, Question) (*Verdict, error)

	// Month draws the last 30 days, which the front page of a safe cluster shows below its headline; nil: it does not.
	Month func(context.Context) (template.HTML, error)

	Share func() (*share.Document, error) // returns the document for other people

	// ShareFrom replaces Share, unless it is nil. The past that it gets fails once the request has ended.
	ShareFrom func(page.Past) (*share.Document, error)
}

// New returns a handler for the page (/, /path, /preflight and /whatif), /api/v1/report (JSON, or text with ?format=text), /api/v1/history,
// /api/v1/document (JSON, or a page with ?format=html), /report.txt, /metrics,
// /safe, /healthz and /-/healthy. All links except those to other nodes are relative, so it works below any path.
// The handler works on any number of requests at once; a server should limit that.
func New(c Config) http.Handler {
	h := handler{Config: c, pages: pages()}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", h.front)
	for _, part := range []string{"bar", "headline", "now", "ring", "mesh"} {
		mux.HandleFunc("GET /part/"+part, h.show(part))
	}
	mux.HandleFunc("GET /path", h.path("path"))
	mux.HandleFunc("GET /part/path", h.path("pathbody"))
	if c.Month != nil {
		mux.HandleFunc("GET /part/month", h.month)
	}
	if c.WhatIf != nil {
		mux.HandleFunc("GET /whatif", h.whatIf("whatif"))
		mux.HandleFunc("GET /part/whatif", h.whatIf("whatifbody"))
	}
	if c.Preflight != nil {
		mux.HandleFunc("GET /preflight", h.preflight("preflight"))
		mux.HandleFunc("GET /part/preflight", h.preflight("verdict"))
	}
	serveAssets(mux)
	mux.HandleFunc("GET /api/v1/report", h.report)
	mux.HandleFunc("GET /api/v1/history", h.history)
	mux.HandleFunc("GET /api/v1/document", h.document)
	mux.HandleFunc("GET /report.txt", h.text)
	mux.HandleFunc("GET /safe", h.safe)
	mux.HandleFunc("GET /healthz", h.health)
	mux.HandleFunc("GET /-/healthy", h.health) // the usual path for Prometheus and its exporters
	if c.Metrics != nil {
		mux.Handle("GET /metrics", c.Metrics)
	}
	return Secured(mux, scriptPolicy)
}

// scriptPolicy lets a page run its script, which fetches the parts.
const scriptPolicy = "; script-src 'self'; connect-src 'self'"

// serveAssets adds the style sheet and the script to a mux.
func serveAssets(mux *http.ServeMux) {
	mux.HandleFunc("GET /style.css", writeText("text/css", page.Style()))
	mux.HandleFunc("GET /page.js", writeText("text/javascript", script))
}

type handler struct {
	Config
	pages *template.Template
}

// Secured adds headers that restrict what a browser does with the responses. Pages can load styles from the server itself;
// policy is appended to the Content-Security-Policy to allow more.
func Secured(next http.Handler, policy string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Cache-Control", "no-store")
		header.Set("Referrer-Policy", "no-referrer")
		header.Set("Content-Security-Policy",
			"default-src 'none'; style-src 'self'; img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"+policy)
		next.ServeHTTP(w, r)
	})
}

// writeText returns a handler for a constant text.
func writeText(kind, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		send(w, kind, func(b io.Writer) error { _, err := io.WriteString(b, body); return err })
	}
}

// send responds with what write writes, or with status 500 if that fails.
func send(w http.ResponseWriter, kind string, write func(io.Writer) error) {
	var b bytes.Buffer
	if err := write(&b); err != nil {
		http.Error(w, "writing the response: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", kind+"; charset=utf-8")
	_, _ = w.Write(b.Bytes()) // the client may have disconnected
}

// current returns the latest Report. If there is none, it responds with status 503 and returns nil.
func (h handler) current(w http.ResponseWriter) *checker.Report {
	rep := h.Report()
	if rep == nil {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "no report yet: the agent has only just started", http.StatusServiceUnavailable)
	}
	return rep
}

func (h handler) report(w http.ResponseWriter, r *http.Request) {
	switch f := r.URL.Query().Get("format"); f {
	case "", "json":
	case "text":
		h.text(w, r)
		return
	default:
		http.Error(w, fmt.Sprintf("invalid format %q (want json or text)", f), http.StatusBadRequest)
		return
	}
	if rep := h.current(w); rep != nil {
		send(w, "application/json", func(b io.Writer) error { return text.JSON(b, rep) })
	}
}

// document handles /api/v1/document: the report for other people, without the measurements that need packets. With ?format=html it is a page to download.
func (h handler) document(w http.ResponseWriter, r *http.Request) {
	if h.current(w) == nil {
		return
	}
	d, err := h.documentFor(r)
	switch {
	case err != nil:
		http.Error(w, "creating the document: "+err.Error(), http.StatusInternalServerError)
	case r.URL.Query().Get("format") == "html":
		w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", d.Name()+".html"))
		send(w, "text/html", func(b io.Writer) error { return share.Page(b, d) })
	default:
		send(w, "application/json", func(b io.Writer) error { return json.NewEncoder(b).Encode(d) })
	}
}

func (h handler) documentFor(r *http.Request) (*share.Document, error) {
	if h.ShareFrom == nil {
		return h.Share()
	}
	return h.ShareFrom(requestPast{r.Context(), h.History})
}

func (h handler) text(w http.ResponseWriter, _ *http.Request) {
	if rep := h.current(w); rep != nil {
		send(w, "text/plain", func(b io.Writer) error { return text.Text(b, rep) })
	}
}

// health responds with status 200 as long as the agent publishes reports, even if the cluster has problems.
func (h handler) health(w http.ResponseWriter, _ *http.Request) {
	answer := struct {
		Status    string   `json:"status"` // ok, starting, stale or stuck
		ReportAge float64  `json:"report_age_seconds"`
		Severity  string   `json:"severity,omitempty"` // of the worst finding
		Stuck     []string `json:"stuck,omitempty"`    // names of the tasks that are stuck
	}{Status: "starting"}
	code := http.StatusServiceUnavailable
	if rep := h.Report(); rep != nil {
		old := checker.AgeOf(rep, time.Now())
		answer.ReportAge, answer.Severity = old.Duration().Seconds(), rep.Severity.String()
		for i := range rep.Findings {
			if f := &rep.Findings[i]; f.Code == checker.CodeTaskStuck {
				answer.Stuck = append(answer.Stuck, f.Subject)
			}
		}

		switch {
		case old.Outdated():
			answer.Status = "stale"
		case len(answer.Stuck) > 0:
			answer.Status = "stuck"
		default:
			answer.Status, code = "ok", http.StatusOK
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(answer)
}
