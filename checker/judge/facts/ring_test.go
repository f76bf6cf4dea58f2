package facts

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestRingBeforeItsMembers: a starting agent may read the ring id before the members. Its first ring must not count as a
// lost token, but the next ring with the same members must.
func TestRingBeforeItsMembers(t *testing.T) {
	var state ringState
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

	for k, reading := range []struct {
		seq     uint64
		members []uint32
		repeats bool
	}{
		{seq: 9},
		{seq: 9, members: []uint32{1, 2, 3}},
		{seq: 13, members: []uint32{1, 2, 3}, repeats: true},
	} {
		now = now.Add(time.Second)
		f := &Facts{}
		f.Now, f.In = now, &checker.Input{Status: corosync.Status{RingID: corosync.RingID{Rep: 1, Seq: reading.seq}}}
		f.Daemon = localDaemon{Fresh: true, Members: reading.members}

		state.followID(f)
		if got := state.Repeats[0].Equal(now); got != reading.repeats {
			t.Errorf("reading %d: repeats is %v, want %v", k+1, got, reading.repeats)
		}
	}
}
