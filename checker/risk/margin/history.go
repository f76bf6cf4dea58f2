package margin

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// history is what happened to the rings in the last day. Older buckets are wider.
type history struct {
	recent  level // one second each; only these can be corrected
	older   [3]level
	settled int64         // all earlier seconds have been moved to older
	tightAt time.Duration // when a ring was last close to losing the token; 0: never
}

// recentFor is the number of seconds in recent.
const recentFor = 60

// level is a ring buffer of buckets of one width.
type level struct {
	width   time.Duration
	buckets []bucket // [index % len]
}

// bucket is what happened to the rings in a period.
type bucket struct {
	index    int64 // start of the period divided by its width; valid if covered > 0 or worst is set
	covered  time.Duration
	gaps     [maxFree]time.Duration // longest gap of each free ring
	losses   [maxFree]uint32
	downs    [maxFree]uint32
	tight    [maxFree]uint32        // number of gaps close to the token timeout
	held     [maxHeld]time.Duration // longest gap of each held ring
	heldSeen int                    // number of held rings
	periods  int                    // separate periods in which free rings came close to the token timeout or exceeded it
	worst    worst
	reported reported
}

// worst is the longest gap of any ring.
type worst struct {
	gap time.Duration
	at  time.Duration // its end, in the time of the history
	hop
}

// reported is what the local Corosync reported about its token.
type reported struct {
	losses, warnings int
	gap              time.Duration // longest time without the token
}

func newHistory() history {
	mk := func(width time.Duration, n int) level { return level{width, make([]bucket, n+1)} }
	return history{recent: mk(time.Second, recentFor), older: [3]level{mk(30*time.Second, 20), mk(5*time.Minute, 12), mk(time.Hour, 24)}}
}

// at returns the bucket of the current second, and moves seconds that are a minute old to the wider buckets.
func (h *history) at(t time.Duration) *bucket {
	second := int64(t / time.Second)
	end := min(second-recentFor, h.settled+recentFor+1) // after a long pause there are no more than these
	for ; h.settled < end; h.settled++ {
		b := &h.recent.buckets[h.settled%int64(len(h.recent.buckets))]
		if b.index != h.settled {
			continue
		}
		for i := range h.older {
			h.older[i].at(time.Duration(h.settled) * time.Second).merge(b)
		}
		*b = bucket{index: -1}
	}
	h.settled = max(h.settled, second-recentFor)
	return h.recent.at(t)
}

// at returns the bucket of an instant. It is emptied if it is from an earlier round.
func (l *level) at(t time.Duration) *bucket {
	index := int64(t / l.width)
	b := &l.buckets[index%int64(len(l.buckets))]
	if b.index != index {
		*b = bucket{index: index}
	}
	return b
}

// merge adds another bucket.
func (b *bucket) merge(o *bucket) {
	b.covered += o.covered
	for i := range b.gaps {
		b.gaps[i] = max(b.gaps[i], o.gaps[i])
		b.losses[i] += o.losses[i]
		b.downs[i] += o.downs[i]
		b.tight[i] += o.tight[i]
	}
	for i := range b.held {
		b.held[i] = max(b.held[i], o.held[i])
	}
	b.heldSeen = max(b.heldSeen, o.heldSeen)
	b.periods += o.periods
	if o.worst.gap > b.worst.gap {
		b.worst = o.worst
	}
	b.reported.losses += o.reported.losses
	b.reported.warnings += o.reported.warnings
	b.reported.gap = max(b.reported.gap, o.reported.gap)
}

// sum returns what happened in the period of the given length that ends at t.
func (h *history) sum(length, t time.Duration) (sum bucket) {
	h.recent.add(&sum, t, min(int(length/time.Second), recentFor+1))
	for i := range h.older {
		if l := &h.older[i]; length == l.width*time.Duration(len(l.buckets)-1) {
			l.add(&sum, t, len(l.buckets))
		}
	}
	return sum
}

// add merges the last n buckets before an instant into sum.
func (l *level) add(sum *bucket, t time.Duration, n int) {
	index := int64(t / l.width)
	for i := range l.buckets {
		if b := &l.buckets[i]; b.index > index-int64(n) && b.index <= index {
			sum.merge(b)
		}
	}
}

// median returns the longest gap of the median ring: of the held rings, or of the free ones if there are no held ones yet.
func (b *bucket) median(free int) time.Duration {
	gaps := b.gaps[:free]
	if b.heldSeen > 0 {
		gaps = b.held[:b.heldSeen]
	}
	if len(gaps) == 0 {
		return 0
	}

	var buffer [max(maxFree, maxHeld)]time.Duration
	sorted := append(buffer[:0], gaps...)
	slices.Sort(sorted)

	return sorted[len(sorted)/2]
}

// note stores a gap if it is the worst. offset is from the time of the trace to the time of the history.
func (b *bucket) note(r *ring, g totem.Gap, offset time.Duration) {
	if g.Length > b.worst.gap {
		b.worst = worst{g.Length, offset + r.begin + g.End, r.cause(g)}
	}
}

// countPeriod counts a new period of trouble if the last one has been over for long enough.
func (h *history) countPeriod(b *bucket, now, apart time.Duration) {
	if h.tightAt == 0 || now-h.tightAt > apart {
		b.periods++
	}
	h.tightAt = now
}

// discardSince deletes the results of the rings after since from the recent buckets. Corosync's own reports stay.
func (h *history) discardSince(since time.Duration) {
	for i := range h.recent.buckets {
		if b := &h.recent.buckets[i]; time.Duration(b.index+1)*time.Second > since {
			*b = bucket{index: b.index, reported: b.reported}
		}
	}
}

// correct gives a held ring the gaps of another one in the recent buckets after since. Without another ring the gaps are capped at limit.
func (h *history) correct(ring, other int, since, limit time.Duration) {
	for i := range h.recent.buckets {
		b := &h.recent.buckets[i]
		switch {
		case time.Duration(b.index+1)*time.Second <= since:
		case other >= 0:
			b.held[ring] = b.held[other]
		default:
			b.held[ring] = min(b.held[ring], limit)
		}
	}
}

// trend compares the last two periods of five minutes with the hour before. It returns nil if there is less than half an hour to compare with. The
// better one of the two counts, so that a single event is not a trend. The margin is falling if it has halved and is below one half.
func (h *history) trend(now time.Duration, free int, token time.Duration) *Trend {
	hour := &h.older[1]
	index := int64(now / hour.width)
	var before []time.Duration
	newest := time.Duration(-1)
	for i := range hour.buckets {
		b := &hour.buckets[i]
		if b.covered < hour.width/2 || b.index >= index || b.index < index-12 {
			continue
		}
		gap := b.median(free)
		if b.index < index-2 {
			before = append(before, gap)
		} else if newest < 0 || gap < newest {
			newest = gap
		}
	}
	if len(before) < 6 || newest < 0 || token <= 0 {
		return nil
	}
	slices.Sort(before)
	usual := before[len(before)/2]
	return &Trend{
		Before: left(usual, token), Now: left(newest, token), GapBefore: usual, GapNow: newest,
		Falling: float64(token-newest) <= float64(token-usual)/2 && newest >= token/2,
	}
}
