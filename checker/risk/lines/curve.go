package lines

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A simulator runs the model of a cluster's ring.
type simulator struct {
	cluster model.Cluster
	missing linkSet // The cluster lacks these links.
	rest    func() bool
	round   uint64 // Each has other random numbers.

	distances distances
	shortest  map[trace.Path]time.Duration // The delay of a hit is that beyond this one.
}

// with returns the simulator for another cluster.
func (lab simulator) with(c model.Cluster) simulator {
	lab.cluster = lab.missing.removedFrom(c)
	return lab
}

// A sample is the number of token losses in a simulated time.
type sample struct {
	losses int
	time   time.Duration
}

// rate returns the losses per hour. Without any, it is less than the sample can show.
func (s sample) rate() float64 { return max(float64(s.losses), 0.5) / s.time.Hours() }

func (s sample) plus(o sample) sample { return sample{s.losses + o.losses, s.time + o.time} }

// ringFor is how long one ring runs. Each has other phases of the timers.
const ringFor = 3 * time.Minute

// run runs rings on a network until they have lost the token enough times, or for the longest time.
func (lab simulator) run(network model.Lines, enough int, longest time.Duration) (s sample) {
	network = append(lab.distances.lines(), network...)

	rng := rand.New(rand.NewPCG(1, 1+lab.round))
	for s.time == 0 || s.losses < enough && s.time < longest && lab.rest() {
		// A cluster that cannot be simulated loses nothing.
		outcome, _ := model.Run(lab.cluster, network.Network(lab.cluster, rng), model.Settings{Rand: rng}, ringFor)
		s.losses += outcome.Disruptions
		s.time += ringFor
	}
	return s
}

// longest is the simulated time that a third of a second of CPU time buys.
func (lab simulator) longest() time.Duration {
	return 18 * time.Hour / time.Duration(max(len(lab.cluster.Nodes), 3))
}

// A curve has the rate of token losses for each loss of one shape. It is simulated at loss steps, each with a third of the
// loss of the one before, for as long as token losses can be counted. Below that the rate falls with a power of the
// loss: the number of packets that must be lost together.
type curve struct {
	shape     shape
	lossSteps map[int]sample

	// further has what the rounds of refine have added to the loss steps.
	further map[int]sample
	rounds  int

	pulses map[pulse]sample
}

func newCurve(s shape) *curve {
	return &curve{shape: s, lossSteps: map[int]sample{}, further: map[int]sample{}, pulses: map[pulse]sample{}}
}

// fits reports whether the curve holds for a shape. The first lost packets show only some of the paths that lose them.
func (c *curve) fits(s shape) bool {
	const morePaths = 1.25

	return c.shape.like(s) && float64(len(s.worstPaths())) < morePaths*float64(len(c.shape.worstPaths()))
}

const (
	topLoss      = 0.27 // It is the loss of loss step 0.
	lossStepStep = 3

	// enoughLosses give a rate within a quarter.
	enoughLosses = 40

	// powerError is the error of a power that is not measured.
	powerError = 0.15
)

func lossAt(lossStep int) float64 { return topLoss / math.Pow(lossStepStep, float64(lossStep)) }

func (c *curve) lossStep(lab simulator, n int) sample {
	if _, known := c.lossSteps[n]; !known {
		c.lossSteps[n] = lab.run(c.shape.network(lossAt(n)), enoughLosses, lab.longest())
	}
	return c.lossSteps[n]
}

// lowerLossStep returns the lower of the two loss steps that give the rate at a loss.
func (c *curve) lowerLossStep(lab simulator, loss float64) int {
	n := 1
	for lossAt(n) > loss && c.lossStep(lab, n).losses >= enoughLosses {
		n++
	}
	return n
}

// restsOnFew reports whether the rate at a loss rests on fewer than enoughLosses.
func (c *curve) restsOnFew(lab simulator, loss float64) bool {
	n := c.lowerLossStep(lab, loss)

	return c.lossStep(lab, n).plus(c.further[n]).losses < enoughLosses
}

// refine runs the loss steps of a loss for one more round. A power that rests on a handful of token losses can make a rate
// several times too low. To save CPU time, a line gets one round for each roundEvery that it has lasted. refine reports
// whether one was left.
func (c *curve) refine(lab simulator, loss float64, lasted time.Duration) bool {
	const roundEvery = 5 * time.Minute

	if c.rounds >= int(min(lasted, time.Hour)/roundEvery) {
		return false
	}

	n := c.lowerLossStep(lab, loss)
	c.rounds++
	lab.round = uint64(c.rounds)

	for _, k := range []int{n - 1, n} {
		c.further[k] = c.further[k].plus(lab.run(c.shape.network(lossAt(k)), enoughLosses/2, lab.longest()))
	}
	return true
}

// at returns the rate at a loss, which was measured from that many lost packets.
func (c *curve) at(lab simulator, loss, lost float64) estimate {
	n := c.lowerLossStep(lab, loss)

	low, high := c.lossStep(lab, n).plus(c.further[n]), c.lossStep(lab, n-1).plus(c.further[n-1])
	if low.losses == 0 && high.losses == 0 {
		return estimate{}
	}

	// A loss step without a token loss says only that they are rare. A single lost packet costs none, so the power is 2 or more.
	lowRate := low.rate()
	if low.losses == 0 {
		lowRate = min(lowRate, high.rate()/(lossStepStep*lossStepStep))
	}

	// steps is the distance from the lower loss step, downwards.
	steps := math.Log(lossAt(n)/loss) / math.Log(lossStepStep)
	power := math.Log(high.rate()/lowRate) / math.Log(lossStepStep)
	lowError, highError := 1/max(float64(low.losses), 0.5), 1/max(float64(high.losses), 0.5)
	variance := (1+steps)*(1+steps)*lowError + steps*steps*highError

	// A ring that is often broken loses fewer tokens, so the measured power is too low.
	switch whole, distance := wholePower(power), math.Log(lossAt(n)/loss); {
	case steps <= 0:
	case whole >= power:
		power = whole
		variance = lowError + math.Pow(powerError*distance, 2)
	default:
		hidden := hiddenPower(high, lab.cluster.Timeouts.Token)
		power += hidden
		variance += math.Pow(hiddenError*hidden*distance, 2)
	}

	rate := lowRate * math.Pow(lossStepStep, -steps*power)

	return estimate{rate: rate, recorded: rate, variance: variance + power*power/lost}
}

// wholePower returns 1 if a measured power shows that a single lost packet costs the token, and else 2.
func wholePower(measured float64) float64 {
	if measured < 1.2 {
		return 1
	}
	return 2
}

// hiddenError is the assumed relative error of hiddenPower.
const hiddenError = 0.25

// hiddenPower returns by how much a power is too low if the ring was often broken at its upper loss step. The factor is fitted to
// the model of long lines. With one link, the ring lost about 90 tokens an hour, and the power was 0.5 too low.
// With two links it lost about 155, and the power was 1.4 too low.
func hiddenPower(upper sample, token time.Duration) float64 {
	const harmless, factor = 0.05, 12

	waiting := upper.rate() * token.Hours()

	return factor * max(0, waiting-harmless)
}
