package forecast

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// ensemble simulates many short runs of a cluster's ring, on networks that are consistent with the measurements.
//
// Frequent events are simulated as they come. Bursts that are too rare for that are forced: each trial runs a ring into one burst, and is weighted
// with the number of such bursts in an hour. So a weekly outage does not take a week of simulation, nor does an outage of an hour take an hour. The
// trials are independent, because knet's back-off ends ten seconds after a burst.
type ensemble struct {
	c         model.Cluster
	lines     model.Lines
	rng       *rand.Rand
	usual     stratum
	network   usualNetwork // the network that the results belong to
	long      bool         // usual bursts are long enough to outlast the start of a ring
	rare      []rareBurst
	simulated time.Duration
	err       error
}

// rareBurst is one kind of burst of one line, and its trials.
type rareBurst struct {
	line, kind int
	burst      model.Burst // its parameters when the trials began
	rate, vary float64     // per hour, and the relative variance
	stratum
}

// stratum is the sum of one kind of trial.
type stratum struct {
	n         float64
	time      float64 // hours that the sums stand for
	sum, sum2 [events]float64
	both      [events]float64 // product of the two halves of a trial: what these have in common comes from their network
	count     [events]float64 // events simulated
}

// The kinds of events.
const (
	linkFlap = iota
	tokenLoss
	split
	quorumLoss
	events
)

// eventsOf counts the events in the outcome of a run.
func eventsOf(o model.Outcome) [events]int {
	return [events]int{linkFlap: o.LinkDowns, tokenLoss: o.Disruptions, split: o.Splits, quorumLoss: o.QuorumLosses}
}

const (
	halfTrial  = 2 * time.Minute // half of a trial of the usual network
	rareFactor = 12              // bursts are rare if they are further apart than this many trials
	// slowShare: a delay matters if it differs by more than this fraction of the token's retransmit interval.
	slowShare = 8
	// modelError is the relative error of the model itself: see corosync/totem/DESIGN.md.
	modelError = 0.2
)

func newEnsemble(c model.Cluster, f Fitted, rng *rand.Rand) *ensemble {
	e := &ensemble{c: c, lines: steadyDelays(f.Lines, c), rng: rng}
	for i, l := range e.lines {
		for k, b := range l.Process.Bursts {
			if b.Every > rareFactor*e.trial(b.Mean) {
				vary := 0.0
				if b.Seen > 0 {
					vary = 1 / max(0.5, b.Seen)
				}
				e.rare = append(e.rare, rareBurst{line: i, kind: k, burst: b, rate: float64(time.Hour) / float64(b.Every+b.Mean), vary: vary})
			} else if b.Every > 0 && b.Mean > halfTrial/100 {
				e.long = true
			}
		}
	}
	e.network = e.usualNetwork()
	return e
}

// steadyDelays replaces a delay by a constant if it varies too little to affect any timer, which is much faster to simulate.
func steadyDelays(ls model.Lines, c model.Cluster) model.Lines {
	out := slices.Clone(ls)
	for i := range out {
		if d := &out[i].Process.Delay; max(d.P99, d.P999, d.Max)-d.Usual < c.Timeouts.TokenRetransmit/slowShare {
			*d = model.Delay{Usual: d.Usual}
		}
	}
	return out
}

// round runs one trial of the usual network and one of a rare burst, of each kind in turn.
func (e *ensemble) round() bool {
	if e.err == nil {
		e.err = e.stretch()
	}
	if e.err == nil && len(e.rare) > 0 {
		e.err = e.burst(e.next())
	}
	return e.err == nil
}

// next returns the kind of rare burst to try next. All kinds get trials, frequent ones more.
func (e *ensemble) next() int {
	best := 0
	for i := range e.rare {
		if w := e.rare[i].n / math.Sqrt(e.rare[i].rate); w < e.rare[best].n/math.Sqrt(e.rare[best].rate) {
			best = i
		}
	}
	return best
}

// stretch runs two rings over a random network without the rare bursts. A ring may start within a burst. If usual bursts are long, the ring runs
// until that no longer matters before events count; if they are short, the error is small.
func (e *ensemble) stretch() error {
	lines := draw(e.lines, e.rng)
	for _, r := range e.rare {
		lines[r.line].Process.Bursts[r.kind] = model.Burst{}
	}
	var halves [2][events]int
	for i := range halves {
		ring, err := model.Start(e.c, lines.Network(e.c, e.rng), model.Settings{Rand: e.rng})
		if err != nil {
			return err
		}
		begin := time.Duration(0)
		if e.long {
			begin = e.settling()
			ring.Run(begin)
		}
		halves[i] = eventsOf(ring.Run(begin + halfTrial))
	}
	e.simulated += 2 * halfTrial
	var both [events]int
	var sum [events]float64
	for i := range both {
		both[i] = halves[0][i] + halves[1][i]
		sum[i] = float64(both[i])
		e.usual.both[i] += float64(halves[0][i] * halves[1][i])
	}
	e.usual.add(both, sum, 2*halfTrial.Hours())
	return nil
}

func (s *stratum) add(n [events]int, sum [events]float64, hours float64) {
	s.n++
	s.time += hours
	for i, x := range n {
		s.count[i] += float64(x)
		s.sum[i] += sum[i]
		s.sum2[i] += sum[i] * sum[i]
	}
}

