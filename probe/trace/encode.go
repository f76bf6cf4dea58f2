package trace

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"time"
)

// Encode writes t in compressed form, without a secret in Config. t must not change during the call: see Snapshot.
func Encode(w io.Writer, t *Trace) error {
	z := gzip.NewWriter(w)
	b := bufio.NewWriterSize(z, 1<<16)
	e := encoder{w: b}
	e.trace(t)
	if err := b.Flush(); err != nil {
		return fmt.Errorf("trace: %w", err)
	}
	if err := z.Close(); err != nil {
		return fmt.Errorf("trace: %w", err)
	}
	return nil
}

// encoder writes one section at a time; the writer keeps the first error.
type encoder struct {
	w   *bufio.Writer
	buf []byte
}

func (e *encoder) trace(t *Trace) {
	e.w.WriteString(magic)
	e.w.WriteByte(version)
	e.header(t)
	if t.Config != nil {
		e.buf = append(e.buf, Redact(t.Config)...)
		e.section(tagConfig)
	}
	e.nodes(t.Nodes)
	paths := t.sorted()
	for _, p := range paths {
		e.path(p, t.Paths[p])
	}
	e.marks(t.Marks)
	e.uvarint(uint64(len(paths)))
	e.section(tagEnd)
}

// section writes the collected fields.
func (e *encoder) section(tag byte) {
	e.w.WriteByte(tag)
	e.w.Write(binary.AppendUvarint(nil, uint64(len(e.buf))))
	e.w.Write(e.buf)
	e.buf = e.buf[:0]
}

func (e *encoder) uvarint(x uint64) { e.buf = binary.AppendUvarint(e.buf, x) }

// text writes a string, truncated to the length that a decoder accepts.
func (e *encoder) text(s string) {
	s = s[:min(len(s), maxText)]
	e.uvarint(uint64(len(s)))
	e.buf = append(e.buf, s...)
}

func (e *encoder) header(t *Trace) {
	e.buf = binary.BigEndian.AppendUint64(e.buf, uint64(t.Start.UnixNano()))
	e.uvarint(uint64(t.Slot))
	e.uvarint(uint64(t.Author))
	e.text(t.Software)
	e.text(t.Libknet)
	e.section(tagHeader)
}

func (e *encoder) nodes(nodes []Node) {
	e.uvarint(uint64(len(nodes)))
	for _, n := range nodes {
		e.uvarint(uint64(n.ID))
		e.text(n.Name)
		e.text(n.Site)
	}
	e.section(tagNodes)
	if slices.ContainsFunc(nodes, func(n Node) bool { return n.Guests > 0 }) {
		for _, n := range nodes {
			e.uvarint(uint64(min(n.Guests, maxGuests)))
		}
		e.section(tagGuests)
	}
}

func (e *encoder) path(p Path, s *Series) {
	e.uvarint(uint64(p.From))
	e.uvarint(uint64(p.To))
	e.buf = append(e.buf, byte(p.Link))
	e.uvarint(uint64(s.first))
	e.uvarint(uint64(len(s.runs)))
	for i, r := range s.runs {
		end := s.next
		if i+1 < len(s.runs) {
			end = s.base + int(s.runs[i+1].from)
		}
		e.uvarint(uint64(end - max(s.base+int(r.from), s.first)))
		e.uvarint(uint64(r.what&maxDelay)<<2 | uint64(r.what>>delayBits))
	}
	e.section(tagPath)
}

func (e *encoder) marks(marks []Mark) {
	e.uvarint(uint64(len(marks)))
	for _, m := range marks {
		e.uvarint(uint64(max(m.At, 0) / time.Microsecond))
		e.uvarint(uint64(m.Node))
		e.text(m.Kind)
		e.text(m.Text)
	}
	e.section(tagMarks)
}

// Redact returns a corosync.conf without the secret in totem.key, which is used when there is no key file. It keeps the
// number of lines, so that line numbers in messages stay valid.
func Redact(conf []byte) []byte {
	lines := bytes.SplitAfter(conf, []byte("\n"))
	var out []byte
	for _, line := range lines {
		name, _, ok := bytes.Cut(line, []byte(":"))
		if !ok || !bytes.EqualFold(bytes.Trim(name, "# \t\r"), []byte("key")) { // a commented-out key is just as secret
			out = append(out, line...)
			continue
		}
		out = append(out, name...)
		out = append(out, ": redacted"...)
		if bytes.HasSuffix(line, []byte("\n")) {
			out = append(out, '\n')
		}
	}
	return out
}
