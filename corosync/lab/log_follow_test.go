//go:build linux

package lab

import (
	"os"
	"path/filepath"
	"testing"
)

// TestLinesAreCurrent: tests compare an agent's words with this log, so it must not be behind the agent.
func TestLinesAreCurrent(t *testing.T) {
	const line, count = "Jan 02 10:00:00.000 [100] a1 corosync notice  [QUORUM] Members[1]: 1\n", 20

	file, err := os.Create(filepath.Join(t.TempDir(), "corosync.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	log := followLog("a1", file.Name())
	for i := range count {
		if _, err := file.WriteString(line); err != nil {
			t.Error(err)
		}
		if got := len(log.Lines(0)); got != i+1 {
			t.Errorf("%d lines were read, and %d written", got, i+1)
		}
	}

	log.close()
	if got := len(log.Lines(0)); got != count {
		t.Errorf("%d lines are left after the end, want %d", got, count)
	}
}
