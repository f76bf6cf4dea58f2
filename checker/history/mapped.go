package history

import (
	"sync"
	"time"

	"go.etcd.io/bbolt"
)

// maxMapped is the number of slots that may be read before the pages of the file are given back. In a cluster of 32 nodes
// with three links a slot takes about 100 KB, and the file 100 MB.
const maxMapped = 160

// mapped limits how much of the file stays in this process. Mapping a page again takes time, so a reader of many series
// is fastest if it reads all of them for a few days, and then goes on to the next days.
type mapped struct {
	mu    sync.Mutex
	slots map[place]bool
}

// place is where the values of all series for one time are.
type place struct {
	bucket string
	slot   slot
}

// note notes that a transaction has read a value.
func (m *mapped) note(tx *bbolt.Tx, t tier, begin time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.slots == nil {
		m.slots = map[place]bool{}
	}
	m.slots[place{t.bucket, t.slotOf(begin)}] = true

	if len(m.slots) > maxMapped {
		release(tx.DB().Info().Data, tx.Size())
		clear(m.slots)
	}
}
