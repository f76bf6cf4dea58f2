package agent

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// TestHistoryReplaced checks that the replacement of a damaged file is not logged as a failed write.
func TestHistoryReplaced(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, historyFile), []byte("garbage"), 0o600); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	h := historian{agent: New(Config{StateDir: dir, Log: zerolog.New(&log)})}
	defer h.agent.history.Close()
	h.write(time.Now())
	if !strings.Contains(log.String(), "the earlier history is lost") || h.failed {
		t.Errorf("failed: %v, log: %s", h.failed, &log)
	}
}
