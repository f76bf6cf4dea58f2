// Package slowfault generates lines that lose or delay packets for hours, for the tests of the estimator and of real daemons.
// Package scorecard measures what whole agents say about such lines.
//
// Generate makes a Line from a seed. The model of the ring alone gives its Truth: how often it costs the token.
package slowfault

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// Kind is what a line does.
type Kind string

// The kinds.
const (
	Steady   Kind = "steady loss"
	Bursts   Kind = "bursts"   // It loses everything, often and briefly.
	Reroutes Kind = "reroutes" // It loses everything, seldom and for longer.
	Jitter   Kind = "jitter"   // It stalls, and the lengths have a heavy tail.
	Queues   Kind = "queues"   // A queue fills for some seconds.
	Pulses   Kind = "pulses"   // It loses a share of its packets for some seconds.
	Swings   Kind = "swings"   // Its loss rises and falls within minutes.
	Backup   Kind = "backup"   // A queue is full for a while, and drops packets. The others do not change with time.
)

// kinds has steady loss as often as real lines do.
var kinds = []Kind{Steady, Bursts, Steady, Jitter, Steady, Reroutes, Queues, Steady, Backup}

// Line is a cluster, and what the line between its last site and the others does.
type Line struct {
	Seed    uint64
	Kind    Kind
	Cluster scenario.Cluster
	Links   int // The first Links links of the cluster are on the line.
	Lasts   time.Duration

	// Distance is the delay of a healthy path between the last site and the others, on all links.
	Distance time.Duration

	// AtSender says that the queue of a kind that has one is in the port of the last node, and not on the line.
	AtSender bool

	Loss   float64       // It is that of Steady, Pulses and Backup, and the median of Swings.
	Every  time.Duration // It is the mean time from one interruption to the next.
	Length time.Duration // It is the usual length of a gap, or the delay.

	interruptions []fault.Span // In these times the line carries nothing, or delays its packets.
	waves         []fault.Wave
}

// Generate returns the line of a seed. Seeds that follow each other go through all kinds.
func Generate(seed uint64, lasts time.Duration) Line {
	rng := rand.New(rand.NewPCG(seed, 0x6c696e65))
	l := Line{Seed: seed, Kind: kinds[seed%uint64(len(kinds))], Cluster: generateCluster(rng), Links: 1, Lasts: lasts}
	if rng.IntN(2) == 0 || l.Kind == Backup {
		l.Links = l.Cluster.Links
	}

	between := func(least, most float64) float64 { return least * math.Pow(most/least, rng.Float64()) }
	span := func(least, most time.Duration) time.Duration {
		return time.Duration(between(float64(least), float64(most))).Round(time.Millisecond)
	}

	switch l.Kind {
	case Steady:
		l.Loss = between(0.00001, 0.05)
	case Bursts:
		l.Every, l.Length = span(30*time.Second, 5*time.Minute), span(30*time.Millisecond, 200*time.Millisecond)
	case Reroutes:
		l.Every, l.Length = span(5*time.Minute, 20*time.Minute), span(200*time.Millisecond, 1200*time.Millisecond)
	case Jitter:
		l.Every, l.Length = span(3*time.Second, 30*time.Second), span(10*time.Millisecond, 60*time.Millisecond)
	case Queues:
		l.Every, l.Length = span(3*time.Minute, 10*time.Minute), span(50*time.Millisecond, 600*time.Millisecond)
	case Backup:
		l.Loss, l.Length = between(0.002, 0.02), span(50*time.Millisecond, 600*time.Millisecond)
	}

	l.interruptions = l.drawInterruptions(rng, fault.Never, lasts+time.Hour)
	l.AtSender = l.Queues() && rng.IntN(2) == 0
	l.Distance = time.Duration(between(float64(nearby), float64(20*time.Millisecond)))
	return l
}

func generateCluster(rng *rand.Rand) scenario.Cluster {
	c := scenario.Cluster{Sites: []int{2, 1}, Links: []int{1, 1, 1, 2, 2, 3}[rng.IntN(6)], Unnamed: rng.IntN(4) == 0}

	device := &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}
	switch rng.IntN(8) {
	case 0:
		c.Sites, c.Device = []int{2, 2}, device
	case 1, 2:
		c.Sites, c.Device = []int{1, 1}, device
	case 3:
		c.Sites = []int{1, 1, 1}
	}
	return c
}

// longestStall limits the tail of Jitter.
const longestStall = 1500 * time.Millisecond