// rate combines the strata for one kind of event. It claims no more than the record can show: if nothing happened in a time, the rate is at most
// three events in that time (95 %).
func (e *ensemble) rate(event int, known time.Duration) Rate {
	count := e.usual.count[event]
	u := &e.usual
	mean := u.sum[event] / u.n
	per := u.n / u.time // trials per hour
	spread := max(0, u.sum2[event]/u.n-mean*mean)
	parameters := max(0, 4*u.both[event]/u.n-mean*mean) // variance of the networks
	variance := (parameters + spread/u.n) * per * per
	unseen := 0.0
	if u.count[event] < 0.5 {
		unseen = 3 / u.time
	}
	rate := mean * per
	for i := range e.rare {
		s := &e.rare[i]
		if s.n == 0 {
			unseen += s.rate
			continue
		}
		count += s.count[event]
		own := max(0, s.sum[event]/s.n-mean*per*s.time/s.n)           // events that the burst adds
		vary := (max(0, s.sum2[event]/s.n-own*own) + 1/(s.n+1)) / s.n // a few trials with equal results prove nothing
		rate += s.rate * own
		variance += s.rate*s.rate*vary + s.rate*s.rate*own*own*s.vary
		if s.count[event] < 0.5 {
			unseen += s.rate * min(1, 3/s.n)
		}
	}
	variance += rate * rate * modelError * modelError
	low, high := gammaInterval(rate, variance)
	least := 3 / known.Hours()
	return newRate(rate, low, max(high+unseen, least), count < 0.5 || rate < least/10)
}

// A trial of a rare burst. Its length is limited: once the ring has settled, a part of the burst is simulated and stands for the rest.
const (
	before   = 3 * time.Second  // from the start of a ring to the burst
	after    = 16 * time.Second // from the end of the burst, besides four token timeouts
	sampling = time.Minute      // simulated part of the time after the ring has settled
)

// settling is how long a ring takes to settle in a burst: its links go down, it re-forms up to twice, and the links' back-off ends.
func (e *ensemble) settling() time.Duration {
	down := time.Duration(0)
	for _, l := range e.c.Links {
		down = max(down, l.Timeouts.PingTimeout+l.Timeouts.EffectiveInterval)
	}
	return down + 2*e.c.Timeouts.Membership() + totem.BackOff
}

// longest is the longest burst that is simulated in full.
func (e *ensemble) longest() time.Duration { return e.settling() + sampling }

// trial is the length of a trial with a burst.
func (e *ensemble) trial(burst time.Duration) time.Duration {
	return before + after + 4*e.c.Timeouts.Token + 2*min(burst, e.longest())
}

// burst runs a ring into a burst, and counts the events.
func (e *ensemble) burst(i int) error {
	r, lines := &e.rare[i], draw(e.lines, e.rng)
	b := lines[r.line].Process.Bursts[r.kind]
	for _, r := range e.rare {
		lines[r.line].Process.Bursts[r.kind] = model.Burst{}
	}
	at := before + time.Duration(e.rng.Int64N(int64(time.Second)))
	whole := scaled(b.Mean, e.rng.ExpFloat64())
	length := min(whole, e.longest())
	net := lines.Network(e.c, e.rng)
	net.Fail(lines[r.line].Paths, b.Loss, at, at+length)
	ring, err := model.Start(e.c, net, model.Settings{Rand: e.rng})
	if err != nil {
		return err
	}
	until := at + length + after + 4*e.c.Timeouts.Token
	e.simulated += until
	settling := eventsOf(ring.Run(at + length - min(length, sampling)))
	steady := eventsOf(ring.Run(at + length))
	all := eventsOf(ring.Run(until))
	var sum [events]float64
	for k := range all {
		all[k] += settling[k] + steady[k]
		sum[k] = float64(all[k]) + float64(steady[k])*float64(whole-length)/float64(sampling)
	}
	r.add(all, sum, (until + whole - length).Hours())
	return nil
}

// draw returns lines at random that are consistent with the measurements. Assumed values stay.
//
// The ratio of single losses has Jeffreys' prior: beta(lost+1/2, arrived+1/2). The rate of bursts has the prior 1/rate: gamma(n), whose mean is the
// measured rate; with Jeffreys' prior a single outage would count as one and a half. The length of bursts has a prior worth one more burst of the
// mean length: inverse gamma(n+1); with Jeffreys' prior the mean after a single outage would be infinite.
func draw(ls model.Lines, rng *rand.Rand) model.Lines {
	out := make(model.Lines, len(ls))
	for i, l := range ls {
		out[i] = l
		out[i].Process.Bursts = slices.Clone(l.Process.Bursts)
		if l.Packets > 0 {
			lost, rest := gamma(rng, l.Lost+0.5), gamma(rng, l.Packets-l.Lost+0.5)
			out[i].Process.Loss = lost / (lost + rest)
			if l.Lost < 0.5 { // none was seen: any loss would come from the prior
				out[i].Process.Loss = 0
			}
		}
		for k := range out[i].Process.Bursts {
			if b := &out[i].Process.Bursts[k]; b.Seen > 0 {
				n := max(b.Seen, 0.5)
				b.Every = scaled(b.Every, n/gamma(rng, n))
				b.Mean = scaled(b.Mean, (n+1)/gamma(rng, n+1))
			}
		}
	}
	return out
}

func scaled(d time.Duration, by float64) time.Duration {
	return time.Duration(clamp(float64(d)*by, 1, float64(100*365*24*time.Hour)))
}

// gamma returns a random value of the gamma distribution with this shape and scale 1 (Marsaglia and Tsang 2000).
func gamma(rng *rand.Rand, shape float64) float64 {
	if shape < 1 {
		return gamma(rng, shape+1) * math.Pow(rng.Float64(), 1/shape)
	}
	d := shape - 1.0/3
	c := 1 / math.Sqrt(9*d)
	for {
		x := rng.NormFloat64()
		v := 1 + c*x
		if v <= 0 {
			continue
		}
		v = v * v * v
		if u := rng.Float64(); math.Log(u) < x*x/2+d-d*v+d*math.Log(v) {
			return d * v
		}
	}
}
