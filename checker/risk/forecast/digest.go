package forecast

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Digest is the part of a record that Fit needs: which packets of each path were lost or unknown, and how long the others took. Only losses and gaps
// take space, so it reaches back for a day, further than the record itself.
type Digest struct {
	start       time.Time
	slot        time.Duration
	first, next int // slots of the record that were added
	paths       map[trace.Path]*pathDigest
}

// pathDigest is the digest of one path.
type pathDigest struct {
	deliveries trace.Series // without delays
	delays     delays
}

// Limits of a Digest. The oldest stretches are dropped. That loses little, because trouble shows its pattern within minutes.
const (
	digestAge = 24 * time.Hour
	digestAll = 600_000 // stretches of all paths, with those of packets that arrived
	digestMax = 8192    // of one path
	digestMin = 512     // of one path, however many there are
)

// NewDigest returns an empty digest.
func NewDigest() *Digest { return &Digest{} }

// Add adds what is new in the record, before slot until. A record with another Start or Slot replaces the present one. Add does not keep the
// record.
func (d *Digest) Add(t *trace.Trace, until int) {
	if !d.start.Equal(t.Start) || d.slot != t.Slot {
		*d = Digest{start: t.Start, slot: t.Slot, paths: map[trace.Path]*pathDigest{}}
		d.first, _ = t.Span()
		d.next = d.first
	}
	if until <= d.next {
		return
	}
	for path, s := range t.Paths {
		p, known := d.paths[path]
		if !known {
			p = &pathDigest{}
			d.paths[path] = p
		}
		p.deliveries.AppendTo(d.next, trace.Sample{}) // it may have been missing for a while
		if !known {
			p.deliveries.Forget(d.next)
		}
		for v := range s.Between(d.next, until) {
			if v.State == trace.Arrived {
				p.delays.add(v.Delay, v.Until-v.From)
			}
			p.deliveries.AppendTo(v.Until, trace.Sample{State: v.State})
		}
		for most := max(digestMin, min(digestMax, digestAll/len(d.paths))); p.deliveries.Runs() > most; {
			first := p.deliveries.First()
			p.deliveries.Forget(first + 1 + (until-first)/8)
		}
	}
	d.next = until
	d.first = max(d.first, until-int(digestAge/d.slot))
	for path, p := range d.paths {
		if p.deliveries.Forget(d.first); p.deliveries.First() == p.deliveries.Next() {
			delete(d.paths, path)
		}
	}
}

// delays is a histogram of one-way delays, with eight buckets per octave. Old delays fade: the last hour or two count.
type delays struct {
	counts [24 * perOctave]float32 // up to 16 s
	total  float64
	most   time.Duration
	limit  time.Duration // slower packets are in a queue: twice the median plus 1 ms
	renew  float64       // total at which limit is computed again
	above  bool          // the newest packet was slow
	slow   float64
	queues float64 // number of queues: slow packets in a row
}

const perOctave = 8

func (h *delays) add(d time.Duration, n int) {
	const memory = 1 << 17 // packets: an hour and three quarters at 20/s
	if h.total+float64(n) > memory {
		for i := range h.counts {
			h.counts[i] /= 2
		}
		h.total, h.slow, h.queues, h.renew = h.total/2, h.slow/2, h.queues/2, 0
		h.most = h.quantile(1 - 1/h.total)
		n = min(n, memory/2)
	}
	bucket := 0
	if us := float64(d) / float64(time.Microsecond); us > 1 {
		bucket = min(int(math.Log2(us)*perOctave), len(h.counts)-1)
	}
	h.counts[bucket] += float32(n)
	h.total += float64(n)
	h.most = max(h.most, d)
	if h.total >= h.renew {
		h.limit, h.renew = 2*h.quantile(0.5)+time.Millisecond, 2*h.total
	}
	slow := d > h.limit
	if slow {
		h.slow += float64(n)
		if !h.above {
			h.queues++
		}
	}
	h.above = slow
}

// quantile returns the delay that a share q of the packets does not exceed, rounded to the middle of a bucket.
func (h *delays) quantile(q float64) time.Duration {
	sum := 0.0
	for i, n := range h.counts {
		if sum += float64(n); sum >= q*h.total && n > 0 {
			return time.Duration(math.Exp2((float64(i)+0.5)/perOctave) * float64(time.Microsecond))
		}
	}
	return h.most
}

// delay returns the delay of a path with one packet per slot. A queue may have been shorter than the slot.
func (h *delays) delay(slot time.Duration) model.Delay {
	if h.total == 0 {
		return model.Delay{}
	}
	out := model.Delay{Usual: min(h.quantile(0.5), h.most), P99: min(h.quantile(0.99), h.most), P999: min(h.quantile(0.999), h.most), Max: h.most}
	if h.queues > 0 {
		out.Step = time.Duration(h.slow / h.queues * float64(max(slot/2, totem.JitterStep)))
	}
	return out
}
