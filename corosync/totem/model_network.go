package totem

import "time"

// Network decides the fate of packets. Deliver returns how long after p.At the packet arrives, or false if it is lost.
// A Ring calls it in order of p.At, except while the network is calm (see Calm).
type Network interface {
	Deliver(p Packet) (after time.Duration, ok bool)
}

// Class is the kind of a packet, for networks that treat them differently.
type Class uint8

// Classes of packets.
const (
	ClassPing       Class = iota // knet's heartbeat
	ClassPong                    // its answer
	ClassToken                   // the token
	ClassMessage                 // a multicast message, one copy per peer
	ClassMembership              // join, commit token, merge detect, hold cancel
)

// Packet is a packet sent by a Ring.
type Packet struct {
	At             time.Duration // when it is sent, since the ring's start
	From, To, Link int
	Class          Class
}

// Calm can be implemented by a Network to let a Ring skip undisturbed periods in one step.
type Calm interface {
	// CalmUntil returns a time until which every packet is delivered with a delay that depends only on From, To, Link
	// and Class. Until then the Ring may call Deliver in any order, ahead of time, or not at all. A time at or before
	// now means that there is no such period.
	CalmUntil(now time.Duration) time.Duration
}

// NetworkFunc is an adapter that makes a function a Network.
type NetworkFunc func(p Packet) (after time.Duration, ok bool)

// Deliver calls f.
func (f NetworkFunc) Deliver(p Packet) (time.Duration, bool) { return f(p) }

func nanos(ns int64) time.Duration { return time.Duration(ns) }

// JitterStep is the interval at which a simulated network draws its jitter. Queues change gradually, and packets
// of one path rarely overtake each other.
const JitterStep = 20 * time.Millisecond
