package lines

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/onset"
)

// This file turns the trials of the interruptions into a rate of token losses.

// A cost is how many tokens the interruptions since a slot are expected to have lost.
type cost struct {
	from          int
	tokens        float64
	foreseen      float64         // It is the share of the interruption that is yet to come.
	doubt         float64         // The trials cannot rule out that many tokens more.
	variance      float64         // It is that of the logarithm.
	interruptions []*interruption // These have cost the token in the model.
}

// perSlot returns the rate if nothing more has been lost up to a slot.
func (c cost) perSlot(now int) float64 { return c.tokens / float64(max(now-c.from, 1)) }

// Each interruption is known only to a slot, and more interruptions do not change that.
const (
	// slotError is the assumed relative error of a rate.
	slotError = 0.25

	// stallError is the least error for delays. In the model, a stall of 1.5 s that is 50 ms longer costs two to five
	// times as many tokens.
	stallError = 0.7
)

// wholeVariance adds the error of the slots.
func (c cost) wholeVariance() float64 {
	variance := c.variance + slotError*slotError

	stalls := 0
	for _, x := range c.interruptions {
		if x.losesNothing() {
			stalls++
		}
	}
	if 2*stalls > len(c.interruptions) {
		return max(variance, stallError*stallError)
	}
	return variance
}

// estimate returns how often the interruptions cost the token. Their past counts until the line has clearly changed.
func (s *interruptions) estimate(token time.Duration) estimate {
	s.cost = s.costOf(s.all, s.countedFrom(), token)

	if s.past.known {
		whole := s.costOf(slices.Concat(s.past.costly, s.all), s.past.from, token)
		repaired := !slices.ContainsFunc(s.all, (*interruption).costly) && s.past.ended(s.now)

		if repaired || s.cost.exceeds(whole, s.now) {
			s.past, s.highest = past{}, cost{}
		} else {
			s.cost = whole
		}
	}

	present := s.cost
	s.holdHighest()

	return estimate{
		rate:     max(s.perHour(present), min(s.perHour(s.cost), maxHeld)),
		recorded: s.perHour(present) * (1 - present.foreseen),
		doubt:    s.perHour(cost{from: present.from, tokens: present.doubt}),
		variance: s.cost.wholeVariance(),
	}
}

func (s *interruptions) perHour(c cost) float64 { return c.perSlot(s.now) / s.slot.Hours() }

// An earlier cost counts up to a token a week. That prevents an all-clear, and raises no alarm.
const maxHeld = onset.Weekly

// holdHighest lets a cost fade only as time passes. It may rest on one lost token in the trials of the interruption that is yet to
// come. If the next such interruption has none, that is luck, and does not show that the line is harmless.
func (s *interruptions) holdHighest() {
	const farMilder = 3

	switch present, earlier := s.cost.perSlot(s.now), s.highest.perSlot(s.now); {
	case present >= earlier:
		s.highest = s.cost
	case farMilder*present < earlier:
		s.cost = s.highest
	}
}

// exceeds reports whether its rate is above that of another cost by more than chance explains.
func (c cost) exceeds(o cost, now int) bool {
	const deviations = 4

	return c.perSlot(now) > o.perSlot(now)*math.Exp(deviations*math.Sqrt(c.variance))
}

// costOf sums up the trials of the interruptions since a slot. An interruption that is far heavier than all others counts only as much as
// the next: what came once is an event. It may come again, so the rest of its cost is in doubt.
func (s *interruptions) costOf(all []*interruption, from int, token time.Duration) cost {
	tried := slices.DeleteFunc(slices.Clone(all), func(x *interruption) bool { return x.trials == 0 })
	if len(tried) < pair {
		return cost{}
	}

	slices.SortFunc(tried, func(a, b *interruption) int { return cmp.Compare(b.weight(token), a.weight(token)) })
	if s.unseen != nil && s.unseen.trials > 0 {
		tried = append(tried, s.unseen)
	}

	doubt := tried[0].hiddenChance(token)

	var sum, squares, luck, foreseen float64
	for k, x := range tried {
		chance := x.chance()
		if k == 0 && x.weight(token) > farHeavier*tried[1].weight(token) {
			chance = min(chance, tried[1].chance())
			doubt += x.chance() - chance
		}
		if x == s.unseen { // A few minutes of interruptions do not show that worse ones come every few minutes.
			chance *= min(1, s.over().Hours())
			foreseen = chance
		}
		sum, squares, luck = sum+chance, squares+chance*chance, luck+chance/float64(x.trials)
	}
	if sum == 0 {
		return cost{from: from, doubt: doubt}
	}

	// The measured time begins with the first interruption, so that interruption does not count. For a pair that errs on the quiet side.
	tokens := sum * float64(len(all)-1) / float64(len(tried))
	costly := slices.DeleteFunc(tried, func(x *interruption) bool { return !x.costly() })

	return cost{
		from: from, tokens: tokens, foreseen: foreseen / sum, interruptions: costly,
		doubt: doubt, variance: (squares + luck) / (sum * sum),
	}
}
