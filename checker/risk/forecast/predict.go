package forecast

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// A forecast needs ten minutes of probes, or two minutes with many losses, and the outcome of half of the packets.
const (
	enoughTime  = 10 * time.Minute
	enoughSoon  = 2 * time.Minute
	enoughLost  = 200
	enoughKnown = 0.5

	// It rests on at most mostEvidence, because the time of day is ignored.
	mostEvidence = 24 * time.Hour
)

// Round is how long each ring of Predict and Assume runs.
const Round = 4 * time.Minute

// Predict runs rings of a cluster over a sample. After each Round it calls more, and stops when that returns false. It adds
// the paths that can be guessed to the sample. Equal calls give equal forecasts.
func Predict(c model.Cluster, s *model.Sample, rng *rand.Rand, more func() bool) Forecast {
	s.Guess(c)

	e := evidenceOf(s, c.Paths())
	out := Forecast{Window: format.Seconds(e.window), Steady: true, Network: linesOf(c, s), Guessed: e.guessed, Blind: e.blind, Paths: len(c.Paths())}
	if reason, wait := e.insufficient(out.Paths); reason != "" {
		return out.fail(reason, wait)
	}

	var all trials
	for begin := time.Duration(0); len(all) == 0 || !c.Budget.Spent() && more(); begin += Round { // The rings cover the sample one after the other.
		if err := all.run(c, s.Network(c, begin, rng), rng, func(lasted time.Duration) bool { return lasted < Round }); err != nil {
			return out.fail(cannotSimulate+err.Error(), 0)
		}
	}

	return all.fill(out, e)
}

// Assume returns the token losses of some rounds on a network that is known exactly, or nil if the cluster cannot be simulated.
func Assume(c model.Cluster, network model.Lines, rng *rand.Rand, rounds int) *Rate {
	var all trials
	for len(all) == 0 || len(all) < rounds && !c.Budget.Spent() {
		if all.run(c, network.Network(c, rng), rng, func(lasted time.Duration) bool { return lasted < Round }) != nil {
			return nil
		}
	}

	return new(all.rate(tokenLoss, evidence{window: math.MaxInt64 / 2, known: 1}))
}

const cannotSimulate = "cannot simulate this cluster: "

// Limits of Soon.
const (
	SoonWindow = time.Minute // It needs that much of the record. Its rings run for as long.
	soonWork   = 40_000      // simulated packets with five nodes on one link: a few milliseconds
	soonRings  = 4
)

// Soon predicts the effect of some impaired paths on the ring if they stay as they are. All other paths lose nothing. It
// needs no more than the first second of their trouble. Equal arguments give equal forecasts.
func Soon(c model.Cluster, from model.Source, impaired []trace.Path, seed uint64) Forecast {
	s := from.Present(impaired, SoonWindow, 2*time.Second)
	e := evidenceOf(s, impaired)

	out := Forecast{Window: format.Seconds(e.window), Steady: true, Paths: len(impaired)}
	if e.known == 0 {
		return out.fail("not enough data: the paths were not measured", 0)
	}

	// A large ring that keeps forming is expensive. Each is long enough for a token that is lost at once.
	rng := rand.New(rand.NewPCG(seed, 0x736f6f6e))
	work := uint64(soonWork * max(1, math.Sqrt(float64(len(c.Nodes)*len(c.Links))/5)))
	longest := max(SoonWindow, 4*c.Timeouts.Membership())

	var all trials
	for packets := uint64(0); len(all) < soonRings || packets < work && len(all) < 8*soonRings; {
		network := s.Network(c, time.Duration(rng.Int64N(int64(SoonWindow))), rng)
		goesOn := func(lasted time.Duration) bool {
			return lasted < longest && (network.Packets < work/soonRings || lasted < c.Timeouts.Token*5/4)
		}
		if err := all.run(c, network, rng, goesOn); err != nil {
			return out.fail(cannotSimulate+err.Error(), 0)
		}
		packets += network.Packets
	}

	return all.fill(out, e)
}

// evidence is what the sample of some paths rests on.
type evidence struct {
	window         time.Duration // the mean of the measured paths
	known          float64       // the share of the packets of the measured paths and of the blind ones
	guessed, blind int
	lost           uint64 // single packets on all paths

	// variance is that of the logarithm of a rate which follows from so few lost packets or gaps.
	variance float64
}

func evidenceOf(s *model.Sample, paths []trace.Path) (e evidence) {
	// Token losses grow with the loss if any lost packet costs the token, and with its square if two have to coincide.
	const power = 1.5

	measured, gaps := 0, 0
	var scattered, trouble float64
	for _, path := range paths {
		switch p := s.Path(path); {
		case p == nil:
			e.blind++
		case p.Known == 0:
			e.guessed++
		default:
			measured++
			e.window += min(p.Evidence, mostEvidence)
			e.known += p.Known
			e.lost += p.Lost
			gaps, scattered, trouble = max(gaps, len(p.Gaps)), scattered+p.Loss, trouble+p.Trouble
		}
	}

	e.window, e.known = e.window/time.Duration(max(measured, 1)), e.known/float64(max(measured+e.blind, 1))
	if inGaps := 2*scattered < trouble; inGaps && gaps > 0 {
		e.variance = 1 / float64(gaps)
	} else if e.lost > 0 {
		e.variance = power * power / float64(e.lost)
	}

	return e
}

// insufficient returns why the data does not allow a forecast, and how long it takes until it does; "" if it does.
func (e evidence) insufficient(paths int) (reason string, wait time.Duration) {
	switch {
	case e.known == 0:
		return "not enough data: no path was measured", 0
	case e.known < enoughKnown:
		reason = fmt.Sprintf("not enough data: no measurements for %s of the packets", format.Percent(1-e.known))
		if e.blind > 0 {
			reason += fmt.Sprintf("; %d of %d paths were not measured", e.blind+e.guessed, paths)
		}

		return reason, 0
	case e.window >= enoughTime, e.window >= enoughSoon && e.lost >= enoughLost:
		return "", 0
	}

	return fmt.Sprintf("not enough data: the probes cover %s, and a forecast needs %s", format.Rough(e.window), format.Rough(enoughTime)), enoughTime - e.window
}
