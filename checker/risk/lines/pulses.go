package lines

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
)

// Under lasting heavy loss, the ring is broken for much of the time, and cannot lose a token then. A short peak always meets a
// whole ring. This file runs the model with such peaks, to correct the curve.

// A pulse is a typical peak. Its values are rounded, so that one result serves many analyses.
type pulse struct {
	loss   float64
	length time.Duration
}

func roundedPulse(loss float64, length time.Duration) pulse {
	rounded := func(x, step float64) float64 { return math.Pow(step, math.Round(math.Log(x)/math.Log(step))) }

	return pulse{rounded(loss, 1.3), time.Duration(rounded(float64(length), 2))}
}

// pulseFactor returns how many times as many tokens a pulse costs as the same time of steady loss. It is 1 for long or light ones.
func (c *curve) pulseFactor(sim simulator, p pulse) float64 {
	const pause = 30 * time.Second

	if p.length > pause || p.loss < lossAt(2) {
		return 1
	}

	if _, known := c.pulses[p]; !known {
		bursts := []model.Burst{{Every: pause, Mean: p.length, Loss: p.loss}}
		network := model.Lines{{Paths: c.shape.worstPaths(), Process: model.Process{Bursts: bursts}}}
		c.pulses[p] = sim.run(network, enoughLosses, sim.longest())
	}

	steady := c.at(sim, min(p.loss, topLoss), 1).rate * float64(p.length) / float64(pause+p.length)
	if steady == 0 || c.pulses[p].losses < enoughLosses/4 {
		return 1
	}
	return c.pulses[p].rate() / steady
}
