package redact

import "testing"

// TestOwnVersion: a redacted report keeps the version of quorumwatch, however the program was built.
func TestOwnVersion(t *testing.T) {
	for _, version := range []string{"v0.9.0", "v0.8.0+1799578848.a34aea43b6c3", "v0.0.0-20270110110048-a34aea43b6c3+dirty", "(devel)"} {
		if got := New().Fixed(version); got != version {
			t.Errorf("%s becomes %s", version, got)
		}
	}
}
