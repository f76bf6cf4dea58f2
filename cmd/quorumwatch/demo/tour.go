package demo

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// plot has the parts of a cluster that a tour breaks, and the words for what happens to them.
type plot struct {
	cutOff, lossy []string // These nodes are behind the faulty cable or line.

	cut, back, loses, repaired string
}

func roomPlot() plot {
	return plot{
		cutOff: []string{"pve3"},
		cut:    "somebody pulls the cable of pve3",
		back:   "the cable is plugged in again, before pve3 is fenced",

		lossy:    []string{"pve2"},
		loses:    "the cable of pve2 begins to lose 1 % of the packets",
		repaired: "the administrator replaces the bad plug",
	}
}

func sitesPlot() plot {
	return plot{
		cutOff: []string{"pve3", "pve4"},
		cut:    "the network to site south fails",
		back:   "the network is back, before pve3 and pve4 are fenced",

		lossy:    []string{"pve5"},
		loses:    "the network to site witness begins to lose 1 % of the packets",
		repaired: "the provider repairs the link",
	}
}

// impairment is what happens to the packets between some nodes and all others, in addition to their delay.
type impairment struct {
	nodes []string
	rules func(link int, since time.Duration) simnet.Link
}

// steady returns a fault that is the same on all links, and does not change.
func steady(nodes []string, l simnet.Link) impairment {
	return impairment{nodes, func(int, time.Duration) simnet.Link { return l }}
}

// step is one part of a tour. Unlike a scene, it waits for the agents.
type step struct {
	text  string
	fault impairment

	begin func(*Demo) error // It may be nil.
	until func(*Demo) bool  // The step waits for this; with nil it does not wait.
	stays time.Duration     // Then it leaves this much time to read.
}

// patience is how long a step waits for the agents. The losses are random, so no result is certain.
const patience = 5 * time.Minute

// steps returns a cut, the return to Safe, and a link that loses packets until it is repaired.
func (p plot) steps() []step {
	dead := steady(p.cutOff, simnet.Link{Down: true})
	lossy := steady(p.lossy, simnet.Link{Loss: 0.01})

	return []step{
		{text: "the cluster is healthy. The last 30 days are sample data; the agents measure everything from now on", stays: 20 * time.Second},
		{text: p.cut, fault: dead, stays: 25 * time.Second},
		{text: p.back, until: (*Demo).isSafe, stays: 10 * time.Second},
		{text: p.loses, fault: lossy, until: (*Demo).knowsSteadyLoss, stays: 30 * time.Second},
		{text: p.repaired + ". The tour is over, and the 30-day report shows its incidents"},
	}
}

// tour is a course that goes through its steps once. The last one never ends.
type tour struct {
	steps   []step
	present atomic.Int32 // index of the step
}

func (t *tour) path(from, to corosync.Node, link int) func(time.Duration) simnet.Link {
	delay := linkDelay(siteOf(from), siteOf(to), link)

	return func(since time.Duration) (l simnet.Link) {
		if f := &t.steps[t.present.Load()].fault; slices.Contains(f.nodes, from.Name) != slices.Contains(f.nodes, to.Name) {
			l = f.rules(link, since)
		}
		l.Delay = delay
		return l
	}
}

func (t *tour) tell(time.Duration) (now, next string) {
	n := int(t.present.Load())
	if n+1 < len(t.steps) {
		next = "Next: " + t.steps[n+1].text + "."
	}
	return t.steps[n].text, next
}

// play goes through the steps, and returns at the last one or when ctx ends.
func (t *tour) play(ctx context.Context, d *Demo) error {
	for n, s := range t.steps {
		t.present.Store(int32(n))
		if s.begin != nil {
			if err := s.begin(d); err != nil {
				return err
			}
		}

		for begun := time.Now(); s.until != nil && !s.until(d) && time.Since(begun) < patience; {
			if !d.pause(ctx, time.Second) {
				return nil
			}
		}
		if !d.pause(ctx, s.stays) {
			return nil
		}
	}
	return nil
}

// pause waits, and reports whether ctx is still valid afterwards.
func (d *Demo) pause(ctx context.Context, length time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(length):
		d.cluster.TakeTurn("script")
		return true
	}
}

// knowsSteadyLoss reports whether the agents have found a packet loss that is steady, and so have a figure for it.
func (d *Demo) knowsSteadyLoss() bool {
	r := d.Report()
	return r != nil && slices.ContainsFunc(r.Incidents, func(i checker.Incident) bool { return i.Steady })
}

// isSafe reports whether all agents say Safe, and have no open incident.
func (d *Demo) isSafe() bool {
	for _, n := range d.cluster.Nodes {
		r := reportOf(n)
		if r == nil || r.Standing == nil || r.Standing.State != checker.Safe || len(r.Incidents) > 0 {
			return false
		}
	}
	return true
}
