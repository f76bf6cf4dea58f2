package top

import (
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// slowTerminal counts frames, and takes longer than the refresh interval for each.
type slowTerminal struct{ frames int }

func (s *slowTerminal) Write(text []byte) (int, error) {
	s.frames += strings.Count(string(text), home)
	time.Sleep(2 * refresh)
	return len(text), nil
}

// TestKeysOnSlowTerminal: a key that waits comes before the next refresh.
func TestKeysOnSlowTerminal(t *testing.T) {
	const keys = "pmpmpmpmpmpmq"
	r := readReport(t, "healthy")

	synctest.Test(t, func(t *testing.T) {
		out := &slowTerminal{}
		source := Source{Report: func() *checker.Report { return r }}
		terminal := Terminal{Keys: iotest.OneByteReader(strings.NewReader(keys)), Out: out, Size: func() (int, int) { return 100, 40 }}

		if err := Run(t.Context(), source, terminal); err != nil {
			t.Fatal(err)
		}
		if out.frames != len(keys) {
			t.Errorf("drew %d frames for %d keys", out.frames, len(keys))
		}
	})
}
