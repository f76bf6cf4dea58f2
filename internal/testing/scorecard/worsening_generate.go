package scorecard

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// WorseningSet names all kinds that GenerateWorsening makes. They have seeds of their own.
const WorseningSet = "worsening"

// The kinds of that set. The time of a line is a plan: chance decides when the cluster falls.
const (
	WorsensFast   Kind = "worsening-fast" // in 5 to 25 minutes
	WorsensSlowly Kind = "worsening-slow" // in 40 minutes to two hours
	WorsensAllDay Kind = "worsening-long" // in twelve hours
	HarmlessTwin  Kind = "worsening-twin"
)

// WorseningKinds returns the kinds of the WorseningSet.
func WorseningKinds() []Kind { return []Kind{WorsensFast, WorsensSlowly, WorsensAllDay, HarmlessTwin} }

// IsWorsening reports whether the kind belongs to the WorseningSet.
func (k Kind) IsWorsening() bool { return slices.Contains(WorseningKinds(), k) }

// falls reports whether the kind is a line that gets worse until the cluster falls.
func (k Kind) falls() bool { return k.IsWorsening() && k != HarmlessTwin }

// Line is what happens to the line in a case of the WorseningSet.
type Line string

// The lines that get worse.
const (
	MoreJitter        Line = "jitter"
	MoreLoss          Line = "loss"
	LongerGaps        Line = "gaps"
	MoreJitterAndLoss Line = "jitter-and-loss"
	MoreOfAll         Line = "jitter-loss-and-gaps"
)

// Their harmless twins.
const (
	AlwaysJitters Line = "always-jitters"
	Backups       Line = "backups"
	NewRoute      Line = "new-route"
	RiseThatStops Line = "rise-that-stops"
)

// Seeds go through these lists. Their lengths have no common divisor.
var (
	worseningMix = []Kind{WorsensSlowly, HarmlessTwin, WorsensFast, WorsensSlowly, HarmlessTwin, WorsensSlowly, WorsensFast, HarmlessTwin, WorsensSlowly}
	fallingLines = []Line{MoreJitter, MoreLoss, MoreJitterAndLoss, MoreJitter, LongerGaps, MoreJitterAndLoss, MoreOfAll}
	twinLines    = []Line{AlwaysJitters, Backups, NewRoute, RiseThatStops}
)

// allDayEvery says which seeds take twelve hours. Each costs as much as twenty others.
const allDayEvery = 500

// GenerateWorsening returns the case of a seed in the WorseningSet. Its name is the seed after a "w".
func GenerateWorsening(seed uint64) Case {
	g := generator{rng: rand.New(rand.NewPCG(seed, 0x776f727365))}
	g.Name, g.Seed, g.Kind = "w"+strconv.FormatUint(seed, 10), seed, worseningMix[seed%uint64(len(worseningMix))]
	if seed%allDayEvery == 0 {
		g.Kind = WorsensAllDay
	}

	g.Cluster = g.twoSites()
	g.Distance = g.span(time.Millisecond, 10*time.Millisecond).Round(100 * time.Microsecond)
	g.Armed = !g.oneIn(3)
	g.begin = g.seconds(70, 120) // The agents and the reference rule first see the usual line.

	if g.Token = 3 * time.Second; g.oneIn(2) {
		g.Token = g.millis(1000, 10_000).Round(100 * time.Millisecond)
	}

	switch {
	case g.Kind == HarmlessTwin:
		g.twin(twinLines[seed%uint64(len(twinLines))])
	case g.Kind == WorsensFast:
		g.worsen(g.seconds(5*60, 25*60))
	case g.Kind == WorsensAllDay:
		g.worsen(12 * time.Hour)
	case g.oneIn(10):
		g.worsen(g.seconds(60*60, 120*60))
	default:
		g.worsen(g.seconds(40*60, 48*60))
	}
	return g.Case
}

