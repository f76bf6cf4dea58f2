package record

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// troubleSpan is a period that is written to disk when it is over.
type troubleSpan struct {
	dir      string    // "": nothing is written
	from, to time.Time // zero: there is no trouble
	why      string
}

// The trace of an incident includes some time before its first sign and after its last one. Its total length is limited.
const (
	incidentBefore = 5 * time.Minute
	incidentAfter  = 2 * time.Minute
	incidentMax    = 30 * time.Minute
)

// extend adds a sign of trouble: it starts a period or prolongs the current one.
func (i *troubleSpan) extend(now time.Time, why string) {
	if i.dir == "" {
		return
	}
	if i.from.IsZero() {
		i.from = now.Add(-incidentBefore)
		i.why = why
	}
	i.to = now.Add(incidentAfter)
}

// Job is the trace of an incident that has yet to be written.
type Job struct {
	Why string // It names the first sign of trouble.

	record   *trace.Trace // It is a snapshot.
	from, to int          // These slots of it are written.
}

// Due returns the period of trouble that should be written: one that is over or too long, or any if end is set.
func (r *Recorder) Due(now time.Time, end bool) (job Job, ok bool) {
	span := r.open
	goesOn := !end && now.Before(span.to) && now.Sub(span.from) < incidentMax
	if span.from.IsZero() || goesOn {
		return Job{}, false
	}
	r.open = troubleSpan{dir: span.dir}

	first, next := r.record.Span()
	job = Job{Why: span.why, record: r.record.Snapshot(), from: max(r.SlotOf(span.from), first), to: next}
	return job, job.from < job.to
}

// Trace files: quorumwatch-20260301T120000Z-a1.trace.
const (
	tracePrefix  = "quorumwatch-"
	traceSuffix  = ".trace"
	traceTime    = "20060102T150405Z"
	defaultFiles = 100
	defaultSize  = 200 << 20
)

// Write writes a file, after it has made room for it.
func Write(c Config, job Job) (name string, err error) {
	if err := os.MkdirAll(c.Dir, 0o750); err != nil {
		return "", err
	}
	if err := pruneTraces(c); err != nil {
		return "", err
	}

	t := job.record.Cut(job.from, job.to)
	name = filepath.Join(c.Dir, traceName(t))
	return name, statedir.Replace(name, func(w io.Writer) error { return trace.Encode(w, t) })
}

// Before returns the newest trace in a folder that begins before an instant. It returns nil if there is none, or if that
// one cannot be read.
func Before(dir string, at time.Time) *trace.Trace {
	entries, _ := os.ReadDir(dir) // They are sorted by name, and so by time.

	for _, e := range slices.Backward(entries) {
		stamp, _, _ := strings.Cut(strings.TrimPrefix(e.Name(), tracePrefix), "-")
		start, err := time.Parse(traceTime, stamp)
		if err != nil || start.After(at) || !e.Type().IsRegular() || !strings.HasSuffix(e.Name(), traceSuffix) {
			continue
		}

		file, err := os.Open(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil
		}
		t, _ := trace.Decode(file)
		file.Close()
		return t
	}
	return nil
}

// traceName returns the file name: the start of the trace and the name of the node, which may come from a foreign
// corosync.conf.
func traceName(t *trace.Trace) string {
	node := fmt.Sprint(t.Author)
	for _, n := range t.Nodes {
		if n.ID == t.Author && n.Name != "" {
			node = n.Name
		}
	}

	node = strings.Map(func(r rune) rune {
		if r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-') {
			return r
		}
		return '_'
	}, node)
	return tracePrefix + t.Start.UTC().Format(traceTime) + "-" + node + traceSuffix
}

// pruneTraces removes the oldest files until there is room for one more, and incomplete files of an earlier run.
func pruneTraces(c Config) error {
	statedir.Sweep(c.Dir)

	entries, err := os.ReadDir(c.Dir)
	if err != nil {
		return err
	}

	var files []fs.FileInfo // oldest first, because ReadDir sorts by name
	var total int64
	for _, e := range entries {
		name := e.Name()
		info, err := e.Info()
		if err != nil || !info.Mode().IsRegular() || !strings.HasSuffix(name, traceSuffix) {
			continue
		}
		if strings.HasPrefix(name, tracePrefix) {
			files = append(files, info)
			total += info.Size()
		}
	}

	for len(files) > 0 && (len(files) >= cmp.Or(c.Files, defaultFiles) || total >= cmp.Or(c.Size, defaultSize)) {
		if err := os.Remove(filepath.Join(c.Dir, files[0].Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		total -= files[0].Size()
		files = files[1:]
	}
	return nil
}
