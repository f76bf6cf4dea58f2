package totem

// Delivery is how far a processor has got with the messages of its ring.
type Delivery struct {
	Ring      RingID
	Sent      int32 // the newest message of the ring when the processor last passed the token on
	Delivered int32 // its services have all messages up to here
	Serving   bool  // it sends the messages of its services: the ring has formed, and they are synchronized
}

// Delivery returns the present Delivery of processor i.
func (r *Ring) Delivery(i int) Delivery {
	p := &r.procs[i]
	return Delivery{Ring: p.ring, Sent: p.sent.seq, Delivered: p.regular.delivered, Serving: p.alive && p.state == StateOperational && !p.transAck}
}
