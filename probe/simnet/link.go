package simnet

import (
	"cmp"
	"math/rand/v2"
	"time"
)

// Link is the behaviour of one direction between two addresses. The zero Link is perfect. Ratios are in [0,1].
type Link struct {
	Delay     time.Duration
	Jitter    time.Duration // added to Delay, uniform in [0,Jitter), without reordering
	Loss      float64       // independent loss
	Bursts    Bursts        // loss in bursts, in addition
	Down      bool          // loses everything, without an error
	Duplicate float64       // ratio of datagrams that arrive twice
	Reorder   float64       // ratio that arrives ReorderBy late and is overtaken
	ReorderBy time.Duration // default 2 ms
	Corrupt   float64       // ratio that arrives with a bit flipped
	MTU       int           // IP bytes; larger datagrams are lost (0: no limit)
	BlackHole bool          // no error is returned for datagrams above the MTU
	Large     time.Duration // additional delay of datagrams of more than 1000 bytes, which others overtake

	// Queue is how long datagrams wait in the sender's own port, before Delay. They leave it in order.
	Queue time.Duration

	// Overflow is the ratio of datagrams for which that queue has no room. WriteBatch refuses them with ENOBUFS.
	Overflow float64

	// Flow selects by source and destination port the datagrams to which Loss, Bursts and Down apply, as if the others took another of several equal-cost
	// paths; nil: all.
	Flow func(from, to uint16) bool
}

// ForFlow returns what the link does to the small datagrams between two ports. The result has only Delay, Jitter, Loss and Down.
func (l Link) ForFlow(from, to uint16) Link {
	if l.Flow != nil && !l.Flow(from, to) {
		l.Loss, l.Down = 0, false
	}
	return Link{Delay: l.Queue + l.Delay, Jitter: l.Jitter, Loss: l.Loss + l.Overflow, Down: l.Down}
}

// Bursts is a Gilbert-Elliott loss process: a link is good or bad, and can change state with each datagram.
type Bursts struct {
	Enter float64 // probability of changing from good to bad
	Leave float64 // probability of changing from bad to good
	Loss  float64 // loss ratio in the bad state
}

// fate is what happens to one datagram.
type fate struct {
	refused bool      // The sender's queue has no room for it.
	left    time.Time // when it leaves that queue
	lost    bool
	tooLong bool // lost because of the MTU, and reported to the sender
	at      [2]time.Time
	copies  int
	flip    int // bit to flip, -1 for none
}

// pipe is the state of one direction between two addresses.
type pipe struct {
	link   Link
	script func(since time.Duration) Link
	seed   uint64
	bad    bool
	last   time.Time // newest arrival, to keep the order
	left   time.Time // newest departure from the sender's queue, for the same

	// These are the datagrams of the newest instant.
	sentAt time.Duration
	sent   []datagram
}

// datagram has what distinguishes the datagrams of one instant in a pipe.
type datagram struct{ from, to, size uint16 }

// chance returns the random numbers of one datagram. They depend on its time, ports and size, and not on the datagrams
// before it. So a sender that adds a packet, or sends two in another order, loses the same ones as before.
func (p *pipe) chance(since time.Duration, d datagram) rand.PCG {
	if since != p.sentAt {
		p.sentAt, p.sent = since, p.sent[:0]
	}

	var equal uint64
	for _, earlier := range p.sent {
		if earlier == d {
			equal++
		}
	}
	p.sent = append(p.sent, d)

	// The streams of similar seeds are related, so each part of the seed is scrambled by a generator of its own.
	scrambled := func(n uint64) uint64 { return rand.NewPCG(p.seed, n).Uint64() }
	return *rand.NewPCG(scrambled(uint64(since)), scrambled(uint64(d.from)<<48|uint64(d.to)<<32|uint64(d.size)<<16|equal))
}

// rules returns the Link in effect at a time since New.
func (p *pipe) rules(since time.Duration) Link {
	if p.script != nil {
		return p.script(since)
	}
	return p.link
}

// judge decides what happens to a datagram of size bytes (with IP and UDP headers) that is sent now between two ports. It draws the same
// number of random values for every datagram, so that changing one setting does not change the outcome of the others.
func (p *pipe) judge(now time.Time, since time.Duration, size int, from, to uint16) fate {
	l := p.rules(since)
	if l.Flow != nil && !l.Flow(from, to) {
		l.Loss, l.Bursts, l.Down = 0, Bursts{}, false
	}
	random := p.chance(since, datagram{from, to, uint16(size)})
	var draw [8]float64
	for i := range draw {
		draw[i] = float64(random.Uint64()>>11) / (1 << 53)
	}
	if p.bad {
		p.bad = draw[0] >= l.Bursts.Leave
	} else {
		p.bad = draw[0] < l.Bursts.Enter
	}
	if draw[1] >= 1-l.Overflow { // Loss takes the draws from the other end of the range.
		return fate{refused: true}
	}
	if left := now.Add(l.Queue); left.After(p.left) {
		p.left = left
	}

	f := fate{left: p.left, flip: -1, copies: 1}
	switch {
	case l.Down, draw[1] < l.Loss, p.bad && draw[2] < l.Bursts.Loss:
		f.lost = true
		return f
	case l.MTU > 0 && size > l.MTU:
		f.lost, f.tooLong = true, !l.BlackHole
		return f
	}
	at := f.left.Add(l.Delay + time.Duration(draw[3]*float64(l.Jitter)))
	if draw[4] < l.Reorder {
		at = at.Add(cmp.Or(l.ReorderBy, 2*time.Millisecond))
	} else {
		if at.Before(p.last) {
			at = p.last
		}
		p.last = at
	}
	if size > 1000 {
		at = at.Add(l.Large)
	}
	f.at[0] = at
	if draw[5] < l.Duplicate {
		f.copies, f.at[1] = 2, at
	}
	if draw[6] < l.Corrupt {
		f.flip = int(draw[7] * float64(8*max(size-28, 1)))
	}
	return f
}
