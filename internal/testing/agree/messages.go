package agree

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/player"
	"github.com/quorumwatch/quorumwatch/proxmox/pvesim"
)

// This file has the rules about the course of the messages.

const (
	goodNewsHolds = 20 * time.Second
	endsWithin    = 15 * time.Second
	guestsWithin  = 30 * time.Second

	// A fence that the agents could see coming follows within this time.
	fenceWithin = 75 * time.Second
)

func (o *Oracle) timeOf(m player.Sent) time.Duration { return m.Received.Sub(o.cluster.Start) }

// sentIn returns the messages from one time to another.
func (o *Oracle) sentIn(from, until time.Duration) []player.Sent {
	return slices.DeleteFunc(slices.Clone(o.sent), func(m player.Sent) bool { return o.timeOf(m) < from || o.timeOf(m) > until })
}

func (o *Oracle) checkPagesAfterRepair() {
	off := func(t truth) bool { return slices.ContainsFunc(t.hosts, func(h host) bool { return h.off }) }

	for _, m := range o.sent {
		at := o.timeOf(m)
		if !o.world.repairedAt(at) {
			continue
		}

		var flaw string
		if isPage(m) && !slices.ContainsFunc(o.world.between(at-fenceWithin, at+fenceWithin), off) {
			flaw = fmt.Sprintf("pages about %s (%s)", m.Key, m.Incident.Kind)
		}
		o.check(QuietAfterRepair, at, m.From, flaw)
	}
}

func (o *Oracle) checkAllClears() {
	for _, m := range o.sent {
		at := o.timeOf(m)
		if !isGoodNews(m) {
			continue
		}

		var flaw string
		for _, later := range o.sentIn(at+1, at+goodNewsHolds) {
			if isPage(later) && !o.world.gotWorse(at-lag, o.timeOf(later)) {
				flaw = fmt.Sprintf("sends good news %.0f s before a page", (o.timeOf(later) - at).Seconds())
				break
			}
		}
		o.check(NoEarlyAllClear, at, m.From, flaw)
	}
}

// checkEnds checks the last page before each true end of a danger. An end counts if it lasts.
func (o *Oracle) checkEnds() {
	w := &o.world

	var last time.Duration
	for k, t := range w.history {
		due := t.since + endsWithin
		if k == 0 || w.safe(w.history[k-1]) || due > w.now || slices.ContainsFunc(w.between(t.since, due), func(t truth) bool { return !w.safe(t) }) {
			continue
		}

		sent := o.sentIn(last, due)
		if last = due; !slices.ContainsFunc(sent, isPage) {
			continue
		}

		var flaw string
		newest := sent[len(sent)-1]
		if isPage(newest) {
			flaw = fmt.Sprintf("has paged, and nobody has taken that back %v after the danger", endsWithin)
		}
		o.check(TakenBack, due, newest.From, flaw)
	}
}

// checkGuestsTold checks that a message follows when the last guest runs again.
func (o *Oracle) checkGuestsTold() {
	w := &o.world

	for k, t := range w.history {
		due := t.since + guestsWithin
		if k == 0 || t.guestsDown() || !w.history[k-1].guestsDown() || due > w.now || !slices.ContainsFunc(o.sentIn(0, t.since), isPage) {
			continue
		}

		var flaw string
		if len(o.sentIn(t.since-guestsEarly, due)) == 0 {
			flaw = "and the others do not tell that the guests run again"
		}
		o.check(TakenBack, due, o.cluster.Nodes[0].ID, flaw)
	}
}

// guestsEarly is by how much HA's word that it starts a guest comes before the start: one round of the LRM.
const guestsEarly = pvesim.Round
