package lines

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file estimates how often a given packet loss makes Corosync lose its token. At a realistic loss that is too rare to
// count in a simulation. So it simulates higher losses, and extrapolates with a power law: if k packets must be lost
// together, the rate is proportional to loss^k.

// A simulator runs the model of a cluster's ring on simulated networks.
type simulator struct {
	cluster model.Cluster
	missing linkSet     // The cluster lacks these links.
	rest    func() bool // It is Input.Rest: false ends the work.
	round   uint64      // It seeds the random numbers, so that each round of refine is independent.

	distances distances
	shortest  map[trace.Path]time.Duration // The least delay of each path. A packet is late by what exceeds it.
}

// with returns the simulator for another cluster.
func (sim simulator) with(c model.Cluster) simulator {
	sim.cluster = sim.missing.removedFrom(c)
	return sim
}

// A sample is the number of token losses in a simulated time.
type sample struct {
	losses int
	time   time.Duration
}

// rate returns the token losses per hour. A sample without any counts as half a loss, so that the rate has a logarithm.
func (s sample) rate() float64 { return max(float64(s.losses), 0.5) / s.time.Hours() }

func (s sample) plus(o sample) sample { return sample{s.losses + o.losses, s.time + o.time} }

// ringFor is the simulated time of one run. Each run starts the timers at other random offsets.
const ringFor = 3 * time.Minute

// run repeats runs on a network until they have lost the token enough times, or their simulated time reaches longest.
func (sim simulator) run(network model.Lines, enough int, longest time.Duration) (s sample) {
	network = append(sim.distances.lines(), network...)

	rng := rand.New(rand.NewPCG(1, 1+sim.round))
	for s.time == 0 || s.losses < enough && s.time < longest && sim.rest() {
		// A cluster that cannot be simulated loses nothing.
		outcome, _ := model.Run(sim.cluster, network.Network(sim.cluster, rng), model.Settings{Rand: rng}, ringFor)
		s.losses += outcome.Disruptions
		s.time += ringFor
	}
	return s
}

// longest returns how much time can be simulated in about a third of a second of CPU time.
func (sim simulator) longest() time.Duration {
	return 18 * time.Hour / time.Duration(max(len(sim.cluster.Nodes), 3))
}

// A curve gives the rate of token losses as a function of the packet loss, for one set of lossy paths (a shape). Its
// points, the loss steps, are simulated on demand: step 0 at topLoss, and each further one at a third of the loss before.
// The last one is the first that has fewer than enoughLosses token losses. Below it the curve is extrapolated.
type curve struct {
	shape     shape
	lossSteps map[int]sample

	// further has the samples that refine has added to each loss step, and rounds counts its calls.
	further map[int]sample
	rounds  int

	// pulses caches the simulations of loss that comes in peaks.
	pulses map[pulse]sample
}

func newCurve(s shape) *curve {
	return &curve{shape: s, lossSteps: map[int]sample{}, further: map[int]sample{}, pulses: map[pulse]sample{}}
}

// fits reports whether the curve can be reused for a shape. It cannot once clearly more paths lose packets, which is
// common: the first lost packets reveal only some of the lossy paths.
func (c *curve) fits(s shape) bool {
	const morePaths = 1.25

	return c.shape.like(s) && float64(len(s.worstPaths())) < morePaths*float64(len(c.shape.worstPaths()))
}

const (
	topLoss        = 0.27 // The packet loss of step 0.
	lossStepFactor = 3    // Each step divides the loss by this.

	// enoughLosses is the number of token losses that gives a rate to within about a quarter.
	enoughLosses = 40

	// powerError is the assumed error of an exponent that comes from wholePower, and not from the samples.
	powerError = 0.15
)

func lossAt(lossStep int) float64 { return topLoss / math.Pow(lossStepFactor, float64(lossStep)) }

// lossStep returns the first sample of step n. It simulates that step once.
func (c *curve) lossStep(sim simulator, n int) sample {
	if _, known := c.lossSteps[n]; !known {
		c.lossSteps[n] = sim.run(c.shape.network(lossAt(n)), enoughLosses, sim.longest())
	}
	return c.lossSteps[n]
}

