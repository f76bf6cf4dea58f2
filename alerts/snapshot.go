package alerts

import (
	"time"

	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// snapshot is an immutable copy of what an agent's judge needs from a Receiver, so that the judge takes no lock.
type snapshot struct {
	at          time.Time // The ages of the notices refer to this instant.
	notices     []mesh.Notice
	failing     bool
	undelivered time.Time
	err         error
}

// show makes the present state of the ledger visible to Publish and Undelivered. The caller holds r.mu.
func (r *Receiver) show(now time.Time) {
	s := &snapshot{at: now, failing: r.ledger.failing, err: r.err}
	if !r.config.Everyone {
		s.notices = r.ledger.notices(now)
	}

	since, handedOver := r.ledger.unconfirmed()
	s.undelivered = since
	if handedOver && s.err == nil {
		s.err = ErrUnconfirmed
	}

	r.shown.Store(s)
}

// latest returns what show has stored.
func (r *Receiver) latest() *snapshot {
	if s := r.shown.Load(); s != nil {
		return s
	}
	return &snapshot{}
}

// Publish adds the data that other agents need for this receiver to a bulletin. It never blocks.
func (r *Receiver) Publish(now time.Time, v *mesh.PeerStatus) {
	if r.config.Everyone {
		return
	}

	s := r.latest()
	v.Receivers = append(v.Receivers, mesh.Receiver{ID: r.ledger.id, Failing: s.failing}) // The id never changes.

	for _, n := range s.notices {
		if sent := n.Stamp != 0 || n.By != 0; sent {
			n.Ago += now.Sub(s.at)
		}
		v.Notices = append(v.Notices, n)
	}
}

// Undelivered returns since when a notification about a critical incident could not be delivered, and the last error. It returns the
// zero time if no such notification is waiting. A notification that was only handed over is not delivered: unless something failed
// as well, the error is then ErrUnconfirmed. Undelivered never blocks.
func (r *Receiver) Undelivered() (since time.Time, err error) {
	s := r.latest()
	return s.undelivered, s.err
}
