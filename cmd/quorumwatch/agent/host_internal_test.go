package agent

import (
	"strings"
	"syscall"
	"testing"

	"github.com/rs/zerolog"
)

// TestClockUnknown checks that an agent which may not ask for the state of the clock says so, once.
func TestClockUnknown(t *testing.T) {
	var log strings.Builder
	h := &hostFacts{host: &Host{ClockUnsynchronized: func() (bool, error) { return false, syscall.EPERM }}, log: zerolog.New(&log)}

	for range 3 {
		if h.clockUnsynchronized() {
			t.Error("an unknown state causes the finding")
		}
	}
	if strings.Count(log.String(), "unknown whether the clock is synchronized") != 1 {
		t.Errorf("the log is %q", log.String())
	}
}
