package lines

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// The loss of a shared line follows its load. Each rise would count as a new fault, and each fall as a repair. After a few
// peaks, this file counts all of that as one property. Its peaks cost far more tokens than its mean loss would.

// unevenLoss is loss that keeps rising and falling on the same paths.
type unevenLoss struct {
	blocks []tally // They are the sums of all losing paths.
	phases []phase // They begin with the first peak.
	peaks  []peak
}

const (
	leastPeaks = 3

	// A peak is an event of its own if it exceeds the others by this factor.
	exceedsBy = 3
)

// unevenLoss returns the uneven loss of some paths, or nil. links has their blocks from the beginning of the record.
func (c counter) unevenLoss(paths []trace.Path, links map[int][]tally, width int) *unevenLoss {
	u := &unevenLoss{blocks: sumOfLinks(links)}
	u.phases = c.phasesOf(paths[0], u.blocks, width)
	u.peaks = peaksOf(u.blocks, u.phases)
	if len(u.peaks) < leastPeaks {
		return nil
	}

	all, byPath := u.phases, c.countPhases(paths, u.phases, width)

	for ; len(u.peaks) >= leastPeaks; u.peaks = u.peaks[1:] {
		first := slices.IndexFunc(all, func(p phase) bool { return p.from == u.peaks[0].from })
		u.phases = all[first:]

		if u.beginsWithStray() || u.hasEvent() || !atOnePlace(byPath, first) {
			continue
		}
		if u.hasEnded() || u.hasGrown() || u.tooHeavy() {
			return nil
		}
		return u
	}
	return nil
}

// sumOfLinks adds up the blocks of the links that lose packets.
func sumOfLinks(links map[int][]tally) (sum []tally) {
	for _, blocks := range links {
		if sumOf(blocks).single < leastLost {
			continue
		}
		if sum == nil {
			sum = make([]tally, len(blocks))
		}
		for k, b := range blocks {
			sum[k].add(b)
		}
	}
	return sum
}

// countPhases returns the packets of each path in each phase.
func (c counter) countPhases(paths []trace.Path, phases []phase, width int) [][]tally {
	first, _ := c.record.Span()
	own := make([]tally, phases[len(phases)-1].until)

	byPath := make([][]tally, len(paths))
	for k, path := range paths {
		clear(own)
		c.addBlocks(own, path, first, width)

		for _, p := range phases {
			byPath[k] = append(byPath[k], phaseOf(own, p.from, p.until).tally)
		}
	}
	return byPath
}

// atOnePlace reports whether each path has had about its usual share of the lost packets, in each phase from one on.
func atOnePlace(byPath [][]tally, first int) bool {
	usual := make([]float64, len(byPath))
	for k, phases := range byPath {
		sum := sumOf(phases[first:])
		usual[k] = sum.single / max(sum.sent, 1)
	}

	for n := first; n < len(byPath[0]); n++ {
		var lost, expected float64
		for k, phases := range byPath {
			lost += phases[n].single
			expected += usual[k] * phases[n].sent
		}

		for k, phases := range byPath {
			if lost > 0 && farApart(phases[n].single, usual[k]*phases[n].sent*lost/expected) {
				return false
			}
		}
	}
	return true
}

// farApart reports whether two counts differ like those of a lossy path and a sound one.
func farApart(a, b float64) bool { return max(a, b) >= 2*leastLost && min(a, b) < soundBelow*max(a, b) }

// pauses returns the numbers of blocks between the peaks.
func (u *unevenLoss) pauses() (all []int) {
	for k, p := range u.peaks[1:] {
		all = append(all, p.from-u.peaks[k].until)
	}
	return all
}

// beginsWithStray reports whether the first peak came long before the others. It would make them seem rare.
func (u *unevenLoss) beginsWithStray() bool {
	pauses := u.pauses()

	return pauses[0] > 2*endingPause(pauses[1:])
}

// hasEnded reports whether the peaks have stayed away for longer than their pauses explain.
func (u *unevenLoss) hasEnded() bool {
	return len(u.blocks)-u.peaks[len(u.peaks)-1].until > endingPause(u.pauses())
}

