package checker

import (
	"math/bits"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// linkHealth is the state of one link between two nodes. The worse of what both ends report counts.
type linkHealth uint8

const (
	linkUnobserved linkHealth = iota
	linkWorks
	linkFailing
	linkDown
)

// linkTable holds, for each linkHealth, link and node, the nodes with a higher index that were reported in that state.
type linkTable [linkDown + 1][totem.MaxLinks][whatif.MaxNodes]uint64

// presentLinks adds the links between members that are not known to work.
func presentLinks(f *facts, present *whatif.Present, open []Incident) {
	nodes := f.nodes

	var table linkTable
	note := func(from, to, link int, health linkHealth) {
		if from >= 0 && to >= 0 && link >= 0 && link < totem.MaxLinks {
			table[health][link][min(from, to)] |= 1 << max(from, to)
		}
	}

	local := f.index(f.local.ID)
	newRing := f.ring.young
	for _, p := range f.paths {
		health := f.settledHealth(f.edge(p), ownHealth(p, newRing), ownSymptom(p), open)
		note(local, f.index(p.obs.Node), p.obs.Link, health)
	}
	for _, v := range f.views {
		if !f.current(v) && !f.heldUpByLine(v) {
			continue
		}

		from := f.index(v.Node)
		for k := range v.Paths {
			p := &v.Paths[k]
			beforeStart := p.Node == f.local.ID && p.Gap > 0 && p.Gap+f.ago(v.At) >= f.ago(f.started)
			if beforeStart { // The peer got no answers before this agent ran.
				continue
			}

			health := f.settledHealth(incident.PathOf(v.Node, p.Node, p.Link), reportedHealth(v, p, newRing), reportedSymptom(p), open)
			note(from, f.index(p.Node), p.Link, health)
		}
	}

	var members uint64
	for _, id := range f.daemon.members {
		if i := f.index(id); i >= 0 {
			members |= 1 << i
		}
	}

	add := func(list *[]whatif.Pairs, link, node int, peers uint64) {
		if peers == 0 {
			return
		}

		pairs := whatif.Pairs{Link: link, Node: nodes[node].ID, Peers: make([]uint32, 0, bits.OnesCount64(peers))}
		for ; peers != 0; peers &= peers - 1 {
			pairs.Peers = append(pairs.Peers, nodes[bits.TrailingZeros64(peers)].ID)
		}
		*list = append(*list, pairs)
	}

	for _, l := range f.in.Cluster.Links {
		for node := range nodes {
			if members>>node&1 == 0 || l.Number < 0 || l.Number >= totem.MaxLinks {
				continue
			}

			rest := members &^ (2<<node - 1)
			down := table[linkDown][l.Number][node] & rest
			failing := table[linkFailing][l.Number][node] & rest &^ down

			add(&present.Down, l.Number, node, down)
			add(&present.Failing, l.Number, node, failing)
			add(&present.Unobserved, l.Number, node, rest&^(down|failing|table[linkWorks][l.Number][node]))
		}
	}
}

// settledHealth returns the health of a path without the ups and downs of its figures. Loss fails a path that carries
// packets only while an incident or a line says so: a few lost probes come by chance, and the figures show an ended
// fault for a minute more.
func (f *facts) settledHealth(p incident.Path, health linkHealth, s symptom, open []Incident) linkHealth {
	health = f.presentHealth(p, health, s, open)

	for k := range open {
		if i := &open[k]; health == linkWorks && failsUnseen(f, i) && i.Place.Concerns(p) {
			return linkFailing
		}
	}
	return health
}

// failsUnseen reports whether the paths of an incident count as failing although they give no sign: the next bout is expected,
// a restarted agent has yet to measure their queue, only Corosync's flow loses packets, or their new loss is likely to be too
// much for a spare link.
func failsUnseen(f *facts, i *Incident) bool {
	noSpare := i.UsesFaultyMember(f.now) && i.Place.Link != incident.AllLinks && lasts(f, i)
	if expectedBack(f, i) || queueUnmeasured(f, i) || noSpare {
		return true
	}

	newLoss := i.Cause == incident.Loss && i.Line.Judged() && !i.Steady && !i.Tolerated
	if !newLoss || i.Place.Link == incident.AllLinks || awaitsCount(f, i) {
		return false
	}
	return lasts(f, i) && onset.LikelyNoSpare(i.Line.Loss.Lost, i.Line.Loss.Sent, f.in.FailingLoss)
}

// presentHealth is settledHealth without the faults that give no sign.
func (f *facts) presentHealth(p incident.Path, health linkHealth, s symptom, open []Incident) linkHealth {
	if health >= linkFailing && (f.mayPass(s.gap) || f.bridged(p, s.gap)) {
		health, s = linkFailing, symptom{loss: s.loss}
	}

	if health == linkDown && s.gap == 0 && s.knetDown && knetCatchesUp(f, p, open) {
		return linkWorks
	}

	health = f.steadyHealth(p, health, s)
	if health != linkFailing || s.gap >= failingGap {
		return health
	}

	ended := false
	for k := range open {
		i := &open[k]
		passes := shortGapOnly(i) || fewSpells(i) && i.Probes.Lost == 0

		if !i.Cause.Own() && !passes && i.Place.Concerns(p) && !tooLightToTell(f, i) {
			if lasts(f, i) {
				return linkFailing
			}
			ended = true
		}
	}

	repaired := ended && f.ago(f.line.lostAt) > 0
	if f.onLine(p) && f.line.failing && !repaired {
		return linkFailing
	}
	return linkWorks
}

// knetCatchesUp reports whether the cut of a path has ended so recently that knet may not use it yet.
func knetCatchesUp(f *facts, p incident.Path, open []Incident) bool {
	return slices.ContainsFunc(open, func(i Incident) bool {
		return i.Cause == incident.Cut && i.Place.Concerns(p) && !lasts(f, &i) && f.ago(i.Warned) < knetReturnsWithin
	})
}

// failingGap is how long a path must be silent to count as failing. Shorter gaps happen in healthy networks.
const failingGap = 500 * time.Millisecond

// failingLoss is the loss at which a path counts as failing although it is in a shorter gap at this moment.
const failingLoss = 0.02

// ownHealth returns the state of a path of this node.
func ownHealth(p *path, newRing bool) linkHealth {
	switch {
	case p.status == PathDown:
		return linkDown
	case p.knet == KnetDisconnected && p.status == PathDegraded && !p.out: // knet drops a lossy link again and again.
		return linkFailing
	case p.knet == KnetDisconnected:
		return knetDownHealth(p.status == PathUp && newRing)
	case p.status == PathDegraded:
		lossy := !p.out || p.loss == lossMatters
		if lossy || p.gap >= failingGap || p.state.queue.fault { // A queue that grows delays the next answer.
			return linkFailing
		}
		return linkWorks
	case p.status == PathUp, p.knet == KnetConnected:
		return linkWorks
	}

	return linkUnobserved
}

// reportedHealth returns the state of a path in a bulletin.
func reportedHealth(v *PeerView, p *mesh.Path, newRing bool) linkHealth {
	switch {
	case p.State == mesh.Down:
		return linkDown
	case p.KnetDown && p.State == mesh.Degraded && p.Gap < failingGap:
		return linkFailing
	case p.KnetDown:
		return knetDownHealth(p.State == mesh.Up && newRing)
	case p.State == mesh.Degraded && (p.Gap == 0 || p.Gap >= failingGap || p.LossRatio >= failingLoss):
		return linkFailing
	case p.State != mesh.Unknown, v.Corosync: // Without an agent at the other end, knet's heartbeat is the evidence.
		return linkWorks
	}

	return linkUnobserved
}

// knetDownHealth returns the state of a link that knet does not use. If its state may be older than the membership, it
// proves nothing.
func knetDownHealth(outdated bool) linkHealth {
	if outdated {
		return linkUnobserved
	}

	return linkDown
}