// lowerLossStep returns the step n from which, with step n-1, the rate at a loss is interpolated or extrapolated. It is the
// first one at or below that loss, or the first with too few token losses to go further.
func (c *curve) lowerLossStep(sim simulator, loss float64) int {
	n := 1
	for lossAt(n) > loss && c.lossStep(sim, n).losses >= enoughLosses {
		n++
	}
	return n
}

// restsOnFew reports whether the lower step for a loss has fewer than enoughLosses token losses, so that the rate is rough.
func (c *curve) restsOnFew(sim simulator, loss float64) bool {
	n := c.lowerLossStep(sim, loss)

	return c.lossStep(sim, n).plus(c.further[n]).losses < enoughLosses
}

// refine adds samples to the two steps for a loss. An exponent that comes from a handful of token losses can make a rate
// several times too low. To save CPU time, a fault gets one such round for each roundEvery that it has lasted, up to an
// hour. refine reports whether it has run one.
func (c *curve) refine(sim simulator, loss float64, lasted time.Duration) bool {
	const roundEvery = 5 * time.Minute

	if c.rounds >= int(min(lasted, time.Hour)/roundEvery) {
		return false
	}

	n := c.lowerLossStep(sim, loss)
	c.rounds++
	sim.round = uint64(c.rounds)

	for _, k := range []int{n - 1, n} {
		c.further[k] = c.further[k].plus(sim.run(c.shape.network(lossAt(k)), enoughLosses/2, sim.longest()))
	}
	return true
}

// at returns the rate of token losses at a packet loss, and the variance of its logarithm. lost is the number of lost packets
// from which that loss was measured; the fewer they are, the greater is the variance.
func (c *curve) at(sim simulator, loss, lost float64) estimate {
	n := c.lowerLossStep(sim, loss)

	low, high := c.lossStep(sim, n).plus(c.further[n]), c.lossStep(sim, n-1).plus(c.further[n-1])
	if low.losses == 0 && high.losses == 0 {
		return estimate{}
	}

	// A step without a token loss gives only an upper bound. One lost packet alone then costs no token, so the exponent is 2 or more.
	lowRate := low.rate()
	if low.losses == 0 {
		lowRate = min(lowRate, high.rate()/(lossStepFactor*lossStepFactor))
	}

	// steps is how many steps the loss lies below the lower one. It is negative between the two. power is the exponent.
	steps := math.Log(lossAt(n)/loss) / math.Log(lossStepFactor)
	power := math.Log(high.rate()/lowRate) / math.Log(lossStepFactor)
	lowError, highError := 1/max(float64(low.losses), 0.5), 1/max(float64(high.losses), 0.5)
	variance := (1+steps)*(1+steps)*lowError + steps*steps*highError

	// A ring cannot lose its token while it is forming again. That flattens the curve at high loss, so the measured exponent is
	// too low for an extrapolation.
	switch whole, distance := wholePower(power), math.Log(lossAt(n)/loss); {
	case steps <= 0:
	case whole >= power:
		power = whole
		variance = lowError + math.Pow(powerError*distance, 2)
	default:
		hidden := hiddenPower(high, sim.cluster.Timeouts.Token)
		power += hidden
		variance += math.Pow(hiddenError*hidden*distance, 2)
	}

	rate := lowRate * math.Pow(lossStepFactor, -steps*power)

	return estimate{rate: rate, recorded: rate, variance: variance + power*power/lost}
}

// wholePower returns the least plausible exponent: 1 if the measured one shows that a single lost packet costs the token, and else 2.
func wholePower(measured float64) float64 {
	if measured < 1.2 {
		return 1
	}
	return 2
}

// hiddenError is the assumed relative error of hiddenPower.
const hiddenError = 0.25

// hiddenPower returns by how much the measured exponent is too low if the ring was often broken at the upper step. The factor is
// fitted to simulations of paths with a long delay. With one link, the ring lost about 90 tokens an hour, and the exponent was 0.5 too low.
// With two links it lost about 155, and the exponent was 1.4 too low.
func hiddenPower(upper sample, token time.Duration) float64 {
	const harmless, factor = 0.05, 12

	waiting := upper.rate() * token.Hours()

	return factor * max(0, waiting-harmless)
}
