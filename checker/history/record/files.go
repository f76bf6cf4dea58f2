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
	if err := statedir.MakeDir(c.Dir); err != nil {
		return "", err
	}

	t := job.record.Cut(job.from, job.to)
	if err := pruneTraces(c, traceName(t)); err != nil {
		return "", err
	}

	name = filepath.Join(c.Dir, traceName(t))
	return name, statedir.Replace(name, func(w io.Writer) error { return trace.Encode(w, t) })
}

// Around returns the trace in a folder that shows best what led to an instant: the one that begins first, of those that reach
// it or end less than a minute before it. It returns nil if there is none that can be read.
func Around(dir string, at time.Time) (found *trace.Trace) {
	entries, _ := os.ReadDir(dir) // They are sorted by name, and so by time.

	for _, e := range slices.Backward(entries) {
		stamp, _, _ := strings.Cut(strings.TrimPrefix(e.Name(), tracePrefix), "-")
		start, err := time.Parse(traceTime, stamp)
		if err != nil || start.After(at) || !e.Type().IsRegular() || !strings.HasSuffix(e.Name(), traceSuffix) {
			continue
		}

		t := readTrace(filepath.Join(dir, e.Name()))
		if t == nil {
			continue
		}
		if _, next := t.Span(); at.Sub(t.Start.Add(t.At(next))) > time.Minute {
			break
		}
		found = t
	}
	return found
}

// readTrace returns the trace in a file, or nil.
func readTrace(name string) *trace.Trace {
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()

	t, _ := trace.Decode(file)
	return t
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

// pruneTraces removes the oldest files until there is room for the one with this name, and incomplete files of an
// earlier run.
func pruneTraces(c Config, coming string) error {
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
		if strings.HasPrefix(name, tracePrefix) && name != coming {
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
