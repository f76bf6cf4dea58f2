package record

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Handler serves the record of the paths, or with ?last=10m its end, as a file for 'quorumwatch replay'. With ?at=TIME it
// serves the stored trace that leads up to that time.
type Handler struct {
	Snapshot func(ctx context.Context) *trace.Trace // It returns nil if there is no record.
	Dir      string                                 // It has the traces of incidents.
	Log      zerolog.Logger
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("at") {
		h.serveStored(w, r.URL.Query().Get("at"))
		return
	}

	var last time.Duration
	if text := r.URL.Query().Get("last"); text != "" {
		var err error
		if last, err = input.ParseDuration(text); err != nil || last <= 0 {
			http.Error(w, fmt.Sprintf("last: invalid duration %q (want e.g. 10m)", text), http.StatusBadRequest)
			return
		}
	}

	t := h.Snapshot(r.Context())
	if t == nil {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "no trace yet: the agent has no corosync.conf, or has just started", http.StatusServiceUnavailable)
		return
	}

	first, next := t.Span()
	if last > 0 {
		first = max(first, next-int(last/t.Slot))
	}
	h.send(w, t.Cut(first, next))
}

func (h *Handler) serveStored(w http.ResponseWriter, when string) {
	at, err := time.Parse(time.RFC3339, when)
	if err != nil {
		http.Error(w, fmt.Sprintf("at: invalid time %q (want e.g. 2026-11-18T02:10:00Z)", when), http.StatusBadRequest)
		return
	}

	t := Around(h.Dir, at)
	if t == nil {
		http.Error(w, "the agent has stored no trace of that time", http.StatusNotFound)
		return
	}
	h.send(w, t)
}

func (h *Handler) send(w http.ResponseWriter, t *trace.Trace) {
	header := w.Header()
	header.Set("Content-Type", "application/octet-stream")
	header.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", traceName(t)))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-store")
	if err := trace.Encode(w, t); err != nil {
		h.Log.Debug().Err(err).Msg("download of the trace failed")
	}
}