// drawInterruptions returns interruptions that come at random, but after at most longestPause.
func (l Line) drawInterruptions(rng *rand.Rand, longestPause, until time.Duration) (all []fault.Span) {
	for at := time.Duration(0); l.Every > 0 && at < until; {
		from := at + min(fault.Scaled(l.Every, rng.ExpFloat64()), longestPause)

		var length time.Duration
		switch l.Kind {
		case Bursts:
			length = fault.Scaled(l.Length, rng.ExpFloat64())
		case Reroutes:
			length = fault.Scaled(l.Length, 0.75+rng.Float64()/2)
		case Jitter:
			length = min(fault.Scaled(l.Length, math.Pow(1-rng.Float64(), -1/1.3)), longestStall)
		case Pulses:
			length = fault.Scaled(l.Length, 0.5+rng.Float64())
		case Queues:
			length = fault.Scaled(10*time.Second, 0.5+rng.Float64())
		}
		at = from + length
		all = append(all, fault.Span{From: from, Until: at})
	}
	return all
}

// Queues reports whether the delay of the line is that of a queue, which takes time to fill.
func (l Line) Queues() bool { return l.Kind == Queues || l.Kind == Backup }

// Has reports whether a path is on the line.
func (l Line) Has(from, to uint32, link int) bool {
	if l.AtSender {
		return link < l.Links && int(from) == len(l.Cluster.Nodes())
	}
	return link < l.Links && l.crosses(from, to)
}

// crosses reports whether just one of two nodes is at the last site.
func (l Line) crosses(from, to uint32) bool {
	near := uint32(0)
	for _, n := range l.Cluster.Sites[:len(l.Cluster.Sites)-1] {
		near += uint32(n)
	}
	return (from > near) != (to > near)
}

// nearby is the delay of a healthy path that does not lead to the last site.
const nearby = 200 * time.Microsecond

// Usual returns the delay between two nodes while their path is healthy.
func (l Line) Usual(from, to uint32) time.Duration {
	if l.crosses(from, to) {
		return max(l.Distance, nearby)
	}
	return nearby
}

// At returns what the line's paths do at a time since its start, beyond the delay of healthy ones.
func (l Line) At(since time.Duration) (link simnet.Link) {
	f := l.fault()
	f.Impair(&link, since)
	return link
}

// always is the only episode of a line without interruptions.
var always = []fault.Span{{Until: fault.Never}}

// fault returns what the line does, without its place.
func (l Line) fault() fault.Timed {
	f := fault.Timed{What: fault.Loses, Loss: l.Loss, Episodes: l.interruptions}

	switch l.Kind {
	case Steady:
		f.Episodes = always
	case Swings:
		f.Episodes, f.Shape, f.Waves = always, fault.Swings, l.waves
	case Bursts, Reroutes:
		f.Loss = 1
	case Jitter:
		f.What = fault.Holds
	case Queues:
		f.What, f.Wait = fault.Queues, l.Length
	case Backup:
		f.What, f.Wait, f.Episodes = fault.Queues, l.Length, []fault.Span{{From: 3 * l.Lasts / 10, Until: 6 * l.Lasts / 10}}
	}
	return f
}

// network returns the paths of the cluster, with the line as it is from a time on.
func (l Line) network(from time.Duration) *fault.Network {
	var nodes []uint32
	for _, n := range l.Cluster.Nodes() {
		nodes = append(nodes, n.ID)
	}

	f := l.fault()
	f.From, f.Nodes = -from, slices.DeleteFunc(slices.Clone(nodes), func(id uint32) bool { return !l.crosses(1, id) })
	if l.AtSender {
		f.Nodes, f.OneWay = nodes[len(nodes)-1:], true
	}

	var links []int
	var faults []fault.Timed
	for f.Link = range l.Cluster.Links {
		if links = append(links, f.Link); f.Link < l.Links {
			faults = append(faults, f)
		}
	}
	return fault.NewNetwork(nodes, links, l.Usual, faults...)
}

func (l Line) String() string {
	parts := []string{string(l.Kind)}
	if l.Loss > 0 {
		parts = append(parts, fmt.Sprintf("%.2g %%", 100*l.Loss))
	}
	if l.Length > 0 {
		parts = append(parts, l.Length.String())
	}
	if l.AtSender {
		parts = append(parts, "at the sender")
	}
	if l.Every > 0 {
		parts = append(parts, "every "+l.Every.Round(time.Second).String())
	}
	distance := l.Distance.Round(100 * time.Microsecond)

	return fmt.Sprintf("seed %d: %s, %v away, on %d links of %s", l.Seed, strings.Join(parts, " "), distance, l.Links, l.Cluster)
}
