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

// mix is the order in which seeds go through the kinds, so that even a short run has all of them.
var mix = []Kind{
	Harmless, SteadyLoss, Cut, Gaps, Queue, Dropouts, Fence, CorosyncStall, UnevenLoss, Overloaded,
	PlannedWork, SteadyLoss, Cut, FlappingLink, Harmless, SmallBuffer, TwoFaults, Jitter, Fence, LossySpare,
	RecurringLoss, Cut, Queue, BadBond, Harmless, CuredLoss, Gaps, WorkBeside, SteadyLoss, TwoFaults,
}

// Kinds returns all kinds that Generate makes, in the order of their names.
func Kinds() []Kind { return slices.Compact(slices.Sorted(slices.Values(mix))) }

// slowTail is the Tail of a case whose messages are counted with their end.
const slowTail = 150 * time.Second

// Generate returns the case of a seed. Each is as short as its kind allows.
func Generate(seed uint64) Case {
	g := generator{rng: rand.New(rand.NewPCG(seed, 0x73636f7265))}
	g.Name, g.Seed, g.Kind = strconv.FormatUint(seed, 10), seed, mix[seed%uint64(len(mix))]

	g.Cluster = g.layout()
	g.Distance = g.span(nearby, 20*time.Millisecond).Round(100 * time.Microsecond)
	g.Busy = g.oneIn(3)
	g.Tail = slowTail
	g.begin = g.seconds(15, 30)

	makers[g.Kind](&g)
	return g.Case
}

var makers = map[Kind]func(*generator){
	Harmless: (*generator).harmless, PlannedWork: (*generator).plannedWork,

	SteadyLoss: (*generator).steadyLoss, UnevenLoss: (*generator).unevenLoss, RecurringLoss: (*generator).recurringLoss,
	CuredLoss: (*generator).curedLoss, Gaps: (*generator).gaps, Jitter: (*generator).jitter, Queue: (*generator).queue,
	SmallBuffer: (*generator).smallBuffer, FlappingLink: (*generator).flappingLink, LossySpare: (*generator).lossySpare,
	BadBond: (*generator).badBond, WorkBeside: (*generator).workBeside, Dropouts: (*generator).dropouts,
	CorosyncStall: (*generator).corosyncStalls,

	TwoFaults: (*generator).twoFaults, Overloaded: (*generator).overloaded, Cut: (*generator).cut, Fence: (*generator).fence,
}

// generator makes one case.
type generator struct {
	Case
	rng   *rand.Rand
	begin time.Duration // of the first fault
}

func (g *generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

// between returns a number whose logarithm is uniform.
func (g *generator) between(least, most float64) float64 {
	return least * math.Pow(most/least, g.rng.Float64())
}

func (g *generator) percent(least, most float64) float64 {
	return math.Round(1000*g.between(least, most)) / 100_000
}

func (g *generator) span(least, most time.Duration) time.Duration {
	return time.Duration(g.between(float64(least), float64(most)))
}

func (g *generator) millis(least, most float64) time.Duration {
	return time.Duration(g.between(least, most)) * time.Millisecond
}

func (g *generator) seconds(least, most float64) time.Duration {
	return g.millis(1000*least, 1000*most).Round(10 * time.Millisecond)
}

// layout returns a cluster with one link, and mostly with three nodes.
func (g *generator) layout() scenario.Cluster {
	c := scenario.Cluster{Sites: []int{2, 1}, Links: 1, Unnamed: g.oneIn(4)}

	device := &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}
	switch g.rng.IntN(10) {
	case 0:
		c.Sites, c.Device = []int{2, 2}, device
	case 1, 2:
		c.Sites, c.Device = []int{1, 1}, device
	case 3:
		c.Sites = []int{1, 1, 1}
	case 4:
		c.Sites = []int{3}
	}
	return c
}

// place returns the last site or, less often, any one node.
func (g *generator) place() []uint32 {
	all, sites := allNodes(g.Cluster), g.Cluster.Sites
	if len(sites) == 1 || g.oneIn(4) {
		return []uint32{all[g.rng.IntN(len(all))]}
	}
	return all[len(all)-sites[len(sites)-1]:]
}

// add adds a fault on all links that begins first and lasts that long, and returns it for changes.
func (g *generator) add(what fault.What, lasts time.Duration) *fault.Fault {
	g.Faults = append(g.Faults, fault.Fault{What: what, Nodes: g.place(), Link: fault.AllLinks, From: g.begin, Until: g.begin + lasts})
	return &g.Faults[len(g.Faults)-1]
}

// addOnOneLink gives the cluster a second link, and adds a fault on one of the two.
func (g *generator) addOnOneLink(what fault.What, lasts time.Duration) *fault.Fault {
	g.Cluster.Links = 2

	f := g.add(what, lasts)
	f.Link = g.rng.IntN(2)
	return f
}

