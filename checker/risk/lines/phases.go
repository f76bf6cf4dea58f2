package lines

// This file finds the peaks among the periods of a loss.

// A phase is the blocks of a period.
type phase struct {
	from, until int
	tally
}

func phaseOf(blocks []tally, from, until int) phase {
	p := phase{from: from, until: until}
	for _, b := range blocks[from:until] {
		p.add(b)
	}
	return p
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
