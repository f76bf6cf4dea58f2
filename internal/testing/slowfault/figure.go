package slowfault

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// This file compares the figures in a subject with the line. A count is judged by the time that it names, which may begin
// before the fault.

var (
	lossText         = regexp.MustCompile(`loses ([\d.]+) % of its packets \(\d+ of \d+ in ([\d.]+) (s|min|h)\)`)
	countText        = regexp.MustCompile(`(?:loses|lost) packets \((\d+) of (\d+) in ([\d.]+) (s|min|h)`)
	interruptionText = regexp.MustCompile(`(?:gaps of|packets by) up to ([\d.]+) (ms|s)`)
	waitText         = regexp.MustCompile(`packets wait ([\d.]+) (ms|s)( per round trip)?`)
)

func (r *Result) checkFigure(subject string, at time.Duration) {
	check := func(said, truth float64) {
		if said > 1.5*truth || truth > 1.5*said {
			r.violate(RuleFigure, "%s, but it is %.3g", subject, truth)
		}
	}

	// The count of a peak stands until the next one.
	shareOver := func(over time.Duration, said float64) float64 {
		peak := r.Line.lastLoss(at)
		now, then := r.Line.meanLoss(at-over, at), r.Line.meanLoss(peak-over, peak)
		if math.Abs(then-said) < math.Abs(now-said) {
			return then
		}
		return now
	}

	if m := lossText.FindStringSubmatch(subject); m != nil {
		check(number(m[1]), 100*shareOver(duration(m[2], m[3]), number(m[1])/100))
	}

	if m := countText.FindStringSubmatch(subject); m != nil && r.Line.Loss > 0 {
		lost, sent := number(m[1]), number(m[2])
		if expected := sent * shareOver(duration(m[3], m[4]), lost/sent); !byChance(lost, expected) {
			check(lost, expected)
		}
	}

	if m := interruptionText.FindStringSubmatch(subject); m != nil {
		check(duration(m[1], m[2]).Seconds(), r.Line.longestInterruption(at).Seconds())
	}

	if m := waitText.FindStringSubmatch(subject); m != nil && r.Line.Queues() {
		truth := max(r.Line.At(at).Delay, r.Line.longestInterruption(at))
		if bothWays := m[3] != "" && !r.Line.AtSender; bothWays {
			truth *= 2
		}
		check(duration(m[1], m[2]).Seconds(), truth.Seconds())
	}
}

// lastLoss returns the last time up to another at which the line has lost packets, or zero.
func (l Line) lastLoss(at time.Duration) time.Duration {
	for at > 0 && l.At(at).Loss == 0 {
		at -= 10 * time.Millisecond
	}
	return max(at, 0)
}

// byChance reports whether a count is within three standard deviations of the expected one. That of its root is a half.
func byChance(count, expected float64) bool {
	return math.Abs(math.Sqrt(count)-math.Sqrt(expected)) <= 1.5
}

func number(text string) float64 {
	n, _ := strconv.ParseFloat(text, 64)
	return n
}

func duration(number, unit string) time.Duration {
	d, _ := time.ParseDuration(number + strings.TrimSuffix(unit, "in"))
	return d
}
