package archive

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const (
	logFile   = "messages.json"
	logFormat = 1
)

// logbook holds the log of levels and messages. The receivers write to it, too.
type logbook struct {
	mu      sync.Mutex
	log     feedback.Log
	unsaved bool
}

func (b *logbook) change(edit func(feedback.Log) (feedback.Log, bool)) {
	b.mu.Lock()
	defer b.mu.Unlock()

	log, changed := edit(b.log)
	b.log, b.unsaved = log, b.unsaved || changed
}

func (b *logbook) read() feedback.Log {
	b.mu.Lock()
	defer b.mu.Unlock()

	return b.log
}

// setUnsaved returns the log, and whether it was unsaved before.
func (b *logbook) setUnsaved(unsaved bool) (log feedback.Log, before bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	before, b.unsaved = b.unsaved, unsaved
	return b.log, before
}

// Told notes messages that receivers have got. It does not wait for the disk.
func (k *Keeper) Told(messages ...feedback.Message) {
	k.book.change(func(l feedback.Log) (feedback.Log, bool) { return l.With(messages...) })
}

func (r *run) loadLog() {
	var stored feedback.Log
	if err := r.State.Load(logFile, logFormat, &stored); err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			r.Log.Warn().Err(err).Msg("the log of earlier notifications is lost")
		}
		return
	}

	r.book.change(func(l feedback.Log) (feedback.Log, bool) { return stored.With(l.Messages...) })
}

func (r *run) saveLog() error {
	log, unsaved := r.book.setUnsaved(false)
	if !unsaved {
		return nil
	}

	err := r.State.Save(logFile, logFormat, log)
	if err != nil {
		r.book.setUnsaved(true)
	}
	return err
}

// feedback returns the file about the incident that a query selects.
func (v snapshot) feedback(ctx context.Context, q url.Values, log feedback.Log) (*feedback.File, error) {
	at, err := instant(q, "at", v.report.At)
	if err != nil {
		return nil, err
	}
	e := v.find(q.Get("incident"), at)
	if e == nil {
		return nil, v.noIncident(q.Get("incident"), at)
	}

	in := feedback.Input{Report: v.report, Incident: &e.Incident, Log: log, Journal: v.journal, Trace: v.traceOf(ctx, &e.Incident)}
	if v.Settings != nil {
		in.Settings = v.Settings(v.report)
	}

	f, err := feedback.Make(in)
	if errors.Is(err, feedback.ErrNodeIDs) {
		return nil, refuse(http.StatusConflict, "describe the incident in your own words at "+view.IssueURL, "%v", err)
	}
	return f, err
}

// traceOf returns a trace with the beginning of an incident. If there is none, it returns the record, which may have its end.
func (v snapshot) traceOf(ctx context.Context, i *checker.Incident) *trace.Trace {
	record := v.Record(ctx)
	if hasPackets(record, i.Since) || v.Stored == nil {
		return record
	}

	if stored := v.Stored(i.Since); hasPackets(stored, i.Since) {
		return stored
	}
	return record
}

func hasPackets(t *trace.Trace, at time.Time) bool {
	if t == nil {
		return false
	}

	first, next := t.Span()
	slot := t.SlotOf(at.Sub(t.Start))
	return first <= slot && slot < next
}
