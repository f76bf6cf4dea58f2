package demo

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// This file has the tour of a line that gets worse.

// The course of link 0 to site b. Beside real daemons, its last state has let watchdogs expire (checker/risk/writes/DESIGN.md).
const (
	healthyFor = policy.UnusualFor // A new agent takes the round trips of that time as the usual ones.
	growsFor   = 2 * time.Minute

	worstJitter = 140 * time.Millisecond
	worstLoss   = 0.09
)

// badLine returns jitter that grows on link 0 to site b, with a loss there, and with a state of link 1.
func badLine(loss float64, spare simnet.Link) impairment {
	return impairment{[]string{"b1", "b2"}, func(link int, since time.Duration) simnet.Link {
		if link == 1 {
			return spare
		}

		grown := min(max(since-healthyFor, 0), growsFor).Seconds() / growsFor.Seconds()
		return simnet.Link{Loss: loss, Jitter: time.Duration(grown * float64(worstJitter))}
	}}
}

// worseningSteps returns the steps of that tour. Link 1 returns before a watchdog can expire.
func worseningSteps() []step {
	healthy, dead := simnet.Link{}, simnet.Link{Down: true}

	return []step{
		{text: "the cluster is healthy. In their first minute the agents learn the normal latency", stays: healthyFor},
		{
			text:  "the jitter on link 0 to site b keeps rising; the agents alert after about two minutes",
			fault: badLine(0, healthy), until: (*Demo).hasWarned, stays: 20 * time.Second,
		},
		{
			text:  "link 0 to site b now also loses 9 % of the packets",
			fault: badLine(worstLoss, healthy), until: (*Demo).foreseesFence, stays: 30 * time.Second,
		},
		{
			text:  "link 1 to site b fails, and only the degraded link is left",
			fault: badLine(worstLoss, dead), until: (*Demo).hasPaged, stays: 15 * time.Second,
		},
		{
			text:  "link 1 is back in time, by luck: nobody has set the timers that the warning named",
			fault: badLine(worstLoss, healthy), stays: 30 * time.Second,
		},
		{text: "the provider repairs link 0; the agents wait to see whether that lasts", until: (*Demo).isSafe, stays: 10 * time.Second},
		{text: "the tour is over, and the 30-day report shows its incidents"},
	}
}

func (d *Demo) hasWarned() bool { return d.inbox.has(checker.Warning) }

func (d *Demo) hasPaged() bool { return d.inbox.has(checker.Critical) }

// foreseesFence reports whether the node that is shown knows that a link is too unreliable for HA.
func (d *Demo) foreseesFence() bool {
	r := d.Report()
	return r != nil && slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return !i.Effect(incident.EffectMayFence).IsZero() })
}
