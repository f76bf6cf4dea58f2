// Package echo measures the round trip to a host with ICMP echo requests, as ping does.
package echo

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

const (
	requests = 10
	spacing  = 50 * time.Millisecond
	patience = time.Second // after the last request
)

// Run sends requests from an address of this host, which takes up to one and a half seconds. It returns their number, and the round trips of those that were
// answered in ascending order.
func Run(ctx context.Context, local, remote netip.Addr) (sent int, trips []time.Duration, err error) {
	conn, to, err := listen(local, remote)
	if err != nil {
		return 0, nil, fmt.Errorf("ping needs root or CAP_NET_RAW: %w", err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // ends a read
	defer stop()
	id, begin := rand.N(1<<16), time.Now()
	var at []time.Time // of each request that has no answer yet, by sequence number
	buffer := make([]byte, 1500)
	for end := begin.Add(requests*spacing + patience); len(trips) < requests && time.Now().Before(end) && ctx.Err() == nil; {
		next := end
		if len(at) < requests {
			next = begin.Add(time.Duration(len(at)) * spacing)
		}
		if now := time.Now(); !now.Before(next) {
			if _, err := conn.WriteTo(request(remote, id, len(at)), to); err != nil && len(at) == 0 {
				return 0, nil, err // a later error may come from an answer to an earlier request
			}
			at = append(at, now)
			continue
		}
		if err := conn.SetReadDeadline(next); err != nil {
			break
		}
		n, _, err := conn.ReadFrom(buffer)
		if err != nil { // the deadline, or an error that an answer caused
			continue
		}
		if seq, ok := answer(buffer[:n], remote, id); ok && seq < len(at) && !at[seq].IsZero() {
			trips = append(trips, time.Since(at[seq]))
			at[seq] = time.Time{}
		}
	}
	slices.Sort(trips)
	return len(at), trips, ctx.Err()
}

// listen opens a raw socket, or else an unprivileged ping socket (net.ipv4.ping_group_range), for which the kernel sets the id.
func listen(local, remote netip.Addr) (*icmp.PacketConn, net.Addr, error) {
	raw, datagram := "ip4:icmp", "udp4"
	if remote.Is6() {
		raw, datagram = "ip6:ipv6-icmp", "udp6"
	}
	if conn, err := icmp.ListenPacket(raw, local.String()); err == nil {
		return conn, &net.IPAddr{IP: remote.AsSlice(), Zone: remote.Zone()}, nil
	}
	conn, err := icmp.ListenPacket(datagram, local.String())
	return conn, &net.UDPAddr{IP: remote.AsSlice(), Zone: remote.Zone()}, err
}

// request returns an echo request. Its content identifies it, because not every socket can set the id.
func request(remote netip.Addr, id, seq int) []byte {
	m := icmp.Message{Type: ipv4.ICMPTypeEcho, Body: &icmp.Echo{ID: id, Seq: seq, Data: append(make([]byte, 54), byte(id>>8), byte(id))}}
	if remote.Is6() {
		m.Type = ipv6.ICMPTypeEchoRequest
	}
	packet, _ := m.Marshal(nil) // an Echo is always valid
	return packet
}

// answer returns the sequence number of the request that a packet answers.
func answer(packet []byte, remote netip.Addr, id int) (seq int, ok bool) {
	protocol := 1 // ICMP
	if remote.Is6() {
		protocol = 58 // ICMPv6
	}
	m, err := icmp.ParseMessage(protocol, packet)
	if err != nil || m.Type != ipv4.ICMPTypeEchoReply && m.Type != ipv6.ICMPTypeEchoReply {
		return 0, false
	}
	e, ok := m.Body.(*icmp.Echo)
	if !ok || len(e.Data) != 56 || e.Data[54] != byte(id>>8) || e.Data[55] != byte(id) {
		return 0, false
	}
	return e.Seq, true
}
