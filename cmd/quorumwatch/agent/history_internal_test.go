package agent

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
)

// TestHistoryReplaced checks that the replacement of a damaged file is not logged as a failed write.
func TestHistoryReplaced(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, HistoryFile), []byte("garbage"), 0o600); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	a := New(Config{StateDir: dir})
	h := historian{history: a.history, state: a.state, log: zerolog.New(&log)}
	defer h.history.Close()
	h.readClocks()
	h.write()
	if !strings.Contains(log.String(), "the earlier history is lost") || h.failed {
		t.Errorf("failed: %v, log: %s", h.failed, &log)
	}
}

// TestHistoryTokenLosses checks which values of Corosync's counter are new token losses.
func TestHistoryTokenLosses(t *testing.T) {
	const unknown = -1
	for _, c := range []struct {
		name    string
		counter []int
		want    uint64
	}{
		{"first loss of the daemon", []int{0, 1}, 1},
		{"losses before the agent started", []int{unknown, 5, 6}, 1},
		{"daemon does not answer for a while", []int{5, unknown, 6}, 1},
		{"daemon restarts", []int{5, unknown, 0, 2}, 2},
	} {
		var h historian
		for _, n := range c.counter {
			r := checker.Report{At: time.Unix(1e9, 0)}
			if n != unknown {
				r.Corosync = checker.Corosync{TokenLost: uint64(n), TokenAge: new(checker.Seconds)}
			}
			h.note(&r)
		}
		if h.ring.TokenLosses != c.want {
			t.Errorf("%s: %d losses, want %d", c.name, h.ring.TokenLosses, c.want)
		}
	}
}
