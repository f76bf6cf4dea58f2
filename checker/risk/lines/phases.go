package lines

import (
	"math"
	"slices"
)

// This file divides the record into phases, in each of which the loss is about the same.

// A phase is some blocks in a row.
type phase struct {
	from, until int
	tally
}

const (
	// The loss of a phase is near one of the levels. Each has half the loss of the one before.
	levels   = 16
	topLevel = 0.32

	// A new phase must explain the counts better by phaseEvidence, which is the logarithm of a likelihood ratio.
	phaseEvidence = 5
)

// phasesOf returns the most likely phases of some blocks.
func phasesOf(blocks []tally) (phases []phase) {
	starts := newestPhaseStarts(blocks)

	for until := len(blocks); until > 0; until = starts[until-1] {
		phases = append(phases, phaseOf(blocks, starts[until-1], until))
	}

	slices.Reverse(phases)
	return phases
}

func phaseOf(blocks []tally, from, until int) phase {
	p := phase{from: from, until: until}
	for _, b := range blocks[from:until] {
		p.add(b)
	}
	return p
}

// newestPhaseStarts returns for each block where the newest phase would start if the record ended there (Viterbi's algorithm).
func newestPhaseStarts(blocks []tally) []int {
	// A segmentation is the best explanation so far that ends at one level.
	type segmentation struct {
		likelihood float64
		start      int
	}

	var segmentations [levels]segmentation
	var best segmentation

	starts := make([]int, len(blocks))
	for k, b := range blocks {
		changed := segmentation{best.likelihood - phaseEvidence, k}
		level, logarithm := topLevel, math.Log(topLevel)

		for n, c := range segmentations {
			if changed.likelihood > c.likelihood {
				c = changed
			}
			c.likelihood += b.single*logarithm - b.sent*level

			if n == 0 || c.likelihood > best.likelihood {
				best = c
			}
			segmentations[n] = c
			level, logarithm = level/2, logarithm-math.Ln2
		}
		starts[k] = best.start
	}
	return starts
}

// A peak is a time with far more loss than the times around it.
type peak struct {
	phase
	height float64 // It is the loss of its worst phase.
}

// A peak is peakAbove times as high as the valleys beside it.
const peakAbove = 3

// peaksOf returns the peaks among the phases of some blocks. The newest one may still last.
func peaksOf(blocks []tally, phases []phase) (peaks []peak) {
	for k, top := range phases {
		high := func(n int) bool { return n >= 0 && n < len(phases) && peakAbove*phases[n].ratio() > top.ratio() }

		first, last := k, k
		for high(first-1) && phases[first-1].ratio() < top.ratio() {
			first--
		}
		for high(last+1) && phases[last+1].ratio() <= top.ratio() {
			last++
		}
		if onSlope := high(first-1) || high(last+1); onSlope {
			continue
		}

		// The loss of a single block is a burst.
		if p := phaseOf(blocks, phases[first].from, phases[last].until); p.single >= leastLost && p.until-p.from > 1 {
			peaks = append(peaks, peak{p, top.ratio()})
		}
	}
	return peaks
}
