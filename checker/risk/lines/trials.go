package lines

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// This file decides how often the model runs into each interruption.

const (
	// The interruptions share firstTrials by their weight. That number doubles, up to maxTrials, until enoughCostly trials
	// have cost the token. Each interruption gets leastTrials in any case, and no more than maxOfOne.
	firstTrials  = 200
	maxTrials    = 3200
	enoughCostly = 40
	leastTrials  = 2
	maxOfOne     = 400

	// The interruption that is yet to come gets 1/unseenShare of the shared trials on top.
	unseenShare = 4

	// One analysis does at most trialsAtOnce.
	trialsAtOnce = 1600

	// An interruption stands alone if it has farHeavier times the weight of any other.
	farHeavier = 2
)

func (s *interruptions) forgetTrials() {
	s.unseen, s.cost, s.highest, s.past = nil, cost{}, cost{}, past{}
	for _, x := range s.all {
		x.trials, x.losses = 0, 0
	}
}

// grave reports whether the packets of a hit were lost, or held up for long enough to make knet miss an answer.
func (h hit) grave(token time.Duration) bool { return h.State == trace.Lost || h.Delay >= token/8 }

// weight says how much of the trials an interruption is worth: the packets of its grave hits.
func (x *interruption) weight(token time.Duration) (packets int) {
	for _, h := range x.hits {
		if h.grave(token) {
			packets += min(h.Len(), 1000)
		}
	}
	return packets
}

// try runs the model into the interruptions that lack trials, the newest first.
func (s *interruptions) try(sim simulator) {
	rng := rand.New(rand.NewPCG(1, uint64(s.now)))

	weights, whole := make([]int, len(s.all)), 1
	for k, x := range s.all {
		weights[k] = x.weight(sim.cluster.Timeouts.Token)
		whole += weights[k]
	}

	all := s.all
	if s.foresee(sim.cluster.Timeouts.Token); s.unseen != nil {
		all, weights = append(slices.Clip(all), s.unseen), append(weights, whole/unseenShare+1)
	}

	followers := s.followers()
	for _, x := range all {
		x.followers = followers
	}

	done := 0
	for shared := firstTrials; shared <= maxTrials; shared *= 2 {
		costly := 0
		for k, x := range slices.Backward(all) {
			wanted := min(max(leastTrials, shared*weights[k]/whole), maxOfOne)
			if more := min(wanted-x.trials, trialsAtOnce-done); more > 0 {
				x.addTrials(more, sim, s.slot, rng)
				done += more
			}
			costly += x.losses
		}
		if costly >= enoughCostly {
			return
		}
	}
}

// addTrials runs that many more rings into the interruption.
func (x *interruption) addTrials(count int, sim simulator, slot time.Duration, rng *rand.Rand) {
	r := x.replay(sim, slot)

	for n := 0; n < count && sim.rest(); n++ {
		x.trials++
		if r.costsToken(rng) {
			x.losses++
		}
	}
}

// chance returns the share of the interruption's trials that have cost the token.
func (x *interruption) chance() float64 { return float64(x.losses) / float64(max(x.trials, 1)) }

// costly reports whether the interruption has cost the token in any trial.
func (x *interruption) costly() bool { return x.losses > 0 }

// hiddenChance returns the chance of a token loss that the interruption's trials would miss in one case of twenty. An interruption without a
// grave hit has none.
func (x *interruption) hiddenChance(token time.Duration) float64 {
	const missed = 0.05

	if x.weight(token) == 0 {
		return 0
	}
	return 1 - math.Pow(missed, 1/float64(x.trials))
}
