package history

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/internal/instants"
	"github.com/quorumwatch/quorumwatch/probe/stats"
)

// Series identifies a sequence of points: a link to a peer. The zero Series is the ring as a whole.
type Series struct {
	Peer uint32
	Link int
}

// Point is what happened in a stretch of time, on a path or to the ring.
type Point struct {
	At     time.Time       `json:"at"`     // when it begins
	Length checker.Seconds `json:"length"` // of the measured part

	// The longest time without a round trip on a path, or without the token on the ring.
	WorstGap checker.Seconds `json:"worst_gap"`

	// Of a path.
	Sent         uint64          `json:"sent,omitempty"`
	Lost         uint64          `json:"lost,omitempty"` // in either direction; the next two count those with a known direction
	LostForward  uint64          `json:"lost_forward,omitempty"`
	LostBackward uint64          `json:"lost_backward,omitempty"`
	Lossy        Lossy           `json:"lossy,omitzero"`
	Down         checker.Seconds `json:"down,omitempty"` // how long the path carried nothing; a stopped agent does not count
	Least        checker.Seconds `json:"rtt_min,omitempty"`
	Median       checker.Seconds `json:"rtt_p50,omitempty"`
	P99          checker.Seconds `json:"rtt_p99,omitempty"`
	Most         checker.Seconds `json:"rtt_max,omitempty"`

	// Of the ring.
	Token       checker.Seconds `json:"token,omitempty"`        // effective token timeout; 0: unknown
	HighestGap  checker.Seconds `json:"highest_gap,omitempty"`  // worst case of WorstGap, in another phase of the ring
	TokenLosses uint64          `json:"token_losses,omitempty"` // reported by Corosync
	Quorum      checker.Tri     `json:"quorum,omitempty"`       // no: this node was without quorum for some of the time

	// HasPeriods is false for a point of a release before 0.8. Only its counters show its loss, and they include downtimes.
	HasPeriods bool `json:"has_periods,omitempty"`

	trips stats.Histogram
}

// Lossy is the worst lossy period that has reached into a Point, as far as it was counted then.
type Lossy struct {
	From time.Time `json:"from"`
	period.Count
}

// Worse returns the worse of two periods, or the later count if both are the same one. Either may be zero.
func (l Lossy) Worse(o Lossy) Lossy {
	if same := l.From.Sub(o.From).Abs() <= time.Second; same && o.Sent > l.Sent || !same && o.Exceeds(l.Count) {
		return o
	}

	return l
}

// SetPeriods notes what the periods of its path say about the time of a point.
func (p *Point) SetPeriods(periods []period.Period) {
	p.HasPeriods = true
	if worst, found := period.Worst(periods); found {
		p.Lossy = Lossy{worst.Since.Truncate(time.Second), worst.Loss()}
	}
}

// SetDown notes how much of the time between two instants the path was down, given its periods.
func (p *Point) SetDown(periods []period.Period, from, to time.Time) {
	var down time.Duration
	for _, x := range periods {
		if x.Condition == period.Down {
			begin, end := instants.Later(x.From, from), instants.Earlier(x.To, to)
			down += max(end.Sub(begin), 0)
			from = instants.Later(from, end) // Downtimes may overlap.
		}
	}
	p.Down = min(checker.Seconds(down), p.Length)
}

// HasMargin reports whether a point of the ring says how close the token came to its timeout. While the margin is unknown,
// a point has no gap, which must not be read as a full margin.
func (p *Point) HasMargin() bool {
	return p.WorstGap > 0 || p.TokenLosses > 0 || p.Quorum == checker.No
}

// NewPath returns the point of a path from the result of stats.Path.Past.
func NewPath(at time.Time, w stats.Window, trips stats.Histogram) Point {
	return Point{
		At: at, Length: checker.Seconds(w.Covered), WorstGap: checker.Seconds(w.WorstGap),
		Sent: w.Sent, Lost: w.Lost, LostForward: w.LostForward, LostBackward: w.LostBackward, trips: trips,
	}
}

// Path is the reverse of NewPath.
func (p *Point) Path() (stats.Window, stats.Histogram) {
	return stats.Window{
		Covered: p.Length.Duration(), WorstGap: p.WorstGap.Duration(),
		Sent: p.Sent, Received: p.Sent - min(p.Lost, p.Sent), Lost: p.Lost, LostForward: p.LostForward, LostBackward: p.LostBackward,
	}, p.trips
}

// merge adds what happened in another stretch.
func (p *Point) merge(o *Point) {
	p.mergeNumbers(o)
	p.trips.Merge(&o.trips)
}

