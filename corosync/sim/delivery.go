package sim

import (
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// Delivered returns a time such that a node's daemon has delivered every message that its own services sent before then. A
// write to /etc/pve waits for that (pmxcfs, dfsm_send_message_sync). The result is as exact as the steps are short.
func (c *Cluster) Delivered(node uint32) (before time.Time) {
	c.with(node, func(i int) { before = c.nodes[i].delivery.before })
	return before
}

// delivery follows the messages of one node. A message leaves with the next token of a synchronized ring. It is delivered
// after all earlier messages of the ring, so it waits until those that were lost have been sent again.
type delivery struct {
	before  time.Time
	ring    totem.RingID
	pending []tokenVisit // oldest first
}

// tokenVisit is a token with which a node could send.
type tokenVisit struct {
	at  time.Time
	seq int32 // of the ring's newest message
}

// followDelivery runs after each step of the ring.
func (n *node) followDelivery() {
	d, now := &n.delivery, n.c.ring.Delivery(n.index)
	if !now.Serving || n.held {
		return
	}

	if now.Ring != d.ring { // its recovery has delivered what was sent on the old ring
		d.ring = now.Ring
		d.deliver(len(d.pending))
	}

	newest := d.before
	if len(d.pending) > 0 {
		newest = d.pending[len(d.pending)-1].at
	}
	if n.lastToken.After(newest) && !n.lastToken.Before(n.servesSince) {
		d.pending = append(d.pending, tokenVisit{n.lastToken, now.Sent})
	}

	waiting := slices.IndexFunc(d.pending, func(v tokenVisit) bool { return v.seq > now.Delivered })
	if waiting < 0 {
		waiting = len(d.pending)
	}
	d.deliver(waiting)
}

// deliver ends the oldest visits.
func (d *delivery) deliver(visits int) {
	if visits > 0 {
		d.before = d.pending[visits-1].at
		d.pending = slices.Delete(d.pending, 0, visits)
	}
}