// twoSites returns a cluster with one link. Most have two nodes, because the cost of a case grows with its pairs of nodes.
func (g *generator) twoSites() scenario.Cluster {
	c := scenario.Cluster{Sites: []int{1, 1}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}

	switch n := g.rng.IntN(20); {
	case n == 0:
		c.Sites = []int{2, 2}
	case n <= 4:
		c.Sites, c.Device = []int{2, 1}, nil
	}
	return c
}

// addOnLine adds a fault on link 0 between the two sites.
func (g *generator) addOnLine(what fault.What, lasts time.Duration) *fault.Fault {
	second := allNodes(g.Cluster)[g.Cluster.Sites[0]:]
	g.Faults = append(g.Faults, fault.Fault{What: what, Nodes: second, From: g.begin, Until: g.begin + lasts})
	return &g.Faults[len(g.Faults)-1]
}

// addJitter adds jitter whose Wait is the first share of the token if it has a Pareto tail, and else the second.
func (g *generator) addJitter(lasts time.Duration, pareto, normal float64) *fault.Fault {
	f := g.addOnLine(fault.Jitters, lasts)
	f.Step, f.Spread, f.Wait = g.millis(100, 200), fault.Pareto, fault.Scaled(g.Token, pareto).Round(time.Millisecond)
	if g.oneIn(2) {
		f.Spread, f.Wait = fault.Normal, fault.Scaled(g.Token, normal).Round(time.Millisecond)
	}
	return f
}

// worsen adds faults that reach, after rise, about the size at which the simulated cluster falls. They go on growing.
func (g *generator) worsen(rise time.Duration) {
	lasts := rise + max(rise/2, 5*time.Minute)

	switch g.Line = fallingLines[g.Seed%uint64(len(fallingLines))]; g.Line {
	case MoreJitter:
		g.addJitter(lasts, 0.035, 0.24)
	case MoreLoss:
		g.addOnLine(fault.Loses, lasts).Loss = 0.22
	case LongerGaps:
		comesAtRandom(g.addOnLine(fault.Silent, lasts), 10*g.Token+g.seconds(5, 30), fault.Scaled(g.Token, 1.5))
	case MoreJitterAndLoss:
		g.addJitter(lasts, 0.02, 0.08)
		g.addOnLine(fault.Loses, lasts).Loss = 0.15
	case MoreOfAll:
		g.addJitter(lasts, 0.02, 0.08)
		g.addOnLine(fault.Loses, lasts).Loss = 0.07
		comesAtRandom(g.addOnLine(fault.Silent, lasts), 10*g.Token+g.seconds(5, 30), fault.Scaled(g.Token, 0.7))
	}

	power := math.Round(10*g.between(1, 3)) / 10
	for k := range g.Faults {
		f := &g.Faults[k]
		f.Shape, f.Rise, f.Power = fault.Worsens, rise, power
	}

	if g.oneIn(3) {
		g.Cluster.Links = 2
		spare := g.addOnLine(fault.Silent, lasts)
		spare.Link, spare.From = 1, g.begin+fault.Scaled(rise, g.between(0.85, 1.1)).Round(time.Second)
	}
}

// twin adds a line that looks like the beginning of one that gets worse, and costs nothing.
func (g *generator) twin(line Line) {
	const lasts = 12 * time.Minute
	size := g.between(0.4, 1)

	if g.oneIn(4) {
		g.Cluster.Links = 2
	}

	switch g.Line = line; line {
	case AlwaysJitters:
		g.begin = 0
		g.addJitter(lasts, size*0.004, size*0.015)
	case RiseThatStops:
		f := g.addJitter(lasts+3*time.Minute, size*0.004, size*0.015)
		f.Shape, f.Rise, f.Power = fault.Levels, g.seconds(120, 360), 1
	case NewRoute:
		g.addOnLine(fault.Queues, lasts).Wait = g.millis(5, 30)
	case Backups: // Three nights would take too long, so they follow each other within minutes.
		every, length := g.seconds(420, 540), g.seconds(130, 220)

		f := g.addOnLine(fault.Queues, 2*every+length)
		f.Wait, f.Shape, f.OneWay = fault.Scaled(g.Token, size*0.03).Round(time.Millisecond), fault.Sawtooth, true
		comes(f, every, length)
	}
}