// mergeNumbers is merge without the round trips.
func (p *Point) mergeNumbers(o *Point) {
	p.HasPeriods = o.HasPeriods && (p.HasPeriods || p.Length == 0)
	p.Length += o.Length
	p.WorstGap, p.HighestGap = max(p.WorstGap, o.WorstGap), max(p.HighestGap, o.HighestGap)
	p.Sent += o.Sent
	p.Lost += o.Lost
	p.LostForward += o.LostForward
	p.LostBackward += o.LostBackward
	p.Down += o.Down
	p.TokenLosses += o.TokenLosses
	if o.Lossy.Lost > 0 {
		p.Lossy = p.Lossy.Worse(o.Lossy)
	}
	if o.Token > 0 {
		p.Token = o.Token
	}
	p.Quorum = max(p.Quorum, o.Quorum)
}

// quantiles fills in the round trips.
func (p *Point) quantiles() {
	q := p.trips.Quantiles()
	p.Least, p.Median, p.P99, p.Most = checker.Seconds(q.Min), checker.Seconds(q.P50), checker.Seconds(q.P99), checker.Seconds(q.Max)
}

// numbers returns a point's fields as they are written, in an order that never changes: new ones are added at the end.
func (p *Point) numbers(offset time.Duration) []uint64 {
	us := func(d checker.Seconds) uint64 { return uint64(max(0, d.Duration()) / time.Microsecond) }
	all := []uint64{
		uint64(offset / time.Second), us(p.Length), us(p.WorstGap), p.Sent, p.Lost, p.LostForward, p.LostBackward,
		us(p.Token), us(p.HighestGap), p.TokenLosses, uint64(p.Quorum),
	}
	if p.HasPeriods || p.Lossy.Lost > 0 || p.Down > 0 {
		all = append(all, map[bool]uint64{true: 1}[p.HasPeriods])
	}
	if l := p.Lossy; l.Lost > 0 {
		all = append(all, uint64(l.From.Unix()), us(l.Over), l.Lost, l.Sent)
	} else if p.Down > 0 {
		all = append(all, 0, 0, 0, 0)
	}
	if p.Down > 0 {
		all = append(all, us(p.Down))
	}

	return all
}

// knownNumbers is the number of fields that this version reads.
const knownNumbers = 17

// setNumbers is the reverse of numbers.
func (p *Point) setNumbers(begin time.Time, v *[knownNumbers]uint64) {
	us := func(n uint64) checker.Seconds {
		return checker.Seconds(min(n, uint64(MaxAge/time.Microsecond)) * uint64(time.Microsecond))
	}
	p.At, p.Length, p.WorstGap = begin.Add(time.Duration(v[0]%3600)*time.Second), us(v[1]), us(v[2])
	p.Sent, p.Lost, p.LostForward, p.LostBackward = v[3], v[4], v[5], v[6]
	p.Token, p.HighestGap, p.TokenLosses, p.Quorum = us(v[7]), us(v[8]), v[9], checker.Tri(min(v[10], uint64(checker.No)))
	p.HasPeriods, p.Lossy, p.Down = v[11] > 0, Lossy{}, us(v[16])
	if v[14] > 0 {
		p.Lossy = Lossy{time.Unix(int64(uint32(v[12])), 0), period.Count{Lost: min(v[14], v[15]), Sent: v[15], Over: us(v[13])}}
	}
}

// append appends a point to a value that begins at an instant.
func (p *Point) append(b []byte, begin time.Time) []byte {
	numbers := p.numbers(p.At.Sub(begin))
	b = append(b, byte(len(numbers)))
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return p.trips.Append(b)
}

var errDamaged = errors.New("the file is damaged")

// points decodes the points of a value, and passes each to a function, which must not keep it.
func points(value []byte, begin time.Time, each func(*Point)) error {
	var p Point // A Point is large, so all share one allocation.
	for len(value) > 0 {
		p = Point{}
		rest, err := p.takeNumbers(value, begin)
		if err != nil {
			return err
		}
		if value, err = takeTrips(&p.trips, rest); err != nil {
			return err
		}
		each(&p)
	}
	return nil
}

// takeNumbers decodes the first point of a value up to its round trips, and returns the rest. The value must not be empty.
func (p *Point) takeNumbers(value []byte, begin time.Time) (rest []byte, err error) {
	count := int(value[0])
	if count == 0 { // A zeroed block looks like this.
		return nil, errDamaged
	}
	value = value[1:]

	var numbers [knownNumbers]uint64
	for i := range count {
		n, size := binary.Uvarint(value)
		if size <= 0 {
			return nil, errDamaged
		}
		if value = value[size:]; i < len(numbers) {
			numbers[i] = n
		}
	}

	p.setNumbers(begin, &numbers)
	return value, nil
}

// takeTrips adds the round trips that follow the numbers of a point to a histogram, and returns the rest of the value.
func takeTrips(trips *stats.Histogram, value []byte) (rest []byte, err error) {
	if rest, err = trips.Take(value); err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	return rest, nil
}
