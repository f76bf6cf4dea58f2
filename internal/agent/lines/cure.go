package lines

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/model"
)

// An ailment is what a cure has to end. A part that costs next to no tokens is missing.
type ailment struct {
	loss   shape
	spells []*spell // These have cost the token in the model.
	slot   time.Duration
}

// A cure makes token losses rarer by helpsBy. It is tested until there would have been withoutCure of them.
const (
	helpsBy     = 20
	withoutCure = 40
)

func (p parts) ailment(loss steadyLoss, s *spells) ailment {
	a := ailment{slot: s.slot}
	least := (p.loss.perHour() + p.spells.perHour()) / helpsBy

	if p.loss.perHour() > least {
		a.loss = loss.shape
	}
	if p.spells.perHour() > least {
		a.spells = s.cost.spells
	}
	return a
}

// knownCure is the result of a search.
type knownCure struct {
	loss    shape
	longest int // It is the length of the longest spell, in slots.
	remedy
}

// A remedy is a cure, which may be nil, and the test that it has passed.
type remedy struct {
	cure *incident.Cure
	ends func(changed laboratory) bool
}

// isMetBy reports whether the timers of a laboratory do as well as the cure. k may be nil.
func (k *knownCure) isMetBy(lab laboratory) bool { return k != nil && k.cure != nil && k.ends(lab) }

func (a ailment) longestSpell() (slots int) {
	for _, x := range a.spells {
		slots = max(slots, x.until-x.from)
	}
	return slots
}

// cureFor returns the cure of an ailment, or nil. It searches only if the ailment is another than last time.
func (s *Surveyor) cureFor(in Input, lab laboratory, a ailment) *incident.Cure {
	longest := a.longestSpell()
	if k := s.cure; k != nil && k.loss.like(a.loss) && longest <= k.longest && 2*longest >= k.longest {
		return k.cure
	}

	s.cure = &knownCure{loss: a.loss, longest: longest, remedy: a.search(in, lab)}
	return s.cure.cure
}

// search returns the first of the settings of advise that ends the ailment, if there is one.
func (a ailment) search(in Input, lab laboratory) remedy {
	written, err := in.Written()
	if err != nil {
		return remedy{}
	}

	losses := map[int]float64{}
	for link, l := range a.loss {
		losses[link] = l.share
	}

	endsLoss, endsSpells := a.lossTest(lab), a.spellTest()
	ends := func(changed laboratory) bool { return endsSpells(changed) && endsLoss(changed) }

	tests := []func(laboratory) bool{ends}
	if slices.ContainsFunc(a.spells, isAdmitted) {
		endsForGood := func(changed laboratory) bool { return a.survivesDropouts(changed) && ends(changed) }
		tests = slices.Insert(tests, 0, endsForGood)
	}

	for _, passes := range tests {
		helps := func(c model.Cluster) bool { return passes(lab.with(c.WithGuests(guestsOf(lab.cluster)))) }
		if set := written.Cure(losses, helps); set != nil {
			return remedy{cure: &incident.Cure{Set: set}, ends: ends}
		}
	}
	return remedy{}
}

// survivesDropouts reports whether other timers lose no token at all in the longest dropout. Dropouts cost several tokens an
// hour. If a setting left a twentieth of these, the agent would ask for a second one.
func (a ailment) survivesDropouts(changed laboratory) bool {
	const trials = 200

	dropouts := slices.DeleteFunc(slices.Clone(a.spells), func(x *spell) bool { return !x.admitted })
	longest := slices.MaxFunc(dropouts, func(x, y *spell) int { return cmp.Compare(x.until-x.from, y.until-y.from) })

	rng, replay := rand.New(rand.NewPCG(1, 1)), longest.withHeadroom().replay(changed, a.slot)
	for range trials {
		if !changed.rest() || replay.costsToken(rng) {
			return false
		}
	}
	return true
}

func guestsOf(c model.Cluster) map[string]int {
	guests := map[string]int{}
	for _, n := range c.Nodes {
		guests[n.Name] = n.Guests
	}
	return guests
}

// lossTest returns a test of whether other timers cure the loss. It uses more loss than any line has: what helps then,
// helps all the more with less.
func (a ailment) lossTest(lab laboratory) func(laboratory) bool {
	if len(a.loss) == 0 {
		return func(laboratory) bool { return true }
	}

	const enough = 12
	network := a.loss.network(lossAt(1))
	now := lab.run(network, enough, lab.longest()/8)
	if now.losses < enough {
		network = a.loss.network(lossAt(1) * 2)
		now = lab.run(network, enough, lab.longest()/2)
	}
	if now.losses < enough/2 { // Nothing could show that a change helps.
		return func(laboratory) bool { return false }
	}

	return func(changed laboratory) bool {
		const allowed = withoutCure / helpsBy
		return changed.run(network, allowed+1, now.time*withoutCure/time.Duration(now.losses)).losses <= allowed
	}
}

// spellTest returns a test of whether other timers cure the spells.
func (a ailment) spellTest() func(laboratory) bool {
	return func(changed laboratory) bool {
		rng := rand.New(rand.NewPCG(1, 1))

		without, losses := 0.0, 0
		for n := 0; len(a.spells) > 0 && without < withoutCure && n < mostTrials && changed.rest(); n++ {
			x := a.spells[n%len(a.spells)]
			without += x.chance()
			if x.withHeadroom().replay(changed, a.slot).costsToken(rng) {
				losses++
			}
			if losses > withoutCure/helpsBy {
				return false
			}
		}
		return float64(losses*helpsBy) <= without
	}
}
