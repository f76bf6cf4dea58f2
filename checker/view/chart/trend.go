package chart

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// Trend says whether a fault grows. It compares the last third of its time with the rest.
type Trend string

// The trends, as the end of a sentence.
const (
	trendUnknown Trend = "too early to tell whether it grows"
	trendSteady  Trend = "steady"
	trendGrows   Trend = "growing"
	trendFalls   Trend = "falling"
)

const (
	// A fault grows or falls if it changes by this factor.
	clearFactor = 1.5

	// fewestPoints are needed for a trend, and fewestLost probes for steady loss.
	fewestPoints = 6
	fewestLost   = 40
)

// parts returns the points that begin after an instant: the last third, and those before it.
func (c Smoke) parts(since time.Time) (earlier, later []history.Point) {
	first := slices.IndexFunc(c.Points, func(p history.Point) bool { return !p.At.Before(since) })
	if first < 0 || len(c.Points)-first < fewestPoints {
		return nil, nil
	}

	border := len(c.Points) - (len(c.Points)-first)/3

	return c.Points[first:border], c.Points[border:]
}

// LossTrend returns the trend of the loss since an instant. A difference counts only if chance hardly explains it.
func (c Smoke) LossTrend(since time.Time) Trend {
	earlier, later := c.parts(since)
	lostBefore, sentBefore := count(earlier)
	lostNow, sentNow := count(later)
	if sentBefore == 0 || sentNow == 0 {
		return trendUnknown
	}

	// Under steady loss, each lost probe falls into the last third with the same probability.
	lost, share := lostBefore+lostNow, sentNow/(sentBefore+sentNow)
	if math.Abs(lostNow-lost*share) > 3*math.Sqrt(lost*share*(1-share)) {
		return compare(lostBefore/sentBefore, lostNow/sentNow)
	}
	if lost < fewestLost {
		return trendUnknown
	}

	return trendSteady
}

// DelayTrend returns the trend of the slow round trips since an instant.
func (c Smoke) DelayTrend(since time.Time) Trend {
	earlier, later := c.parts(since)
	before, now := usualP99(earlier), usualP99(later)
	if before == 0 || now == 0 {
		return trendUnknown
	}

	return compare(float64(before), float64(now))
}

func compare(before, now float64) Trend {
	switch {
	case now >= clearFactor*before:
		return trendGrows
	case before >= clearFactor*now:
		return trendFalls
	}

	return trendSteady
}

func count(points []history.Point) (lost, sent float64) {
	for k := range points {
		lost += float64(points[k].Lost)
		sent += float64(points[k].Sent)
	}

	return lost, sent
}

// usualP99 returns the median of the 99th percentiles, or 0.
func usualP99(points []history.Point) format.Seconds {
	if len(points) == 0 {
		return 0
	}

	all := make([]format.Seconds, len(points))
	for k := range points {
		all[k] = points[k].P99
	}
	slices.Sort(all)

	return all[len(all)/2]
}
