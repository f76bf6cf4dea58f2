// Package lines is the loss analysis. It finds the persistent faults of a network in the record of its paths: steady loss, and gaps or
// delays that recur. It says how often they cost the token, and which setting of Corosync ends that. It is pure.
//
// The loss is counted since its period began (loss.go, count.go, periods.go, shape.go), or over all its peaks if it keeps
// rising and falling (phases.go, uneven.go, pulses.go). A short gap or delay is an interruption, and interruptions are a fault once
// they recur (interruptions.go, young.go, dropouts.go). A token loss of once a week is too rare to be simulated, so the model runs under stress: with
// more loss, from which the rate is extrapolated (curve.go), or straight into each interruption (trials.go, replay.go, downtime.go, cost.go), and into one that
// is worse than all so far (tail.go). A second stall can follow the first (followers.go). Costly interruptions are remembered for days (past.go). The distance of the paths matters as much as their loss (distance.go).
// So do the links that are down (links.go). A full queue is an event, and is left out (queues.go). Of two faults at different places, the costlier is named (places.go).
//
// All agents have the same record, and the model has a fixed seed, so they come to the same result.
package lines

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// Input is what an analysis is made of.
type Input struct {
	Now     time.Time
	Record  *trace.Trace
	Periods *period.Account // It is that of the Record.

	// Running is the cluster with the timers of the running daemon.
	Running model.Cluster

	// Changed is when the daemon got those timers, or zero if that is unknown. An analysis can begin much later.
	Changed time.Time

	// Written returns the cluster of corosync.conf, from which a mitigation starts.
	Written func() (whatif.Cluster, error)

	// File identifies that corosync.conf, and Agreed is the Step of the mitigation that the agents show for it, or 0.
	File   uint32
	Agreed int

	// Down are the paths that carry nothing, while another link between their nodes works.
	Down []trace.Path

	// Suspects are paths that have just begun to lose packets. Their mitigation is sought before their loss is known.
	Suspects []trace.Path

	// Gap is a short gap that has just cost the token, or zero.
	Gap Gap

	// Queue is the present wait in a full queue, or zero.
	Queue time.Duration

	// Jitters says that an incident has found the present waits to be jitter. However long they are, they then hide no loss.
	Jitters bool

	// Rest is called after each piece of work. If it returns false, the analysis ends soon, and its result is useless.
	Rest func() bool
}

// Analyzer makes one analysis after another. The zero value is ready to use. It is not safe for concurrent use.
type Analyzer struct {
	cluster   model.Cluster
	tuned     time.Time // It is when the cluster last changed.
	retuned   time.Time // It is when its timers last did.
	mitigated bool      // That change has passed the test of the mitigation.
	distances distances
	shortest  map[trace.Path]time.Duration

	// The model runs without the missing links.
	missing      linkSet
	missingSince time.Time

	lastLoss steadyLoss
	tooLossy bool // The loss is more than a property can be.

	interruptionsLead bool // See places.go.

	queues        fullQueues
	interruptions interruptions
	curve         *curve
	mitigation    *knownMitigation
	gap           *triedGap
}

const (
	// With more than tooMuchLoss the ring is hardly ever whole. That is an event until the loss is down to onset.MaxLoss.
	tooMuchLoss = 0.09
)

