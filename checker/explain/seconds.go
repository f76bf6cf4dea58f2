package explain

import (
	"maps"
	"math/bits"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/instants"
)

// seconds is the set of the seconds in which a node logged anything. It shows where a log pauses, in whatever order the
// lines came.
type seconds struct {
	blocks map[int64]*block
	first  int64 // older blocks were dropped
}

const (
	blockLength = 4096  // seconds
	maxBlocks   = 16384 // of all nodes: two years of one node, in 11 MiB
)

type block struct {
	bits [blockLength / 64]uint64

	// exact has some times next to a pause, with their fractions of a second, counted from the beginning of the block.
	exact []time.Duration
}

// bootPause is the shortest pause between the last line of a boot and the first of the next.
const bootPause = 10 * time.Second

// add adds the time of a line, given that of the line above it. The set keeps at most limit blocks.
func (s *seconds) add(at, above time.Time, limit int) {
	const maxExact = 16

	number := at.Unix() / blockLength
	if number < s.first || at.Unix() == above.Unix() {
		return
	}
	b := s.blocks[number]
	if b == nil {
		if len(s.blocks) >= limit {
			s.dropOlderHalf()
		}
		b = &block{}
		s.blocks[number] = b
	}
	second := at.Unix() % blockLength
	b.bits[second/64] |= 1 << (second % 64)

	if earlier := instants.Earlier(at, above); earlier.Nanosecond() != 0 && at.Sub(above).Abs() >= bootPause {
		if b := s.blocks[earlier.Unix()/blockLength]; b != nil {
			if len(b.exact) == maxExact {
				b.exact = slices.Delete(b.exact, 0, 1)
			}
			b.exact = append(b.exact, time.Duration(earlier.Unix()%blockLength)*time.Second+time.Duration(earlier.Nanosecond()))
		}
	}
}

func (s *seconds) dropOlderHalf() {
	numbers := slices.Sorted(maps.Keys(s.blocks))
	s.first = numbers[len(numbers)/2]
	maps.DeleteFunc(s.blocks, func(number int64, _ *block) bool { return number < s.first })
}

// before returns the time of the last line in a second before that of t, or zero.
func (s *seconds) before(t time.Time) time.Time {
	own := t.Unix() / blockLength
	if at := s.lastIn(own, t.Unix()%blockLength); !at.IsZero() {
		return at
	}

	previous := int64(-1)
	for number := range s.blocks {
		if number < own {
			previous = max(previous, number)
		}
	}
	return s.lastIn(previous, blockLength)
}

// lastIn returns the time of the last line in the first seconds of a block, or zero.
func (s *seconds) lastIn(number, length int64) time.Time {
	b := s.blocks[number]
	for i := (length - 1) / 64; b != nil && length > 0 && i >= 0; i-- {
		word := b.bits[i]
		if used := length - i*64; used < 64 {
			word &= 1<<used - 1
		}
		if word == 0 {
			continue
		}

		at := time.Unix(number*blockLength+i*64+int64(bits.Len64(word))-1, 0)
		for _, offset := range b.exact {
			if exact := time.Unix(number*blockLength, 0).Add(offset); exact.Unix() == at.Unix() {
				at = instants.Later(at, exact)
			}
		}
		return at
	}
	return time.Time{}
}
