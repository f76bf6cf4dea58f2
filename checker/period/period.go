// Package period turns the record of the paths into periods: the times in which a path was sound, lossy, delayed or down.
// It is the one account of what a line has done. The judge, the views, the sheet, the history and the models read it. It is pure.
//
//	account := period.Of(record)          // or Tracker.Step, while the record grows
//	account.Course(path).Present          // what one path does now
//	account.Lines                         // the paths that do the same, with one figure
//
// A period ends when the loss or the round trips have changed by more than chance explains (change.go). A time without probes
// neither ends a period nor begins one. A downtime does not count as loss: it is a period of its own, which lies within the one that it
// interrupts (read.go). DESIGN.md has the limits and the measurements.
package period

import (
	"cmp"
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Condition is what a path does to packets. Lossy and Delayed combine.
type Condition uint8

// The conditions.
const (
	Sound   Condition = 0
	Lossy   Condition = 1
	Delayed Condition = 2
	Down    Condition = 4
)

var conditionNames = []string{Sound: "sound", Lossy: "lossy", Delayed: "delayed", Lossy | Delayed: "lossy-and-delayed", Down: "down"}

// Is reports whether c includes another condition.
func (c Condition) Is(other Condition) bool { return c&other != 0 }

func (c Condition) String() string { return format.Word(conditionNames, int(c)) }

// MarshalText writes String.
func (c Condition) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (c *Condition) UnmarshalText(text []byte) error {
	number, err := format.ParseWord("condition", conditionNames, text)
	*c = Condition(number)

	return err
}

// Period is a time in which a path did the same to its packets.
type Period struct {
	Condition Condition `json:"condition"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"` // The present period is counted up to this time.

	// Since is when the loss last changed. It is before From if only the round trips have changed since then.
	Since time.Time `json:"since"`

	// Out and Back count the packets since then, outside of downtimes. Out leads from the A of the path to its B.
	Out  Packets `json:"out"`
	Back Packets `json:"back"`

	RoundTrip Trips `json:"round_trip,omitzero"`

	// Worse is true if the path had a fault before, and that fault has clearly grown.
	Worse bool `json:"worse,omitempty"`
}

// Length returns how long the period has lasted.
func (p *Period) Length() time.Duration { return p.To.Sub(p.From) }

// Loss returns the count of the directions that lose packets.
func (p *Period) Loss() Count {
	sum := Packets{p.Out.Lost + p.Back.Lost, p.Out.Sent + p.Back.Sent}
	if stats.OneWay(p.Out.Lost, p.Back.Lost) {
		sum, _ = p.byLoss()
	}

	return Count{Lost: sum.Lost, Sent: sum.Sent, Over: format.Seconds(p.To.Sub(p.Since))}
}

// byLoss returns both directions, the one with more lost packets first.
func (p *Period) byLoss() (worse, better Packets) {
	if p.Back.Lost > p.Out.Lost {
		return p.Back, p.Out
	}

	return p.Out, p.Back
}

// Packets counts the packets of one direction.
type Packets struct {
	Lost uint64 `json:"lost"`
	Sent uint64 `json:"sent"`
}

// Ratio returns the share that was lost.
func (p Packets) Ratio() float64 { return float64(p.Lost) / float64(max(p.Sent, 1)) }

// Count is how many packets were lost in some time. A probe and its answer are two packets.
type Count struct {
	Lost uint64         `json:"lost"`
	Sent uint64         `json:"sent"`
	Over format.Seconds `json:"over"`
}

// These numbers of lost packets show that a path is lossy, and give its loss within a factor of 1.5.
const (
	FewLost    = 3
	EnoughLost = 25
)

// StrayBelow tells stray packets from a loss beside them: they are less than its share divided by this number.
const StrayBelow = 6

// Ratio returns the share of the packets that were lost.
func (c Count) Ratio() float64 { return Packets{c.Lost, c.Sent}.Ratio() }

// Plus returns the count of two times.
func (c Count) Plus(o Count) Count { return Count{c.Lost + o.Lost, c.Sent + o.Sent, c.Over + o.Over} }

// Exceeds reports whether a count is that of a higher loss. Chance makes the share of a few packets high, so it takes
// EnoughLost to exceed a larger count.
func (c Count) Exceeds(o Count) bool {
	if min(c.Lost, o.Lost) < EnoughLost {
		return c.Lost > o.Lost
	}

	return c.Ratio() > o.Ratio()
}

// least returns the ratio less one standard deviation.
func (c Count) least() float64 { return c.Ratio() - math.Sqrt(float64(c.Lost))/float64(max(c.Sent, 1)) }

// Differs reports whether two counts are clearly those of different losses.
func (c Count) Differs(o Count) bool {
	const deviations, factor = 4, 1.5

	own, other := float64(max(c.Sent, 1)), float64(max(o.Sent, 1))
	byChance := deviations * math.Sqrt(c.Plus(o).Ratio()*(1/own+1/other))
	low, high := min(c.Ratio(), o.Ratio()), max(c.Ratio(), o.Ratio())

	return high > factor*low && high-low > byChance
}

// Trips are the round trips of a period.
type Trips struct {
	// Usual is the Typical one while the path is sound.
	Usual   format.Seconds `json:"usual"`
	Typical format.Seconds `json:"typical"`

	// High is the slowest one of a typical half second. About one in ten takes that long.
	High format.Seconds `json:"high"`
}

// Path is one link between two nodes, in both directions.
type Path struct {
	A, B uint32 // A < B
	Link int
}

// PathOf returns the path between two nodes.
func PathOf(a, b uint32, link int) Path { return Path{min(a, b), max(a, b), link} }

func (p Path) compare(o Path) int {
	return cmp.Or(cmp.Compare(p.Link, o.Link), cmp.Compare(p.A, o.A), cmp.Compare(p.B, o.B))
}
