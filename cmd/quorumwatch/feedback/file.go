// Package feedback makes and reads the file with which a user tells us that a message was wrong. It is pure.
//
// The file is meant for a public issue, so it is built from what is known to be harmless, and not by removing what is
// known to be private:
//
//   - corosync.conf and the trace are written anew, from numbers and fixed words (conf.go, make.go).
//   - The settings of the agent have no field for a text.
//   - In all other texts, only figures and the product's own words stay (package redact).
package feedback

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

const (
	fileFormat = 1 // An added field needs no new one.
	maxBytes   = 32 << 20
)

// File is one incident as one agent saw it.
type File struct {
	Format   int               `json:"quorumwatch_feedback"`
	Versions map[string]string `json:"versions"` // The key is the program.
	Node     uint32            `json:"node"`     // Its agent has made the file.

	// Incident is a part of checker.Incident. It is for people to read.
	Incident json.RawMessage `json:"incident"`

	// Log has all incidents of that time, because one can hold back the messages of another.
	Log

	Settings Settings `json:"settings"`

	// Corosync has corosync.conf at the beginning, and after each change.
	Corosync []Conf `json:"corosync"`

	// Trace is in the format of package trace. It is empty if the agent no longer had one.
	Trace []byte `json:"trace,omitempty"`
}

// Settings are those of an agent that decide what it says. A field for a text must never be added.
type Settings struct {
	Interval         checker.Seconds `json:"probe_interval"`
	FullSize         int             `json:"full_size"`
	FullSizeInterval checker.Seconds `json:"full_size_interval"`
	CutAfter         checker.Seconds `json:"cut_after"`
	FailingLoss      float64         `json:"failing_loss_ratio"`
	UnusualDelay     checker.Seconds `json:"unusual_delay,omitempty"`
	UsuallyOff       []uint32        `json:"usually_off,omitempty"`
	Receivers        []Receiver      `json:"receivers"`
}

// Receiver is what one receiver has asked for.
type Receiver struct {
	MinSeverity  checker.Severity `json:"min_severity"`
	SendResolved bool             `json:"send_resolved"`
	Repeat       checker.Seconds  `json:"repeat_interval"`
	Everyone     bool             `json:"from_every_node,omitempty"`
}

// Conf is a corosync.conf, and when the agent first saw it.
type Conf struct {
	Since time.Time `json:"since"`
	Lines []string  `json:"lines"`
}

// Text returns the file.
func (c Conf) Text() string { return strings.Join(c.Lines, "\n") + "\n" }

// Decode reads a file. Its trace is nil if it has none.
func Decode(r io.Reader) (*File, *trace.Trace, error) {
	text, err := io.ReadAll(io.LimitReader(r, maxBytes+1))
	if err != nil {
		return nil, nil, err
	}
	if len(text) > maxBytes {
		return nil, nil, fmt.Errorf("the file is larger than %d MiB", maxBytes>>20)
	}

	var f File
	err = json.Unmarshal(text, &f)
	switch {
	case f.Format > fileFormat:
		return nil, nil, fmt.Errorf("the file has format %d, and this version reads only format %d", f.Format, fileFormat)
	case err != nil:
		return nil, nil, fmt.Errorf("the file is damaged, or was not written by 'quorumwatch incidents --redact': %w", err)
	case f.Format != fileFormat:
		return nil, nil, errors.New("the file was not written by 'quorumwatch incidents --redact'")
	case len(f.Trace) == 0:
		return &f, nil, nil
	}

	t, err := trace.Decode(bytes.NewReader(f.Trace))
	if err != nil {
		return nil, nil, fmt.Errorf("the trace in the file is damaged: %w", err)
	}
	return &f, t, nil
}
