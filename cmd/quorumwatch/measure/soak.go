package measure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Soak is a long measurement that is kept in a file, so that it continues after an interruption.
type Soak struct {
	Load func(from, to time.Time) []string // returns the jobs that loaded the network in a period; nil: unknown
	Warn func(error)                       // is called when saving begins to fail; nil: nobody is told

	soakContent
	config   Config
	lockFile *os.File
	file     *os.File
	size     int64  // of the complete parts in the file
	unsaved  []byte // parts that could not be written yet

	// What the parts hold of the present run.
	slots int
	full  []whatif.FullSize
}

// OpenSoak opens the soak in a file, or begins one if there is none or fresh is set. c.For is its whole length, and
// name returns the name of a node.
func OpenSoak(file string, c Config, name func(node uint32) string, fresh bool) (*Soak, error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}

	lockFile, err := os.OpenFile(file+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}

	s := &Soak{config: c, lockFile: lockFile}
	if err = lock(lockFile); err == nil {
		err = s.open(file, subjectOf(c, name), fresh)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", file, err), lockFile.Close())
	}
	return s, nil
}

func subjectOf(c Config, name func(node uint32) string) soakSubject {
	of := soakSubject{Probes: fmt.Sprintf("every %v, %d bytes every %v, to UDP %d", c.Interval, c.FullSize, c.FullInterval, c.Port)}
	for _, t := range c.Targets {
		of.Paths = append(of.Paths, fmt.Sprintf("%s (%d) link %d: %s > %s", name(t.Node), t.Node, t.Link, t.Local, t.Remote))
	}

	slices.Sort(of.Paths)
	return of
}

func (s *Soak) open(file string, of soakSubject, fresh bool) (err error) {
	if !fresh {
		if err := s.read(file, of); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	if s.header.Version != soakVersion {
		s.header = soakHeader{Format: soakFormat, Version: soakVersion, Of: of, First: s.header.First}
		if err := s.writeHeader(file); err != nil {
			return err
		}
	}

	s.file, err = os.OpenFile(file, os.O_WRONLY, 0)
	return err
}

func (s *Soak) read(name string, of soakSubject) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Size() > maxSoakFile {
		return fmt.Errorf("%w: it must be a regular file of at most %d MiB", ErrSoakDamaged, maxSoakFile>>20)
	}

	data, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	content, size, err := decodeSoak(data)
	if err != nil {
		return err
	}

	switch was := content.header.Of; {
	case !slices.Equal(was.Paths, of.Paths):
		return fmt.Errorf("%w: the paths %s", ErrSoakForeign, strings.Join(was.Paths, ", "))
	case was.Probes != of.Probes:
		return fmt.Errorf("%w: probes %s", ErrSoakForeign, was.Probes)
	}

	s.soakContent = content
	s.size = int64(size)
	return nil
}

// writeHeader replaces the file by one without parts.
func (s *Soak) writeHeader(name string) error {
	member, err := encodeMember(s.header)
	if err != nil {
		return err
	}
	s.size = int64(len(member))

	return statedir.Replace(name, func(w io.Writer) error {
		_, err := w.Write(member)
		return err
	})
}

// Close releases the file.
func (s *Soak) Close() error { return errors.Join(s.file.Close(), s.lockFile.Close()) }

// Measured returns for how long the soak has measured in all its runs.
func (s *Soak) Measured() time.Duration {
	total := s.first.Soak.Measured
	for _, part := range s.parts {
		total += part.Length
	}
	return total.Duration()
}

// Complete reports whether nothing is left to measure.
func (s *Soak) Complete() bool { return s.config.For-s.Measured() < time.Second }

// Run measures until the soak is complete or ctx ends, and returns what all runs have measured.
func (s *Soak) Run(ctx context.Context) (whatif.Measured, error) {
	if !s.Complete() {
		c := s.config
		c.For -= s.Measured()
		c.interim = func(m whatif.Measured) { s.keep(m, maxSettle) }

		m, err := Run(ctx, c)
		if err != nil {
			return m, err
		}
		s.keep(m, 0)
	}

	m, err := s.join()
	m.Local = s.config.Local
	m.Source = "own probes"
	m.Stopped = !s.Complete()

	// Version 1 kept no list of jobs. Those that are still known count if it measured without an interruption.
	if s.Load != nil && m.Earlier.Length > 0 && s.first.Soak.Down == 0 {
		m.Load = append(m.Load, s.Load(s.first.Saved.Add(-m.Earlier.Length), s.first.Saved)...)
	}
	if len(s.unsaved) > 0 {
		m.Missing = append(m.Missing, "the end of the soak could not be saved")
	}
	return m, err
}

// keep makes a part of what is new in the present run, up to the time in which probes may still be under way.
func (s *Soak) keep(m whatif.Measured, undecided time.Duration) {
	_, end := m.Trace.Span()
	end -= m.Trace.SlotOf(undecided)
	if end <= s.slots {
		return
	}

	length := m.Trace.At(end - s.slots)
	part := soakPart{At: m.At, Length: format.Seconds(length), Pause: format.Seconds(m.Pause), Full: fullSince(s.full, m.Full)}
	if s.Load != nil {
		part.Load = s.Load(m.At.Add(-length-undecided), m.At)
	}

	wasFailing := len(s.unsaved) > 0
	if err := s.save(part, m.Trace.Cut(s.slots, end)); err != nil && !wasFailing && s.Warn != nil {
		s.Warn(err)
	}

	m.Trace.Forget(end)
	s.slots = end
	s.full = m.Full
}

// fullSince returns the full-size probes between two readings of their counters.
func fullSince(before, now []whatif.FullSize) []fullCount {
	var counts []fullCount
	for _, f := range now {
		count := fullCount{Node: f.Node, Link: f.Link, Bytes: f.Bytes, Sent: f.Sent, Received: f.Received, Error: f.Error}
		if i := indexOfFull(before, f.Node, f.Link); i >= 0 {
			count.Sent -= min(before[i].Sent, count.Sent)
			count.Received -= min(before[i].Received, count.Received)
		}
		counts = append(counts, count)
	}
	return counts
}

func indexOfFull(all []whatif.FullSize, node uint32, link int) int {
	return slices.IndexFunc(all, func(f whatif.FullSize) bool { return f.Node == node && f.Link == link })
}

// save adds a part with its record. If the file cannot be written, the next call tries again.
func (s *Soak) save(part soakPart, record *trace.Trace) error {
	var encoded bytes.Buffer
	if err := trace.Encode(&encoded, record); err != nil {
		return err
	}
	part.Record = encoded.Bytes()
	s.parts = append(s.parts, part)

	member, err := encodeMember(part)
	if err != nil {
		return err
	}
	s.unsaved = append(s.unsaved, member...)

	if err := s.file.Truncate(s.size); err != nil { // removes an incomplete part
		return err
	}
	if _, err := s.file.WriteAt(s.unsaved, s.size); err != nil {
		return err
	}
	if err := s.file.Sync(); err != nil {
		return err
	}

	s.size += int64(len(s.unsaved))
	s.unsaved = nil
	return nil
}