// Analyze returns what the record shows now.
func (s *Analyzer) Analyze(in Input) *incident.LossAnalysis {
	if c := in.Running.WithGuests(nil); !reflect.DeepEqual(c, s.cluster) { // Guests come and go, and have little effect.
		if !s.tuned.IsZero() && !sameTimers(c, s.cluster) {
			s.retuned = cmp.Or(in.Changed, in.Now)
		}
		s.cluster, s.tuned = c, in.Now
		s.mitigated = s.mitigation.isMetBy(s.simulator(in))
		s.forgetResults()
	}

	s.interruptions.follow(in.Record)
	s.queues = s.queues.follow(in)
	if missing := s.missingLinks(in); missing != s.missing {
		s.missing, s.missingSince = missing, missing.downSince(in)
		s.forgetResults()
	}
	in.Running = s.missing.removedFrom(in.Running)

	count := s.counter(in)
	loss := measureLoss(count, in.Running)
	known := len(s.interruptions.all)
	s.interruptions.add(in.Record, in.Running, loss.orEnded(s.lastLoss))
	s.interruptions.forgetPeaks(count)
	if len(s.interruptions.all) > known {
		loss = measureLoss(count, in.Running)
	}
	s.lastLoss = loss

	if d := measureDistances(in.Record, in.Running, loss.usual); !d.like(s.distances) {
		s.distances = d
		s.forgetResults()
	}

	s.tooLossy = loss.ratio() > tooMuchLoss || s.tooLossy && loss.ratio() > onset.MaxLoss

	s.shortest = loss.usual
	sim := s.simulator(in)
	parts := s.judge(sim, loss)

	out := &incident.LossAnalysis{At: in.Now, Tuned: s.retuned, Lossy: loss.links}
	out.Line, out.Whole = s.describeByPlace(in, loss, parts)
	out.GapMitigation = s.mitigationForGap(in, sim)

	switch {
	case out.Line.Judged() && !out.Line.Tolerated():
		out.Mitigation = s.mitigationFor(in, sim, parts.faultProfile(loss, &s.interruptions))
	case out.Line.Judged() && loss.known(), s.tooLossy && onset.SurelyTooMuch(loss.count.Lost, loss.count.Sent):
	case s.mitigation != nil && len(s.mitigation.loss) > 0: // What mitigates loss on some paths is the best guess for others.
		out.Mitigation = s.mitigation.mitigation
		if !s.mitigation.answers(in) {
			out.Mitigation = s.mitigationFor(in, sim, faultProfile{loss: s.mitigation.loss, peak: s.mitigation.peak})
		}
	case len(in.Suspects) > 0:
		out.Mitigation = s.mitigationFor(in, sim, faultProfile{loss: evenShape(in.Suspects)})
	}

	return out
}

// HoldsFor returns how long the newest analysis holds, up to a limit. One that has come too early for a loss holds until that has lasted
// long enough. One that lacks the worst interruption of its line holds until the record has it: it may be the reason for the line's only message.
func (s *Analyzer) HoldsFor(most time.Duration) time.Duration {
	if s.lastLoss.young() {
		most = min(most, onset.Steady-s.lastLoss.count.Over.Duration()+time.Second)
	}
	if s.interruptions.worstPending {
		return min(most, recordSettles+interruptionApart)
	}
	return most
}

func (s *Analyzer) simulator(in Input) simulator {
	return simulator{missing: s.missing, rest: in.Rest, distances: s.distances, shortest: s.shortest}.with(in.Running)
}

// forgetResults forgets what the model has found.
func (s *Analyzer) forgetResults() {
	s.curve, s.mitigation, s.gap = nil, nil, nil
	s.interruptions.forgetTrials()
}

// An estimate is a rate of token losses per hour.
type estimate struct {
	rate     float64
	recorded float64 // It is the rate if the line never does worse than it has done.
	doubt    float64 // The rate may be that much higher, however low it is.
	variance float64 // It is that of the logarithm.
}

// parts are the shares of the loss and of the interruptions in the token losses. A part is nil if it is no property.
type parts struct{ loss, interruptions *estimate }

func (s *Analyzer) judge(sim simulator, loss steadyLoss) (p parts) {
	if loss.young() || s.tooLossy {
		return p
	}

	if loss.known() {
		p.loss = s.costOfLoss(sim, loss)
	}

	s.interruptions.tryPair(sim)
	if s.interruptions.recur() {
		s.interruptions.try(sim)
		p.interruptions = new(s.interruptions.estimate(sim.cluster.Timeouts.Token))
	}
	return p
}

// costOfLoss returns how often the loss costs the token. While that is rough, or may or may not be weekly, the next analysis
// knows more. After a mitigation this one settles the doubt itself, because it may declare the fault ended.
func (s *Analyzer) costOfLoss(sim simulator, loss steadyLoss) *estimate {
	if s.curve == nil || !s.curve.fits(loss.shape) {
		s.curve = newCurve(loss.shape)
	}

	mean := s.curve.shape.worstLoss(loss.total)
	worst := mean * loss.height()

	for {
		e := new(s.curve.at(sim, mean, float64(loss.count.Lost)))
		if loss.uneven != nil {
			*e = loss.uneven.cost(sim, s.curve, mean)
		}

		rate := parts{loss: e}.sum()
		inDoubt := rate.Low < onset.Weekly && rate.High >= onset.Weekly
		rough := rate.High >= onset.Weekly && s.curve.restsOnFew(sim, worst)
		refined := (inDoubt || rough) && s.curve.refine(sim, worst, loss.count.Over.Duration())

		if waits := refined && inDoubt && s.mitigated; !waits {
			return e
		}
	}
}

