package scorecard

import (
	"math/rand/v2"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/forecast"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
)

// This file asks the model of the ring what a fault would cost if it stayed. A case is too short to show that.

// weekly is the rate per hour from which a fault is costly.
const weekly = 1.0 / (7 * 24)

const (
	ringFor      = 10 * time.Minute // It is how long one ring runs.
	maxRings     = 6
	enoughLosses = 30

	// Lighter loss is raised to this share, so that its token losses can be counted.
	countableLoss = 0.01
)

// withCure returns the cluster of a case after these edits of its corosync.conf.
func withCure(c Case, set []string) (whatif.Cluster, error) {
	cluster, err := whatif.ReadCluster("corosync.conf", []byte(c.conf()), nil, "")
	if err != nil || len(set) == 0 {
		return cluster, err
	}
	return cluster.With(whatif.Changes{Set: set})
}

// modelRate returns how often the first fault of a case costs the token with these edits, and how many losses the
// model has counted for that. The fault must lie in the network.
func modelRate(c Case, set []string) (rate forecast.Rate, losses int, err error) {
	cluster, err := withCure(c, set)
	if err != nil {
		return rate, 0, err
	}

	f, scale := c.Faults[0], 1.0
	f.From, f.Until = 0, ringFor
	if f.Shape == fault.Grows {
		f.Shape = ""
	}

	// It takes at least two lost packets to lose the token, so the rate falls at least with the square of the loss.
	if f.What == fault.Loses && f.Loss < countableLoss {
		scale = f.Loss * f.Loss / (countableLoss * countableLoss)
		f.Loss = countableLoss
	}

	rng := rand.New(rand.NewPCG(c.Seed, 0x6d6f64656c))

	var stands time.Duration // It is the time that the rings stand for.
	for ring := 0; ring < maxRings && losses < enoughLosses; ring++ {
		timed := f.Draw(rng, fault.LongestPause)

		outcome, err := model.Run(cluster.Cluster, c.network(timed).Model(rng), model.Settings{Rand: rng}, ringFor)
		if err != nil {
			return rate, 0, err
		}

		losses += outcome.Disruptions
		stands += max(ringFor, time.Duration(len(timed.Episodes))*f.Every)
	}

	return forecast.RateOf(float64(losses), fault.Scaled(stands, 1/scale)), losses, nil
}
