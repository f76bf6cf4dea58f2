package lines

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// spells are the short gaps and delays of the last day. They reach further back than the record.
type spells struct {
	start time.Time // It is that of the record, which gives the slots their meaning.
	slot  time.Duration
	next  int // The record has been read up to this slot.
	now   int
	all   []*spell // The oldest is first.
}

// A spell is a short time in which paths carried nothing, or delayed their packets.
type spell struct {
	from, until int
	hits        []hit

	// The model has run into it trials times, and has lost the token in losses of them.
	trials, losses int
}

// A hit is what a spell did to one path for some slots. Its Delay is that beyond the usual one.
type hit struct {
	trace.Stretch
	path trace.Path
}

const (
	// A packet is late if it takes this share of the token timeout longer than usual.
	lateShare = 16

	// Hits that are less than spellApart apart are one spell. One that lasts longer than longestSpell is an event.
	spellApart   = time.Second
	longestSpell = 30 * time.Second

	// The record is complete after this time.
	recordSettles = 3 * time.Second

	// Spells recur if there are leastSpells of them over at least recurOver.
	leastSpells = 3
	recurOver   = 5 * time.Minute

	// They have ended after a pause of endsAfter times their mean distance. Chance makes one in 400 pauses that long.
	endsAfter = 6

	// Spells are kept for keepFor, and at most mostSpells of them.
	keepFor    = 24 * time.Hour
	mostSpells = 200
)

// add reads what is new in the record.
func (s *spells) add(t *trace.Trace, c model.Cluster, loss steadyLoss) {
	first, end := t.Span()
	if !s.start.Equal(t.Start) || s.slot != t.Slot {
		*s = spells{start: t.Start, slot: t.Slot}
	}
	s.now = end - t.SlotOf(recordSettles)

	from := max(s.next, first)
	s.next = max(from, s.now)
	for _, x := range group(hitsIn(t, c, loss, from, end), t.SlotOf(spellApart)) {
		lasting := x.until-x.from > t.SlotOf(longestSpell)
		if lasting { // The line is no longer the one that had these spells.
			s.all = nil
		}
		if x.until+t.SlotOf(spellApart) > s.now { // It may go on.
			s.next = min(s.next, max(x.from, x.until-2*t.SlotOf(longestSpell)))
			break
		}
		if !lasting {
			s.all = append(s.all, x)
		}
	}

	s.all = slices.DeleteFunc(s.all, func(x *spell) bool { return s.now-x.from > t.SlotOf(keepFor) })
	s.all = s.all[max(0, len(s.all)-mostSpells):]
	if n := len(s.all); n >= leastSpells && s.now-s.all[n-1].until > max(endsAfter*s.distance(), t.SlotOf(time.Minute)) {
		s.all = nil
	}
}

// hitsIn returns the late packets, and the gaps that the loss does not explain.
func hitsIn(t *trace.Trace, c model.Cluster, loss steadyLoss, from, until int) (hits []hit) {
	const rareRun = 1e-8
	shortest := gapRun
	if loss.known() {
		shortest = max(gapRun, int(math.Ceil(math.Log(rareRun)/math.Log(min(loss.ratio(), 0.9)))))
	}

	for path, series := range t.Paths {
		if c.PathNumber(path) < 0 {
			continue
		}
		for v := range series.Between(from, until) {
			v.Delay = max(0, v.Delay-loss.usual[path])
			late := v.State == trace.Arrived && v.Delay >= c.Timeouts.Token/lateShare
			if late || v.Len() >= shortest && isLoss(series, v, t.SlotOf(c.Timeouts.Token)) {
				hits = append(hits, hit{v, path})
			}
		}
	}

	slices.SortFunc(hits, func(a, b hit) int { return cmp.Or(cmp.Compare(a.From, b.From), a.path.Compare(b.path)) })
	return hits
}

// group makes spells of sorted hits.
func group(hits []hit, apart int) (all []*spell) {
	for _, h := range hits {
		if len(all) == 0 || h.From >= all[len(all)-1].until+apart {
			all = append(all, &spell{from: h.From})
		}

		x := all[len(all)-1]
		x.until = max(x.until, h.Until)
		x.hits = append(x.hits, h)
	}
	return all
}

