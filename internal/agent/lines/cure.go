package lines

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

// An ailment is what a cure has to end. A part that costs next to no tokens is missing.
type ailment struct {
	loss   shape
	peak   float64  // It is the loss of the peaks, if that is more than any even line has.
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

		if peak := loss.ratio() * loss.height(); peak > lossAt(1) {
			a.peak = min(peak, topLoss)
		}
	}
	if p.spells.perHour() > least {
		a.spells = s.cost.spells
	}
	return a
}

// knownCure is the result of a search.
type knownCure struct {
	loss    shape
	peak    float64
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

// covers reports whether the search was made for about the same ailment. k may be nil.
func (k *knownCure) covers(a ailment) bool {
	const higherBy = 1.25

	if k == nil {
		return false
	}

	sameLoss := k.loss.like(a.loss) && a.peak <= higherBy*max(k.peak, lossAt(1)) && k.peak <= changeBy*max(a.peak, lossAt(1))
	longest := a.longestSpell()

	return sameLoss && longest <= k.longest && 2*longest >= k.longest
}

func (a ailment) longestSpell() (slots int) {
	for _, x := range a.spells {
		slots = max(slots, x.until-x.from)
	}
	return slots
}

// cureFor returns the cure of an ailment, or nil. It searches only if the ailment is another than last time.
func (s *Surveyor) cureFor(in Input, lab laboratory, a ailment) *incident.Cure {
	if s.cure.covers(a) {
		return s.cure.cure
	}

	var announced *incident.Cure
	if s.hurt && s.cure != nil && s.cure.loss.like(a.loss) {
		announced = s.cure.cure
	}

	s.cure = &knownCure{loss: a.loss, peak: a.peak, longest: a.longestSpell(), remedy: a.search(in, lab, announced)}
	return s.cure.cure
}

// search returns the first of the settings of advise that ends the ailment, if there is one. It tries an announced cure
// first, so that the instruction agrees with the message for as long as that cure works. announced may be nil.
func (a ailment) search(in Input, lab laboratory, announced *incident.Cure) remedy {
	written, err := in.Written()
	if err != nil {
		return remedy{}
	}

	losses := map[int]float64{}
	for link, l := range a.loss {
		losses[link] = l.share
	}

	endsLoss := a.lossTest(lab)
	ends := func(changed laboratory) bool { return a.endsSpells(changed, fewLosses) && endsLoss(changed) }
	withTimers := func(c model.Cluster) laboratory { return lab.with(c.WithGuests(guestsOf(lab.cluster))) }

	if announced != nil {
		stillEnds := func(changed laboratory) bool { return a.endsSpells(changed, someLosses) && endsLoss(changed) }

		cured, err := written.With(whatif.Changes{Set: announced.Set})
		if err == nil && stillEnds(withTimers(cured.Cluster)) && a.survivesDropouts(withTimers(cured.Cluster)) {
			return remedy{cure: announced, ends: stillEnds}
		}
	}

	tests := []func(laboratory) bool{ends}
	if hasReserve := a.reserveTest(); hasReserve != nil {
		endsForGood := func(changed laboratory) bool { return hasReserve(changed) && ends(changed) }
		tests = slices.Insert(tests, 0, endsForGood)
	}

	for _, passes := range tests {
		helps := func(c model.Cluster) bool { return passes(withTimers(c)) }
		if set := written.Cure(losses, helps); set != nil {
			return remedy{cure: &incident.Cure{Set: set}, ends: ends}
		}
	}
	return remedy{}
}

// reserveTest returns a stricter test for dropouts and stalls, or nil for other ailments. Worse ones usually follow the first
// few, so a setting that barely passes would soon need a second one.
func (a ailment) reserveTest() func(laboratory) bool {
	switch {
	case slices.ContainsFunc(a.spells, isAdmitted):
		return a.survivesDropouts
	case slices.ContainsFunc(a.spells, (*spell).losesNothing):
		return func(changed laboratory) bool { return a.endsSpells(changed, noLoss) }
	}
	return nil
}

// survivesDropouts reports whether other timers lose no token at all in the longest dropout. Dropouts cost several tokens an
// hour. If a setting left a twentieth of these, the agent would ask for a second one.
func (a ailment) survivesDropouts(changed laboratory) bool {
	const trials = 200

	dropouts := slices.DeleteFunc(slices.Clone(a.spells), func(x *spell) bool { return !x.admitted })
	if len(dropouts) == 0 {
		return true
	}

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

// lossTest returns a test of whether other timers cure the loss. It uses more loss than any even line has, or that of
// the peaks: what helps then, helps all the more with less.
func (a ailment) lossTest(lab laboratory) func(laboratory) bool {
	if len(a.loss) == 0 {
		return func(laboratory) bool { return true }
	}

	const enough = 12
	network := a.loss.network(max(a.peak, lossAt(1)))
	now := lab.run(network, enough, lab.longest()/8)
	if now.losses < enough {
		network = a.loss.network(max(a.peak, 2*lossAt(1)))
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

// An allowance returns how many tokens a cure may lose in trials that would have cost some number of tokens without it.
type allowance func(without float64) float64

// noLoss is the allowance of a cure with a reserve.
func noLoss(float64) float64 { return 0 }

// fewLosses is the allowance of a new cure.
func fewLosses(without float64) float64 { return without / helpsBy }

// someLosses is the allowance of an announced cure. One unlucky trial must not change the instruction.
func someLosses(without float64) float64 { return max(1, 2*without/helpsBy) }

// endsSpells reports whether other timers cure the spells.
func (a ailment) endsSpells(changed laboratory, allowed allowance) bool {
	rng := rand.New(rand.NewPCG(1, 1))

	var without, losses float64
	for n := 0; len(a.spells) > 0 && without < withoutCure && n < mostTrials && changed.rest(); n++ {
		x := a.spells[n%len(a.spells)]
		without += x.chance()
		if x.withHeadroom().replay(changed, a.slot).costsToken(rng) {
			losses++
		}
		if losses > allowed(withoutCure) {
			return false
		}
	}
	return losses <= allowed(without)
}
