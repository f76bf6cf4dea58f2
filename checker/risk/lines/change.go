package lines

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
)

// This file finds the moment at which the loss of a link last changed.

// lastChange returns the block since which the loss has been the same.
func lastChange(blocks []tally) (since int) {
	for {
		at := clearestChange(blocks[since:])
		if at == 0 || cameBefore(blocks[since:], at) && !beginsOccurrence(blocks[since:], at) {
			return since
		}
		since += at
	}
}

const (
	// Loss has changed if it differs by changeBy, and if that explains the counts better by changeEvidence, which is the
	// logarithm of a likelihood ratio. Chance gives that much about once in a hundred hours.
	changeBy       = 1.5
	changeEvidence = 12
)

// clearestChange returns the block at which the loss has changed most clearly, or 0 if it has not.
func clearestChange(blocks []tally) (at int) {
	var before, after series
	for _, b := range blocks {
		after.add(b, 1)
	}
	if after.lost < leastLost {
		return 0
	}

	whole, most, together := after.likelihood(), float64(changeEvidence), clumping(blocks)
	for k, b := range blocks {
		differs := before.ratio() >= changeBy*after.ratio() || after.ratio() >= changeBy*before.ratio()
		if differs && before.blocks > 1 && after.blocks > 1 {
			evidence := (before.likelihood() + after.likelihood() - whole) / together
			if evidence > most {
				at, most = k, evidence
			}
		}

		before.add(b, 1)
		after.add(b, -1)
	}
	return at
}

// cameBefore reports whether the loss from a block on has grown only as it did several times before. Real lines lose
// their packets in bad half minutes.
func cameBefore(blocks []tally, at int) bool {
	const several = 3

	before, after, width := sumOf(blocks[:at]), sumOf(blocks[at:]), len(blocks)-at
	if after.ratio() <= before.ratio() {
		return false
	}

	// A time is as bad if its loss is nearer to the new one than to the usual one.
	asBad := max((before.ratio()+after.ratio())/2, after.ratio()/changeBy)

	times, window := 0, series{}
	for from, k := 0, 0; k < at; k++ {
		if window.add(blocks[k], 1); k-from >= width {
			window.add(blocks[from], -1)
			from++
		}
		if k-from+1 == width && window.ratio() >= asBad {
			times, window, from = times+1, series{}, k+1
		}
	}
	return times >= several
}

// beginsOccurrence reports whether loss returns at a block after two calm minutes, and has lasted long enough before to be judged by
// itself. The mean of such occurrences and their pauses would cost far fewer tokens than the occurrences do.
func beginsOccurrence(blocks []tally, at int) bool {
	const (
		minute           = int(time.Minute / block)
		occurrenceBlocks = int(onset.Steady / block)
		blurred          = 5 // The loss may have begun that many blocks before its clearest change.
	)

	mean := sumOf(blocks[:at])
	calmUntil := func(end int) bool {
		pause := sumOf(blocks[end-minute : end])
		return changeBy*pause.ratio() < mean.ratio()
	}
	if at < 2*minute || !calmUntil(at-blurred) || !calmUntil(at-minute) {
		return false
	}

	isBad := func(b tally) bool { return b.single > changeBy*mean.ratio()*b.sent }

	bad := 0
	for k, b := range blocks[:at] {
		if isBad(b) {
			bad++
		}
		if k >= occurrenceBlocks && isBad(blocks[k-occurrenceBlocks]) {
			bad--
		}
		if 3*bad >= 2*occurrenceBlocks {
			return true
		}
	}
	return false
}

// series is a sum of blocks.
type series struct{ blocks, sent, lost float64 }

func sumOf(blocks []tally) (s series) {
	for _, b := range blocks {
		s.add(b, 1)
	}
	return s
}

func (s *series) add(b tally, sign float64) {
	if b.sent > 0 {
		s.blocks += sign
		s.sent += sign * b.sent
		s.lost += sign * b.single
	}
}

func (s *series) ratio() float64 { return s.lost / max(s.sent, 1) }

// likelihood is the logarithm of the likelihood of the losses, if they are independent, apart from a constant.
func (s *series) likelihood() float64 {
	if s.lost <= 0 {
		return 0
	}
	return s.lost * math.Log(s.ratio())
}

// clumping is about the number of packets that are lost together. They are that much less evidence. It compares each block
// with the next, and leaves the greatest step out, so that a change of the loss does not count as a clump.
func clumping(blocks []tally) float64 {
	var lost, squares, greatest, before float64
	for _, b := range blocks {
		square := (b.single - before) * (b.single - before)

		lost += b.single
		squares += square
		greatest = max(greatest, square)
		before = b.single
	}
	return max(1, (squares-greatest)/(2*max(lost, 1)))
}
