package scorecard

import (
	"math"
	"math/rand/v2"
	"slices"
)

// sample is what one case adds to a figure: a value, and what it is a share or a rate of.
type sample struct{ value, of float64 }

// estimate is a figure with its interval of 95 %.
type estimate struct{ value, low, high float64 }

func ratio(samples []sample) float64 {
	var sum sample
	for _, s := range samples {
		sum.value, sum.of = sum.value+s.value, sum.of+s.of
	}
	return sum.value / sum.of
}

// quantile returns a function for the least value that this share of the samples does not exceed.
func quantile(share float64) func([]sample) float64 {
	return func(samples []sample) float64 {
		values := make([]float64, len(samples))
		for k, s := range samples {
			values[k] = s.value
		}
		slices.Sort(values)

		return values[max(int(math.Ceil(share*float64(len(values))))-1, 0)]
	}
}

// wilson returns the share of the samples that are 1, with Wilson's interval.
func wilson(samples []sample) estimate {
	const z = 1.96

	n, p := float64(len(samples)), ratio(samples)
	centre, radius := p+z*z/(2*n), z*math.Sqrt(p*(1-p)/n+z*z/(4*n*n))

	return estimate{p, max((centre-radius)/(1+z*z/n), 0), min((centre+radius)/(1+z*z/n), 1)}
}

// bootstrap returns a statistic with the interval that it has in runs drawn from these cases.
func bootstrap(samples []sample, statistic func([]sample) float64) estimate {
	const runs = 1000
	rng := rand.New(rand.NewPCG(1, 1))

	values, drawn := make([]float64, runs), make([]sample, len(samples))
	for run := range values {
		for k := range drawn {
			drawn[k] = samples[rng.IntN(len(samples))]
		}
		values[run] = statistic(drawn)
	}
	slices.Sort(values)

	return estimate{statistic(samples), values[runs/40], values[runs-1-runs/40]}
}

// rate returns the ratio of counted events. If there are none, its interval ends at the 3.7 that chance may hide.
func rate(samples []sample) estimate {
	e := bootstrap(samples, ratio)
	if e.high == 0 {
		e.high = 3.7 / sumOf(samples)
	}
	return e
}

func sumOf(samples []sample) (sum float64) {
	for _, s := range samples {
		sum += s.of
	}
	return sum
}

// chanceOfRise returns how often the ratio would rise at least this much from before to after, if both builds were the
// same: it swaps the two results of each case at random. A case that a build lacks has the zero sample.
func chanceOfRise(before, after []sample) float64 {
	const runs = 20_000
	rng := rand.New(rand.NewPCG(2, 2))

	rise := ratio(after) - ratio(before)
	if !(rise > 0) {
		return 1
	}

	a, b := slices.Clone(before), slices.Clone(after)
	reached := 0
	for range runs {
		for k := range a {
			if a[k] != b[k] && rng.IntN(2) == 0 {
				a[k], b[k] = b[k], a[k]
			}
		}
		if ratio(b)-ratio(a) >= rise*(1-1e-9) {
			reached++
		}
	}
	return float64(reached) / runs
}

// chanceOfHigherRate is chanceOfRise for two runs with different cases: it deals all cases out anew, at random.
func chanceOfHigherRate(before, after []sample) float64 {
	const runs = 20_000
	rng := rand.New(rand.NewPCG(3, 3))

	absent := func(s sample) bool { return s.of == 0 }
	before = slices.DeleteFunc(slices.Clone(before), absent)
	all := slices.DeleteFunc(slices.Concat(before, after), absent)

	rise := func() float64 { return ratio(all[len(before):]) - ratio(all[:len(before)]) }
	seen := rise()
	if !(seen > 0) {
		return 1
	}

	reached := 0
	for range runs {
		rng.Shuffle(len(all), func(a, b int) { all[a], all[b] = all[b], all[a] })
		if rise() >= seen*(1-1e-9) {
			reached++
		}
	}
	return float64(reached) / runs
}
