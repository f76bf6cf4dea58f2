package probe

import (
	"math"
	"sync"
	"time"
)

// window records which sequence numbers were received (as RFC 4303 section 3.4.3 does).
type window struct {
	begun bool
	top   uint32
	bits  [windowBits / 64]uint64
}

// windowBits is how far a request may be behind the newest one, in sequence numbers.
const windowBits = 1024

// verdict is a window's result for a sequence number.
type verdict uint8

const (
	fresh verdict = iota
	seen
	old
)

// accept checks a sequence number and records it if it is new.
func (w *window) accept(seq uint32) verdict {
	if !w.begun {
		*w = window{begun: true, top: seq}
		for i := range w.bits { // packets older than the first one received may be recordings
			w.bits[i] = math.MaxUint64
		}
		w.clear(seq)
	}
	switch ahead := int32(seq - w.top); {
	case ahead > 0:
		for i := range min(uint32(ahead), windowBits) {
			w.clear(seq - i)
		}
		w.top = seq
	case ahead <= -windowBits:
		return old
	case w.has(seq):
		return seen
	}
	w.bits[seq/64%(windowBits/64)] |= 1 << (seq % 64)
	return fresh
}

func (w *window) has(seq uint32) bool { return w.bits[seq/64%(windowBits/64)]>>(seq%64)&1 == 1 }

func (w *window) clear(seq uint32) { w.bits[seq/64%(windowBits/64)] &^= 1 << (seq % 64) }

// bucket is a token bucket with a capacity of one second.
type bucket struct {
	rate   float64 // tokens per second
	tokens float64
	at     time.Time
}

// take removes a token and reports whether there was one.
func (b *bucket) take(now time.Time) bool {
	if b.at.IsZero() {
		b.tokens = b.rate
	} else {
		b.tokens = min(b.tokens+max(now.Sub(b.at).Seconds(), 0)*b.rate, max(b.rate, 1))
	}
	b.at = now
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}

// lockedBucket is a bucket that is safe for concurrent use.
type lockedBucket struct {
	mu     sync.Mutex
	bucket bucket
}

func (b *lockedBucket) take(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bucket.take(now)
}
