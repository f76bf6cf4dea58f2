package agent

import (
	"bytes"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

const (
	// viewsEvery is how often the bulletins are collected.
	viewsEvery = 100 * time.Millisecond
	// freshView is the age up to which the agent uses a bulletin, or its rows in a Report.
	freshView = mesh.UsableFor
	// bulletinDelay is the largest age of a bulletin on arrival: it waits for the next full-size probe.
	bulletinDelay = calmEvery + judgeEvery + time.Second
	// missedBulletin is how much newer a bulletin from the management network must be to replace one from Corosync's links,
	// which says more. The links have then failed to deliver at least one.
	missedBulletin = 600 * time.Millisecond
)

// inbox keeps the newest bulletin of each other node. It belongs to the judge's goroutine.
type inbox struct {
	log     zerolog.Logger
	views   []checker.PeerView
	at      time.Time          // The views were collected then.
	decoded map[uint32]decoded // These have come over Corosync's links. The key is the node.

	// byManagement has the newest bulletins from the management network, and substitutes those among them that are in use.
	byManagement map[uint32]probe.Bulletin
	substitutes  map[uint32]decoded
}

// decoded is the newest bulletin of a node.
type decoded struct {
	at    time.Time // It arrived then.
	sent  record.Sent
	data  []byte
	view  mesh.PeerStatus
	whole mesh.PeerStatus // It is view, with the paths that had no room in it.
	ok    bool            // It is valid, and does not claim to be from another node.
}

// collect returns the newest bulletins. It passes new ones to the recorder, which may be nil, and to the exchange.
func (in *inbox) collect(
	now time.Time, prober *keyedProber, management *managementExchange, p *plan, recorder *record.Recorder, exchange *mesh.Exchange,
) []checker.PeerView {
	if prober == nil || p == nil {
		return nil
	}
	if now.Sub(in.at) < viewsEvery {
		return in.views
	}

	newest := make(map[uint32]probe.Bulletin, len(in.decoded))
	for _, b := range prober.Bulletins() {
		peer := p.owners[b.Path].node
		if old, ok := newest[peer]; !ok || sentAfter(b, old) > 0 {
			newest[peer] = b
		}
	}

	in.at = now
	in.views = make([]checker.PeerView, 0, len(newest))
	for peer, b := range newest {
		d, isNew := in.decode(in.decoded[peer], peer, b, prober.key.Authenticated())
		if in.decoded[peer] = d; !d.ok {
			continue
		}
		in.views = append(in.views, checker.PeerView{PeerStatus: d.whole, At: b.At})

		if isNew {
			exchange.Take(now, p.local, &d.view)
		}
		if isNew && recorder != nil {
			recorder.Take(&d.view, d.sent)
		}
		if isNew && d.view.Pause > 0 {
			excusePause(prober, p, &d)
		}
	}

	in.byManagement = management.received()
	for peer, b := range in.byManagement {
		in.substitute(peer, b, newest[peer])
	}
	return in.views
}

// substitute uses a peer's bulletin from the management network while Corosync's links deliver no recent one. ofLinks is
// the newest that they have delivered, or the zero value.
func (in *inbox) substitute(peer uint32, b, ofLinks probe.Bulletin) {
	d, inUse := in.substitutes[peer]

	if ofLinks.Data == nil || sentAfter(b, ofLinks) > missedBulletin {
		if !inUse {
			d = in.decoded[peer] // It has the paths and the cabling for which the new one may have had no room.
		}
		d, _ = in.decode(d, peer, b, true)
	}

	// A congested link delivers old bulletins. Going back to one would look like a restart of the peer's agent.
	inUseNow := probe.Bulletin{At: d.at, Clock: d.sent.Clock}
	if !d.ok || (ofLinks.Data != nil && sentAfter(inUseNow, ofLinks) <= 0) {
		delete(in.substitutes, peer)
		return
	}

	in.substitutes[peer] = d
	in.views = slices.DeleteFunc(in.views, func(v checker.PeerView) bool { return v.Node == peer })
	in.views = append(in.views, checker.PeerView{PeerStatus: d.whole, At: d.at, ByManagement: true})
}

// sentAfter returns how long after another bulletin a node has sent one. A link with a full queue delivers an old bulletin after
// a free link has delivered a new one, so the sender's clock decides. That clock may jump, and so counts only for a few seconds.
func sentAfter(b, other probe.Bulletin) time.Duration {
	const longestWait = 5 * time.Second

	arrivedLater, leftLater := b.At.Sub(other.At), b.Clock-other.Clock
	if (arrivedLater - leftLater).Abs() > longestWait {
		return arrivedLater
	}
	return leftLater
}

// excusePause tells the prober that probes which a peer did not answer while it stalled are not losses.
func excusePause(prober *keyedProber, p *plan, d *decoded) {
	until := d.at.Add(-d.view.PauseAgo)
	from := until.Add(-d.view.Pause - bulletinDelay)

	for path, to := range p.owners {
		if to.node == d.view.Node {
			prober.PeerPause(path, from, until, d.view.Pause)
		}
	}
}

// decode decodes each bulletin once, although several steps see it and it may arrive several times. d is the previous one.
func (in *inbox) decode(d decoded, peer uint32, b probe.Bulletin, authenticated bool) (_ decoded, isNew bool) {
	known := d.data != nil
	if known && d.at.Equal(b.At) {
		return d, false
	}

	isNew = !known || !bytes.Equal(d.data, b.Data)
	d.at = b.At
	d.sent = record.Sent{At: b.Left, Clock: b.Clock}
	d.data = b.Data

	if isNew {
		view, err := mesh.Decode(b.Data)
		if err != nil {
			in.log.Debug().Err(err).Stringer("from", b.Remote).Msg("bulletin dropped")
		}
		if !authenticated {
			distrust(&view)
		}

		if sameRun := view.Sequence >= d.view.Sequence; sameRun && !view.Cabling.Known { // It may not have fitted.
			view.Cabling = d.view.Cabling
		}

		d.view, d.whole = view, view.WithEarlierPaths(&d.whole)
		d.ok = err == nil && view.Node == peer
	}

	return d, isNew
}

// distrust clears the fields that can suppress or explain away an alert, for a bulletin that anyone could have sent.
func distrust(v *mesh.PeerStatus) {
	v.Leaving = false
	v.Pause = 0
	v.Counters = nil
	v.Receivers = nil
	v.Notices = nil
	v.Silence = mesh.Silence{}
	v.Acknowledged = nil
	v.MitigationStep = 0
}
