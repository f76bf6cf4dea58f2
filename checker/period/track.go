package period

import (
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// track is the state of one path.
type track struct {
	// Course has the periods that have ended.
	Course

	clock   clock
	keep    int
	unusual time.Duration

	next int // The record has been read up to this slot.
	ways [2]way

	// counted has the lost packets of all periods, for the figure of a line.
	counted blocks

	// blocks are the present period, and sum is their sum.
	blocks blocks
	sum    tally
	clumps clumps

	// If the present period began with a change of the round trips, earlier has the time of its loss before that.
	earlier tally
	since   time.Time

	// usual are the round trips of the fastest period since the last one that has lasted for policy.BecomesUsual.
	usual Trips

	downtime Period // It is zero unless the path is down.

	published *Course
	changed   bool
}

// A tally counts the packets of some time. It has fractions, so that a part of a block can be estimated.
type tally struct {
	sent, lost, runs [2]float64 // by direction, outside of downtimes. A run is lost packets in a row.

	// timed counts the round trips. The others add up the levels of the mean and of the slowest one of each step.
	timed, typical, high float64
}

// add adds a share of another tally.
func (t *tally) add(o *tally, share float64) {
	for d := range 2 {
		t.sent[d] += share * o.sent[d]
		t.lost[d] += share * o.lost[d]
		t.runs[d] += share * o.runs[d]
	}
	t.timed += share * o.timed
	t.typical += share * o.typical
	t.high += share * o.high
}

// events returns the number of runs, which are the evidence of a loss.
func (t *tally) events() float64 { return t.runs[0] + t.runs[1] }

func (t *tally) arrived() float64 { return t.sent[0] + t.sent[1] - t.lost[0] - t.lost[1] }

// rate returns the chance that a packet is lost after one that has arrived. Unlike the loss, bursts do not raise it.
func (t *tally) rate() float64 { return t.events() / max(t.arrived(), 1) }

func (t *tally) level() float64 { return t.typical / max(t.timed, 1) }

// The level of a round trip is the logarithm of it plus levelFrom. So a single stall hardly moves the mean of the levels,
// and neither does the noise of a short line.
const levelFrom = 10 * time.Millisecond

func levelOf(trip time.Duration) float64 { return math.Log(1 + float64(trip)/float64(levelFrom)) }

func tripOf(level float64) format.Seconds {
	return format.Seconds(time.Duration(math.Expm1(level) * float64(levelFrom)).Round(10 * time.Microsecond))
}

// append adds the newest block.
func (k *track) append(b block) {
	k.sum.add(&b.tally, 1)
	k.blocks = k.blocks.with(b)

	b.timed, b.typical, b.high = 0, 0, 0
	k.counted = k.counted.with(b)
}

// end ends the present period at a slot. The next one goes on with its count if sameLoss is set.
func (k *track) end(at int, sameLoss bool) {
	n := slices.IndexFunc(k.blocks, func(b block) bool { return b.until > at })
	if n < 0 {
		return
	}

	var before tally
	for _, b := range k.blocks[:n] {
		before.add(&b.tally, 1)
	}
	cut, from := k.blocks[n], k.blocks[0].from
	at = max(at, cut.from)
	share := float64(at-cut.from) / float64(cut.until-cut.from)
	before.add(&cut.tally, share)

	ended := k.period(&before, from, at)
	if at > from {
		k.close(ended)
	}
	if k.earlier.add(&before, 1); sameLoss {
		k.since = ended.Since
	} else {
		k.earlier, k.since = tally{}, time.Time{}
	}

	k.blocks = slices.Delete(k.blocks, 0, n)
	k.blocks[0].from = at
	k.blocks[0].add(&cut.tally, -share)
	k.sum, k.changed = tally{}, true
	for _, b := range k.blocks {
		k.sum.add(&b.tally, 1)
	}
}

// close adds a period to the past.
func (k *track) close(p Period) {
	if trip := p.RoundTrip.Typical; trip > 0 && (k.usual.Typical == 0 || trip < k.usual.Typical || p.Length() >= policy.BecomesUsual) {
		k.usual = p.RoundTrip
	}
	k.Past = k.withNewest(k.Past, p)
}

// withNewest adds a period to a list that accounts may share.
func (k *track) withNewest(list []Period, p Period) []Period {
	return append(list[max(0, len(list)+1-k.keep):], p)
}

// A path that loses less than leastLoss is sound. That is about one packet an hour.
const leastLoss = 1e-5

// period returns the present period, or its beginning, given the tally between two slots.
func (k *track) period(own *tally, from, until int) Period {
	p := Period{From: k.clock.timeOf(from), To: k.clock.timeOf(until), Since: k.since}
	if p.Since.IsZero() {
		p.Since = p.From
	}

	all := k.earlier
	all.add(own, 1)
	p.Out, p.Back = all.packets(0), all.packets(1)
	if (all.recurs(0) || all.recurs(1)) && p.Loss().Ratio() >= leastLoss {
		p.Condition = Lossy
	}

	if own.timed > 0 {
		typical := tripOf(own.level())
		p.RoundTrip = Trips{Usual: typical, Typical: typical, High: tripOf(own.high / own.timed)}
		if k.usual.Typical > 0 && p.Length() < policy.BecomesUsual {
			if p.RoundTrip.Usual = min(typical, k.usual.Typical); k.isUnusual(p.RoundTrip) {
				p.Condition |= Delayed
			}
		}
	}

	if n := len(k.Past); n > 0 {
		p.Worse = p.isWorseThan(&k.Past[n-1])
	}

	return p
}

// recurs reports whether a direction loses packets again and again. A few bursts are single events, however many they take.
func (t *tally) recurs(direction int) bool {
	const fewBursts = 4

	runs := math.Round(t.runs[direction])

	return runs > fewBursts || runs >= FewLost && 2*t.lost[direction] < 3*runs
}

func (t *tally) packets(direction int) Packets {
	whole := func(x float64) uint64 { return uint64(max(math.Round(x), 0)) }

	return Packets{Lost: whole(t.lost[direction]), Sent: whole(t.sent[direction])}
}

// isUnusual reports whether round trips are twice the usual ones, and longer by the limit of the policy.
func (k *track) isUnusual(t Trips) bool {
	exceeds := func(trip, usual format.Seconds) bool { return trip-usual >= max(usual, format.Seconds(k.unusual)) }

	return exceeds(t.Typical, k.usual.Typical) || exceeds(t.High, k.usual.High)
}

// isWorseThan reports whether a period is worse than the one before it, and that one was not as usual either.
func (p *Period) isWorseThan(before *Period) bool {
	if p.Since.Equal(p.From) {
		return before.Condition.Is(Lossy) && p.Loss().Ratio() > before.Loss().Ratio() && before.Loss().Ratio() >= p.Loss().Ratio()/StrayBelow
	}

	was := before.RoundTrip
	raised := before.Condition.Is(Lossy) || levelOf(was.Typical.Duration())-levelOf(was.Usual.Duration()) >= levelChangesBy/2

	return p.Condition.Is(Delayed) && raised && p.RoundTrip.Typical > was.Typical
}

// loss returns the count of the present loss, in both directions.
func (k *track) loss() Count {
	lost := k.earlier.lost[0] + k.earlier.lost[1] + k.sum.lost[0] + k.sum.lost[1]

	return Count{Lost: uint64(lost + 0.5), Sent: uint64(lost + k.earlier.arrived() + k.sum.arrived())}
}

// publish returns the present course. Most paths are sound, and need no new one in each step.
func (k *track) publish() *Course {
	if c := k.published; c != nil && !k.changed && c.Present.Condition == Sound && k.clock.timeOf(k.next).Sub(c.Present.To) < refreshEvery {
		return c
	}

	c := k.Course
	c.Present = k.period(&k.sum, k.blocks[0].from, k.next)
	c.Past, c.Downtimes = slices.Clip(c.Past), slices.Clip(c.Downtimes)
	if c.IsDown = k.downtime.Condition == Down; c.IsDown {
		c.Downtimes = append(c.Downtimes, k.downtime)
	}
	k.published, k.changed = &c, false

	return &c
}
