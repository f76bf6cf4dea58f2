package evidence

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Pair is what became of the packets between two addresses.
type Pair struct {
	From End `json:"from"`
	To   End `json:"to"`
	Link int `json:"link"`

	Slot  checker.Seconds `json:"slot"`  // Each end sends one packet in this time.
	Begin time.Time       `json:"begin"` // The first bin begins here.
	Step  checker.Seconds `json:"step"`  // Each bin covers this time.
	Until time.Time       `json:"until"` // Later packets are not counted yet.
	Out   Way             `json:"out"`   // This is the direction from From to To.
	Back  Way             `json:"back"`

	// Periods are the times in which it was lossy or delayed, the oldest first. Their Out is that of the pair.
	Periods []period.Period `json:"periods,omitempty"`

	// Reflector means that the second end only answers. While nothing reaches it, the way back is not tested.
	Reflector bool `json:"reflector,omitempty"`

	// Coarse means that the pair comes from the history. Its bins then include the packets lost in downtimes, and only the
	// downtimes of incidents are listed.
	Coarse     bool  `json:"coarse,omitempty"`
	Undirected []int `json:"undirected,omitempty"` // With Coarse, these probes of each bin were lost in an unknown direction.

	// Only the agent at From knows the rest.
	Before *Route          `json:"route_before,omitempty"`
	During *Route          `json:"route_during,omitempty"`
	Large  *Large          `json:"large,omitempty"`
	Flows  *stats.FlowLoss `json:"flows,omitempty"`

	// The figures cover this time, unless it is zero: see Report.LimitToFault.
	faultFrom, faultTo time.Time
}

// End is one end of a Pair.
type End struct {
	Node      checker.NodeRef `json:"node"`
	Site      string          `json:"site,omitempty"`
	Address   string          `json:"address"`
	Interface string          `json:"interface,omitempty"`
}

// is reports whether a name, id or address means this end. The empty name means any end.
func (e End) is(name string) bool {
	return name == "" || name == e.Node.Name || name == e.Address || name == strconv.FormatUint(uint64(e.Node.ID), 10)
}

// Large describes a path that drops large packets. Both sizes are UDP payloads in bytes.
type Large struct {
	Lost   int `json:"lost"`
	Passes int `json:"passes"`
}

// Way is one direction of a Pair.
type Way struct {
	Bins      []Bin      `json:"bins"`               // They count the packets outside of Downtimes and Run.
	Downtimes []Downtime `json:"outages,omitempty"`  // The oldest is first.
	Unlisted  int        `json:"unlisted,omitempty"` // So many short downtimes did not fit, and count in Bins.
	Run       Downtime   `json:"run,omitzero"`       // The newest packets were lost. They may become a downtime.
}

// Downtime is a run of lost packets.
type Downtime struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	Lost int       `json:"lost"`

	// Presumed means that nothing was heard from the receiver, so that the packets may have reached it.
	Presumed bool `json:"presumed,omitempty"`

	// The link was not measured just before the downtime, or just after it. It may have been down for longer.
	StartUnseen bool `json:"start_unseen,omitempty"`
	EndUnseen   bool `json:"end_unseen,omitempty"`
}

func (o Downtime) length() time.Duration { return o.To.Sub(o.From) }

// A run of lost packets is a downtime if it has this length and this many packets. Random loss of 30 % causes one in about
// three hours.
const (
	leastDowntime = 500 * time.Millisecond
	leastPackets  = 5
)

// long reports whether a run is a downtime.
func (o Downtime) long() bool {
	return o.Lost >= leastPackets && o.length().Round(10*time.Millisecond) >= leastDowntime
}

// Bin counts the packets of one Step. In JSON it is a list of its four numbers, because a sheet has thousands.
type Bin struct {
	Sent, Lost int
	Timed      int // The delay of so many packets is known.
	Micros     int // This is the sum of their delays.
}

func (b *Bin) add(o Bin) {
	b.Sent += o.Sent
	b.Lost += o.Lost
	b.Timed += o.Timed
	b.Micros += o.Micros
}

// Delay returns the mean delay.
func (b Bin) Delay() time.Duration { return time.Duration(b.Micros/max(b.Timed, 1)) * time.Microsecond }