func (e *estimate) perHour() float64 {
	if e == nil {
		return 0
	}
	return e.rate
}

// sum returns the rate of both parts, with its 90 % interval. The lower end rests only on what was recorded.
func (p parts) sum() *forecast.Rate {
	const z = 1.645

	rate := p.loss.perHour() + p.interruptions.perHour()

	high := rate
	if p.interruptions != nil {
		high += p.interruptions.doubt
	}

	switch {
	case high == 0:
		return &forecast.Rate{Rare: true}
	case rate == 0:
		return &forecast.Rate{Rare: true, High: high, Least: every(high)}
	}

	variance, recorded := forecast.ModelError*forecast.ModelError, 0.0
	for _, e := range []*estimate{p.loss, p.interruptions} {
		if e != nil {
			variance += e.variance * (e.rate / rate) * (e.rate / rate)
			recorded += e.recorded
		}
	}

	by := math.Exp(z * math.Sqrt(variance))
	high = max(high, rate*by)

	return &forecast.Rate{
		PerHour: rate, Low: recorded / by, High: high,
		Every: every(rate), Least: every(high), Most: every(recorded / by),
	}
}

// every returns the mean time between token losses, up to about eleven years.
func every(perHour float64) format.Seconds {
	return format.Seconds(min(1/perHour, 1e5) * float64(time.Hour))
}

// describe returns the line, or nil if there is none. Its cause is that of the part that costs more.
func (s *Analyzer) describe(in Input, loss steadyLoss, recurring placedInterruptions, p parts) *incident.PersistentFault {
	if !loss.known() && p.interruptions == nil {
		return nil
	}

	line := &incident.PersistentFault{Cause: incident.Loss, Since: in.Now.Add(-loss.count.Over.Duration())}
	var paths []trace.Path
	if loss.known() {
		line.Loss, paths = loss.count, loss.shape.worstPaths()
		line.Counts, line.Peaks = loss.pairs, loss.uneven.summary(loss.ratio())
	}

	if p.interruptions != nil {
		line.Interruptions = recurring.Interruptions
		paths = append(paths, recurring.paths...)
		if all := s.interruptions.all; len(all) > 0 {
			line.First, line.Last = timeOf(in.Record, all[0].from), timeOf(in.Record, all[len(all)-1].until)
		}

		if p.interruptions.rate >= p.loss.perHour() {
			line.Since = in.Now.Add(-line.Interruptions.Over.Duration())
			if line.Interruptions.LongestDelay > line.Interruptions.LongestGap {
				line.Cause = incident.Delay
			}
		}
	}

	if p.loss != nil || p.interruptions != nil {
		line.TokenLoss = p.sum()
	}

	paths = slices.DeleteFunc(paths, func(p trace.Path) bool { return s.missing.has(p.Link) })
	if len(paths) == 0 {
		return nil
	}

	if s.missingSince.After(line.Since) {
		line.Since = s.missingSince
	}
	line.Paths = bothWays(paths)
	line.Flaps = flaps(in.Record, line.Since)
	return line
}

// bothWays returns the paths without their directions, sorted.
func bothWays(paths []trace.Path) []incident.Path {
	for k, p := range paths {
		paths[k] = trace.Path{From: min(p.From, p.To), To: max(p.From, p.To), Link: p.Link}
	}
	slices.SortFunc(paths, trace.Path.Compare)

	var out []incident.Path
	for _, p := range slices.Compact(paths) {
		out = append(out, incident.PathOf(p.From, p.To, p.Link))
	}
	return out
}

// flaps counts how often knet has taken a link down.
func flaps(t *trace.Trace, since time.Time) (n int) {
	for _, m := range t.Marks {
		if m.Kind == trace.KindLinkDown && !t.Start.Add(m.At).Before(since) {
			n++
		}
	}
	return n
}
