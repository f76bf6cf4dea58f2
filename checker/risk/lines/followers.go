package lines

import (
	"math/rand/v2"
	"time"
)

// A ring that survives every single stall of a line can still lose its token when a second stall follows at once. On a line
// with much jitter, such pairs cost most of the tokens, and an hour of record may contain none. This file adds them to the trials.

// The recorded pairs count as well, so the trials add only drawnShare of the expected ones. The estimate then has half of the
// pairs' true cost while the record contains none, and one and a half times that cost in the long run. stallError covers both.
const drawnShare = 0.5

// followers are the stalls that can come right after another one. The zero value has none.
type followers struct {
	// chance is the probability that another interruption begins within interruptionApart.
	chance float64

	// lengths has one entry for each interruption of the line. The entry of an interruption that loses packets is zero.
	lengths []time.Duration
}

// followers measures how closely the interruptions follow each other. A pause below interruptionApart merges two interruptions, so the count uses
// slightly longer pauses. A line whose pauses all last 3 s or more gets no followers.
func (s *interruptions) followers() followers {
	const countedSpans = 2 // Each is as long as interruptionApart.

	if len(s.all) < manyInterruptions {
		return followers{}
	}

	f := followers{lengths: make([]time.Duration, len(s.all))}
	shortPauses := 0

	for k, x := range s.all {
		if x.losesNothing() {
			f.lengths[k] = x.depth(s.slot)
		}
		if k > 0 && time.Duration(x.from-s.all[k-1].until)*s.slot < (1+countedSpans)*interruptionApart {
			shortPauses++
		}
	}

	f.chance = float64(shortPauses) / countedSpans / float64(len(s.all)-1)

	return f
}

// draw returns the pause after a stall, and the length of the stall that follows. Both are zero if none follows.
// A longer stall never follows, because its own trials already count its cost.
func (f followers) draw(first time.Duration, rng *rand.Rand) (pause, length time.Duration) {
	if f.chance == 0 || rng.Float64() >= drawnShare*f.chance {
		return 0, 0
	}

	length = f.lengths[rng.IntN(len(f.lengths))]
	if length == 0 || length > first {
		return 0, 0
	}

	return time.Duration(rng.Int64N(int64(interruptionApart))), length
}