// endingPause returns the pause after which a series is over. The pauses of a scheduled job are alike, so its end shows sooner.
func endingPause(pauses []int) int {
	const least = int(5 * time.Minute / block)

	longest := slices.Max(pauses)

	return max(least, 2*longest+2*(longest-slices.Min(pauses)))
}

// hasEvent reports whether one peak has lost far more than all others together.
func (u *unevenLoss) hasEvent() bool {
	var most, sum float64
	for _, p := range u.peaks {
		most, sum = max(most, p.lost()), sum+p.lost()
	}
	return most > 2*exceedsBy*(sum-most)
}

// pastPeaks returns the peaks that have ended.
func (u *unevenLoss) pastPeaks() []peak {
	if last := len(u.peaks) - 1; u.peaks[last].until == len(u.blocks) {
		return u.peaks[:last]
	}
	return u.peaks
}

// hasGrown reports whether the present peak is far higher than any before, or has lost far more.
func (u *unevenLoss) hasGrown() bool {
	var height, lost float64
	for _, p := range u.pastPeaks() {
		height, lost = max(height, p.height), max(lost, p.lost())
	}

	newest := u.peaks[len(u.peaks)-1]

	return newest.height > exceedsBy*height || newest.lost() > exceedsBy*lost
}

// tooHeavy reports whether the series has lost more than a property can. The calm after its end must not dilute it into one.
func (u *unevenLoss) tooHeavy() bool {
	return phaseOf(u.blocks, u.peaks[0].from, u.peaks[len(u.peaks)-1].until).ratio() > tooMuchLoss
}

// whole returns the time from the first peak on.
func (u *unevenLoss) whole() phase { return phaseOf(u.blocks, u.peaks[0].from, len(u.blocks)) }

// height returns the loss that the peaks typically reach, as a multiple of the mean. The peaks that lose most count most.
func (u *unevenLoss) height() float64 {
	var sum, lost float64
	for _, p := range u.peaks {
		sum, lost = sum+p.height*p.lost(), lost+p.lost()
	}
	return sum / lost / u.whole().ratio()
}

// length returns the mean length of the peaks.
func (u *unevenLoss) length() (sum time.Duration) {
	for _, p := range u.peaks {
		sum += time.Duration(p.until-p.from) * block
	}
	return sum / time.Duration(len(u.peaks))
}

// worst returns the greatest loss in some time, as a multiple of the mean. The present peak is left out, or it would explain itself.
func (u *unevenLoss) worst(over time.Duration) float64 {
	past, whole, width := u.pastPeaks(), u.whole(), int(over/block)
	blocks := u.blocks[whole.from:past[len(past)-1].until]

	var window, most float64
	for k, b := range blocks {
		if window += b.lost(); k >= width {
			window -= blocks[k-width].lost()
		}
		most = max(most, window)
	}

	return most / (whole.lost() * float64(width) / float64(whole.until-whole.from))
}

// summary describes the peaks of a mean loss. u may be nil.
func (u *unevenLoss) summary(mean float64) incident.Peaks {
	if u == nil {
		return incident.Peaks{}
	}
	return incident.Peaks{Count: len(u.peaks), InTenSeconds: mean * u.worst(10*time.Second), InMinute: mean * u.worst(time.Minute)}
}

// cost returns the mean cost of all phases. mean is the mean loss of the curve's worst link.
func (u *unevenLoss) cost(sim simulator, c *curve, mean float64) estimate {
	// shortError is the assumed relative error from short phases, whose edges the blocks blur.
	const shortError = 0.3

	whole := u.whole()

	var rate, deviation, squares float64
	for _, p := range u.phases {
		if p.lost() == 0 {
			continue
		}

		e := c.at(sim, min(mean*p.ratio()/whole.ratio(), topLoss), whole.single)
		part := e.rate * p.sent / whole.sent

		rate += part
		deviation += part * math.Sqrt(e.variance)
		squares += part * part
	}
	if rate == 0 {
		return estimate{}
	}

	// The fewer phases the cost rests on, the more the next hour can differ.
	variance := (deviation*deviation+squares)/(rate*rate) + shortError*shortError
	rate *= c.pulseFactor(sim, roundedPulse(mean*u.height(), u.length()))

	return estimate{rate: rate, recorded: rate, variance: variance}
}
