package agent

import (
	"bytes"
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
)

// inbox keeps the newest bulletin of each other node. It belongs to the judge's goroutine.
type inbox struct {
	log     zerolog.Logger
	views   []checker.PeerView
	at      time.Time          // The views were collected then.
	decoded map[uint32]decoded // The key is the node.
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
func (in *inbox) collect(now time.Time, prober *keyedProber, p *plan, recorder *record.Recorder, exchange *mesh.Exchange) []checker.PeerView {
	if prober == nil || p == nil {
		return nil
	}
	if now.Sub(in.at) < viewsEvery {
		return in.views
	}

	newest := make(map[uint32]probe.Bulletin, len(in.decoded))
	for _, b := range prober.Bulletins() {
		peer := p.owners[b.Path].node
		if old, ok := newest[peer]; !ok || sentLater(b, old) {
			newest[peer] = b
		}
	}

	in.at = now
	in.views = make([]checker.PeerView, 0, len(newest))
	for peer, b := range newest {
		d, isNew := in.decode(peer, b, prober.key.Authenticated())
		if !d.ok {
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
	return in.views
}

// sentLater reports whether a node has sent one bulletin after another. A link with a full queue delivers an old bulletin after
// a free link has delivered a new one, so the sender's clock decides. That clock may jump, and so counts only for a few seconds.
func sentLater(b, other probe.Bulletin) bool {
	const longestWait = 5 * time.Second

	arrivedLater, leftLater := b.At.Sub(other.At), b.Clock-other.Clock
	if (arrivedLater - leftLater).Abs() > longestWait {
		return arrivedLater > 0
	}
	return leftLater > 0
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

// decode decodes each bulletin once, although several steps see it and it may arrive several times.
func (in *inbox) decode(peer uint32, b probe.Bulletin, authenticated bool) (d decoded, isNew bool) {
	d, known := in.decoded[peer]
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

	in.decoded[peer] = d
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