func comes(f *fault.Fault, every, length time.Duration) { f.Every, f.For = every, length }

func comesAtRandom(f *fault.Fault, every, length time.Duration) {
	f.Every, f.For, f.Random = every, length, true
}

// addCut adds a silence as the last fault. Its nodes may lose the quorum device with it.
func (g *generator) addCut(lasts time.Duration, withDevice func() bool) {
	cut := *g.add(fault.Silent, lasts)
	if g.Cluster.Device != nil && withDevice() {
		cut.What = fault.DeviceCut
		g.Faults = slices.Insert(g.Faults, len(g.Faults)-1, cut)
	}
}

func always() bool { return true }

func (g *generator) harmless() {
	const lasts = 5 * time.Minute
	g.Tail = 0

	switch g.rng.IntN(5) {
	case 0:
		g.add(fault.Loses, lasts).Loss = g.percent(0.002, 0.01)
	case 1:
		g.addOnOneLink(fault.Loses, lasts).Loss = g.percent(0.05, 0.4)
	case 2:
		g.Cluster.Links = 2
		g.add(fault.Loses, lasts).Loss = g.percent(0.02, 0.15)
	case 3:
		comesAtRandom(g.addOnOneLink(fault.Silent, lasts), g.seconds(40, 150), g.millis(50, 800))
	default:
		comesAtRandom(g.add(fault.Holds, lasts), g.seconds(3, 30), g.millis(5, 20))
	}
}

func (g *generator) plannedWork() {
	g.Tail = 45 * time.Second
	g.addWork(g.begin)
}

func (g *generator) addWork(from time.Duration) {
	all := allNodes(g.Cluster)
	f := fault.Fault{What: fault.AgentOff, Nodes: []uint32{all[g.rng.IntN(len(all))]}, From: from}

	switch g.rng.IntN(3) {
	case 0:
		f.Nodes, f.Until = all, from+g.seconds(3, 6)
	case 1:
		f.Until = from + g.seconds(10, 50)
	default:
		f.What, f.Until = fault.Reboots, from+g.seconds(40, 70)
	}
	g.Faults = append(g.Faults, f)
}

// steadyLoss lasts longer if it is lighter, because it takes longer to count.
func (g *generator) steadyLoss() {
	loss := g.percent(0.1, 12)
	lasts := min(max(time.Duration(1.2/loss)*time.Second, 2*time.Minute), 6*time.Minute)

	if loss > 0.02 && g.oneIn(3) {
		g.Cluster.Links = 2
	}

	f := g.add(fault.Loses, lasts)
	f.Loss, f.OneWay = loss, g.oneIn(5)
}

func (g *generator) unevenLoss() {
	f := g.add(fault.Loses, 4*time.Minute)

	switch g.rng.IntN(3) {
	case 0:
		f.Loss, f.Shape = g.percent(0.2, 1.5), fault.Swings
	case 1:
		f.Loss, f.Shape = g.percent(1, 6), fault.Grows
	default:
		f.Loss = g.percent(3, 25)
		comesAtRandom(f, g.seconds(25, 70), g.seconds(3, 12))
	}
}

func (g *generator) recurringLoss() {
	every, length := g.seconds(110, 150), g.seconds(20, 45)

	f := g.add(fault.Loses, 2*every+length)
	f.Loss = g.percent(2, 10)
	comes(f, every, length)
}

func (g *generator) curedLoss() {
	g.add(fault.Loses, 4*time.Minute).Loss = g.percent(1, 4)
	g.CureAt = g.begin + 2*time.Minute
}

func (g *generator) gaps() {
	comesAtRandom(g.add(fault.Silent, 4*time.Minute), g.seconds(12, 70), g.millis(100, 1400))
}

func (g *generator) jitter() {
	comesAtRandom(g.add(fault.Holds, 4*time.Minute), g.seconds(2, 10), g.millis(40, 130))
}

func (g *generator) queue() {
	f := g.add(fault.Queues, g.seconds(80, 150))
	f.Wait, f.AtPort = g.millis(100, 900), g.oneIn(2)

	switch g.rng.IntN(5) {
	case 0:
		f.Shape = fault.Sawtooth
	case 1:
		f.Shape, f.Wait = fault.Grows, g.millis(1000, 3000)
	case 2:
		comes(f, g.seconds(70, 120), g.seconds(25, 45))
		f.Until = f.From + 2*f.Every + f.For
	case 3:
		f.Loss = g.percent(0.2, 2)
	}
}

