package agent_test

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain lets the garbage collector run seldom: simulated clusters make much garbage, and keep little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	os.Exit(m.Run())
}
