package evidence

import (
	"net/netip"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/probe/route"
)

// Route is the result of a traceroute from the first end of a Pair.
type Route struct {
	At      time.Time `json:"at"`
	Hops    []Hop     `json:"hops"`
	Reached bool      `json:"reached"`
	Refused string    `json:"refused,omitempty"` // The last hop gave this reason for not forwarding the packets.
}

// Hop is a router, or the other end.
type Hop struct {
	Address netip.Addr      `json:"address,omitzero"` // It is invalid if the hop did not answer.
	RTT     checker.Seconds `json:"rtt,omitempty"`
}

func routeOf(t route.Trace) *Route {
	r := &Route{At: t.At, Reached: t.Reached, Refused: t.Refused}
	for _, h := range t.Hops {
		r.Hops = append(r.Hops, Hop{Address: h.Addr, RTT: checker.Seconds(h.RTT)})
	}
	return r
}

// Has reports whether a router is on the route.
func (r *Route) Has(router netip.Addr) bool {
	return slices.ContainsFunc(r.Hops, func(h Hop) bool { return h.Address == router })
}

// NewRouters returns the number of routers that were on the route during the fault, but not before.
func (p *Pair) NewRouters() (n int) {
	for i := 0; p.During != nil && i < len(p.During.Hops); i++ {
		if p.IsNew(i) {
			n++
		}
	}
	return n
}

// IsNew reports whether a hop of the route during the fault was not on the route before. If that hop did not answer before,
// it may have been the same router.
func (p *Pair) IsNew(hop int) bool {
	router := p.During.Hops[hop].Address
	if p.Before == nil || !router.IsValid() || p.Before.Has(router) || router.String() == p.To.Address {
		return false
	}
	return hop >= len(p.Before.Hops) || p.Before.Hops[hop].Address.IsValid()
}

// noteFacts adds what the Report says about a pair during a fault: its routes, and which packets it drops.
func (s Source) noteFacts(p *Pair, since, until time.Time) {
	own := s.ownPath(p)
	if own == nil {
		return
	}

	usual, latest := own.Routing.Usual, own.Routing.Now
	if !usual.At.IsZero() && usual.At.Before(since) {
		p.Before = routeOf(usual)
	}

	// A route that shows the fault is worth more than a later one.
	telling := p.During != nil && (!p.During.Reached || p.NewRouters() > 0)
	if !telling && !latest.At.Before(since) && !latest.At.After(until) {
		p.During = routeOf(latest)
	}

	if own.Full.Passes > 0 && own.Full.Passes < own.Full.Bytes {
		p.Large = &Large{Lost: own.Full.Bytes, Passes: own.Full.Passes}
	}
	if own.Flows.Faulty > 0 && !own.Flows.Filtered && !own.Flows.Overrun {
		p.Flows = new(own.Flows)
	}
}