// distance returns the mean number of slots from one spell to the next.
func (s *spells) distance() int { return (s.all[len(s.all)-1].from - s.all[0].from) / (len(s.all) - 1) }

// over returns the time since the first spell.
func (s *spells) over() time.Duration { return time.Duration(s.now-s.all[0].from) * s.slot }

// recur reports whether the spells are a property of the line.
func (s *spells) recur() bool {
	return len(s.all) >= leastSpells && time.Duration(s.all[len(s.all)-1].from-s.all[0].from)*s.slot >= recurOver
}

func (s *spells) summary() incident.Spells {
	out := incident.Spells{Count: len(s.all), Over: units.Seconds(s.over())}
	for _, x := range s.all {
		for _, h := range x.hits {
			if h.State == trace.Lost {
				out.LongestGap = max(out.LongestGap, units.Seconds(time.Duration(h.Len())*s.slot))
			}
			out.LongestDelay = max(out.LongestDelay, units.Seconds(h.Delay))
		}
	}
	return out
}

// paths returns the paths on which spells recur.
func (s *spells) paths() (paths []trace.Path) {
	counts, most := map[trace.Path]int{}, 0
	for _, x := range s.all {
		seen := map[trace.Path]bool{}
		for _, h := range x.hits {
			if !seen[h.path] {
				seen[h.path] = true
				counts[h.path]++
				most = max(most, counts[h.path])
			}
		}
	}

	for p, n := range counts {
		if 2*n >= most {
			paths = append(paths, p)
		}
	}
	return paths
}

func (s *spells) forgetTrials() {
	for _, x := range s.all {
		x.trials, x.losses = 0, 0
	}
}

// The model runs into the spells wantedTrials times in all, but at least leastTrials times into each. One survey does at
// most wantedTrials.
const (
	wantedTrials = 300
	leastTrials  = 3
)

// estimate returns how often the spells cost the token. The worst one does not count: what came once is an event.
func (s *spells) estimate(lab laboratory) estimate {
	rng := rand.New(rand.NewPCG(1, uint64(s.now)))
	each := max(leastTrials, wantedTrials/len(s.all))

	var chances []float64
	done, losses := 0, 0
	for _, x := range slices.Backward(s.all) {
		for ; x.trials < each && done < wantedTrials && lab.rest(); done++ {
			x.trials++
			if x.costsToken(lab.cluster, s.slot, rng) {
				x.losses++
			}
		}
		if x.trials > 0 {
			chances = append(chances, float64(x.losses)/float64(x.trials))
			losses += x.losses
		}
	}
	slices.Sort(chances)

	sum, squares := 0.0, 0.0
	for _, p := range chances[:max(0, len(chances)-1)] {
		sum, squares = sum+p, squares+p*p
	}
	if sum == 0 {
		return estimate{}
	}

	all := sum * float64(len(s.all)) / float64(len(chances))
	return estimate{rate: all / s.over().Hours(), variance: squares/(sum*sum) + 1/float64(losses)}
}

// costsToken runs a ring into the spell.
func (x *spell) costsToken(c model.Cluster, slot time.Duration, rng *rand.Rand) bool {
	begin := time.Second + time.Duration(rng.Int64N(int64(2*time.Second)))

	network := totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		now := x.from + int((p.At-begin)/slot)
		if p.At < begin || now >= x.until {
			return totem.DefaultHandling, true
		}

		path := c.Path(p.From, p.To, p.Link)
		for _, h := range x.hits {
			if h.path == path && h.From <= now && now < h.Until {
				return totem.DefaultHandling + h.Delay, h.State == trace.Arrived
			}
		}
		return totem.DefaultHandling, true
	})

	until := begin + time.Duration(x.until-x.from)*slot + 2*c.Timeouts.Token
	outcome, _ := model.Run(c, network, model.Settings{Rand: rng}, until) // A cluster that cannot be simulated loses nothing.

	return outcome.Disruptions > 0
}
