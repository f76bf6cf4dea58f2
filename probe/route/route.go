// Package route describes the route to another host: the outgoing interface and the routers beyond it. kernel.Route and udp.Trace produce
// these values.
package route

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Routing describes how packets from this host reach another one.
type Routing struct {
	Route Route `json:"route,omitzero"`  // present one
	TTL   uint8 `json:"ttl,omitempty"`   // of packets that arrive from there; 0: unknown
	Usual Trace `json:"usual,omitzero"`  // the newest traceroute from a time without trouble
	Now   Trace `json:"latest,omitzero"` // the newest traceroute
}

// Route is how packets leave this host. The zero value is unknown.
type Route struct {
	Interface string     `json:"interface"`
	Tunnel    string     `json:"tunnel,omitempty"` // tunnel type of the interface, such as wireguard; "": none
	Gateway   netip.Addr `json:"gateway,omitzero"` // invalid: the other host is directly connected
	Source    netip.Addr `json:"source,omitzero"`
	MTU       int        `json:"mtu"`
}

// String describes the route, such as "vmbr0 via 10.0.0.1, MTU 1500".
func (r Route) String() string {
	text := r.Interface
	if r.Tunnel != "" {
		text += fmt.Sprintf(" (tunnel: %s)", r.Tunnel)
	}
	if r.Gateway.IsValid() {
		text += " via " + r.Gateway.String()
	}
	return fmt.Sprintf("%s, MTU %d", text, r.MTU)
}

// Hop is a router in a Trace, or its destination.
type Hop struct {
	Addr netip.Addr    `json:"address,omitzero"` // invalid: no answer
	RTT  time.Duration `json:"-"`                // until the answer
}

// Trace is the result of a traceroute.
type Trace struct {
	At      time.Time  `json:"at"`
	From    netip.Addr `json:"from"`
	To      netip.Addr `json:"to"`
	Bytes   int        `json:"bytes,omitempty"`   // in each packet, to find where such packets are lost; 0: small ones
	Hops    []Hop      `json:"hops"`              // the first one is for a TTL of 1; the last one answered
	Reached bool       `json:"reached"`           // the last hop is the destination
	Refused string     `json:"refused,omitempty"` // why the last hop does not forward the packets; "" unless it reported that
}

// String returns the hops in one line, "*" for those that did not answer.
func (t Trace) String() string {
	var out []string
	for _, h := range t.Hops {
		if !h.Addr.IsValid() {
			out = append(out, "*")
			continue
		}
		out = append(out, h.Addr.String())
	}
	if !t.Reached {
		out = append(out, "no answer from "+t.To.String())
	}
	if t.Bytes > 0 {
		out = append(out, fmt.Sprintf("with %d bytes in each packet", t.Bytes))
	}
	return strings.Join(out, ", ")
}

// Difference describes the first hop at which the newest traceroute differs from the usual one, or no longer answers; "" if there is none. Hops that do not
// usually answer prove nothing.
func (r Routing) Difference() string {
	usual, now := r.Usual.Hops, r.Now.Hops
	if r.Now.Refused != "" && r.Usual.Refused == "" && len(now) > 0 {
		switch own := now[len(now)-1].Addr == r.Now.From; {
		case own && r.Now.Refused == "no route to host":
			// The kernel returns EHOSTUNREACH although it has a route, if the neighbor does not answer ARP, as behind a dead switch.
			return "the next hop does not answer (" + r.Now.Refused + ")"
		case own:
			return "the packets do not leave this node: " + r.Now.Refused
		}
		return fmt.Sprintf("hop %d, %s, reports: %s", len(now), now[len(now)-1].Addr, r.Now.Refused)
	}
	if r.Now.At.IsZero() {
		return ""
	}
	for i, old := range usual {
		switch {
		case !old.Addr.IsValid():
		case !slices.ContainsFunc(now[min(i, len(now)):], func(h Hop) bool { return h.Addr.IsValid() }):
			if i == 0 && i+1 == len(usual) { // a directly connected host
				return ""
			}
			if r.Now.Bytes > 0 {
				return fmt.Sprintf("large packets are lost before hop %d, %s", i+1, old.Addr)
			}
			if i+1 == len(usual) {
				return fmt.Sprintf("hop %d, %s, no longer answers", i+1, old.Addr)
			}
			return fmt.Sprintf("hop %d, %s, and all later hops no longer answer", i+1, old.Addr)
		case now[i].Addr.IsValid() && now[i].Addr != old.Addr:
			return fmt.Sprintf("hop %d is %s instead of %s", i+1, now[i].Addr, old.Addr)
		}
	}
	return ""
}