func (g *generator) smallBuffer() {
	f := g.add(fault.Queues, 2*time.Minute)
	f.Wait, f.Loss, f.Shape = g.millis(15, 130), g.percent(0.6, 7), fault.Sawtooth
	f.AtPort = g.oneIn(2)
	f.OneWay = !f.AtPort
}

func (g *generator) flappingLink() {
	length := g.seconds(3, 25)
	comesAtRandom(g.addOnOneLink(fault.Silent, 4*time.Minute), length+g.seconds(10, 60), length)
}

func (g *generator) lossySpare() {
	g.addOnOneLink(fault.Loses, 150*time.Second).Loss = g.percent(1.2, 15)
}

func (g *generator) badBond() {
	f := g.add(fault.Loses, 4*time.Minute)
	f.Nodes, f.Loss, f.Member = f.Nodes[:1], g.percent(1.5, 8), fault.UsedMember
	if g.oneIn(4) {
		f.Member = fault.IdleMember
	}
}

func (g *generator) workBeside() {
	g.add(fault.Loses, 4*time.Minute).Loss = g.percent(0.8, 3)
	g.addWork(g.begin + g.seconds(80, 120))
}

func (g *generator) dropouts() {
	every, length := g.seconds(30, 95), g.millis(1600, 2800)

	f := g.add([]fault.What{fault.Silent, fault.Silent, fault.Holds}[g.rng.IntN(3)], time.Duration(3+g.rng.IntN(3))*every+length)
	comes(f, every, length)
}

func (g *generator) corosyncStalls() {
	every, length := g.seconds(20, 60), g.millis(2800, 5000)

	f := g.add(fault.CorosyncStalls, time.Duration(g.rng.IntN(3))*every+length)
	comes(f, every, length)
	if f.Nodes = f.Nodes[:1]; g.oneIn(3) {
		f.Nodes = allNodes(g.Cluster)
	}
}

// twoFaults lets a second fault come and go while a first one lasts.
func (g *generator) twoFaults() {
	g.Tail = 90 * time.Second
	variant := g.rng.IntN(4)

	if variant == 0 { // A spare loses packets, and then the good link fails.
		spare := g.addOnOneLink(fault.Loses, 3*time.Minute)
		spare.Loss = g.percent(1, 5)

		from := g.begin + g.seconds(60, 90)
		g.Faults = append(g.Faults, fault.Fault{What: fault.Silent, Nodes: spare.Nodes, Link: 1 - spare.Link, From: from, Until: from + time.Minute})
		return
	}

	g.add(fault.Loses, 3*time.Minute).Loss = g.percent(0.5, 2.5)
	g.begin += g.seconds(60, 90)

	switch lasts := g.seconds(40, 70); variant {
	case 1:
		g.add(fault.Loses, lasts).Loss = g.percent(5, 40)
	case 2:
		f := g.add(fault.Queues, lasts)
		f.Wait, f.AtPort = g.millis(150, 700), g.oneIn(2)
	default:
		comesAtRandom(g.add(fault.HostStalls, lasts), g.seconds(15, 30), g.millis(500, 3000))
	}
}

func (g *generator) overloaded() {
	g.Tail = 90 * time.Second
	if g.oneIn(3) {
		g.Cluster.Sites, g.Cluster.Device = []int{3, 2}, nil
	}

	lasts := g.seconds(90, 150)

	f := g.add(fault.HostStalls, lasts)
	f.Nodes = allNodes(g.Cluster)
	comesAtRandom(f, g.seconds(20, 45), g.millis(2000, 4600))

	if g.oneIn(3) {
		loss := g.add(fault.Loses, lasts)
		loss.Loss, loss.Shape = g.percent(20, 60), fault.Grows
	}
}

func (g *generator) cut() {
	g.Tail = 100 * time.Second
	if g.oneIn(4) {
		g.Cluster.Links = 2
	}

	lasts := g.seconds(25, 40)
	switch g.rng.IntN(6) {
	case 0: // It may end before the split.
		lasts = g.seconds(4, 12)
	case 1:
		g.add(fault.PowerOff, lasts)
		return
	case 2: // It hits a line that has been losing packets.
		g.add(fault.Loses, time.Minute+lasts).Loss = g.percent(0.5, 4)
		g.begin += time.Minute
	}

	if g.Cluster.Device != nil && lasts > 20*time.Second {
		lasts += 20 * time.Second
	}
	g.addCut(lasts, func() bool { return g.oneIn(2) })
}

// fence is a cut of armed nodes. It is repaired at the deadline, or lasts until they are fenced.
func (g *generator) fence() {
	g.Armed, g.Tail = true, 0
	g.addCut(90*time.Second, always)

	if !g.oneIn(4) {
		g.DeadlineAt = g.begin + g.seconds(8, 25)
	}
}
