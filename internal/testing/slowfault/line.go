// Package slowfault generates lines that lose or delay packets for hours, for the tests of the estimator and of real daemons.
// Package scorecard measures what whole agents say about such lines.
//
// Generate makes a Line from a seed. The model of the ring alone gives its Truth: how often it costs the token.
package slowfault

import (
	"fmt"
	"math"
	"math/rand/v2"
	"sort"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// Kind is what a line does.
type Kind string

// The kinds that stay as they are.
const (
	Steady   Kind = "steady loss"
	Bursts   Kind = "bursts"   // It loses everything, often and briefly.
	Reroutes Kind = "reroutes" // It loses everything, seldom and for longer.
	Jitter   Kind = "jitter"   // It stalls, and the lengths have a heavy tail.
	Queues   Kind = "queues"   // A queue fills for some seconds.
	Pulses   Kind = "pulses"   // It loses a share of its packets for some seconds.
	Swings   Kind = "swings"   // Its loss rises and falls within minutes.
)

// The kinds that change.
const (
	Backup  Kind = "backup"         // A queue is full for a while, and drops packets.
	Decay   Kind = "decaying cable" // The loss grows a thousandfold.
	Filling Kind = "growing queue"
)

// kinds has steady loss as often as real lines do.
var kinds = []Kind{Steady, Decay, Bursts, Steady, Jitter, Filling, Steady, Reroutes, Queues, Steady, Backup}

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

	Loss   float64       // It is that of Steady, Pulses and Backup, the median of Swings, and the last one of Decay.
	Every  time.Duration // It is the mean time from one interruption to the next.
	Length time.Duration // It is the usual length of a gap, or the delay.

	interruptions []interruption
	waves         []wave
}

// An interruption is a time in which the line carries nothing, or delays its packets.
type interruption struct{ from, length, delay time.Duration }

// State is what a path does at one instant, beyond the delay of a healthy one.
type State struct {
	Loss  float64
	Delay time.Duration
}

// Generate returns the line of a seed. Seeds that follow each other go through all kinds.
func Generate(seed uint64, lasts time.Duration) Line {
	rng := rand.New(rand.NewPCG(seed, 0x6c696e65))
	l := Line{Seed: seed, Kind: kinds[seed%uint64(len(kinds))], Cluster: generateCluster(rng), Links: 1, Lasts: lasts}
	if rng.IntN(2) == 0 || l.Changes() {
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
	case Decay:
		l.Loss = between(0.01, 0.05)
	case Filling:
		l.Length = span(2*time.Second, 4*time.Second)
	}

	l.interruptions = l.drawInterruptions(rng, math.MaxInt64, lasts+time.Hour)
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
func (l Line) drawInterruptions(rng *rand.Rand, longestPause, until time.Duration) (all []interruption) {
	times := func(d time.Duration, by float64) time.Duration { return time.Duration(float64(d) * by) }

	for at := time.Duration(0); l.Every > 0 && at < until; {
		s := interruption{from: at + min(times(l.Every, rng.ExpFloat64()), longestPause)}
		switch l.Kind {
		case Bursts:
			s.length = times(l.Length, rng.ExpFloat64())
		case Reroutes:
			s.length = times(l.Length, 0.75+rng.Float64()/2)
		case Jitter:
			s.length = min(times(l.Length, math.Pow(1-rng.Float64(), -1/1.3)), longestStall)
			s.delay = s.length
		case Pulses:
			s.length = times(l.Length, 0.5+rng.Float64())
		case Queues:
			s.length, s.delay = times(10*time.Second, 0.5+rng.Float64()), l.Length
		}
		all, at = append(all, s), s.from+s.length
	}
	return all
}

// Changes reports whether the line becomes worse while it lasts.
func (l Line) Changes() bool { return l.Kind == Backup || l.Kind == Decay || l.Kind == Filling }

// Queues reports whether the delay of the line is that of a queue, which takes time to fill.
func (l Line) Queues() bool { return l.Kind == Queues || l.Kind == Backup || l.Kind == Filling }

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

// At returns the state of the line's paths at a time since its start.
func (l Line) At(since time.Duration) State {
	progress := min(float64(since)/float64(l.Lasts), 1)

	switch l.Kind {
	case Steady:
		return State{Loss: l.Loss}
	case Swings:
		return State{Loss: l.Loss * l.swing(since)}
	case Decay:
		return State{Loss: l.Loss * math.Pow(1000, progress-1)}
	case Filling:
		return State{Delay: time.Duration(progress * float64(l.Length))}
	case Backup:
		if progress < 0.3 || progress > 0.6 {
			return State{}
		}
		return State{Loss: l.Loss, Delay: l.filled(since - 3*l.Lasts/10)}
	}

	k := sort.Search(len(l.interruptions), func(k int) bool { return l.interruptions[k].from > since }) - 1
	if k < 0 || since >= l.interruptions[k].from+l.interruptions[k].length {
		return State{}
	}

	// A queue drains in order: no packet overtakes another.
	switch s := l.interruptions[k]; {
	case l.Kind == Pulses:
		return State{Loss: l.Loss}
	case l.Queues():
		return State{Delay: min(l.filled(since-s.from), s.from+s.length-since)}
	case s.delay > 0:
		return State{Delay: min(s.delay, s.from+s.length-since)}
	}
	return State{Loss: 1}
}

// filled returns the wait in a queue into which a quarter more than it can send has flowed for some time.
func (l Line) filled(flowing time.Duration) time.Duration { return min(l.Length, flowing/4) }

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
