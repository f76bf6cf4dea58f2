package record

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// troubleSpan is a period whose trace is written to disk.
type troubleSpan struct {
	from, to time.Time // zero: there is no trouble
	why      string
	first    *int // the first slot of its trace, once that was written
}

// The trace of an incident includes some time before its first sign and after its last one. Its total length is limited.
const (
	incidentBefore = 5 * time.Minute
	incidentAfter  = 2 * time.Minute
	incidentMax    = 30 * time.Minute
)

// extend adds a sign of trouble: it starts a period or prolongs the current one.
func (i *troubleSpan) extend(now time.Time, why string) {
	if i.from.IsZero() {
		i.from = now.Add(-incidentBefore)
		i.why = why
	}
	i.to = now.Add(incidentAfter)
}

// checkpointEvery is how often the trace is written while trouble lasts, because a fence gives no notice.
const checkpointEvery = 10 * time.Second

// Job is the trace of an incident that has yet to be written.
type Job struct {
	Why  string // It names the first sign of trouble.
	Open bool   // The trouble goes on, and a later Job replaces this one.

	record   *trace.Trace // It is a snapshot.
	from, to int          // These slots of it are written.
}

// Due returns the period of trouble that should be written: one that is over or too long, any if end is set, and from time
// to time one that goes on.
func (r *Recorder) Due(now time.Time, end bool) (job Job, ok bool) {
	span := r.open
	goesOn := !end && now.Before(span.to) && now.Sub(span.from) < incidentMax
	if span.from.IsZero() || goesOn && now.Sub(r.checkpoint) < checkpointEvery {
		return Job{}, false
	}
	if goesOn {
		r.checkpoint = now
	}

	// The first slot names the file, so it stays the same while a short record forgets its beginning.
	first, next := r.record.Span()
	if span.first == nil {
		span.first = new(max(r.SlotOf(span.from), first))
	}

	if r.open = span; !goesOn {
		r.open = troubleSpan{}
	}

	job = Job{Why: span.why, Open: goesOn, record: r.record.Snapshot(), from: *span.first, to: next}
	return job, job.from < job.to
}
