package whatif

import (
	"fmt"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/risk/writes"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// This file brings the links that are too bad for HA into the costs of failures, the weak points and the proposals.

// WritePause is the longest time without a write to /etc/pve that the model expects in ten minutes on one link alone. It
// is zero if the link loses and delays too little to need the model.
type WritePause struct {
	Link  int            `json:"link"`
	Pause format.Seconds `json:"pause"`
}

// markForHA finds the failing paths that HA does not bear, and those of which that is not known.
func (l *layout) markForHA(p *Present) {
	judged := func(pairs Pairs) bool {
		return slices.ContainsFunc(p.Pauses, func(w WritePause) bool { return w.Link == pairs.Link })
	}

	l.mark(&l.faults.tooBad, p.TooBad)
	l.mark(&l.faults.unjudged, slices.Concat(p.TooBad, slices.DeleteFunc(slices.Clone(p.Failing), judged)))
}

// letsHAWrite reports whether HA bears the links over which some nodes reach each other.
func (l *layout) letsHAWrite(w connectivity, nodes uint64) proxmox.Tri {
	switch {
	case l.Present == nil || len(l.Present.Failing) == 0 || !l.dependsOn(w, &l.faults.unjudged, nodes):
		return proxmox.Yes
	case l.dependsOn(w, &l.faults.tooBad, nodes):
		return proxmox.No
	}

	return proxmox.Unknown
}

// mayReset returns the nodes that may be fenced although they may keep quorum. One bad line stalls their whole ring.
func (p *prediction) mayReset(armed uint64) uint64 {
	if p.writes != proxmox.No {
		return 0
	}

	return (p.keeps | p.undecided) & armed
}

// MayBeFenced words that for some nodes of a cluster of a size.
func MayBeFenced(names []string, size int) string {
	who := format.Nodes(names)
	if all := []string{2: "both", "all three", "all four", "all five", "all six", "all seven", "all eight", "all nine"}; len(names) == size && size > 1 {
		who = fmt.Sprintf("all %d nodes", size)
		if size < len(all) {
			who = all[size] + " nodes"
		}
	}

	return who + " may be fenced"
}

// tooBadForHA is the name of the weak point of such a link.
const tooBadForHA = "too bad for HA"

// addFences adds the weak point of the links that are too bad for HA, and says whether each proposal removes it.
func (j *judge) addFences(r *Report) {
	last := r.Last()
	if !j.fenced() || len(last.cluster.Nodes) < 2 || last.cluster.Conf.Transport != "knet" {
		return
	}

	links := j.tooBad(last.cluster)
	if len(links) == 0 {
		return
	}

	text := fmt.Sprintf("if link %d is the only working link, HA may fail to renew its watchdogs, and nodes may be fenced although they have quorum", links[0])
	last.Weak = append(last.Weak, WeakPoint{Limit: LimitFence, Name: tooBadForHA, Text: text, cases: 1})
	if len(r.Reasons) > 0 {
		r.Reasons = slices.Insert(r.Reasons, 1, text)
	}

	if j.Propose && j.filler() == nil && (j.Trace != nil || j.Network.impaired()) {
		j.tryForHA(r, links)
	}
}

// tooBad returns the links that are too bad for HA. What an agent says counts, unless the question changes the timers.
func (j *judge) tooBad(c *Cluster) (links []int) {
	sameTimers := c.Timeouts == j.Cluster.Timeouts && slices.Equal(c.Links, j.Cluster.Links)
	measured := j.Trace != nil || j.Network.impaired()

	for _, l := range c.Links {
		told := c.Present != nil && slices.ContainsFunc(c.Present.TooBad, func(p Pairs) bool { return p.Link == l.Number })
		if told && (sameTimers || !measured) || len(j.writesOn(c, c.Cluster, l.Number).TooBad) > 0 {
			links = append(links, l.Number)
		}
	}

	return links
}

// writesOn runs the model for a link of a cluster with the timers of a ring, on the recorded or assumed network.
func (j *judge) writesOn(c *Cluster, ring model.Cluster, link int) writes.Link {
	switch network, err := j.Network.of(c); {
	case j.Network.impaired() && err == nil:
		return writes.Assume(ring, link, network.lines())
	case j.Trace != nil:
		return writes.Recorded(ring, link, j.past().source)
	}

	return writes.Link{Number: link}
}

// tryForHA says of each proposal whether some links are still too bad for HA with it.
func (j *judge) tryForHA(r *Report, links []int) {
	c := r.Last().cluster
	helps := func(ring model.Cluster) bool {
		newTimers := func(link int) bool {
			return ring.Timeouts != c.Timeouts || ring.Links[ring.LinkIndex(link)].Timeouts != c.Links[c.LinkIndex(link)].Timeouts
		}

		return !slices.ContainsFunc(links, func(link int) bool {
			return ring.LinkIndex(link) >= 0 && (!newTimers(link) || j.writesOn(c, ring, link).Pause >= writes.Cleared)
		})
	}

	for k := range r.Proposals {
		p := &r.Proposals[k]
		if changed, err := j.with(p.changes); err == nil && helps(changed.Cluster) {
			p.Cures = append(p.Cures, tooBadForHA)
		} else {
			p.Leaves = append(p.Leaves, tooBadForHA)
		}
	}
}
