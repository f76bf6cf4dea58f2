package fault

import (
	"math"
	"math/rand/v2"
	"time"
)

// Spread is the distribution of the delays of a fault that Jitters.
type Spread string

// The spreads.
const (
	Pareto Spread = "Pareto" // Its mean is about Wait, its shape 1.5, and no delay exceeds paretoLimit times Wait.
	Normal Spread = "normal" // It is the positive half of a normal distribution whose deviation is Wait.
)

const paretoLimit = 40

func (s Spread) draw(rng *rand.Rand) float64 {
	if s == Normal {
		return math.Abs(rng.NormFloat64())
	}
	return min((math.Pow(1-rng.Float64(), -1/1.5)-1)/2, paretoLimit)
}

// jitter has the delays of one direction of a line, one for each Step of its fault.
type jitter []jitterStep

type jitterStep struct {
	delay     time.Duration
	notBefore time.Duration // The packets of earlier steps have arrived then.
}

func (f *Fault) drawJitter(rng *rand.Rand) (j jitter) {
	var arrived time.Duration
	for at := f.From; at < f.Until; at += f.Step {
		delay := Scaled(f.Wait, f.Size(at)*f.Spread.draw(rng))
		j = append(j, jitterStep{delay, arrived})
		arrived = max(arrived, at+f.Step+delay)
	}
	return j
}

// delay returns how long a packet waits that is sent at a time. It does not overtake those of earlier steps.
func (j jitter) delay(f *Fault, now time.Duration) time.Duration {
	step := j[(now-f.From)/f.Step]
	return max(step.delay, step.notBefore-now)
}
