//go:build linux

package udp

import (
	"context"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe"
)

var queueAddrs = [2]netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")}

// TestFullPort fills the port of one host. The probers at both ends must measure the round trip of a plain socket that is
// marked as knet's is, and miss no answer.
func TestFullPort(t *testing.T) {
	tier.RealTime(t)
	if _, err := exec.LookPath("tc"); err != nil {
		t.Skip("needs tc")
	}

	const (
		tbf       = "qdisc add dev port root handle 1: tbf rate 2mbit burst 5k limit 4m"
		pfifoFast = tbf + "; qdisc add dev port parent 1:1 pfifo_fast"
		htb       = "qdisc add dev port root handle 1: htb default 1; class add dev port parent 1: classid 1:1 htb rate 2mbit"
	)

	for name, tt := range map[string]struct {
		tc       string
		tos      uint8
		priority int
		waits    bool
	}{
		"tbf":                        {tbf, 0x10, 6, true},
		"htb and pfifo":              {htb + "; qdisc add dev port parent 1:1 pfifo limit 1000", 0x10, 6, true},
		"pfifo_fast lets knet pass":  {pfifoFast, 0x10, 6, false},
		"pfifo_fast with ip_dscp 48": {pfifoFast, 48 << 2, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			hs := hosts(t, 2)
			wire(t, hs[0], hs[1], "port", 1500)
			var probers [2]*probe.Prober
			for i, h := range hs {
				h.addr(t, "port", queueAddrs[i].String()+"/24")
			}
			for i, h := range hs {
				path := probe.Path{Local: queueAddrs[i], Remote: queueAddrs[1-i]}
				probers[i] = h.probe(t, probe.Target{Path: path, TOS: tt.tos, Priority: tt.priority})
			}
			time.Sleep(500 * time.Millisecond)

			lostAtStart := [2]uint64{}
			hs[0].tc(t, tt.tc)
			hs[0].flood(t)
			time.Sleep(time.Second)
			for i, p := range probers {
				lostAtStart[i] = p.Observations(time.Now())[0].Summary.Total.Lost // The peer may not have listened yet.
			}

			want := knetRoundTrip(t, hs, tt.tos)
			if waits := want > 100*time.Millisecond; waits != tt.waits {
				t.Fatalf("the round trip of a plain socket is %v", want)
			}

			agrees := func(got time.Duration) bool { return (got - want).Abs() < max(want/3, 30*time.Millisecond) }
			for i, p := range probers {
				o := p.Observations(time.Now())[0]
				s := o.Summary
				t.Logf("host %d: %v, of that %v in its port; a plain socket: %v", i, s.RTT.Smoothed, s.PortWait, want)

				if !agrees(s.RTT.Smoothed) || i == 0 && !agrees(s.PortWait) || i == 1 && s.PortWait > 30*time.Millisecond {
					t.Errorf("host %d measures another wait", i)
				}
				if s.Unanswered >= 2 || s.Total.Lost > lostAtStart[i] || o.Err != "" {
					t.Errorf("host %d: %d overdue, %d lost, error %q", i, s.Unanswered, s.Total.Lost, o.Err)
				}
			}
		})
	}
}

// tc runs commands of tc, which are separated by semicolons.
func (h host) tc(t *testing.T, commands string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		var out []byte
		var err error
		h.in(t, func() { out, err = exec.Command("tc", strings.Fields(command)...).CombinedOutput() })
		if err != nil {
			t.Skipf("tc %s: %s", command, out)
		}
	}
}

// inHost is the network of a namespace.
type inHost struct {
	host
	t *testing.T
}

func (n inHost) Listen(ctx context.Context, c probe.ListenConfig) (conn probe.Conn, err error) {
	n.in(n.t, func() { conn, err = Network{}.Listen(ctx, c) })
	return conn, err
}

// probe runs a Prober until the test ends.
func (h host) probe(t *testing.T, target probe.Target) *probe.Prober {
	p, err := probe.New(probe.Config{Network: inHost{h, t}})
	must(t, err)
	p.SetTargets([]probe.Target{target})

	var running sync.WaitGroup
	running.Go(func() {
		if err := p.Run(t.Context()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	return p
}

// socket opens a plain UDP socket, and sets options that consist of level, name and value.
func (h host) socket(t *testing.T, addr netip.Addr, options ...[3]int) (conn *net.UDPConn) {
	var err error
	h.in(t, func() { conn, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(addr, 0))) })
	must(t, err)
	t.Cleanup(func() { conn.Close() })

	raw, err := conn.SyscallConn()
	must(t, err)
	for _, o := range options {
		must(t, raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), o[0], o[1], o[2]) }))
		must(t, err)
	}
	return conn
}

// flood keeps the port full until the test ends. The size of the send buffer limits the queue, so nothing is dropped.
func (h host) flood(t *testing.T) {
	conn := h.socket(t, queueAddrs[0], [3]int{unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, 85000})
	raw, err := conn.SyscallConn()
	must(t, err)

	discard := &unix.SockaddrInet4{Port: 9, Addr: queueAddrs[1].As4()}
	data := make([]byte, 1400)
	topUp := func(fd uintptr) {
		for unix.Sendto(int(fd), data, 0, discard) == nil {
		}
	}
	go func() {
		for raw.Control(topUp) == nil {
			time.Sleep(20 * time.Millisecond)
		}
	}()
}

// knetRoundTrip returns the median round trip between two sockets with knet's options, in knet's order
// (libknet/transport_common.c).
func knetRoundTrip(t *testing.T, hs []host, tos uint8) time.Duration {
	marks := [][3]int{{unix.SOL_SOCKET, unix.SO_PRIORITY, 6}, {unix.IPPROTO_IP, unix.IP_TOS, int(tos)}}
	a, b := hs[0].socket(t, queueAddrs[0], marks...), hs[1].socket(t, queueAddrs[1], marks...)

	pass := func(from, to *net.UDPConn) {
		packet := make([]byte, 100)
		_, err := from.WriteTo(packet, to.LocalAddr())
		must(t, err)
		must(t, to.SetReadDeadline(time.Now().Add(5*time.Second)))
		_, err = to.Read(packet)
		must(t, err)
	}

	var trips []time.Duration
	for range 3 {
		began := time.Now()
		pass(a, b)
		pass(b, a)
		trips = append(trips, time.Since(began))
	}
	slices.Sort(trips)
	return trips[1]
}
