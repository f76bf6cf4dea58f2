package main

import (
	"bytes"
	"errors"
	"io/fs"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// TestLogOnTerminal: foreign text in a log line has no effect on a terminal, and does not start a second line.
func TestLogOnTerminal(t *testing.T) {
	var out bytes.Buffer
	log := newLogger(&process{err: &out}, config.Log{Format: config.FormatConsole, Level: zerolog.InfoLevel})
	log.Error().Err(errors.New("answer \x1b]0;owned\a")).Str("name", "b1\x1b[2J").Msg("b1\x1b[2J is out of reach\nCRITICAL forged")
	if s := out.String(); strings.Contains(s, "\x1b[2J") || strings.Contains(s, "\x1b]") || strings.Count(s, "\n") != 1 || !strings.Contains(s, "forged") {
		t.Errorf("%q", s)
	}
}

func TestNoWarningWithoutLandlock(t *testing.T) {
	for err, warns := range map[error]bool{nil: false, host.ErrNoLandlock: false, fs.ErrPermission: true} {
		var out strings.Builder
		logConfinement(zerolog.New(&out).Level(zerolog.InfoLevel), err)

		if (out.Len() > 0) != warns {
			t.Errorf("%v: the log is %q", err, &out)
		}
	}
}
