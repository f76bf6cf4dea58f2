package pvesim

import (
	"slices"
	"time"
)

// A write to /etc/pve is a message, and returns when the ring has delivered it (pmxcfs, dfsm.c, dfsm_send_message_sync).
const (
	// fileMessages replace a file: create, write and rename (pve-common, file_set_contents). A lock takes one.
	fileMessages = 3

	// syncMessages follow each other when the members change: the start, the states, and the end of the updates
	// (dfsm_cpg_confchg_callback). A new ring of the same members needs none.
	syncMessages = 3
)

// writes is what a node's ring does to its writes.
type writes struct {
	delivered time.Time // pmxcfs has handled the node's messages from before then

	members []uint32
	joins   int
	sync    messages
}

// messages are sent one after the other, each when the last has been delivered.
type messages struct {
	left int
	sent time.Time // of the first that is left
}

// advance notes what has been delivered, and reports whether any message is left.
func (m *messages) advance(delivered, now time.Time) bool {
	if m.left > 0 && !delivered.Before(m.sent) {
		m.left, m.sent = m.left-1, now
	}
	return m.left > 0
}

// follow notes what the ring has delivered.
func (w *writes) follow(ring Ring, now time.Time) {
	if w.members != nil && len(ring.Members) > 1 && (ring.Joins != w.joins || !slices.Equal(ring.Members, w.members)) {
		w.sync = messages{syncMessages, now}
	}
	w.members, w.joins = ring.Members, ring.Joins

	if !w.sync.advance(ring.Delivered, now) {
		w.delivered = ring.Delivered
	}
}

// awaits reports whether a node still waits for some of these messages. Without quorum a write fails at once.
func (n *node) awaits(m *messages, now time.Time) bool {
	if n.writes.delivered.IsZero() || n.write() == fails {
		m.left = 0
	}
	return m.advance(n.writes.delivered, now)
}
