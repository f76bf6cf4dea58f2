package agent

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/host"
)

// TestNearlyFull: on ZFS, the size is only what the root file system holds, and what is left in the pool.
func TestNearlyFull(t *testing.T) {
	const gib = 1 << 30

	for _, test := range []struct {
		size, free uint64
		pooled     bool
		low        bool
	}{
		{size: 100 * gib, free: gib, low: true},
		{size: 100 * gib, free: 3 * gib},
		{size: 4 * gib, free: gib},
		{size: 4 * gib, free: gib, pooled: true, low: true},
		{size: 6 * gib, free: 3 * gib, pooled: true},
	} {
		got := diskOf(host.Space{Size: test.size, Free: test.free, ForRoot: test.free, Pooled: test.pooled})
		if (got.Fault == checker.DiskLow) != test.low {
			t.Errorf("%+v: %+v", test, got)
		}
	}
}
