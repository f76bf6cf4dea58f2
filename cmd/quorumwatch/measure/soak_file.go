package measure

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A soak file is a series of gzip members with one JSON object each: a soakHeader, and then a soakPart for each minute.
// Parts are only appended, so a crash can damage none but the last. Version 1 was a single object, a firstSoak.
const (
	soakFormat  = "quorumwatch soak"
	soakVersion = 2

	maxSoakFile   = 1 << 30
	maxSoakMember = 64 << 20 // decompressed
)

// Reasons why a soak file is not used. It is left as it is.
var (
	ErrSoakBusy    = errors.New("another check is writing this soak")
	ErrSoakDamaged = errors.New("not a file of 'quorumwatch check --soak', or a damaged one")
	ErrSoakNewer   = errors.New("written by a newer quorumwatch")
	ErrSoakForeign = errors.New("this soak measured something else")
)

type soakHeader struct {
	Format  string          `json:"format"`
	Version int             `json:"version"`
	Of      soakSubject     `json:"of"`
	First   json.RawMessage `json:"first,omitempty"` // the file of version 1 that this one continues
}

// soakSubject is what a soak measures. Results for other paths or probes must not be added to it.
type soakSubject struct {
	Paths  []string `json:"paths"`
	Probes string   `json:"probes"`
}

// soakPart is what was measured since the part before it.
type soakPart struct {
	At     time.Time      `json:"at"` // of its end
	Length format.Seconds `json:"length"`
	Record []byte         `json:"record"` // a trace
	Full   []fullCount    `json:"full_size,omitempty"`
	Pause  format.Seconds `json:"longest_pause"`
	Load   []string       `json:"load,omitempty"`
}

// fullCount counts the full-size probes of a path.
type fullCount struct {
	Node     uint32 `json:"nodeid"`
	Link     int    `json:"link"`
	Bytes    int    `json:"bytes"`
	Sent     uint64 `json:"sent"`
	Received uint64 `json:"received"`
	Error    string `json:"error,omitempty"`
}

// firstSoak is a file of version 1. It has totals, and traces only of the worst and of the last ten minutes.
type firstSoak struct {
	Saved       time.Time                               `json:"saved"`
	Soak        struct{ Measured, Down format.Seconds } `json:"soak"`
	Pauses      struct{ Longest format.Seconds }        `json:"pauses"`
	Paths       []FirstPath                             `json:"paths"`
	WorstRecord []byte                                  `json:"worst_record"`
	LastRecord  []byte                                  `json:"record"`
}

// soakContent is what a soak file holds.
type soakContent struct {
	header soakHeader
	first  firstSoak // zero if the soak did not begin with version 1
	parts  []soakPart
}

// decodeSoak reads a soak file. size is its length without a last part that a crash has left incomplete.
func decodeSoak(data []byte) (content soakContent, size int, err error) {
	text, rest, err := readMember(data)
	if err != nil {
		return content, 0, fmt.Errorf("%w: %w", ErrSoakDamaged, err)
	}
	if err := content.decodeHeader(text); err != nil {
		return content, 0, err
	}

	for len(rest) > 0 {
		var part soakPart
		text, after, err := readMember(rest)
		if err != nil && isIncomplete(rest) {
			break
		}
		if err == nil {
			err = json.Unmarshal(text, &part)
		}
		if err == nil {
			_, err = trace.Decode(bytes.NewReader(part.Record))
		}
		if err != nil {
			return content, 0, fmt.Errorf("%w: byte %d: %w", ErrSoakDamaged, len(data)-len(rest), err)
		}

		content.parts = append(content.parts, part)
		rest = after
	}
	return content, len(data) - len(rest), nil
}

func (c *soakContent) decodeHeader(text []byte) error {
	err := json.Unmarshal(text, &c.header)

	switch h := c.header; {
	case h.Format == soakFormat && h.Version > soakVersion:
		return fmt.Errorf("%w: version %d, and this one knows %d", ErrSoakNewer, h.Version, soakVersion)
	case err != nil || h.Format != soakFormat || h.Version < 1:
		return ErrSoakDamaged
	case h.Version == 1:
		c.header.First = text
	case h.First == nil:
		return nil
	}

	err = json.Unmarshal(c.header.First, &c.first)
	for _, record := range c.first.records() {
		_, traceErr := trace.Decode(bytes.NewReader(record))
		err = errors.Join(err, traceErr)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSoakDamaged, err)
	}
	return nil
}

// records returns the traces that the soak kept.
func (f *firstSoak) records() [][]byte {
	return slices.DeleteFunc([][]byte{f.WorstRecord, f.LastRecord}, func(record []byte) bool { return len(record) == 0 })
}

// readMember decompresses the first gzip member of data, and returns what follows it.
func readMember(data []byte) (text, rest []byte, err error) {
	r := bytes.NewReader(data)
	z, err := gzip.NewReader(r)
	if err != nil {
		return nil, nil, err
	}
	z.Multistream(false)

	text, err = io.ReadAll(io.LimitReader(z, maxSoakMember+1))
	if len(text) > maxSoakMember {
		err = fmt.Errorf("a part is larger than %d MiB", maxSoakMember>>20)
	}
	return text, data[len(data)-r.Len():], err
}

// isIncomplete reports whether data is only the beginning of a member. After a power failure the rest may be zeros.
func isIncomplete(data []byte) bool {
	_, _, err := readMember(bytes.TrimRight(data, "\x00"))
	return errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF)
}

// encodeMember returns a value as a gzip member.
func encodeMember(value any) ([]byte, error) {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	err := errors.Join(json.NewEncoder(z).Encode(value), z.Close())
	return out.Bytes(), err
}
