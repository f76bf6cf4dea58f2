package trace

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"
)

// Decode decodes a trace written by Encode. Any input is safe and takes no more memory than a valid trace may need. The
// errors are FormatErrors.
func Decode(r io.Reader) (*Trace, error) {
	file := bufio.NewReader(r) // gzip then does not read beyond its end
	z, err := gzip.NewReader(file)
	if err != nil {
		return nil, &FormatError{0, "beginning", fmt.Errorf("%w: %w", ErrNotTrace, err)}
	}
	z.Multistream(false) // otherwise anything that follows would be a compression error, and a few bytes would look like a truncated file
	return decode(z, file)
}

// decode reads the compressed data and checks that nothing follows it in the file.
func decode(r io.Reader, file io.ByteReader) (*Trace, error) {
	d := decoder{r: bufio.NewReaderSize(r, 1<<16), outer: file, section: "beginning", trace: &Trace{Paths: map[Path]*Series{}}}
	if err := d.file(); err != nil {
		if _, known := errors.AsType[*FormatError](err); known {
			return nil, err
		}
		return nil, &FormatError{d.offset, d.section, err}
	}
	return d.trace, nil
}

// decoder reads a file.
type decoder struct {
	r       *bufio.Reader
	outer   io.ByteReader // the compressed input
	offset  int64         // of the next byte
	section string
	trace   *Trace
	seen    map[byte]bool
	runs    int
}

func (d *decoder) file() error {
	head, err := d.take(len(magic) + 1)
	switch {
	case errors.Is(err, ErrTruncated), err == nil && string(head[:len(magic)]) != magic:
		return ErrNotTrace
	case err != nil:
		return err
	case head[len(magic)] != version:
		return fmt.Errorf("%w: %d", ErrVersion, head[len(magic)])
	}
	d.seen = map[byte]bool{}
	for {
		tag, body, err := d.next()
		if err != nil {
			return err
		}
		if d.seen[tag] && tag != tagPath && tag < 'a' {
			return errors.New("duplicate section")
		}
		if !d.seen[tagHeader] && tag != tagHeader {
			return errors.New("the header must come first")
		}
		d.seen[tag] = true
		f := fields{data: body}
		if err := d.read(tag, &f); err != nil {
			return &FormatError{d.offset - int64(len(f.data)), d.section, err}
		}
		if tag == tagEnd {
			return d.end()
		}
	}
}

// take reads n bytes.
func (d *decoder) take(n int) ([]byte, error) {
	if d.offset+int64(n) > maxSize {
		return nil, ErrTooLarge
	}
	var b bytes.Buffer // grows with the actual content, not with the size that the file claims
	got, err := io.CopyN(&b, d.r, int64(n))
	d.offset += got
	return b.Bytes(), cut(err)
}

// cut converts an unexpected end of the file to ErrTruncated.
func cut(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrTruncated
	}
	return err
}

// next reads a section.
func (d *decoder) next() (tag byte, body []byte, err error) {
	d.section = "between sections"
	if tag, err = d.r.ReadByte(); err != nil {
		return 0, nil, cut(err)
	}
	d.offset++
	d.section = cmp.Or(names[tag], fmt.Sprintf("section %q", tag))
	size, err := binary.ReadUvarint(d.r)
	if err != nil {
		return 0, nil, cut(err)
	}
	d.offset += int64(len(binary.AppendUvarint(nil, size)))
	if size > maxSection {
		return 0, nil, fmt.Errorf("%w: section of %d bytes", ErrTooLarge, size)
	}
	body, err = d.take(int(size))
	return tag, body, err
}

// names are the names of sections in messages.
var names = map[byte]string{
	tagHeader: "header", tagConfig: "corosync.conf", tagNodes: "nodes", tagGuests: "guests", tagPath: "path", tagMarks: "marks", tagEnd: "end",
}

// read decodes the body of a section.
func (d *decoder) read(tag byte, f *fields) error {
	switch {
	case tag == tagHeader:
		d.header(f)
	case tag == tagConfig:
		if len(f.data) > maxConfig {
			return ErrTooLarge
		}
		d.trace.Config, f.data = f.data, nil
	case tag == tagNodes:
		d.nodes(f)
	case tag == tagGuests:
		for i := range d.trace.Nodes {
			d.trace.Nodes[i].Guests = int(f.uvarint(maxGuests))
		}
	case tag == tagPath:
		d.path(f)
	case tag == tagMarks:
		d.marks(f)
	case tag == tagEnd:
		if n := f.uvarint(maxPaths); f.err == nil && n != uint64(len(d.trace.Paths)) {
			return fmt.Errorf("%d paths declared, %d found", n, len(d.trace.Paths))
		}
		if err := d.trace.checkSpan(); err != nil {
			return err
		}
	case tag >= 'a' && tag <= 'z':
		return nil
	default:
		return ErrVersion
	}
	if f.err == nil && len(f.data) > 0 {
		return fmt.Errorf("%d excess bytes", len(f.data))
	}
	return f.err
}

