package tier

import (
	"os"
	"path/filepath"
	"testing"
)

// Needs skips a test unless a program of .ci/deps is installed. In CI it fails the test. The path may be a pattern.
func Needs(t testing.TB, program string) {
	t.Helper()
	if found, _ := filepath.Glob(program); len(found) > 0 {
		return
	}

	if os.Getenv("CI") == "true" {
		t.Fatalf("CI=true, so %s must be installed", program)
	}
	t.Skipf("needs %s: as root on Debian, 'make deps' installs it", program)
}
