package lines

import (
	"cmp"
	"slices"
	"time"
)

// This file turns the trials of the spells into a rate of token losses.

// A cost is how many tokens the spells since a slot are expected to have lost.
type cost struct {
	from     int
	tokens   float64
	variance float64  // It is that of the logarithm.
	spells   []*spell // These have cost the token in the model.
}

// perSlot returns the rate if nothing more has been lost up to a slot.
func (c cost) perSlot(now int) float64 { return c.tokens / float64(max(now-c.from, 1)) }

// slotError is the assumed relative error of a rate, because each spell is known only to a slot.
const slotError = 0.25

// estimate returns how often the spells cost the token. On a line with much jitter, the spells that are kept cover only
// minutes. If they are far milder than the series was, its earlier cost counts, or the verdict would come and go.
func (s *spells) estimate(token time.Duration) estimate {
	const farMilder = 3

	s.cost = s.costOfKept(token)
	present, earlier := s.cost.perSlot(s.now), s.highest.perSlot(s.now)
	outdated := time.Duration(s.now-s.highest.from)*s.slot > keepFor

	switch {
	case outdated, present >= earlier:
		s.highest = s.cost
	case farMilder*present < earlier:
		s.cost = s.highest
	}

	return estimate{rate: s.cost.perSlot(s.now) / s.slot.Hours(), variance: s.cost.variance + slotError*slotError}
}

// costOfKept sums the trials up. A spell that is far heavier than all others counts only as much as the next: what came
// once is an event.
func (s *spells) costOfKept(token time.Duration) cost {
	tried := slices.DeleteFunc(slices.Clone(s.all), func(x *spell) bool { return x.trials == 0 })
	if len(tried) < leastSpells {
		return cost{}
	}

	slices.SortFunc(tried, func(a, b *spell) int { return cmp.Compare(b.weight(token), a.weight(token)) })
	if s.unseen != nil && s.unseen.trials > 0 {
		tried = append(tried, s.unseen)
	}

	var sum, squares, luck float64
	for k, x := range tried {
		chance := x.chance()
		if k == 0 && x.weight(token) > farHeavier*tried[1].weight(token) {
			chance = min(chance, tried[1].chance())
		}
		if x == s.unseen { // A few minutes of spells do not show that worse ones come every few minutes.
			chance *= min(1, s.over().Hours())
		}
		sum, squares, luck = sum+chance, squares+chance*chance, luck+chance/float64(x.trials)
	}
	if sum == 0 {
		return cost{}
	}

	// The measured time begins with the first spell, so that spell does not count.
	tokens := sum * float64(len(s.all)-1) / float64(len(tried))
	costly := slices.DeleteFunc(tried, func(x *spell) bool { return x.losses == 0 })

	return cost{from: s.all[0].from, tokens: tokens, variance: (squares + luck) / (sum * sum), spells: costly}
}