// MarshalJSON implements json.Marshaler.
func (b Bin) MarshalJSON() ([]byte, error) {
	return json.Marshal([]int{b.Sent, b.Lost, b.Timed, b.Micros})
}

// UnmarshalJSON implements json.Unmarshaler. It ignores further numbers.
func (b *Bin) UnmarshalJSON(text []byte) error {
	var numbers [4]int
	err := json.Unmarshal(text, &numbers)
	*b = Bin{Sent: numbers[0], Lost: numbers[1], Timed: numbers[2], Micros: numbers[3]}
	return err
}

// Sum adds up the bins from first to just before end. Bins that do not exist are empty.
func (w *Way) Sum(first, end int) (sum Bin) {
	for i := max(first, 0); i < min(end, len(w.Bins)); i++ {
		sum.add(w.Bins[i])
	}
	return sum
}

// Limits of a Pair, which keep it below 60 KB as JSON.
const (
	maxBins      = 240
	maxDowntimes = 100
	maxPeriods   = 40
)

// Check returns an error if no agent can have made the pair. Other methods require a pair that passes.
func (p *Pair) Check() error {
	timed := p.Slot > 0 && p.Step >= checker.Seconds(time.Second)
	if !timed || p.Until.Before(p.Begin) || p.Until.Sub(p.Begin)/p.Step.Duration() > maxBins {
		return errors.New("a pair has impossible times")
	}
	return nil
}

// clone returns a pair that can be changed without an effect on p.
func (p Pair) clone() Pair {
	for _, w := range p.ways() {
		w.Bins = slices.Clone(w.Bins)
		w.Downtimes = slices.Clone(w.Downtimes)
	}
	return p
}

func (p *Pair) ways() [2]*Way { return [2]*Way{&p.Out, &p.Back} }

// lost returns the number of all lost packets.
func (p *Pair) lost() (n int) {
	for _, w := range p.ways() {
		n += w.Sum(0, len(w.Bins)).Lost + w.Run.Lost
		if p.Coarse {
			continue
		}
		for _, o := range w.Downtimes {
			n += o.Lost
		}
	}
	for _, lost := range p.Undirected {
		n += lost
	}
	return n
}

// BinOf returns the number of the bin that contains an instant.
func (p *Pair) BinOf(at time.Time) int {
	return min(max(int(at.Sub(p.Begin)/p.Step.Duration()), 0), maxBins)
}

// At returns when a bin begins.
func (p *Pair) At(bin int) time.Time { return p.Begin.Add(time.Duration(bin) * p.Step.Duration()) }

// own returns an instant by the clock as it was at Begin, so that the times of a pair fit together after the clock was set.
func (p *Pair) own(at time.Time) time.Time { return p.Begin.Add(at.Sub(p.Begin)) }

// reach widens the bins until they cover an instant.
func (p *Pair) reach(until time.Time) {
	for until.Sub(p.Begin)/p.Step.Duration() >= maxBins {
		for _, w := range p.ways() {
			var wider []Bin
			for i := 0; i < len(w.Bins); i += 2 {
				wider = append(wider, w.Sum(i, i+2))
			}
			w.Bins = wider
		}
		p.Step *= 2
	}
}

// count adds packets that were sent evenly between two instants to the bins of a way.
func (p *Pair) count(w *Way, from, to time.Time, packets Bin) {
	var counted Bin
	for i := p.BinOf(from); counted.Sent < packets.Sent; i++ {
		// A packet belongs to the bin that has the middle of its slot.
		part := 1.0
		if end := p.At(i + 1); end.Before(to) && i < maxBins {
			part = float64(end.Sub(from)) / float64(to.Sub(from))
		}
		due := func(all, before int) int { return int(float64(all)*part+0.5) - before }

		more := Bin{Sent: due(packets.Sent, counted.Sent), Timed: due(packets.Timed, counted.Timed)}
		more.Lost = due(packets.Lost, counted.Lost)
		more.Micros = more.Timed * (packets.Micros / max(packets.Timed, 1))

		for len(w.Bins) <= i {
			w.Bins = append(w.Bins, Bin{})
		}
		w.Bins[i].add(more)
		counted.add(more)
	}
}
