package lines

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/model"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file runs the model into the spells, to find how often they cost the token.

const (
	// The spells share firstTrials by their weight. That number doubles, up to mostTrials, until enoughCostly trials
	// have cost the token. Each spell gets leastTrials in any case.
	firstTrials  = 200
	mostTrials   = 3200
	enoughCostly = 20
	leastTrials  = 2

	// One survey does at most trialsAtOnce.
	trialsAtOnce = 1600

	// A spell stands alone if it has farHeavier times the weight of any other.
	farHeavier = 2
)

func (s *spells) forgetTrials() {
	for _, x := range s.all {
		x.trials, x.losses = 0, 0
	}
}

// weight says how much of the trials a spell is worth: the packets that it has lost, or held up for long enough to make
// knet miss an answer.
func (x *spell) weight(token time.Duration) (packets int) {
	for _, h := range x.hits {
		if h.State == trace.Lost || h.Delay >= token/8 {
			packets += min(h.Len(), 1000)
		}
	}
	return packets
}

// try runs the model into the spells that lack trials, the newest first.
func (s *spells) try(lab laboratory) {
	rng := rand.New(rand.NewPCG(1, uint64(s.now)))

	weights, whole := make([]int, len(s.all)), 1
	for k, x := range s.all {
		weights[k] = x.weight(lab.cluster.Timeouts.Token)
		whole += weights[k]
	}

	done := 0
	for shared := firstTrials; shared <= mostTrials; shared *= 2 {
		costly := 0
		for k, x := range slices.Backward(s.all) {
			wanted := max(leastTrials, shared*weights[k]/whole)
			for ; x.trials < wanted && done < trialsAtOnce && lab.rest(); done++ {
				x.trials++
				if x.costsToken(lab, s.slot, rng) {
					x.losses++
				}
			}
			costly += x.losses
		}
		if costly >= enoughCostly {
			return
		}
	}
}

// estimate returns how often the spells cost the token. One that is far heavier than all others counts only as much as
// the next: what came once is an event.
func (s *spells) estimate(token time.Duration) estimate {
	var tried []*spell
	for _, x := range s.all {
		if x.trials > 0 {
			tried = append(tried, x)
		}
	}
	if len(tried) < leastSpells {
		return estimate{}
	}
	slices.SortFunc(tried, func(a, b *spell) int { return cmp.Compare(b.weight(token), a.weight(token)) })

	var sum, squares, luck float64
	for k, x := range tried {
		chance := x.chance()
		if k == 0 && x.weight(token) > farHeavier*tried[1].weight(token) {
			chance = min(chance, tried[1].chance())
		}
		sum, squares, luck = sum+chance, squares+chance*chance, luck+chance/float64(x.trials)
	}
	if sum == 0 {
		return estimate{}
	}

	// The measured time begins with the first spell, so the rate does not count that spell.
	all := sum * float64(len(s.all)-1) / float64(len(tried))
	return estimate{rate: all / s.over().Hours(), variance: (squares + luck) / (sum * sum)}
}

// chance returns the share of the spell's trials that have cost the token.
func (x *spell) chance() float64 { return float64(x.losses) / float64(max(x.trials, 1)) }

// costsToken runs a ring into the spell.
func (x *spell) costsToken(lab laboratory, slot time.Duration, rng *rand.Rand) bool {
	c := lab.cluster
	begin := time.Second + time.Duration(rng.Int64N(int64(2*time.Second)))

	network := totem.NetworkFunc(func(p totem.Packet) (time.Duration, bool) {
		path := c.Path(p.From, p.To, p.Link)
		usual := max(totem.DefaultHandling, lab.distances[path])

		now := x.from + int((p.At-begin)/slot)
		if p.At < begin || now >= x.until {
			return usual, true
		}

		if h, found := x.hitAt(path, now); found {
			return max(usual, lab.shortest[path]+h.Delay), h.State == trace.Arrived
		}
		return usual, true
	})

	until := begin + time.Duration(x.until-x.from)*slot + 2*c.Timeouts.Token
	outcome, _ := model.Run(c, network, model.Settings{Rand: rng}, until) // A cluster that cannot be simulated loses nothing.

	return outcome.Disruptions > 0
}

// hitAt returns what the spell did to a path in a slot. The model asks that for each packet.
func (x *spell) hitAt(path trace.Path, slot int) (hit, bool) {
	k, found := slices.BinarySearchFunc(x.hits, slot, func(h hit, slot int) int {
		nearest := min(max(slot, h.From), h.Until-1)

		return cmp.Or(h.path.Compare(path), cmp.Compare(nearest, slot))
	})
	if !found {
		return hit{}, false
	}

	return x.hits[k], true
}
