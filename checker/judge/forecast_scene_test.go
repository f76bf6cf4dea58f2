package judge_test

import (
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
)

// forecastScene is the forecast for a lossy line between two sites.
func forecastScene(at time.Time) *checker.Forecast {
	rate := func(perHour float64, every, least, most time.Duration) checker.Rate {
		r := checker.Rate{PerHour: perHour, High: 1 / least.Hours(), Every: checker.Seconds(every), Least: checker.Seconds(least), Most: checker.Seconds(most), Rare: every == 0}
		if most > 0 {
			r.Low = 1 / most.Hours()
		}
		return r
	}
	burst := func(every, mean time.Duration, loss float64, seen int, longest time.Duration) forecast.Burst {
		return forecast.Burst{Every: checker.Seconds(every), Mean: checker.Seconds(mean), Loss: loss, Seen: seen, Longest: checker.Seconds(longest)}
	}
	return &checker.Forecast{
		At: at, Enough: true, Steady: true, Window: checker.Seconds(6 * time.Hour), Simulated: checker.Seconds(4 * time.Hour), Paths: 20, Blind: 2,
		LinkFlap:   rate(22, 163636363636, 2*time.Minute, 4*time.Minute),
		TokenLoss:  rate(0.6, 100*time.Minute, 3272727272727, 200*time.Minute),
		Split:      rate(0.01, 0, 2*time.Hour, 0),
		QuorumLoss: rate(0, 0, 2*time.Hour, 0),
		Network: []forecast.Line{
			{Name: "a - b, link 0", Paths: 12, Bursts: []forecast.Burst{
				burst(7*time.Minute, 320*time.Millisecond, 0.98, 51, 1250*time.Millisecond), burst(3*time.Hour, 4*time.Second, 1, 2, 5*time.Second),
			}},
			{Name: "b to a, link 0", Paths: 6, Loss: 0.0004},
		},
		Text: "at this rate a link flap every 2.7 min (2 min to 4 min), a token loss every 1.7 h (55 min to 3.3 h), a split less than once in 2 h; " +
			"2 of 20 paths were not measured and are assumed to lose nothing",
	}
}