// checkSpan returns an error if the first and the last sample are too far apart.
func (t *Trace) checkSpan() error {
	first, next := t.Span()
	if n := next - first; n > maxSpan || n > int(maxSpanTime/t.Slot) {
		return fmt.Errorf("%w: %d slots of %v from the first sample to the last; at most %d and %d days",
			ErrTooLarge, n, t.Slot, maxSpan, maxSpanTime/(24*time.Hour))
	}
	return nil
}

// end verifies the checksum and that nothing follows, neither in the compressed data nor after it.
func (d *decoder) end() error {
	d.section = "after the end"
	for _, r := range []io.ByteReader{d.r, d.outer} {
		switch _, err := r.ReadByte(); {
		case err == nil:
			return ErrMore
		case !errors.Is(err, io.EOF):
			return cut(err)
		}
	}
	return nil
}

func (d *decoder) header(f *fields) {
	t := d.trace
	t.Start = time.Unix(0, int64(f.uint64())).UTC()
	t.Slot = time.Duration(f.uvarint(uint64(time.Minute)))
	t.Author = uint32(f.uvarint(math.MaxUint32))
	t.Software, t.Libknet = f.text(), f.text()
	if f.err == nil && t.Slot < time.Millisecond {
		f.err = fmt.Errorf("invalid slot length %v", t.Slot)
	}
}

func (d *decoder) nodes(f *fields) {
	for range f.uvarint(maxNodes) {
		n := Node{ID: uint32(f.uvarint(math.MaxUint32)), Name: f.text(), Site: f.text()}
		if f.err != nil {
			return
		}
		if k := len(d.trace.Nodes); k > 0 && d.trace.Nodes[k-1].ID >= n.ID {
			f.err = fmt.Errorf("node %d is not in ascending order", n.ID)
			return
		}
		d.trace.Nodes = append(d.trace.Nodes, n)
	}
}

func (d *decoder) path(f *fields) {
	p := Path{From: uint32(f.uvarint(math.MaxUint32)), To: uint32(f.uvarint(math.MaxUint32)), Link: int(f.byte())}
	first, n := int(f.uvarint(maxSlots)), int(f.uvarint(maxRuns))
	if f.err != nil {
		return
	}
	d.section = fmt.Sprintf("path %d>%d link %d", p.From, p.To, p.Link)
	switch d.runs += n; {
	case p.Link >= maxLinks:
		f.err = errors.New("invalid link")
	case d.trace.Paths[p] != nil:
		f.err = errors.New("duplicate path")
	case len(d.trace.Paths) == maxPaths || d.runs > maxRuns:
		f.err = ErrTooLarge
	}
	s := &Series{first: first, next: first, base: first, runs: make([]run, 0, min(n, len(f.data)/2))} // A run has two bytes or more.
	for i := 0; i < n && f.err == nil; i++ {
		length, x := int(f.uvarint(maxSlots)), f.uvarint(1<<(delayBits+2)-1)
		switch {
		case f.err != nil:
		case length == 0:
			f.err = errors.New("empty run")
		case s.next+length-s.first > maxSlots:
			f.err = ErrTooLarge
		case State(x&3) > Lost || State(x&3) != Arrived && x>>2 != 0:
			f.err = fmt.Errorf("invalid sample %#x", x)
		default:
			s.Append(length, (packed(x>>2) | packed(x&3)<<delayBits).sample())
		}
	}
	if f.err == nil && s.next > int(maxLength/d.trace.Slot) {
		f.err = ErrTooLarge
	}
	d.trace.Paths[p] = s
}

func (d *decoder) marks(f *fields) {
	const most = uint64(math.MaxInt64 / time.Microsecond)
	for range f.uvarint(maxMarks) {
		m := Mark{At: time.Duration(f.uvarint(most)) * time.Microsecond, Node: uint32(f.uvarint(math.MaxUint32)), Kind: f.text(), Text: f.text()}
		if f.err != nil {
			return
		}
		d.trace.Marks = append(d.trace.Marks, m)
	}
	slices.SortStableFunc(d.trace.Marks, func(a, b Mark) int { return cmp.Compare(a.At, b.At) })
}

// fields reads the fields of a section. After an error it returns zeros.
type fields struct {
	data []byte
	err  error
}

func (f *fields) byte() byte {
	b := f.bytes(1)
	if b == nil {
		return 0
	}
	return b[0]
}

func (f *fields) uint64() uint64 {
	b := f.bytes(8)
	if b == nil {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

func (f *fields) bytes(n int) []byte {
	if f.err == nil && n > len(f.data) {
		f.err = errors.New("section ends within a field")
	}
	if f.err != nil {
		return nil
	}
	b := f.data[:n]
	f.data = f.data[n:]
	return b
}

// uvarint reads a number; a value above most is an error.
func (f *fields) uvarint(most uint64) uint64 {
	if f.err != nil {
		return 0
	}
	x, n := binary.Uvarint(f.data)
	switch {
	case n == 0:
		f.err = errors.New("section ends within a number")
	case n < 0 || x > most:
		f.err = fmt.Errorf("number above %d", most)
	default:
		f.data = f.data[n:]
		return x
	}
	return 0
}

func (f *fields) text() string { return string(f.bytes(int(f.uvarint(maxText)))) }
